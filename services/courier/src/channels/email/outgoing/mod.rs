//! Sends email: unread answers, transcripts, emails of rules, and links for the staff. `plan.rs`
//! decides what is sent.

mod addressed_mailbox;
mod conversation_emails;
mod dev_mailbox;
mod email_key;
mod forwarded_html;
mod framing;
mod health_notice;
mod layout;
mod limiter;
mod mailer;
mod mime;
mod notification_texts;
mod notifications;
mod operator_server;
mod plan;
#[cfg(test)]
mod plan_tests;
mod quotation;
mod reply_address;
mod security_notices;
mod server_turns;
mod service;
mod simulated_smtp;
mod site_servers;
mod smtp;
mod smtp_session;
mod staff_emails;
pub(crate) mod store;
#[cfg(test)]
mod store_tests;
mod subscriber;
#[cfg(test)]
mod subscriber_tests;
mod survey;
mod texts;

pub use smtp::check_smtp_server;

pub(crate) use email_key::{EmailKey, EmailRecipient};
pub(crate) use framing::framing_words;
pub(crate) use service::OutgoingEmailService;
pub(super) use site_servers::check_smtp_login;
