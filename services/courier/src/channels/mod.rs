//! The channel engine. Email shares `conversations` and `files`. The other modules carry
//! the messengers, each of which is one small file in `adapters`.

mod account_health;
mod adapter;
mod adapters;
mod aliases;
mod channel;
pub(crate) mod conversations;
mod downloads;
pub(crate) mod files;
mod incoming;
mod items;
pub(crate) mod links;
mod opt_outs;
mod outgoing;
mod platform;
mod receipts;
mod removed;
mod service;
mod settings;
pub(crate) mod store;
#[cfg(test)]
mod tests;
pub(crate) mod waiting;
mod write_first;

use adapter::*;
use frontdesk_core::channels::{ChannelLimits, TextLimit};
use frontdesk_proto::v1::ChannelTemplate;
use frontdesk_rpc::{HookAnswer, HookRequest};
use items::*;
use platform::*;

pub use adapters::fuzzing::fuzz_channel_request;
pub(crate) use removed::fail_new_answers;
pub(crate) use service::ChannelEngine;
pub use settings::{decrypt_channel_values, list_channel_kinds};
