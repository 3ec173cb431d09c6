//! Attacks a server while bystanders use it. The suite `slow/attacks` runs each attack for a moment,
//! and `make bench WHAT=attack` for a minute.

mod attacks;
mod clients;
mod suite;

pub use attacks::select_attacks;
pub use suite::{AttackPlan, AttackTable, Deployment, cpu_cores, run_attacks};
