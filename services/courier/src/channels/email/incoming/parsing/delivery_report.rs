//! Reads the body of a mail server's report: its status part, and which email it returns.
//!
//! The returned header is attached, or pasted into the text. It must be parsed as a header, because
//! a DKIM signature lists `message-id:` among the fields that it covers, and many other fields end
//! in that name. Microsoft 365 and Amazon SES also replace our Message-ID, so `References` counts
//! too. A wrong id does no harm, since only one with our signature leads to a conversation.

use super::automatic_email::{ReportContent, find_quoted_rejection, is_report_by_content};
use super::email_headers::EmailHeaders;
use super::mime_parts::MimePart;
use crate::channels::email::is_usable_message_id;
use frontdesk_core::shortened::Shortened;
use mail_parser::{HeaderForm, MessageParser};

/// A real bounce has a few of them. The sender chooses how many there are.
const MAX_RETURNED_IDS: usize = 20;

/// The ids in a returned header.
#[derive(Default)]
struct ReturnedIds {
    /// Its Message-ID, and the one that a server has replaced with it.
    own: Vec<String>,
    /// The nearest first.
    cited: Vec<String>,
}

/// For an email whose header does not show that it is a report. `text` is that of its parts.
pub(super) fn has_body_of_report(
    headers: &EmailHeaders,
    from: &str,
    subject: &str,
    text: &str,
    parts: &[MimePart<'_>],
) -> bool {
    let content = ReportContent {
        has_status_part: parts.iter().any(is_status_part),
        quotes_rejection: &|| find_quoted_rejection(text).is_some(),
        returns_header: &|| !find_returned_ids(parts).is_empty(),
    };
    is_report_by_content(headers, from, subject, &content)
}

fn is_status_part(part: &MimePart<'_>) -> bool {
    part.media_type().1.ends_with("delivery-status")
}

/// Empty if the report has none.
pub(super) fn read_status_part(parts: &[MimePart<'_>]) -> String {
    let status = parts.iter().find(|part| is_status_part(part));
    status.map(|part| part.decode_text().0).unwrap_or_default()
}

/// The ids of the returned email itself come first.
pub(super) fn find_returned_ids(parts: &[MimePart<'_>]) -> Vec<String> {
    let mut all = ReturnedIds::default();
    for part in parts.iter().filter(|part| part.media_type().0 != "image") {
        let (text, _) = part.decode_text();
        // The later headers of a part are quotations in the returned email.
        if let Some(found) = list_pasted_headers(&text).iter().find_map(|one| read_ids(one)) {
            all.own.extend(found.own);
            all.cited.extend(found.cited);
        }
    }
    Shortened::to_items(all.own.into_iter().chain(all.cited), MAX_RETURNED_IDS).sample()
}

/// Each run of lines from a field to the next empty line. Some servers indent a pasted header or put
/// `>` before it, so all lines lose the margin of the first.
fn list_pasted_headers(text: &str) -> Vec<String> {
    let mut headers = Vec::new();
    let mut lines = text.lines();
    while let Some(first) = lines.next() {
        let field = first.trim_start_matches([' ', '\t', '>']);
        if !begins_with_field_name(field) {
            continue;
        }

        let margin = &first[..first.len() - field.len()];
        let mut header = format!("{field}\n");
        for line in lines.by_ref() {
            if line.trim_matches([' ', '\t', '>']).is_empty() {
                break;
            }
            header.extend([line.strip_prefix(margin).unwrap_or(line), "\n"]);
        }
        headers.push(header + "\n");
    }
    headers
}

fn begins_with_field_name(line: &str) -> bool {
    let name = line.split_once(':').map_or("", |(name, _)| name);
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
}

/// `None` if the header has no id.
fn read_ids(header: &str) -> Option<ReturnedIds> {
    let parsed = MessageParser::default().parse_headers(header)?;
    let mut ids = ReturnedIds::default();
    for field in parsed.headers() {
        let name = field.raw_name().to_ascii_lowercase();
        let raw_value = field.raw_value();
        // Such as `X-Microsoft-Original-Message-ID`.
        if name == "message-id" || name.ends_with("original-message-id") {
            ids.own.extend(parse_ids(raw_value));
        } else if name == "references" || name == "in-reply-to" {
            ids.cited.extend(parse_ids(raw_value).into_iter().rev());
        }
    }
    (!ids.own.is_empty() || !ids.cited.is_empty()).then_some(ids)
}

/// Some servers write a long id as encoded words (RFC 2047), so the value is decoded first.
fn parse_ids(raw_value: &[u8]) -> Vec<String> {
    let decoded = HeaderForm::Text.parse(raw_value);
    let line = decoded.value().as_text().unwrap_or_default();
    let parsed = HeaderForm::MessageIds.parse(line.as_bytes());

    let ids = parsed.value().as_text_list().into_iter().flat_map(|list| list.iter());
    ids.filter(|id| id.contains('@') && is_usable_message_id(id)).map(ToString::to_string).collect()
}
