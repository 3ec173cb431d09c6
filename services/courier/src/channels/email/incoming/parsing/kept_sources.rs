//! Decides how much of an email's source may be stored, so that an agent can read or restore it.

use super::automatic_email::EmailAuthor;
use super::parsed_email::{MAX_SUBJECT_BYTES, ParsedEmail};
use super::returned_secrets::ReturnedSecrets;
use bytes::Bytes;
use frontdesk_conversation::content::payment_cards::{MaskCardNumbers as _, has_card_number};
use frontdesk_conversation::{MessageOmission, SenderCheck};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::incoming_email::{KeptOutSources, RawEmail};

const KEPT_FIELDS: [&str; 8] =
    ["from", "reply-to", "to", "cc", "date", "message-id", "in-reply-to", "references"];

pub(crate) const FILES_LEFT_OUT_FIELD: &str = "x-frontdesk-files-left-out";

impl ParsedEmail {
    /// The original must not bring in a card number or a kind of file that the site keeps out.
    pub(crate) fn storable_original(&self, site: &SiteConfig) -> Option<Bytes> {
        // The files that the parser has left out may be of any kind.
        let is_allowed = self.files.iter().all(|file| site.privacy.accepts_file_name(&file.name))
            && (site.privacy.file_extensions.is_empty() || self.omissions.is_empty())
            && (site.privacy.keep_card_numbers || !self.has_card_number);
        is_allowed.then(|| self.original.clone())
    }

    /// Stands in for an original that may not be stored, so that the end of a long text is not lost.
    pub(crate) fn to_text_only_original(&self, site: &SiteConfig) -> Bytes {
        let mut texts = vec![self.subject.clone(), self.whole_text.clone()];
        if !site.privacy.keep_card_numbers {
            texts.mask_card_numbers();
        }
        self.to_plain_source(site, &texts[0], &texts[1]).bytes.into()
    }

    /// The caller has masked card numbers in `subject` and `text`.
    pub(crate) fn to_kept_sources(
        &self,
        site: &SiteConfig,
        subject: &str,
        text: &str,
    ) -> KeptOutSources {
        // A robot may attach our own email, which no erasure would find here.
        let may_keep_files = match self.author {
            EmailAuthor::Person | EmailAuthor::Machine => true,
            EmailAuthor::AutomaticReply => !self.files.iter().any(|f| f.name.ends_with(".eml")),
            EmailAuthor::MailServer => false,
        };
        let is_complete = !self.omissions.contains(&MessageOmission::TooLarge);
        let whole = if may_keep_files && is_complete { self.storable_original(site) } else { None };

        KeptOutSources {
            writer: self.sender_visitor_id(&site.id),
            whole: whole.map(|source| RawEmail::from_bytes(source.to_vec())),
            without_files: self.to_plain_source(site, subject, text),
        }
    }

    fn to_plain_source(&self, site: &SiteConfig, subject: &str, text: &str) -> RawEmail {
        let mut fields = vec![("subject", subject), ("content-type", "text/plain; charset=utf-8")];
        for name in KEPT_FIELDS {
            fields.extend(self.headers.values_of(name).next().map(|value| (name, value)));
        }

        if self.check == SenderCheck::Failed || self.has_ambiguous_sender {
            fields.push(("authentication-results", "frontdesk; dmarc=fail"));
        }
        if self.author != EmailAuthor::Person {
            fields.push(("auto-submitted", "auto-generated"));
        }
        if !self.files.is_empty() || self.omissions.contains(&MessageOmission::TooLarge) {
            fields.push((FILES_LEFT_OUT_FIELD, "true"));
        }

        let mut header = String::new();
        for (name, value) in fields {
            let value = Shortened::to_bytes(value, MAX_SUBJECT_BYTES).with_ellipsis();
            let mut line = value.replace(char::is_control, " ");
            // Only the name is free text. The addresses and ids in other fields must stay exact.
            if name == "from"
                && !site.privacy.keep_card_numbers
                && has_card_number(&self.sender_name)
            {
                line.mask_card_numbers();
            }
            header.extend([name, ": ", line.as_str(), "\r\n"]);
        }
        let mut source = format!("{header}\r\n{text}").into_bytes();
        ReturnedSecrets::default().blank_bytes(&mut source);
        RawEmail::from_bytes(source)
    }
}
