//! The types of email that several roles share: addresses, settings, limits and requests for a
//! transcript. The courier makes all other decisions about email.

pub mod copies;
pub mod incoming;
mod limits;
pub mod mailbox;
mod settings;
mod smtp_failure;
pub mod transcript;

pub use limits::{
    EmailAddressHash, EmailClass, EmailLimit, EmailLimitScope, SENT_EMAIL_RETENTION,
    SentEmailCounts,
};
pub use settings::{EmailSettings, EmailTemplate, IncomingAddress};
pub use smtp_failure::{FailureBlame, SmtpFailure, SmtpStep};
