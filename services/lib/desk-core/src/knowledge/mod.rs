//! Knowledge: articles, the help centre and the assistant.

pub mod actions;
pub mod article_matcher;
pub mod articles;
pub mod assistant;
pub mod assistant_trial;
pub mod help;
pub mod models;
pub mod sorted_questions;
pub mod websites;
