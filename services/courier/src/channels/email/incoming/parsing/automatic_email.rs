//! Recognises emails of robots (RFC 3834), reports about deliveries (RFC 3464), and flagged spam.

use super::email_headers::EmailHeaders;

/// Any value of these fields marks an automatic reply.
const REPLY_FIELDS: [&str; 4] =
    ["x-autoreply", "x-autorespond", "x-autoresponder", "x-qq-auto-reply"];
/// Exchange marks its automatic replies as other programs mark a notification. These words
/// decide only if the email answers no conversation with a person.
const REPLY_SUBJECTS: [&str; 13] = [
    "automatic reply",
    "out of office",
    "automatische antwort",
    "réponse automatique",
    "respuesta automática",
    "automatisch antwoord",
    "risposta automatica",
    "resposta automática",
    "自动答复",
    "自动回复",
    "自動回覆",
    "自動応答",
    "رد تلقائي",
];
const REPORT_SUBJECTS: [&str; 8] =
    ["deliver", "returned", "failure", "unzustellbar", "non remis", "entregar", "退信", "未送达"];
/// The whole subject up to its colon. No person writes these about an order.
const SUBJECTS_OF_OLD_SERVERS: [&str; 7] = [
    "undeliverable",
    "undeliverable mail",
    "undelivered mail",
    "returned mail",
    "failure notice",
    "message delivery failure",
    "delivery status notification (failure)",
];
const SPAM_FIELDS: [&str; 3] = ["x-spam-flag", "x-spam-status", "x-spam"];
const MIN_EXCHANGE_SPAM_LEVEL: u8 = 5;
const DELAY_PHRASES: [&str; 6] = [
    "delayed",
    "warning only",
    "warning message only",
    "not yet been delivered",
    "will be retried",
    "still trying",
];

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum EmailAuthor {
    #[default]
    Person,
    /// A ticket system, a newsletter or a notification. The staff reads it, and no rule answers it.
    Machine,
    AutomaticReply,
    /// A mail server that reports about a delivery.
    MailServer,
}

/// The value up to its parameters or its comment, in lower case.
fn first_word(value: &str) -> String {
    value.split([';', '(']).next().unwrap_or_default().trim().to_ascii_lowercase()
}

pub(crate) fn is_marked_as_automatic(headers: &EmailHeaders) -> bool {
    headers.values_of("auto-submitted").any(|value| first_word(value) != "no")
}

/// A report has an empty envelope sender (RFC 5321), which Postfix writes as MAILER-DAEMON.
fn has_empty_sender(headers: &EmailHeaders) -> bool {
    let path = headers.values_of("return-path").next().map(first_word);
    matches!(path.as_deref(), Some("" | "<>" | "<mailer-daemon>"))
}

/// Judges by the header alone. `from` is the sender's address in lower case, or empty.
pub(crate) fn classify_email_author(
    headers: &EmailHeaders,
    from: &str,
    subject: &str,
) -> EmailAuthor {
    let has = |name: &str| headers.values_of(name).next().is_some();
    let says = |name: &str, words: &[&str]| {
        headers.values_of(name).any(|value| words.contains(&&*first_word(value)))
    };
    let title = subject_prefix(subject);
    let is_titled = |titles: &[&str]| titles.iter().any(|known| title.contains(known));
    let has_no_path = has_empty_sender(headers);
    let is_generated = is_marked_as_automatic(headers);
    let is_report = says("content-type", &["multipart/report"]);
    let is_about_delivery = |value: &str| value.to_ascii_lowercase().contains("delivery-status");
    let is_marked_as_reply = says("auto-submitted", &["auto-replied"])
        || says("precedence", &["auto_reply", "junk"])
        || REPLY_FIELDS.into_iter().any(has);
    // Mail servers mark their reports as replies too, so the mark overrules only the subject.
    let has_subject_of_report = !is_marked_as_reply && is_titled(&REPORT_SUBJECTS);
    // A group that passes on the email of a person names that person.
    let is_bulk =
        (has("list-id") || says("precedence", &["bulk", "list"])) && !has("x-original-sender");
    if is_report && headers.values_of("content-type").any(is_about_delivery)
        || from.starts_with("mailer-daemon")
        || has("x-failed-recipients")
        || has_no_path && (from.starts_with("postmaster@") || has_subject_of_report)
    {
        EmailAuthor::MailServer
    } else if has_no_path
        || is_report
        || is_marked_as_reply
        || (is_generated || is_bulk) && is_titled(&REPLY_SUBJECTS)
    {
        EmailAuthor::AutomaticReply
    } else if is_generated || is_bulk {
        EmailAuthor::Machine
    } else {
        EmailAuthor::Person
    }
}

