//! The channel engine, which carries all messengers.
//!
//! Messengers differ in their requests and limits, but all of them repeat messages, fail halfway
//! through a reply, and report results late. The engine solves these problems once, so each
//! messenger is one small file in `adapters` that declares its limits and translates. Email has its
//! own transport and threads, but shares `crate::conversations`, `crate::files`, the budgets and
//! the delivery states.
//!
//! An incoming message reaches a gateway at `/v1/hooks/SITE/NAME`, which passes it unchanged to the
//! site's courier. One row for each sender names the conversation. The platform gets its answer
//! only after the commit, so it repeats the message after a crash, and the hash of the platform's
//! id is the client message id, so a repeat is stored only once. A message over its sender's limit
//! waits in a table (`waiting`).
//!
//! For replies, each channel is a subscriber (`outgoing`). It computes the next part to send, the
//! reply window and the remaining allowance from the conversation's events alone, and checks for an
//! opt-out before each part leaves. It records each step with `RecordDelivery`, which appends
//! `DeliveryAttempted`. If the courier crashes after the second of three parts was recorded, its
//! successor therefore sends only the third. The result for the customer also appends
//! `DeliveryReported`, and a failed or overdue reply reopens the conversation in the same append.
//!
//! When the staff writes first, the conversation's opening commits the recipient together with the
//! message, and WhatsApp's user id later replaces the typed number (`write_first`). A channel's
//! settings are encrypted in a hidden field of the site, and its tokens and pull cursors are
//! encrypted rows.

mod account_health;
mod adapter;
mod adapters;
mod aliases;
mod channel;
mod connection;
mod dispatch;
mod downloads;
mod histories;
mod incoming;
mod items;
pub(crate) mod links;
mod opt_outs;
mod outgoing;
mod platform;
mod platform_error;
mod pulling;
mod receipts;
mod removed;
mod senders;
mod service;
mod settings;
mod setup;
pub(crate) mod store;
#[cfg(test)]
mod tests;
pub(crate) mod waiting;
mod write_first;

use adapter::*;
use frontdesk_desk_core::channels::messengers::{ChannelLimits, TextLimit};
use frontdesk_desk_rpc::channels::{HookAnswer, HookRequest};
use frontdesk_proto::v1::ChannelTemplate;
use items::*;
use platform::*;
use platform_error::{PlatformError, PlatformResult};
use setup::ChannelSetup;

pub use adapters::fuzzing::fuzz_channel_request;
pub(crate) use opt_outs::{hash_number, list_kinds_with_opt_outs};
pub(crate) use removed::fail_new_answers;
pub(crate) use service::ChannelEngine;
pub use settings::{decrypt_channel_values, list_channel_kinds};
