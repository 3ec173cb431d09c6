//! Reads everything that Frontdesk uses from the bytes of an email. It rejects nothing, and its
//! time and memory are proportional to the email's size.

use super::authentication_results::has_unclosed_from;
use super::automatic_email::{EmailAuthor, classify_email_author, find_permanent_failure};
use super::delivery_report::{find_returned_ids, has_body_of_report, read_status_part};
use super::email_files::ContentCollector;
use super::email_headers::EmailHeaders;
use super::header_addresses::{list_named_recipients, parse_received_address, read_mailbox};
use super::mime_parts::{LeafParts, MimePart};
use super::returned_secrets::ReturnedSecrets;
use super::safe_html::SafeHtml;
use super::trusted_server::TrustedServer;
use crate::channels::email::is_usable_message_id;
use crate::channels::quoted_text::{clean_email_line, clean_email_text, split_quoted_history};
use crate::shared::files::NewFile;
use bytes::Bytes;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::content::payment_cards::has_card_number;
use frontdesk_conversation::{MAX_RECEIVED_ATTACHMENTS, MessageOmission, SenderCheck};
use frontdesk_core::ids::ClientMsgId;
use frontdesk_core::language::Language;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_desk_rpc::incoming_email::RawEmail;
use mail_parser::Message;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeSet;

/// Some people write their whole request into the subject.
pub(super) const MAX_SUBJECT_BYTES: usize = 16 * 1024;
/// In To and Cc together. Outlook allows no more.
const MAX_RECIPIENTS: usize = 1_000;
/// Each server on the way adds one.
const MAX_DELIVERY_ADDRESSES: usize = 100;
/// Each line is searched for each of them. A reply names the one that it answers first.
const MAX_ANSWERED_ADDRESSES: usize = 3;
const MAX_REFERENCES: usize = 100;
const MAX_ICON_BYTES: usize = 16 * 1024;

/// How an email has come into a site's own mailbox.
pub(crate) struct MailboxArrival {
    pub(crate) connection: MailboxConnection,
    /// By the mail server's clock.
    pub(crate) arrived_at: Timestamp,
}

impl MailboxArrival {
    /// The time of arrival, if that was before the mailbox was connected.
    pub(crate) fn backlog_time(&self) -> Option<Timestamp> {
        self.connection.is_backlog(self.arrived_at).then_some(self.arrived_at)
    }
}

#[derive(Default)]
pub(crate) struct ParsedEmail {
    pub(crate) arrival: Option<MailboxArrival>,
    pub(crate) headers: EmailHeaders,
    pub(crate) author: EmailAuthor,
    /// The address to which an answer can go.
    pub(crate) from: Option<EmailAddress>,
    pub(crate) sender_name: String,
    /// The evidence for `from`, once `identify_sender` has run.
    pub(crate) check: SenderCheck,
    /// A mail server may have checked another one than `from`.
    pub(crate) has_ambiguous_sender: bool,
    /// With its name.
    pub(crate) reply_to: Option<(EmailAddress, String)>,
    /// The address in From, after `reply_to` has taken the place of `from`. May be `<>`.
    pub(crate) sent_by: Option<String>,
    pub(crate) sent_at: Option<Timestamp>,
    /// From To and Cc.
    pub(crate) named_recipients: Vec<EmailAddress>,
    /// From To, Cc, Delivered-To and X-Original-To, in this order.
    pub(crate) recipients: Vec<EmailAddress>,
    pub(crate) subject: String,
    pub(crate) language: String,
    /// Empty if it is missing or not fit for a header.
    pub(crate) message_id: String,
    /// The same for each delivery of this email, also without a Message-ID.
    pub(crate) content_hash: [u8; 32],
    /// The Message-IDs of the emails that this one answers or returns, the nearest first.
    pub(crate) references: Vec<String>,
    pub(crate) whole_text: String,
    /// Without quoted history and signature.
    pub(crate) reply_text: String,
    /// The rest of `whole_text`.
    pub(crate) folded_text: String,
    pub(crate) original: Bytes,
    pub(crate) html: Option<SafeHtml>,
    /// They are overwritten in all texts, in the files and in the original.
    pub(crate) secrets: ReturnedSecrets,
    /// Also in an alternative that is not shown.
    pub(crate) has_card_number: bool,
    pub(crate) files: Vec<NewFile>,
    /// One for each file. Empty if it has none.
    pub(crate) content_ids: Vec<String>,
    pub(crate) omissions: BTreeSet<MessageOmission>,
    /// Its id among the filtered emails, if an agent restores it.
    pub(crate) restored_id: Option<ClientMsgId>,
    /// The reason in a permanent bounce.
    pub(crate) delivery_failure: Option<String>,
}

