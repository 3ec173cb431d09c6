//! The events that follow a command's own in the same append: those of routes, opening hours, rules,
//! the assistant and its actions.

pub(super) mod action_texts;
pub(super) mod actions;
pub(super) mod assistant;
pub(super) mod begin;
pub(super) mod hours;
pub(super) mod reaction;
pub(super) mod routes;
pub(super) mod rule_actions;
pub(super) mod rules;
