//! Recognises the mails of robots (RFC 3834) and reports about deliveries (RFC 3464).

use super::mail_headers::MailHeaders;

/// Any value of these fields marks a robot.
const ROBOT_FIELDS: [&str; 5] =
    ["list-id", "x-autoreply", "x-autorespond", "x-autoresponder", "x-failed-recipients"];
const ROBOT_PRECEDENCES: [&str; 4] = ["bulk", "junk", "list", "auto_reply"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum MailAuthor {
    Person,
    /// An automatic reply, a newsletter or a notification.
    Robot,
    /// A mail server that reports about a delivery.
    MailServer,
}

/// The value up to its parameters or its comment, in lower case.
fn first_word(value: &str) -> String {
    value.split([';', '(']).next().unwrap_or_default().trim().to_ascii_lowercase()
}

/// `from` is the sender's address in lower case, or empty.
pub(super) fn classify_mail_author(headers: &MailHeaders, from: &str) -> MailAuthor {
    let is_report = |value: &str| first_word(value) == "multipart/report";
    let is_delivery_report =
        |value: &str| is_report(value) && value.to_ascii_lowercase().contains("delivery-status");
    if headers.values_of("content-type").any(is_delivery_report)
        || from.starts_with("mailer-daemon@")
    {
        return MailAuthor::MailServer;
    }
    let has_robot_precedence = |value: &str| ROBOT_PRECEDENCES.contains(&&*first_word(value));
    let is_robot = headers.values_of("auto-submitted").any(|value| first_word(value) != "no")
        || headers.values_of("precedence").any(has_robot_precedence)
        || headers.values_of("return-path").next().is_some_and(|path| matches!(path, "<>" | ""))
        || headers.values_of("content-type").any(is_report)
        || ROBOT_FIELDS.iter().any(|name| headers.values_of(name).next().is_some());
    if is_robot { MailAuthor::Robot } else { MailAuthor::Person }
}

/// The reason why a delivery has failed for good. `report` is the part `message/delivery-status`,
/// and empty if the mail has none. `None` for a delay or a success.
pub(super) fn find_permanent_failure(headers: &MailHeaders, report: &str) -> Option<String> {
    let unfolded = report.replace("\r\n", "\n").replace("\n ", " ").replace("\n\t", " ");
    let fields: MailHeaders = unfolded.lines().filter_map(|line| line.split_once(':')).collect();
    let has_failed = fields.values_of("action").any(|action| first_word(action) == "failed")
        || headers.values_of("x-failed-recipients").next().is_some();
    let diagnostic = fields.values_of("diagnostic-code").next();
    let diagnostic = diagnostic.map(|code| code.split_once(';').map_or(code, |(_, text)| text));
    let reason = diagnostic.or(fields.values_of("status").next());
    has_failed.then(|| reason.unwrap_or("the mail was returned").trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn robots_are_recognised_by_their_headers() {
        use MailAuthor::{MailServer, Person, Robot};
        for (name, value, expected) in [
            ("Subject", "Automatic doors", Person),
            ("Auto-Submitted", "No (a person)", Person),
            ("Precedence", "first-class", Person),
            ("Return-Path", "<ada@customer.example>", Person),
            ("Auto-Submitted", "auto-replied; owner-email=x", Robot),
            ("PRECEDENCE", " Bulk", Robot),
            ("List-Id", "<news.example>", Robot),
            ("Return-Path", " <>\r\n", Robot),
            ("X-Autoreply", "yes", Robot),
            ("Content-Type", "multipart/report; report-type=disposition-notification", Robot),
            ("Content-Type", "Multipart/Report;\r\n report-type=delivery-status", MailServer),
        ] {
            let headers = MailHeaders::from_iter([(name, value)]);
            assert_eq!(classify_mail_author(&headers, "ada@customer.example"), expected, "{value}");
        }
        assert_eq!(classify_mail_author(&MailHeaders::default(), "mailer-daemon@x"), MailServer);
    }

    #[test]
    fn only_a_failed_delivery_is_a_permanent_failure() {
        let find = |report| find_permanent_failure(&MailHeaders::default(), report);
        let failed =
            "Action: failed\r\nStatus: 5.1.1\r\nDiagnostic-Code: smtp; 550 no\r\n user\r\n";
        assert_eq!(find(failed).as_deref(), Some("550 no user"));
        assert_eq!(find("Action: Failed\nStatus: 4.4.7").as_deref(), Some("4.4.7"));
        assert_eq!(find("Action: delayed\nStatus: 4.4.1"), None);
        assert_eq!(find(""), None);
    }
}
