//! The rules of Frontdesk as pure, deterministic state machines.
//!
//! Nothing here is async, reads a clock, draws a random number or does I/O. Times and ids come with
//! the commands.

pub mod articles;
pub mod assistant;
pub mod audit;
pub mod calls;
pub mod cards;
pub mod channels;
pub mod cluster;
pub mod conversation;
pub mod customers;
pub mod files;
pub mod format;
pub mod help;
pub mod identity;
pub mod ids;
pub mod inbox;
pub mod limits;
pub mod mail;
pub mod matcher;
pub mod matching;
pub mod messages;
pub mod models;
pub mod planning;
pub mod presence;
pub mod principal;
pub mod problem;
pub mod push;
pub mod queue;
pub mod reviews;
pub mod rules;
pub mod search;
pub mod site;
pub mod sorted_questions;
pub mod statistics;
#[cfg(test)]
mod test_support;
pub mod text;
pub mod tickets;
pub mod time;
pub mod visited_pages;
pub mod webhooks;