/// The signs of a report in an email's body. Few emails need the search for the last two.
pub(crate) struct ReportContent<'a> {
    pub(crate) has_status_part: bool,
    pub(crate) quotes_rejection: &'a dyn Fn() -> bool,
    pub(crate) returns_header: &'a dyn Fn() -> bool,
}

/// For a report whose header does not show that it is one. A word in the subject is not enough,
/// because a person at `postmaster@` may ask about a delivery too.
pub(crate) fn is_report_by_content(
    headers: &EmailHeaders,
    from: &str,
    subject: &str,
    content: &ReportContent<'_>,
) -> bool {
    if has_empty_sender(headers) {
        return content.has_status_part
            || (content.quotes_rejection)() && (content.returns_header)();
    }

    let title = subject_prefix(subject);
    let has_subject_of_report = REPORT_SUBJECTS.iter().any(|known| title.contains(known));
    let is_generated = is_marked_as_automatic(headers);
    if from.starts_with("postmaster@") && (has_subject_of_report || is_generated) {
        return content.has_status_part
            || SUBJECTS_OF_OLD_SERVERS.contains(&title.trim())
            || has_subject_of_report && (content.returns_header)();
    }
    is_generated && content.has_status_part
}

/// The verdict of SpamAssassin, Rspamd or Exchange. Any "yes" counts, because a sender can add a "no".
pub(crate) fn is_flagged_as_spam(headers: &EmailHeaders) -> bool {
    let says_yes =
        |value: &str| matches!(first_word(value).split([',', ' ']).next(), Some("yes" | "true"));
    let mut levels = headers.values_of("x-ms-exchange-organization-scl");
    SPAM_FIELDS.into_iter().any(|name| headers.values_of(name).any(says_yes))
        || levels.any(|level| level.parse().is_ok_and(|level: u8| level >= MIN_EXCHANGE_SPAM_LEVEL))
}

/// The rest of a subject may repeat ours.
fn subject_prefix(subject: &str) -> String {
    let prefix = subject.split([':', '：']).next().unwrap_or_default();
    prefix.split(" - ").next().unwrap_or_default().to_lowercase()
}

/// The reason why a delivery has failed for good. `report` is the part `message/delivery-status`,
/// and empty if the email has none. `None` for a delay or a success.
pub(crate) fn find_permanent_failure(
    headers: &EmailHeaders,
    report: &str,
    subject: &str,
    text: &str,
) -> Option<String> {
    let unfolded = report.replace("\r\n", "\n").replace("\n ", " ").replace("\n\t", " ");
    let fields: EmailHeaders = unfolded.lines().filter_map(|line| line.split_once(':')).collect();
    let has_failed = if fields.values_of("action").next().is_some() {
        fields.values_of("action").any(|action| first_word(action).starts_with("fail"))
    } else if headers.values_of("x-failed-recipients").next().is_some() {
        true
    } else {
        let words = format!("{} {}", subject_prefix(subject), own_text_of(text).to_lowercase());
        !DELAY_PHRASES.iter().any(|phrase| words.contains(phrase))
    };

    let diagnostic = fields.values_of("diagnostic-code").next();
    let diagnostic = diagnostic.map(|code| code.split_once(';').map_or(code, |(_, text)| text));
    let reason = diagnostic.or(fields.values_of("status").next()).or(find_quoted_rejection(text));
    has_failed.then(|| reason.unwrap_or("the email was returned").trim().to_owned())
}

