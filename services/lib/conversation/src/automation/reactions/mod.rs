//! The events that follow a command's own in the same append: those of routes, opening hours, rules,
//! the assistant and its actions.

pub(crate) mod action_texts;
pub(crate) mod actions;
pub(crate) mod assistant;
pub(crate) mod begin;
pub(crate) mod hours;
pub(crate) mod reaction;
pub(crate) mod routes;
pub(crate) mod rule_actions;
pub(crate) mod rules;
