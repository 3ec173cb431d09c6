//! Answers to "what if": simulations of a desk, and the number of agents that it needs.

mod new_agent_shifts;
pub mod scenario;
pub mod simulator;
pub mod staffing;
#[cfg(test)]
mod test_support;
