//! The decisions about an incoming mail: who sent it, where it belongs, and which of its words are
//! new. Every input is hostile.

mod automatic_mail;
mod mailbox_cursor;
mod quoted_text;
mod sender_check;
mod threads;

pub use automatic_mail::{MailAuthor, classify_mail_author, find_permanent_failure};
pub use mailbox_cursor::{MailboxCursor, reconnect_delay};
pub use quoted_text::{clean_mail_line, clean_mail_text, cut_quoted_history};
pub use sender_check::check_sender;
pub use threads::{MailSender, ThreadCandidate, ThreadEvidence, has_unanswered_starts};

use crate::time::Millis;

/// Frontdesk reads only the beginning of a larger mail.
pub const MAX_MAIL_BYTES: usize = 25 * 1024 * 1024;
/// The beginning that is read of a mail that is too large. It usually has the whole text.
pub const MAIL_BEGINNING_BYTES: usize = 512 * 1024;
/// After so many mails without an answer of the staff, rules write nothing more to the sender.
pub const MAX_UNANSWERED_MAILS: u8 = 3;
/// A mail that arrives again within this time is recognised.
pub const MAIL_MEMORY: Millis = Millis::from_mins(90 * 24 * 60);

/// The header fields of a mail, from the top, with names in lower case and undecoded values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MailHeaders(Vec<(String, String)>);

impl<'a> FromIterator<(&'a str, &'a str)> for MailHeaders {
    fn from_iter<I: IntoIterator<Item = (&'a str, &'a str)>>(fields: I) -> Self {
        let normalize =
            |(name, value): (&str, &str)| (name.to_ascii_lowercase(), value.trim().to_owned());
        Self(fields.into_iter().map(normalize).collect())
    }
}

impl MailHeaders {
    /// `name` must be in lower case.
    pub fn values_of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(field, _)| field == name).map(|(_, value)| value.as_str())
    }
}
