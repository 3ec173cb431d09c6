//! The rules of the support desk as pure, deterministic state machines.
//!
//! As in `frontdesk-core`, nothing here is async, reads a clock, draws a random number or does I/O.
//! Most modules are one feature, such as `articles`, `customers` or `webhooks`. `site` assembles
//! their settings into a site's configuration, and the modules that work with a whole site, such as
//! `inbox`, `search` and `statistics`, build on it.
//!
//! Some subjects have their rules here and act in a role under another name:
//!
//! - Limited agents are `site/queue_limit.rs`, and the gateway's `live/requests/request_scopes.rs`.
//! - Staffing plans and the simulation of past chats are `planning`, and the desk's `statistics`.
//! - Emails to agents who have not looked are `notifications`, and the courier's
//!   `email/outgoing/notifications.rs`.
//! - The help centre is `help`, the desk's `help`, and the gateway's `pages/help`.

pub mod actions;
pub mod article_matcher;
pub mod articles;
pub mod assistant;
pub mod assistant_trial;
pub mod attention;
pub mod audit;
pub mod channels;
pub mod companies;
mod company_conditions;
pub mod content_version;
pub mod customer_cards;
mod customer_names;
pub mod customers;
pub mod email;
pub mod expiry;
pub mod health;
pub mod help;
pub mod html;
pub mod identity;
pub mod images;
pub mod import_jobs;
pub mod inbox;
pub mod inbox_assignment;
pub mod models;
pub mod notifications;
pub mod page_input;
pub mod planning;
pub mod push;
pub mod push_plan;
pub mod reviews;
pub mod rule_replay;
pub mod search;
pub mod site;
pub mod sorted_questions;
pub mod statistics;
pub mod team_roster;
pub mod virus_scans;
pub mod visited_pages;
pub mod voice_calls;
pub mod webhooks;
pub mod websites;
pub mod work_alerts;

#[cfg(test)]
mod conversation_tests;
#[cfg(test)]
#[allow(dead_code, reason = "the tests of the engine use the rest")]
#[path = "../../conversation/src/test_support.rs"]
mod test_support;
