//! Tests articles, the help centre, websites, the assistant, the copilot and their models.

mod articles;
mod assistant;
mod assistant_dialogue;
mod assistant_tests;
mod built_in_model;
mod copilot;
mod help_centre;
mod questions;
mod visitor_flood;
pub(crate) mod websites;
