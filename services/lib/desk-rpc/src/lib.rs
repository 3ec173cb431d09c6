//! Calls to the roles `desk`, `courier` and `assistant`, and the conversions between the desk's types
//! and the public schema.
//!
//! Each subject has a file that declares its calls with `role_calls!`, including their routes and
//! deadlines. `frontdesk-rpc` carries them, and has the calls of the engine. `engine_sites` gives the
//! engine the little that it needs from the desk. This crate contains no business rules.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

pub mod api_keys;
pub mod api_methods;
pub mod app_pushes;
pub mod assistant;
pub mod buyer_inbox;
pub mod channels;
pub mod checked_attachments;
pub mod checked_sessions;
pub mod convert;
pub mod desk;
pub mod desk_api;
pub mod fuzzing;
pub mod import_sources;
pub mod incoming_email;
#[cfg(test)]
mod json_call_tests;
pub mod json_messages;
pub mod link_secret;
pub mod list_requests;
pub mod merged_groups;
pub mod model_calls;
pub mod opt_outs;
pub mod outgoing_email;
pub mod people;
pub mod personal_fields;
pub mod remote_desk;
pub mod search;
pub mod sign_in;
pub mod staff_pushes;
pub mod statistics;
pub mod visitor_data;
pub mod webhooks;
pub mod websites;
pub mod written_rows;

mod base64_bytes;
pub mod change_polling;
pub mod courier;
pub mod engine_sites;
pub mod serving;
