//! Answers to "what if": simulations of a desk, and the number of agents that it needs.

pub mod simulator;
pub mod staffing;
