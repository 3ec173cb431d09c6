//! The role that assigns waiting conversations to agents.
//!
//! Presence knows which agents have capacity, and the conversation knows its agent. Routing owns
//! neither. It only takes the steps between them: reserve, offer, confirm, assign, release. Every
//! step is safe to repeat. After a crash the reconciler compares both sides, and completes or
//! reverts unfinished work.
//!
//! Routing must never release the capacity of an agent who has the conversation, and must run only
//! one operation per conversation at a time.

mod agent_notices;
mod agent_views;
mod calls;
mod deps;
mod error;
mod explanations;
mod matching_input;
mod metrics;
mod operations;
mod reconcile;
mod routed_conversations;
mod router;
mod saga;
mod service;
mod settings;
mod site_agent_matcher;
#[cfg(test)]
mod tests;

pub use deps::RoutingDeps;
pub use service::{RoutingService, start_routing};
pub use settings::RoutingSettings;
