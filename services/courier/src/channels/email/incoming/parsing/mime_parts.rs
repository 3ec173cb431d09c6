//! Splits an email into its parts, within fixed bounds of depth, count and header size.
//!
//! `mail-parser` reads the headers and decodes the bodies. It gets one header at a time, because
//! a header in an old encoding must be converted before it is parsed.

use super::lines::lines_with_offsets;
use super::{base64_body, uuencoding};
use crate::shared::text_encoding::{CountryHint, choose_encoding};
use encoding_rs::{Encoding, UTF_8};
use frontdesk_desk_core::shared::html::html_to_text;
use mail_parser::{Charset, Encoding as TransferEncoding, Message, MessageParser};
use std::borrow::Cow;
use std::collections::HashSet;

/// Has room for a thousand recipients with their names.
const MAX_HEADER_BYTES: usize = 256 * 1024;
/// For all parts together, because a parsed header takes many times its size.
const MAX_ALL_HEADERS_BYTES: usize = 2 * 1024 * 1024;
/// Apple Mail puts a text between any two files.
const MAX_PARTS: usize = 2_000;
const MAX_DEPTH: usize = 10;
/// For each alternative. Apple Email begins a new text after each file.
const MAX_COMPARED_TEXTS: usize = 3;
/// The limit for all texts of an email together, before quotations are cut.
pub(crate) const MAX_READ_TEXT_BYTES: usize = 512 * 1024;

/// A whole email, or one part of it.
pub(crate) struct MimePart<'a> {
    /// Has no body. `None` if the part has no header.
    pub(crate) header: Option<Message<'a>>,
    pub(crate) body: &'a [u8],
    raw_header: &'a [u8],
    country: CountryHint,
    has_html_alternative: bool,
}

/// The parts that have content of their own, in their order.
#[derive(Default)]
pub(crate) struct LeafParts<'a> {
    pub(crate) parts: Vec<MimePart<'a>>,
    /// The texts of the alternatives that are not shown.
    pub(crate) other_alternatives: Vec<MimePart<'a>>,
    /// Whether a bound has left parts unread.
    pub(crate) is_incomplete: bool,
    visited_count: usize,
    header_bytes: usize,
}

/// ISO-2022-JP has only bytes of ASCII, and switches to its own letters with an escape.
fn read_as_utf8(bytes: &[u8]) -> Option<&str> {
    str::from_utf8(bytes).ok().filter(|text| !text.contains("\u{1b}$"))
}

fn parse_header(header: &[u8]) -> Option<Message<'_>> {
    MessageParser::default().parse_headers(&header[..header.len().min(MAX_HEADER_BYTES)])
}

impl<'a> MimePart<'a> {
    pub(crate) fn from_bytes(bytes: &'a [u8]) -> Self {
        // An editor may have saved the email with a byte order mark.
        let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
        let empty_line =
            lines_with_offsets(bytes).find(|(_, line)| matches!(*line, b"\n" | b"\r\n"));
        let (header, body) = bytes.split_at(empty_line.map_or(bytes.len(), |(at, l)| at + l.len()));
        Self {
            header: parse_header(header),
            body,
            raw_header: header,
            country: CountryHint::default(),
            has_html_alternative: false,
        }
    }

