//! The role that assigns waiting conversations to agents.
//!
//! `presence` knows which agents have free capacity, `queueing` knows the order of the waiting
//! conversations, and each conversation knows its own agent. Routing owns none of these facts and
//! stores nothing. It only takes the steps between them, so another process can take over a site at
//! any moment.
//!
//! One task, the `router`, hears of every change of a queue or an agent. It then runs a matching
//! round for that site (`frontdesk_core::agent_matching`), which proposes pairs of a conversation
//! and an agent. A `saga` turns each pair into an offer and an assignment, and its top comment
//! explains the steps. After a crash, `reconcile` finds the sagas that were cut off.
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
