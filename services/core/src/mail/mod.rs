//! Decides what Frontdesk mails, to which address, and how often. A mail must never contain
//! anything that the visitor may not see.

mod address;
pub mod incoming;
mod limits;
mod plan;
mod settings;
mod status;

pub use address::{InvalidMailAddress, MailAddress};
pub use limits::{
    MailAddressHash, MailClass, MailLimit, MailLimitScope, SENT_MAIL_RETENTION, SentMailCounts,
};
pub use plan::{MAIL_PATIENCE, PlannedContent, PlannedMail, mail_retry_delay, plan_mails};
pub use settings::{DEFAULT_UNREAD_AFTER, IncomingAddress, MailSettings, MailTemplate};
pub use status::{MailKind, MailProblem, MailState, MailStatus};

pub(crate) use plan::may_mail_transcript;

/// The pre-chat attribute that may contain the visitor's address.
pub const EMAIL_ATTRIBUTE: &str = "email";
/// For one conversation.
pub const MAX_TRANSCRIPT_REQUESTS: u8 = 5;

const REPLY_MARKER_START: &str = "##-";
const REPLY_MARKER_END: &str = "-##";

/// The first line of a mail that can be answered. A reply is cut where it quotes this line.
pub fn reply_marker_line(words: &str) -> String {
    format!("{REPLY_MARKER_START} {words} {REPLY_MARKER_END}")
}

/// True in every language, and also if the line is quoted.
pub fn is_reply_marker_line(line: &str) -> bool {
    line.split_once(REPLY_MARKER_START).is_some_and(|(_, rest)| rest.contains(REPLY_MARKER_END))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_reply_marker_is_found() {
        assert!(is_reply_marker_line(&format!("> {}", reply_marker_line("请在此行上方回复"))));
        assert!(!is_reply_marker_line("##- a heading") && !is_reply_marker_line("-## ##-"));
    }
}