    /// Old programs write a subject or a name as raw bytes, in the encoding of their text.
    fn list_legacy_header_lines(&self) -> impl Iterator<Item = &'a [u8]> {
        let lines = lines_with_offsets(self.raw_header).map(|(_, line)| line);
        lines.filter(|line| read_as_utf8(line).is_none())
    }

    fn decode_legacy_header(&mut self, encoding: &'static Encoding) {
        if read_as_utf8(self.raw_header).is_some() {
            return;
        }

        // The lines that servers have added on the way may be in UTF-8.
        let mut decoded = String::new();
        let read = &self.raw_header[..self.raw_header.len().min(MAX_HEADER_BYTES)];
        for (_, line) in lines_with_offsets(read) {
            match read_as_utf8(line) {
                Some(line) => decoded.push_str(line),
                None => decoded.push_str(&encoding.decode_without_bom_handling(line).0),
            }
        }
        self.header = parse_header(decoded.as_bytes()).map(Message::into_owned);
    }

    /// In lower case, such as `("text", "plain")`.
    pub(crate) fn media_type(&self) -> (&str, &str) {
        let declared = self.header.as_ref().and_then(|header| header.content_type());
        declared.map_or(("text", "plain"), |t| (t.ctype(), t.subtype().unwrap_or_default()))
    }

    fn type_parameter(&self, name: &str) -> Option<&str> {
        self.header.as_ref()?.content_type()?.attribute(name)
    }

    pub(crate) fn file_name(&self) -> Option<&str> {
        self.header.as_ref()?.attachment_name()
    }

    /// Whether the part belongs to the email's text and is no file.
    pub(crate) fn is_inline_text(&self) -> bool {
        let disposition = self.header.as_ref().and_then(|header| header.content_disposition());
        // A `multipart` without any part is shown as it is.
        matches!(self.media_type(), ("text", "plain" | "html") | ("multipart", _))
            && self.file_name().is_none()
            && !disposition.is_some_and(|disposition| disposition.is_attachment())
    }

    /// Such as the icons of a signature.
    pub(crate) fn is_inline_picture(&self) -> bool {
        let Some(header) = &self.header else { return false };
        self.media_type().0 == "image"
            && self.content_id().is_some()
            && !header.content_disposition().is_some_and(|disposition| disposition.is_attachment())
    }

    pub(crate) fn content_id(&self) -> Option<&str> {
        self.header.as_ref()?.root_part().content_id()
    }

    /// The bytes stay as they are if their encoding is unknown.
    pub(crate) fn decode_bytes(&self) -> Cow<'a, [u8]> {
        let Some(part) = self.header.as_ref().map(Message::root_part) else {
            return Cow::Borrowed(self.body);
        };
        let name = part.content_transfer_encoding().unwrap_or_default().to_ascii_lowercase();
        if matches!(name.as_str(), "x-uuencode" | "uuencode" | "x-uue") {
            return uuencoding::decode_file(self.body).map_or(Cow::Borrowed(self.body), Cow::Owned);
        }

        match part.encoding() {
            TransferEncoding::Base64 if self.is_inline_text() => {
                base64_body::decode_text(self.body).into()
            }
            TransferEncoding::Base64 => base64_body::decode_file(self.body).into(),
            other => other.decode(self.body),
        }
    }

    /// Returns the text, and whether it was shortened. HTML becomes plain text.
    pub(crate) fn decode_text(&self) -> (String, bool) {
        self.read_text(&self.decode_bytes())
    }

    /// Like `decode_text`, for bytes that come from `decode_bytes`.
    pub(crate) fn read_text(&self, bytes: &[u8]) -> (String, bool) {
        let read = &bytes[..bytes.len().min(MAX_READ_TEXT_BYTES)];
        let text = self.decode_characters(read);
        let text = if self.media_type().1 == "html" { html_to_text(&text) } else { text };
        (text, read.len() < bytes.len())
    }

    pub(crate) fn decode_characters(&self, bytes: &[u8]) -> String {
        let label = self.type_parameter("charset").unwrap_or_default();
        // A few encodings of email are unknown on the web, such as the UTF-7 of Exchange's bounces.
        if Encoding::for_label(label.as_bytes()).is_none()
            && !label.is_empty()
            && let Some(charset) =
                Charset::from_label(label.trim_start_matches("unicode-1-1-").as_bytes())
        {
            return charset.decode(bytes).into_owned();
        }
        choose_encoding(label, bytes, self.country).decode(bytes).0.into_owned()
    }

    /// The email inside an opaque signature of S/MIME (RFC 8551). The signature is not checked.
    pub(crate) fn signed_content(&self) -> Option<Vec<u8>> {
        const DATA_OID: &[u8] = b"\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01";
        let bytes = self.media_type().1.ends_with("pkcs7-mime").then(|| self.decode_bytes())?;
        let at = bytes.windows(DATA_OID.len()).take(256).position(|window| window == DATA_OID)?;
        let mut rest = &bytes[at + DATA_OID.len()..];
        let mut content = Vec::new();
        // In BER, 0xa0 and 0x24 wrap the pieces of the content, and 0x04 is a piece.
        while let [tag @ (0xa0 | 0x24 | 0x04), first, tail @ ..] = rest {
            let (digits, tail) = tail.split_at_checked(first.saturating_sub(0x80).into())?;
            let long = digits.iter().fold(0_usize, |sum, digit| (sum << 8) | usize::from(*digit));
            let length = if *first < 0x80 { usize::from(*first) } else { long };
            let (piece, tail) = tail.split_at_checked(if *tag == 0x04 { length } else { 0 })?;
            content.extend_from_slice(piece);
            rest = tail;
        }
        (!content.is_empty()).then_some(content)
    }

    /// At most one more than `MAX_PARTS`. The last part of an email that was cut off ends with it.
    fn split_subparts(&self) -> Vec<&'a [u8]> {
        let boundary =
            self.type_parameter("boundary").filter(|_| self.media_type().0 == "multipart");
        let Some(boundary) = boundary else { return Vec::new() };

        let mut subparts = Vec::new();
        let mut start = None;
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
    pub(crate) fn from_email(bytes: &'a [u8]) -> Self {
        let mut leaves = Self::default();
        leaves.add_leaves(bytes, 0);
        leaves
    }

    /// Prepares the parts for undeclared encodings, and reads the headers again that are not in UTF-8.
    /// `root` is the whole email.
    pub(crate) fn settle_encodings(&mut self, root: &mut MimePart<'_>) {
        let sender = root.header.as_ref().and_then(|header| header.from()?.last()?.address());
        let country = CountryHint::from_domain(sender.unwrap_or_default());
        for part in self.parts.iter_mut().chain(&mut self.other_alternatives) {
            part.country = country;
        }

        let mut sample = Vec::<u8>::new();
        sample.extend(root.list_legacy_header_lines().flatten());
        for part in &self.parts {
            sample.extend(part.list_legacy_header_lines().flatten());
        }
        if sample.is_empty() {
            return;
        }

        // A header declares no encoding and is short, so the encoding of the text comes first.
        let mut encoding = choose_encoding("", &sample, country);
        if let Some(text) = self.parts.iter().find(|part| part.is_inline_text()) {
            let label = text.type_parameter("charset").unwrap_or_default();
            let of_text = choose_encoding(label, &text.decode_bytes(), country);
            if of_text != UTF_8 && of_text.is_ascii_compatible() {
                encoding = of_text;
            }
        }

        root.decode_legacy_header(encoding);
        for part in &mut self.parts {
            part.decode_legacy_header(encoding);
        }
    }

    /// All texts in their order, so that a plain one beside the HTML is not lost. `None` if the
    /// email has no HTML, or too much.
    pub(crate) fn join_as_html(&self) -> Option<String> {
        let is_html = |part: &MimePart<'_>| part.media_type().1 == "html";
        let mut texts = Vec::from_iter(self.parts.iter().chain(&self.other_alternatives));
        texts.retain(|part| part.is_inline_text() && (is_html(part) || !part.has_html_alternative));
        texts.sort_by_key(|part| part.body.as_ptr());

        let bytes: usize = texts.iter().map(|part| part.body.len()).sum();
        if bytes > MAX_READ_TEXT_BYTES || !texts.iter().any(|part| is_html(part)) {
            return None;
        }

        let pieces = texts.into_iter().map(|part| {
            let text = part.decode_characters(&part.decode_bytes());
            if is_html(part) {
                return text;
            }
            let lines = maud::html! { p { @for line in text.lines() { (line) br; } } };
            lines.into_string()
        });
        Some(pieces.collect())
    }

    fn add_leaves(&mut self, bytes: &'a [u8], depth: usize) {
        self.visited_count += 1;
        if depth > MAX_DEPTH
            || self.visited_count > MAX_PARTS
            || self.header_bytes > MAX_ALL_HEADERS_BYTES
        {
            self.is_incomplete = true;
            return;
        }

        let part = MimePart::from_bytes(bytes);
        self.header_bytes += part.raw_header.len();
        self.is_incomplete |= part.raw_header.len() > MAX_HEADER_BYTES;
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
        // A signature of the email itself is no file, unlike one that the sender has attached.
        if part.media_type().1 == "signed" {
            self.parts.pop_if(|last| last.media_type().1.ends_with("-signature"));
        }
    }

    /// Prefers plain text, unless it lacks a third of the words that the HTML shows. The files of
    /// all alternatives stay.
    fn keep_one_alternative(&mut self, first_leaf: usize) {
        let leaves = self.parts.split_off(first_leaf);
        let is_text = |part: &MimePart<'_>, is_html: bool| {
            part.is_inline_text() && (part.media_type().1 == "html") == is_html
        };
        let [plain, html] = [false, true].map(|is_html| {
            let texts = leaves.iter().filter(|part| is_text(part, is_html));
            texts.take(MAX_COMPARED_TEXTS).map(|part| part.decode_text().0).collect::<String>()
        });
        let [plain, html] = [&plain, &html].map(|text| {
            let words = text.split(|c: char| !c.is_alphanumeric());
            words.filter(|word| !word.is_empty()).collect::<HashSet<_>>()
        });
        let shows_html = html.difference(&plain).count() * 3 > html.len();
        let has_html = leaves.iter().any(|part| is_text(part, true));
        for mut part in leaves {
            part.has_html_alternative |= has_html;
            match is_text(&part, !shows_html) {
                true => self.other_alternatives.push(part),
                false => self.parts.push(part),
            }
        }
    }
}