/// `None` if the bytes do not begin with a header.
pub(crate) fn parse_email(mut raw: RawEmail) -> Option<ParsedEmail> {
    let mut email = read_content(&raw)?;
    // Nothing reads the bytes after this, so they become the original without a copy.
    email.secrets.blank_source(&mut raw.bytes);
    email.original = raw.bytes.into();
    Some(email)
}

fn read_content(raw: &RawEmail) -> Option<ParsedEmail> {
    let mut root = MimePart::from_bytes(&raw.bytes);
    let signed_content = root.signed_content();
    let mut leaves = LeafParts::from_email(signed_content.as_ref().unwrap_or(&raw.bytes));
    leaves.settle_encodings(&mut root);

    let mut email = read_header(root.header.as_ref()?);
    email.omissions.extend(raw.is_cut_off.then_some(MessageOmission::TooLarge));
    email.omissions.extend(leaves.is_incomplete.then_some(MessageOmission::TooComplex));

    let mut content = ContentCollector {
        whole_text: &mut email.whole_text,
        files: &mut email.files,
        content_ids: &mut email.content_ids,
        omissions: &mut email.omissions,
        secrets: &mut email.secrets,
    };
    let mut files = Vec::new();
    for (index, part) in leaves.parts.iter().enumerate() {
        if part.is_inline_text() {
            content.add_text(part);
        } else if !raw.is_cut_off || index + 1 < leaves.parts.len() {
            files.push(part);
        }
    }

    // Attachments come first, and a pasted screenshot comes before the icons of a signature.
    files.sort_by_key(|part| part.is_inline_picture().then_some(part.body.len() < MAX_ICON_BYTES));
    files.into_iter().for_each(|part| content.add_file(part));
    for text in [&mut email.whole_text, &mut email.subject, &mut email.sender_name] {
        *text = email.secrets.blank_text(&clean_email_text(text));
    }
    let answered = email.named_recipients.iter().take(MAX_ANSWERED_ADDRESSES);
    let answered = Vec::from_iter(answered.map(|to| String::from(to.without_plus_tag())));
    (email.reply_text, email.folded_text) = split_quoted_history(&email.whole_text, &answered);

    let html = leaves.join_as_html();
    email.html =
        html.and_then(|html| SafeHtml::sanitise(&html, &email.content_ids, &mut email.secrets));

    let mut unshown = leaves.other_alternatives.iter().map(|part| part.decode_text().0);
    let shown = [&email.subject, &email.sender_name, &email.whole_text];
    email.has_card_number = shown.iter().any(|text| has_card_number(text))
        || email.files.iter().any(|file| has_card_number(&file.name))
        || unshown.any(|text| has_card_number(&text));

    email.read_delivery_report(&leaves.parts);
    email.content_hash = email.hash_content();
    Some(email)
}

