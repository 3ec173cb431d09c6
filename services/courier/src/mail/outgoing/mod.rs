//! Sends mail: unread answers, transcripts, mails of rules, and links for the staff. `plan.rs`
//! decides what is sent.

mod conversation_mails;
mod dev_mailbox;
mod layout;
mod mail_key;
mod mailer;
mod mime;
mod plan;
#[cfg(test)]
mod plan_tests;
mod service;
mod smtp;
mod staff_mails;
pub(crate) mod store;
#[cfg(test)]
mod store_tests;
mod subscriber;
mod texts;

pub use smtp::check_smtp_server;

pub(crate) use mail_key::{MailKey, MailRecipient};
pub(crate) use service::OutgoingMailService;

use std::time::Duration;

/// For calls to other roles.
const CALL_DEADLINE: Duration = Duration::from_secs(10);
