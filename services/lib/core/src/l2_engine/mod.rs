//! The state machines of the engine: presence, rules, conversations, queues and agent matching.

pub mod agent_matching;
pub mod conversation;
pub mod payment_cards;
pub mod presence;
pub mod queue;
pub mod queue_routes;
pub mod rules;
pub mod tickets;
