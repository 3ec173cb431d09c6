//! The types of mail that several roles share: addresses, settings, limits and requests for a
//! transcript. The courier makes all other decisions about mail.

pub mod copies;
pub mod incoming;
mod limits;
mod settings;
pub mod transcript;

pub use limits::{
    MailAddressHash, MailClass, MailLimit, MailLimitScope, SENT_MAIL_RETENTION, SentMailCounts,
};
pub use settings::{IncomingAddress, MailSettings, MailTemplate};
