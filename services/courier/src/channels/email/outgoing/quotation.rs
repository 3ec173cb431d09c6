//! The customer's words below a reply.
//!
//! An earlier email is quoted only for its sender and its recipients, so it shows nobody new words.
//! A question from a chat or a form is in no mailbox, and hours later the answer alone means little.
//! So the first email with a person's answer quotes it, but only to an address that is verified or
//! that the visitor has given for this answer. Such an address may be mistyped, which is why the
//! quotation has only the question, and neither files nor the rest of the chat.

use super::texts::EmailTexts;
use crate::channels::email::EMAIL_CHANNEL;
use crate::channels::email::status::{EmailKind, finished_email};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::content::messages::{prefix_later_lines, to_one_line};
use frontdesk_conversation::opening_hours::{NamedTimeZone, format_for_reader};
use frontdesk_conversation::{ConversationSummary, Disclosure, Event, EventBody, is_messenger};
use frontdesk_core::principal::ParticipantKind;
use frontdesk_core::shortened::Shortened;
use maud::{Html, html};

const MAX_QUOTED_BYTES: usize = 8 * 1024;
const QUOTE_STYLE: &str = "margin:0;padding-left:12px;border-left:2px solid #e0e1e6;color:#60646c";

pub(super) struct EmailQuotation {
    attribution: String,
    text: String,
}

impl EmailQuotation {
    /// `None` unless the customer's last message is an email that `reader` has sent or received.
    pub(super) fn for_reader(
        reader: &str,
        summary: &ConversationSummary,
        earlier: &[Event],
        texts: &EmailTexts,
        zone: Option<&NamedTimeZone>,
    ) -> Option<Self> {
        let event = earlier.iter().rfind(|event| {
            event.by.kind == ParticipantKind::Visitor
                && matches!(event.body, EventBody::Message { .. })
        })?;
        let EventBody::Message { text, origin: Some(origin), .. } = &event.body else {
            return None;
        };

        // The owner of a claimed address may never have seen the email.
        let is_known = origin.sender_check.joins_record()
            && (&*origin.sender == reader
                || origin.email.cc.iter().any(|to| to.as_str() == reader));
        if !is_known || &*origin.channel != EMAIL_CHANNEL || summary.is_message_removed(event.seq) {
            return None;
        }

        let time = format_for_reader(event.at, zone, texts.time_patterns);
        let sender = match origin.email.colleague.as_ref().unwrap_or(&event.by.name) {
            name if name.is_empty() || name.contains('@') => origin.sender.to_string(),
            name => format!("{name} <{}>", origin.sender),
        };
        Some(Self {
            attribution: texts.attribution.replace("{time}", &time).replace("{sender}", &sender),
            text: Shortened::to_bytes(text, MAX_QUOTED_BYTES).with_ellipsis().into_owned(),
        })
    }

    /// `None` unless `reader` may see the question, and has not got it in an earlier email.
    pub(super) fn of_question(
        reader: &str,
        summary: &ConversationSummary,
        earlier: &[Event],
        texts: &EmailTexts,
        zone: Option<&NamedTimeZone>,
    ) -> Option<Self> {
        let may_read = summary.may_disclose(Disclosure::History { to: reader })
            || summary.may_disclose(Disclosure::Email { to: reader })
                && earlier.iter().any(|event| names_address(event, reader));
        if !may_read {
            return None;
        }

        let mut question = find_unquoted_question(earlier);
        question.retain(|(event, _)| !summary.is_message_removed(event.seq));
        let (first, _) = question.first()?;
        let time = format_for_reader(first.at, zone, texts.time_patterns);
        let sender = if first.by.name.is_empty() { reader } else { &*first.by.name };
        let text = Vec::from_iter(question.iter().map(|(_, text)| *text)).join("\n");
        Some(Self {
            attribution: texts.attribution.replace("{time}", &time).replace("{sender}", sender),
            text: Shortened::to_bytes(&text, MAX_QUOTED_BYTES).with_ellipsis().into_owned(),
        })
    }

    pub(super) fn to_plain_text(&self) -> String {
        format!("{}\n> {}", to_one_line(&self.attribution), prefix_later_lines(&self.text, "> "))
    }

    /// Email clients fold a quotation by this class or this type.
    pub(super) fn to_html(&self) -> Html {
        html! {
            div class="gmail_quote" style="margin-top:24px" {
                p style="color:#60646c" { (self.attribution) }
                blockquote type="cite" dir="auto" style=(QUOTE_STYLE) {
                    @for line in self.text.lines() { (line) br; }
                }
            }
        }
    }
}

/// Whether the visitor has given this address in the event, as contact details or in a message.
fn names_address(event: &Event, address: &str) -> bool {
    if event.by.kind != ParticipantKind::Visitor {
        return false;
    }
    match &event.body {
        EventBody::ContactProvided(contact) => contact.email.eq_ignore_ascii_case(address),
        EventBody::Message { text, origin: None, .. } => {
            EmailAddress::find_in_text(text).any(|one| one.as_str().eq_ignore_ascii_case(address))
        }
        _ => false,
    }
}

/// The visitor's last texts in a row, from a chat or a form. Empty if an email with an answer has
/// gone to the present address since.
fn find_unquoted_question(earlier: &[Event]) -> Vec<(&Event, &str)> {
    let mut question = Vec::new();
    let mut is_answered = false;
    let mut is_quoted = false;
    for event in earlier {
        let text: &str = match &event.body {
            EventBody::Message { .. } if event.by.kind != ParticipantKind::Visitor => {
                is_answered |= event.by.is_human_staff();
                continue;
            }
            EventBody::Message { origin: Some(origin), .. }
                if &*origin.channel == EMAIL_CHANNEL || is_messenger(&origin.channel) =>
            {
                question.clear();
                continue;
            }
            // A click, a rating or an entered code is no question.
            EventBody::Message { text, question: None, intent, .. } if !intent.is_aside() => text,
            EventBody::ContactProvided(contact) => {
                is_quoted = false;
                &contact.text
            }
            EventBody::RecipientsChanged(_) => {
                is_quoted = false;
                continue;
            }
            _ => {
                let is_answer =
                    finished_email(event).is_some_and(|it| it.kind == EmailKind::Answers);
                is_quoted |= is_answered && is_answer;
                continue;
            }
        };

        if !text.is_empty() {
            if std::mem::take(&mut is_answered) {
                question.clear();
            }
            is_quoted = false;
            question.push((event, text));
        }
    }

    if is_quoted { Vec::new() } else { question }
}
