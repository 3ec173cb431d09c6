//! Tests one process that runs all roles, as on a single machine.

pub(crate) mod bad_input;
mod clients;
mod dialogue_replay;
pub(crate) mod email;
pub(crate) mod features;
mod harness;
mod mail_servers;
mod task_panics;
