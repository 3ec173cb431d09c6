//! Work across features or with a site's whole configuration, such as lists, search and reports.

pub mod assistant_trial;
mod company_conditions;
pub mod help;
pub mod inbox;
pub mod inbox_assignment;
pub mod notifications;
pub mod page_input;
pub mod planning;
pub mod push_plan;
pub mod rule_replay;
pub mod search;
pub mod sorted_questions;
pub mod statistics;
pub mod team_roster;
pub mod visited_pages;
pub mod work_alerts;