fn read_header(header: &Message<'_>) -> ParsedEmail {
    let fields = header.headers().iter();
    let headers: EmailHeaders = fields
        .filter_map(|field| Some((field.raw_name(), str::from_utf8(field.raw_value()).ok()?)))
        .collect();
    let (from, sender_name) = header.from().and_then(read_mailbox).unzip();
    let from_entries = Vec::from_iter(header.from().into_iter().flat_map(|list| list.mailboxes()));
    let claimed = from_entries.first().and_then(|one| one.address().or(one.name()));
    let senders = from_entries.iter().filter_map(|one| one.address());
    let mut omissions = BTreeSet::new();
    let subject = clean_email_line(header.subject().unwrap_or_default(), usize::MAX);
    let subject = Shortened::to_bytes(&subject, MAX_SUBJECT_BYTES).or_tell(|_| {
        omissions.insert(MessageOmission::TextShortened);
    });
    let subject = subject.to_owned();
    let date = header.date().filter(|date| date.is_valid());
    let sent_secs = date.and_then(|date| u64::try_from(date.to_timestamp()).ok());
    let delivered = headers.values_of("delivered-to").chain(headers.values_of("x-original-to"));
    let named = list_named_recipients(header);
    let named_recipients = Shortened::to_items(named, MAX_RECIPIENTS).or_tell(|_| {
        omissions.insert(MessageOmission::TooComplex);
    });
    let mut recipients = named_recipients.clone();
    recipients.extend(delivered.filter_map(parse_received_address).take(MAX_DELIVERY_ADDRESSES));

    let references = [header.in_reply_to(), header.references()]
        .into_iter()
        .flatten()
        .flat_map(|field| field.iter().rev())
        .filter(|id| is_usable_message_id(id));
    let language = header.root_part().content_language().and_then(|tags| tags.first());
    let language = language.and_then(Language::from_tag);
    let message_id = header.message_id().filter(|id| is_usable_message_id(id));
    ParsedEmail {
        author: classify_email_author(&headers, &claimed.unwrap_or("").to_lowercase(), &subject),
        from,
        sender_name: sender_name.unwrap_or_default(),
        reply_to: header.reply_to().and_then(read_mailbox),
        has_ambiguous_sender: senders.filter(|one| one.contains('@')).count() > 1
            || has_unclosed_from(&headers),
        sent_at: sent_secs.map(|secs| Timestamp::from_millis(secs * 1_000)),
        named_recipients,
        recipients,
        subject,
        language: language.map(|language| language.as_str().to_owned()).unwrap_or_default(),
        message_id: message_id.unwrap_or_default().to_owned(),
        references: references.take(MAX_REFERENCES).map(ToString::to_string).collect(),
        headers,
        omissions,
        ..ParsedEmail::default()
    }
}

impl ParsedEmail {
    /// Stands for the recipient if the site is only in Bcc, or has an alias that it does not list.
    pub(crate) fn own_mailbox(&self) -> Option<&EmailAddress> {
        self.arrival.as_ref().map(|arrival| &arrival.connection.address)
    }

    /// Does nothing for an email that is no report of a mail server.
    fn read_delivery_report(&mut self, parts: &[MimePart<'_>]) {
        let from = self.from.as_ref().map_or("", EmailAddress::as_str);
        if self.author != EmailAuthor::MailServer
            && !has_body_of_report(&self.headers, from, &self.subject, &self.whole_text, parts)
        {
            return;
        }

        self.author = EmailAuthor::MailServer;
        let status = self.secrets.blank_text(&read_status_part(parts));
        self.delivery_failure =
            find_permanent_failure(&self.headers, &status, &self.subject, &self.whole_text);
        self.references.splice(0..0, find_returned_ids(parts));
    }

    /// Leaves out the fields that servers add on the way.
    fn hash_content(&self) -> [u8; 32] {
        let date = self.headers.values_of("date").next().unwrap_or_default();
        let texts = [date, self.subject.as_str(), self.whole_text.as_str()].map(str::as_bytes);
        let mut hash = Sha256::new();
        for bytes in texts.into_iter().chain(self.files.iter().map(|file| &file.content[..])) {
            hash.update((bytes.len() as u64).to_be_bytes());
            hash.update(bytes);
        }
        hash.finalize().into()
    }
}

/// For fuzzing. Panics if the result breaks a limit of messages. Returns whether it has a sender.
pub fn fuzz_incoming_email(bytes: &[u8]) -> bool {
    let Some(email) = parse_email(RawEmail::from_bytes(bytes.to_vec())) else { return false };
    let is_forbidden = |c: char| c.is_control() && !matches!(c, '\n' | '\t');
    assert!(!email.whole_text.contains(is_forbidden) && !email.reply_text.contains(is_forbidden));
    assert_eq!(email.reply_text.is_empty(), email.whole_text.is_empty());
    for line in [&email.subject, &email.sender_name, &email.message_id] {
        assert!(line.len() <= MAX_SUBJECT_BYTES && !line.contains(char::is_control), "{line:?}");
    }
    assert!(email.files.len() <= MAX_RECEIVED_ATTACHMENTS);
    assert!(email.files.iter().all(|file| !file.name.is_empty() && !file.name.contains('/')));
    super::sender_check::check_sender(
        &email.headers,
        "customer.example",
        Some(&TrustedServer::ANY),
    );
    email.from.is_some()
}
