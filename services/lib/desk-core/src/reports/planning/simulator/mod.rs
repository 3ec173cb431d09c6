//! Simulates a support centre much faster than real time. From arrivals, chat lengths, patience and
//! shifts, it computes which agent serves which visitor, and when. The engine's `agent_matching`
//! chooses the agents or, for comparison, another `AssignmentStrategy`. Opening hours and limits
//! apply as in a real centre.
//!
//! The same input always gives the same result: arrivals were recorded, or were drawn from a seed.
//! The simulation is simplified. Offers are accepted at once, no agent leaves during a chat, and
//! rejected visitors do not come back.

mod centre;
#[cfg(test)]
pub(crate) mod estimate_tests;
mod replay;
#[cfg(test)]
mod replay_tests;
mod results;
mod seeded_random;
mod simulation;
#[cfg(test)]
mod strategy_tests;
#[cfg(test)]
mod tests;

pub use centre::{
    AssignmentStrategy, ConcurrencySlowdown, RoutingStrategy, SimulatedAgent, SimulatedArrival,
    SimulatedCentre, SimulatedQueue, SimulatedTransfer,
};
pub use replay::{RecordedArrival, ReplayInput, prepare_replay};
pub use results::{ArrivalOutcome, QueueResult, ServedArrival, SimulationResult, results_by_queue};
pub use seeded_random::SeededRandom;