/// The server's words. The returned email below them may speak of a delay too.
fn own_text_of(text: &str) -> &str {
    let is_subject =
        |at: &usize| text[*at..].trim_start_matches([' ', '\t', '>']).starts_with("Subject:");
    let mut line_starts = text.match_indices('\n').map(|(at, _)| at + 1);
    &text[..line_starts.find(is_subject).unwrap_or(text.len())]
}

/// The first line with a permanent SMTP code.
pub(crate) fn find_quoted_rejection(text: &str) -> Option<&str> {
    let is_rejection = |word: &str| word.parse().is_ok_and(|code: u16| (500..560).contains(&code));
    own_text_of(text).lines().find(|line| line.split([' ', '-']).any(is_rejection))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spam_is_recognised_by_the_servers_verdict() {
        for (fields, expected) in [
            ("X-Spam-Flag: NO\nX-Spam-Flag: YES", true),
            ("X-Spam-Status: Yes, score=9.1", true),
            ("X-Spam-Status: No, tests=BAYES_00", false),
            ("X-MS-Exchange-Organization-SCL: 5", true),
            ("X-MS-Exchange-Organization-SCL: -1", false),
        ] {
            let headers = fields.lines().filter_map(|line| line.split_once(':')).collect();
            assert_eq!(is_flagged_as_spam(&headers), expected, "{fields}");
        }
    }

    #[test]
    fn robots_are_recognised_by_their_headers() {
        use EmailAuthor::{AutomaticReply, Machine, MailServer, Person};
        for (field, subject, expected) in [
            ("Auto-Submitted: No (a person)", "Out of office chairs?", Person),
            ("Return-Path: <ada@customer.example>", "Not delivered", Person),
            ("PRECEDENCE: Bulk", "", Machine),
            ("List-Id: <news.example>", "", Machine),
            ("Auto-Submitted: auto-generated", "Not delivered", Machine),
            ("Auto-Submitted: auto-generated", "Automatic reply: Hi", AutomaticReply),
            ("Auto-Submitted: auto-replied; owner-email=x", "", AutomaticReply),
            ("Return-Path: <>\r\n", "Re: Not delivered", AutomaticReply),
            ("Return-Path: <>", "Away - Late delivery", AutomaticReply),
            ("Return-Path: <>|Auto-Submitted: auto-replied", "Auto Late delivery", AutomaticReply),
            ("X-Autoreply: yes", "", AutomaticReply),
            ("Content-Type: multipart/report; report-type=disposition", "", AutomaticReply),
            ("Content-Type: Multipart/Report;\r\n report-type=delivery-status", "", MailServer),
            ("Return-Path: <MAILER-DAEMON>", "Undeliverable: Hi", MailServer),
        ] {
            let headers =
                EmailHeaders::from_iter(field.split('|').filter_map(|l| l.split_once(':')));
            assert_eq!(classify_email_author(&headers, "ada@x", subject), expected, "{field}");
        }
    }

    #[test]
    fn report_is_a_failure_unless_it_speaks_of_a_delay() {
        let none = EmailHeaders::default();
        let find =
            |report, text| find_permanent_failure(&none, report, "Report: Order delayed", text);
        let failed =
            "Action: failed\r\nStatus: 5.1.1\r\nDiagnostic-Code: smtp; 550 no\r\n user\r\n";
        assert_eq!(find(failed, "").as_deref(), Some("550 no user"));
        assert_eq!(find("Action: Failed\nStatus: 4.4.7", "").as_deref(), Some("4.4.7"));
        assert_eq!(find("Action: delayed\nStatus: 4.4.1", ""), None);
        assert_eq!(find("", "THIS IS A WARNING ONLY."), None);
        assert_eq!(find("", "Sorry\n552 full\nSubject: delayed").as_deref(), Some("552 full"));
    }
}
