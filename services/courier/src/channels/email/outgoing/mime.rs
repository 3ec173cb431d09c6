//! Builds the MIME message of an email. No text from outside can add a header or a recipient.

use crate::channels::email::is_usable_message_id;
use frontdesk_conversation::Attachment;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::shortened::Shortened;
use lettre::address::Envelope;
use lettre::message::header::{Cc, ContentType, HeaderName, HeaderValue};
use lettre::message::{
    Attachment as FilePart, Mailbox, Mailboxes, MessageBuilder, MultiPart, SinglePart,
};
use lettre::{Address, Message};

/// Even as a single word, it fits into the 998 characters that a line of an email may have.
const MAX_SUBJECT_CHARS: usize = 900;

/// Robots must not answer an email that no person has written (RFC 3834).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OutgoingAuthor {
    Person,
    /// A program, in reply to an email.
    AutoReply,
    Program,
}

/// The parts that only the answers of the staff have.
#[derive(Clone, Default)]
pub(super) struct AnswerParts {
    pub(super) cc: Vec<EmailAddress>,
    /// Each person in `cc` gets an email of their own, which lacks the customer's secret links.
    pub(super) copy_to: Option<EmailAddress>,
    pub(super) files: Vec<(Attachment, Vec<u8>)>,
}

/// A finished email. Ids have no angle brackets.
#[derive(Clone)]
pub(super) struct ComposedEmail {
    pub(super) from_name: String,
    pub(super) from: EmailAddress,
    pub(super) to: EmailAddress,
    pub(super) reply_to: Option<EmailAddress>,
    /// `from` if absent.
    pub(super) bounces_to: Option<EmailAddress>,
    pub(super) subject: String,
    pub(super) message_id: String,
    /// The last one is the email that this one answers.
    pub(super) references: Vec<String>,
    pub(super) author: OutgoingAuthor,
    pub(super) unsubscribe_url: Option<String>,
    pub(super) text: String,
    /// `None` for an email that is plain text only.
    pub(super) html: Option<String>,
    pub(super) answer: AnswerParts,
}

impl ComposedEmail {
    pub(super) fn recipient(&self) -> &EmailAddress {
        self.answer.copy_to.as_ref().unwrap_or(&self.to)
    }

    pub(super) fn to_mime_message(&self) -> Result<Message, String> {
        let name = Some(single_line(&self.from_name)).filter(|name| !name.is_empty());
        let from = to_smtp_address(&self.from)?;
        let to = to_smtp_address(&self.to)?;
        let reply_to = self.reply_to.as_ref().map(to_smtp_address).transpose()?;
        let bounce_address = to_smtp_address(self.bounces_to.as_ref().unwrap_or(&self.from))?;
        let cc = self.answer.cc.iter().map(to_smtp_address).collect::<Result<Vec<_>, _>>()?;
        let recipients = vec![to_smtp_address(self.recipient())?];
        let envelope = Envelope::new(Some(bounce_address), recipients);
        let mut builder = Message::builder()
            .envelope(envelope.map_err(|error| error.to_string())?)
            .from(Mailbox::new(name.clone(), from))
            .to(Mailbox::new(None, to))
            .subject(single_line(&self.subject))
            .message_id(Some(format!("<{}>", self.message_id)));
        if let Some(address) = reply_to {
            builder = builder.reply_to(Mailbox::new(name, address));
        }
        // To add one more address, the library parses the field again, and drops it over a quote.
        if !cc.is_empty() {
            let all = Mailboxes::from_iter(cc.into_iter().map(|to| Mailbox::new(None, to)));
            builder = builder.header(Cc::from(all));
        }

        let builder = self.add_automation_headers(self.add_thread_headers(builder));
        let message = match self.html.clone() {
            Some(html) => builder.multipart(self.build_body(html)),
            None => builder.singlepart(SinglePart::plain(self.text.clone())),
        };
        message.map_err(|error| error.to_string())
    }

    fn build_body(&self, html: String) -> MultiPart {
        let mut pictures = Vec::new();
        let mut files = Vec::new();
        for (file, bytes) in &self.answer.files {
            let kind = ContentType::parse(&file.media_type).unwrap_or(ContentType::TEXT_PLAIN);
            let name = file.name.to_string();
            if html.contains(&format!("src=\"cid:{}\"", file.id)) {
                let part = FilePart::new_inline_with_name(file.id.to_string(), name);
                pictures.push(part.body(bytes.clone(), kind));
            } else {
                files.push(FilePart::new(name).body(bytes.clone(), kind));
            }
        }

        let mut body = MultiPart::alternative_plain_html(self.text.clone(), html);
        for (outer, parts) in [(MultiPart::related(), pictures), (MultiPart::mixed(), files)] {
            if !parts.is_empty() {
                body = parts.into_iter().fold(outer.multipart(body), MultiPart::singlepart);
            }
        }
        body
    }

