//! Ids, times, texts, limits and other values that know nothing about a conversation's state.

pub mod addresses;
pub mod audit;
pub mod cluster;
pub mod email_address;
pub mod files;
pub mod format;
pub mod html;
pub mod ids;
pub mod images;
pub mod language;
pub mod limits;
pub mod localized_text;
pub mod messages;
pub mod models;
pub mod opening_hours;
pub mod principal;
pub mod problem;
pub(crate) mod protocol_limits;
pub mod setting_schema;
pub mod skills;
pub mod stable_hash;
pub mod text;
pub mod time;
pub mod visitor_ids;
