//! Connects the roles. `frontdesk dev`, `frontdesk serve`, each process of a cluster and the
//! simulations all start and stop their roles here. The caller brings storage, network and settings.

mod database_ownership;
mod departed_gateways;
mod list_deliveries;
mod number_repeats;
mod observer_relay;
mod one_process;
mod peers;
mod reachability;
mod roles;
mod start_retries;
mod wiring;

pub use database_ownership::{
    OwnershipError, follow_ownership, inspect_ownership, settle_ownership, take_over_databases,
};
pub use one_process::{AllRoles, OneProcessError, OneProcessParts, RoleSettings, start_all_roles};
pub use peers::Peers;
pub use roles::schemas_of_roles;
pub use start_retries::retry_during_start;
pub use wiring::Wiring;
