//! The rules of Frontdesk as pure, deterministic state machines.
//!
//! Nothing here is async, reads a clock, draws a random number or does I/O. Times and ids come with
//! the commands.
//!
//! The folders are layers: a module uses only its own layer and lower ones. Paths leave the layer
//! out, as in `frontdesk_core::ids`.

mod l1_basics;
mod l2_engine;
mod l3_features;
mod l4_site;
mod l5_workflows;
#[cfg(test)]
mod test_support;

pub use l1_basics::*;
pub use l2_engine::*;
pub use l3_features::*;
pub use l4_site::*;
pub use l5_workflows::*;
