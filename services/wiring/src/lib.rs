//! Connects the roles. `frontdesk dev`, `frontdesk serve`, each process of a cluster and the
//! simulations all start and stop their roles here. The caller brings storage, network and settings.

mod departed_gateways;
mod number_repeats;
mod observer_relay;
mod one_process;
mod peers;
mod roles;
mod wiring;

pub use one_process::{AllRoles, OneProcessError, OneProcessParts, RoleSettings, start_all_roles};
pub use peers::Peers;
pub use roles::schemas_of_roles;
pub use wiring::Wiring;
