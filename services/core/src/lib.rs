//! The rules of Frontdesk as pure, deterministic state machines.
//!
//! Nothing here is async, reads a clock, draws a random number or does I/O. Times and ids come with
//! the commands.

pub mod audit;
pub mod config_history;
pub mod conversation;
pub mod conversation_link;
pub mod delivery_key;
pub mod failure_throttle;
pub mod fair_queue;
pub mod fair_slots;
pub mod file_name;
pub mod file_type;
pub mod ids;
pub mod incoming_mail;
pub mod language;
pub mod limits;
pub mod mail;
pub mod matching;
pub mod oidc_identity;
pub mod opening_hours;
pub mod page_input;
pub mod page_origins;
pub mod password_link;
pub mod presence;
pub mod principal;
pub mod privacy;
pub mod queue;
pub mod queue_routes;
pub mod repeat_filter;
pub mod rule_counts;
pub mod rules;
pub mod shard;
pub mod sign_in_settings;
pub mod simulator;
pub mod site;
pub mod site_images;
pub mod skills;
pub mod staffing;
pub mod statistics;
pub mod steady_time;
pub mod time;
pub mod trace_context;
pub mod visitor_block;
pub mod webhooks;
pub mod widget_settings;
