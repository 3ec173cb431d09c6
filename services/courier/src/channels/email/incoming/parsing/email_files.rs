//! Collects the texts and the files of an email from its parts. It also unpacks the files that a
//! program has hidden in the text or in `winmail.dat`. Whatever it leaves out gets a notice.

use super::mime_parts::{MAX_READ_TEXT_BYTES, MimePart};
use super::returned_secrets::ReturnedSecrets;
use super::tnef::TnefMessage;
use super::uuencoding::split_off_files;
use crate::shared::files::NewFile;
use bytes::Bytes;
use frontdesk_conversation::{MAX_RECEIVED_ATTACHMENTS, MessageOmission};
use std::collections::BTreeSet;

/// `winmail.dat` may hold an email, which may hold another.
const MAX_TNEF_DEPTH: usize = 3;

/// The fields of `ParsedEmail` that its parts fill.
pub(super) struct ContentCollector<'e> {
    pub(super) whole_text: &'e mut String,
    pub(super) files: &'e mut Vec<NewFile>,
    pub(super) content_ids: &'e mut Vec<String>,
    pub(super) omissions: &'e mut BTreeSet<MessageOmission>,
    pub(super) secrets: &'e mut ReturnedSecrets,
}

impl ContentCollector<'_> {
    pub(super) fn add_text(&mut self, part: &MimePart<'_>) {
        if self.whole_text.len() >= MAX_READ_TEXT_BYTES {
            self.omissions.insert(MessageOmission::TextShortened);
            return;
        }

        let bytes = part.decode_bytes();
        let (words, files) = split_off_files(&bytes);
        let (text, is_shortened) = part.read_text(&words);
        if is_shortened {
            self.omissions.insert(MessageOmission::TextShortened);
        }
        self.whole_text.extend([text.as_str(), "\n"]);

        for mut file in files {
            self.secrets.blank_bytes(&mut file.content);
            self.unpack_file(&part.decode_characters(file.name), "", file.content.into(), 0);
        }
    }

    /// The texts must have been added before.
    pub(super) fn add_file(&mut self, part: &MimePart<'_>) {
        let mut content = part.decode_bytes().into_owned();
        let name = match (part.file_name(), part.media_type()) {
            (Some(name), _) => name.to_owned(),
            (None, _) if content.is_empty() => return,
            (None, ("message", "rfc822")) => "mail.eml".to_owned(),
            (None, ("text", "calendar")) => "invitation.ics".to_owned(),
            (None, ("image", format)) => format!("image.{format}"),
            (None, _) => "file".to_owned(),
        };

        self.secrets.blank_file(&mut content, part.body);
        self.unpack_file(&name, part.content_id().unwrap_or_default(), content.into(), 0);
    }

    fn unpack_file(&mut self, name: &str, content_id: &str, content: Bytes, depth: usize) {
        let has_room = self.files.len() < MAX_RECEIVED_ATTACHMENTS;
        if has_room
            && depth < MAX_TNEF_DEPTH
            && let Some(message) = TnefMessage::read(&content)
        {
            if depth == 0 && self.whole_text.trim().is_empty() {
                *self.whole_text = message.text;
            }
            for file in &message.files {
                // The damage may lie before the file's content.
                if file.content.is_empty() && !message.is_complete {
                    continue;
                }
                let inner = content.slice_ref(file.content);
                self.unpack_file(&file.name, &file.content_id, inner, depth + 1);
            }

            // The container stays if it may have more to read, such as an attached email's text.
            let has_text = !self.whole_text.trim().is_empty();
            if depth == 0 && message.is_complete && has_text {
                return;
            }
        }

        if self.files.len() == MAX_RECEIVED_ATTACHMENTS {
            self.omissions.insert(MessageOmission::FilesRejected);
            return;
        }
        let name = self.secrets.blank_text(name);
        self.content_ids.push(content_id.to_owned());
        self.files.push(NewFile::examine(&name, content));
    }
}
