//! Email to and from visitors and staff. An email must never contain anything that the visitor may
//! not see.

pub(crate) mod incoming;
mod mailboxes;
mod oauth;
pub(crate) mod outgoing;
pub(crate) mod received;
mod sanitiser;
mod status;

const EMAIL_CHANNEL: &str = "email";
const MAX_MESSAGE_ID_BYTES: usize = 250;
const REPLY_MARKER_START: &str = "##-";
const REPLY_MARKER_END: &str = "-##";

/// The first line of an email that can be answered. A reply is cut where it quotes this line.
fn reply_marker_line(words: &str) -> String {
    format!("{REPLY_MARKER_START} {words} {REPLY_MARKER_END}")
}

/// True in every language, and also if the line is quoted.
fn is_reply_marker_line(line: &str) -> bool {
    line.split_once(REPLY_MARKER_START).is_some_and(|(_, rest)| rest.contains(REPLY_MARKER_END))
}

fn is_usable_message_id(id: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_graphic() && !matches!(byte, b'<' | b'>');
    (1..=MAX_MESSAGE_ID_BYTES).contains(&id.len()) && id.bytes().all(is_allowed)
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
