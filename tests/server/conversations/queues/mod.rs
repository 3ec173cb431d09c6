//! Tests how queues offer and assign conversations to agents.

mod agent_connections;
mod routing_rules;
mod unanswered_offers;
mod unserved_visitors;