    fn add_thread_headers(&self, builder: MessageBuilder) -> MessageBuilder {
        let ids = self.references.iter().filter(|id| is_usable_message_id(id));
        let ids: Vec<String> = ids.map(|id| format!("<{id}>")).collect();
        match ids.last() {
            Some(parent) => builder.in_reply_to(parent.clone()).references(ids.join(" ")),
            None => builder,
        }
    }

    fn add_automation_headers(&self, builder: MessageBuilder) -> MessageBuilder {
        let auto_submitted = match self.author {
            OutgoingAuthor::Person => None,
            OutgoingAuthor::AutoReply => Some("auto-replied"),
            OutgoingAuthor::Program => Some("auto-generated"),
        };

        let mut headers = Vec::new();
        if let Some(value) = auto_submitted {
            headers.push(("Auto-Submitted", value.to_owned()));
            headers.push(("X-Auto-Response-Suppress", "All".to_owned()));
        }
        if let Some(url) = &self.unsubscribe_url {
            headers.push(("List-Unsubscribe", format!("<{url}>")));
            headers.push(("List-Unsubscribe-Post", "List-Unsubscribe=One-Click".to_owned()));
        }
        headers.into_iter().fold(builder, |builder, (name, value)| {
            builder.raw_header(HeaderValue::new(HeaderName::new_from_ascii_str(name), value))
        })
    }
}

pub(super) fn reply_subject(subject: &str) -> String {
    match subject.get(..3) {
        Some(start) if start.eq_ignore_ascii_case("re:") => subject.to_owned(),
        _ => format!("Re: {subject}"),
    }
}

fn to_smtp_address(address: &EmailAddress) -> Result<Address, String> {
    // SMTP needs quotes around a name such as `a..b`.
    let (name, domain) = address.as_str().split_once('@').unwrap_or_default();
    let parsed =
        Address::new(name, domain).or_else(|_| Address::new(format!("\"{name}\""), domain));
    parsed.map_err(|_| "the address cannot be used for SMTP".to_owned())
}

fn single_line(text: &str) -> String {
    let words = text.split(|c: char| c.is_control() || c.is_whitespace());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    Shortened::to_chars(&line, MAX_SUBJECT_CHARS).with_ellipsis().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use mail_parser::MessageParser;

    #[test]
    fn hostile_texts_add_no_header() {
        let hostile = "Größe \"x\" <y>\r\nBcc: eve@evil.example\r\n\r\nbody";
        let email = ComposedEmail {
            from_name: hostile.into(),
            from: "help@shop.example".parse().unwrap(),
            to: "ada@customer.example".parse().unwrap(),
            reply_to: "help+1@shop.example".parse().ok(),
            bounces_to: "help+1@shop.example".parse().ok(),
            subject: hostile.into(),
            message_id: "3@shop.example".into(),
            references: vec!["1@shop.example".into(), hostile.into()],
            author: OutgoingAuthor::Program,
            unsubscribe_url: Some(format!("https://chat.example/{}", "x".repeat(90))),
            text: "text".into(),
            html: Some("<p>html</p>".into()),
            answer: AnswerParts::default(),
        };
        let message = email.to_mime_message().unwrap();
        assert_eq!(message.envelope().to().len(), 1);
        assert_eq!(message.envelope().from().unwrap().user(), "help+1");

        let bytes = message.formatted();
        let parsed = MessageParser::default().parse(&bytes).unwrap();
        assert!(parsed.bcc().is_none());
        assert_eq!(parsed.subject(), Some("Größe \"x\" <y> Bcc: eve@evil.example body"));
        assert_eq!(parsed.in_reply_to().unwrap().first(), Some("1@shop.example"));
        assert_eq!(parsed.body_text(0).unwrap().trim(), "text");
        let link = parsed.headers().get("List-Unsubscribe").unwrap().raw_value();
        assert!(str::from_utf8(link).unwrap().contains(&"x".repeat(90)));
    }
}
