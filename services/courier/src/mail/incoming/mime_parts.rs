//! Splits a mail into its parts, within fixed bounds of depth, count and header size.
//!
//! `mail-parser` reads the headers and decodes the bodies. It never gets a whole mail, because it
//! follows attached mails to any depth, and dropping such a tree overflows the stack.

use mail_parser::decoders::charsets::map::charset_decoder;
use mail_parser::parsers::MessageStream;
use mail_parser::{Message, MessageParser, MimeHeaders as _};
use std::borrow::Cow;

const MAX_HEADER_BYTES: usize = 64 * 1024;
const MAX_PARTS: usize = 100;
const MAX_DEPTH: usize = 10;
/// The limit for all texts of a mail together, before quotations are cut.
pub(super) const MAX_READ_TEXT_BYTES: usize = 512 * 1024;

/// A whole mail, or one part of it.
pub(super) struct MimePart<'a> {
    /// Has no body. `None` if the part has no header.
    pub(super) header: Option<Message<'a>>,
    body: &'a [u8],
}

/// The parts that have content of their own, in their order.
#[derive(Default)]
pub(super) struct LeafParts<'a> {
    pub(super) parts: Vec<MimePart<'a>>,
    /// Whether a bound has left parts unread.
    pub(super) is_incomplete: bool,
    visited_count: usize,
}

fn lines_with_offsets(bytes: &[u8]) -> impl Iterator<Item = (usize, &[u8])> {
    bytes.split_inclusive(|byte| *byte == b'\n').scan(0, |offset, line| {
        *offset += line.len();
        Some((*offset - line.len(), line))
    })
}

impl<'a> MimePart<'a> {
    pub(super) fn from_bytes(bytes: &'a [u8]) -> Self {
        let empty_line =
            lines_with_offsets(bytes).find(|(_, line)| matches!(*line, b"\n" | b"\r\n"));
        let (header, body) = bytes.split_at(empty_line.map_or(bytes.len(), |(at, l)| at + l.len()));
        let header = &header[..header.len().min(MAX_HEADER_BYTES)];
        Self { header: MessageParser::default().parse_headers(header), body }
    }

    /// In lower case, such as `("text", "plain")`.
    pub(super) fn media_type(&self) -> (&str, &str) {
        let declared = self.header.as_ref().and_then(|header| header.content_type());
        declared.map_or(("text", "plain"), |t| (t.ctype(), t.subtype().unwrap_or_default()))
    }

    fn type_parameter(&self, name: &str) -> Option<&str> {
        self.header.as_ref()?.content_type()?.attribute(name)
    }

    pub(super) fn file_name(&self) -> Option<&str> {
        self.header.as_ref()?.attachment_name()
    }

    /// Whether the part belongs to the mail's text and is no file.
    pub(super) fn is_inline_text(&self) -> bool {
        let disposition = self.header.as_ref().and_then(|header| header.content_disposition());
        // A `multipart` without any part is shown as it is.
        matches!(self.media_type(), ("text", "plain" | "html") | ("multipart", _))
            && self.file_name().is_none()
            && !disposition.is_some_and(|disposition| disposition.is_attachment())
    }

    /// The bytes stay as they are if their encoding is unknown or broken.
    pub(super) fn decode_bytes(&self) -> Cow<'a, [u8]> {
        let encoding = self.header.as_ref().and_then(|header| header.content_transfer_encoding());
        let mut stream = MessageStream::new(self.body);
        let (end, decoded) = match encoding.unwrap_or_default().to_ascii_lowercase().as_str() {
            "base64" => stream.decode_base64_mime(b""),
            "quoted-printable" => stream.decode_quoted_printable_mime(b""),
            _ => return Cow::Borrowed(self.body),
        };
        if end == usize::MAX { Cow::Borrowed(self.body) } else { decoded }
    }

    /// Returns the text, and whether it was shortened. An unknown character set is read as UTF-8.
    pub(super) fn decode_text(&self) -> (String, bool) {
        let bytes = self.decode_bytes();
        let read = &bytes[..bytes.len().min(MAX_READ_TEXT_BYTES)];
        let decoder = self.type_parameter("charset").and_then(|c| charset_decoder(c.as_bytes()));
        let text = decoder.map_or_else(|| String::from_utf8_lossy(read).into_owned(), |d| d(read));
        (text, read.len() < bytes.len())
    }

    /// At most one more than `MAX_PARTS`. The last part of a mail that was cut off ends with it.
    fn split_subparts(&self) -> Vec<&'a [u8]> {
        let boundary =
            self.type_parameter("boundary").filter(|_| self.media_type().0 == "multipart");
        let Some(boundary) = boundary else { return Vec::new() };
        let (mut subparts, mut start) = (Vec::new(), None);
        for (at, line) in lines_with_offsets(self.body) {
            let rest = line.strip_prefix(b"--").and_then(|l| l.strip_prefix(boundary.as_bytes()));
            let is_last = match rest.map(<[u8]>::trim_ascii_end) {
                Some(b"") => false,
                Some(b"--") => true,
                _ => continue,
            };
            if let Some(start) = start {
                // The line break before a boundary belongs to the boundary.
                let part = &self.body[start..at];
                let part = part.strip_suffix(b"\n").unwrap_or(part);
                subparts.push(part.strip_suffix(b"\r").unwrap_or(part));
            }
            if is_last || subparts.len() > MAX_PARTS {
                return subparts;
            }
            start = Some(at + line.len());
        }
        subparts.extend(start.map(|start| &self.body[start..]));
        subparts
    }
}

impl<'a> LeafParts<'a> {
    pub(super) fn from_mail(bytes: &'a [u8]) -> Self {
        let mut leaves = Self::default();
        leaves.add_leaves(bytes, 0);
        leaves
    }

    fn add_leaves(&mut self, bytes: &'a [u8], depth: usize) {
        self.visited_count += 1;
        if depth > MAX_DEPTH || self.visited_count > MAX_PARTS {
            self.is_incomplete = true;
            return;
        }
        let part = MimePart::from_bytes(bytes);
        let subparts = part.split_subparts();
        if subparts.is_empty() {
            return self.parts.push(part);
        }
        let first_leaf = self.parts.len();
        for subpart in subparts {
            self.add_leaves(subpart, depth + 1);
        }
        if part.media_type().1 == "alternative" {
            self.keep_one_alternative(first_leaf);
        }
    }

    /// Prefers plain text, unless it is empty. The files of all alternatives stay.
    fn keep_one_alternative(&mut self, first_leaf: usize) {
        let mut leaves = self.parts.split_off(first_leaf);
        let is_html = |part: &MimePart<'_>| part.is_inline_text() && part.media_type().1 == "html";
        let has_plain_words = |part: &MimePart<'_>| {
            part.is_inline_text() && !is_html(part) && !part.body.trim_ascii().is_empty()
        };
        if leaves.iter().any(has_plain_words) {
            leaves.retain(|part| !is_html(part));
        }
        self.parts.append(&mut leaves);
    }
}
