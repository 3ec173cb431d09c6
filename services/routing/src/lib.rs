//! The role that assigns waiting conversations to agents.
//!
//! `presence` knows which agents have free capacity, and each conversation knows its own queue and
//! agent. Routing owns none of these facts and stores nothing. It only takes the steps between them,
//! so another process can take over a site at any moment.
//!
//! Routing asks for none of these facts while all goes well. `presence` pushes each changed agent,
//! `sessions` pushes each changed conversation, and a command returns the conversation that it has
//! changed. The order of a queue follows from its conversations alone, so routing sorts them itself
//! (`waiting_lines`), by the same rule as `queueing`. A copy of that role's order would arrive later,
//! and could be lost in one more place.
//!
//! One task, the `router`, receives these pushes. When a chat waits and an agent has a free slot, it
//! runs a matching round for that site (`frontdesk_core::agent_matching`), which proposes pairs of a
//! conversation and an agent. A `saga` turns each pair into an offer and an assignment, and its top
//! comment explains the steps. After a crash or a lost push, `reconcile` reads the open
//! conversations again, and finds the sagas that were cut off.
//!
//! Only live chats are offered and take capacity, so routing keeps nothing about conversations that
//! are snoozed or in the inbox. The courier hands those out
//! (`frontdesk_desk_core::inbox_assignment`).
//!
//! Routing must never release the capacity of an agent who has the conversation, and must run only
//! one operation per conversation at a time.

mod agent_notices;
mod agent_views;
mod calls;
mod deps;
mod error;
mod explanations;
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
mod waiting_lines;

pub use deps::RoutingDeps;
pub use service::{RoutingService, start_routing};
pub use settings::RoutingSettings;
