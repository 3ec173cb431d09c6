//! The desk's automation in a conversation: routes, rules, the assistant and its actions.
//!
//! `rules` and `queue_routes` are a site's settings, and `reactions` turns them into events. The
//! other modules are the values that those events carry.

pub(crate) mod action_arguments;
pub(crate) mod actions;
pub(crate) mod assistant;
pub(crate) mod assistant_texts;
pub(crate) mod fired_rules;
pub mod model_usage;
pub(crate) mod questions;
pub mod queue_routes;
pub(crate) mod reactions;
pub mod rules;
