//! Reads the files and the text inside `winmail.dat`, which Outlook sends for an email in Rich Text.
//!
//! The format is TNEF (MS-OXTNEF): a list of attributes, of which some hold a list of MAPI
//! properties. It compresses no file, so each one is a slice of the input. The only crate for it in
//! Rust dates from 2019, stops at a text attribute, and reads no long file names.

use super::mime_parts::MAX_READ_TEXT_BYTES;
use crate::shared::text_encoding::{CountryHint, choose_encoding};
use encoding_rs::{Encoding, UTF_16LE};
use frontdesk_conversation::MAX_RECEIVED_ATTACHMENTS;
use frontdesk_desk_core::shared::html::html_to_text;

const SIGNATURE: [u8; 4] = [0x78, 0x9f, 0x3e, 0x22];
const GUID_BYTES: usize = 16;

// Attributes.
const BODY: u16 = 0x800c;
const FILE_CONTENT: u16 = 0x800f;
const SHORT_FILE_NAME: u16 = 0x8010;
const START_OF_FILE: u16 = 0x9002;
const MESSAGE_PROPERTIES: u16 = 0x9003;
const FILE_PROPERTIES: u16 = 0x9005;
const CODE_PAGE: u16 = 0x9007;

// Properties.
const PLAIN_TEXT: u16 = 0x1000;
const HTML: u16 = 0x1013;
const ATTACHED_DATA: u16 = 0x3701;
const LONG_FILE_NAME: u16 = 0x3707;
const CONTENT_ID: u16 = 0x3712;
const FIRST_NAMED_PROPERTY: u16 = 0x8000;

// Types of properties.
const OBJECT: u16 = 0x000d;
const NARROW_STRING: u16 = 0x001e;
const WIDE_STRING: u16 = 0x001f;
const BINARY: u16 = 0x0102;
const LIST_FLAG: u16 = 0x1000;

#[derive(Default)]
pub(super) struct TnefFile<'a> {
    pub(super) name: String,
    pub(super) content_id: String,
    /// An attached email is itself in TNEF.
    pub(super) content: &'a [u8],
}

#[derive(Default)]
pub(super) struct TnefMessage<'a> {
    pub(super) files: Vec<TnefFile<'a>>,
    /// Empty if the text exists only as RTF. Outlook also sends it as a plain part of the email.
    pub(super) text: String,
    /// False if damage or a limit has left something unread.
    pub(super) is_complete: bool,
    encoding: Option<&'static Encoding>,
}

/// The first value of a property. Only the types with a variable length are of use here.
struct Property<'a> {
    id: u16,
    kind: u16,
    value: &'a [u8],
}

impl<'a> TnefMessage<'a> {
    /// `None` if the bytes are in another format.
    pub(super) fn read(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = ByteReader(bytes.strip_prefix(&SIGNATURE)?);
        let _legacy_key = reader.read_u16()?;

        let mut message = Self::default();
        message.is_complete = message.read_attributes(reader).is_some();
        Some(message)
    }

    fn read_attributes(&mut self, mut reader: ByteReader<'a>) -> Option<()> {
        // Some programs end the stream with a line break.
        while !matches!(reader.0, b"" | b"\n" | b"\r\n") {
            let _level = reader.read_bytes(1)?;
            let id = reader.read_u16()?;
            let _kind = reader.read_u16()?;
            let length = reader.read_u32()?;
            let value = reader.read_bytes(length)?;
            // It is wrong wherever one of our secrets has been overwritten.
            let _checksum = reader.read_u16()?;
            self.add_attribute(id, value)?;
        }
        Some(())
    }

    fn add_attribute(&mut self, id: u16, value: &'a [u8]) -> Option<()> {
        match id {
            CODE_PAGE => self.encoding = codepage::to_encoding(ByteReader(value).read_u16()?),
            BODY => self.text = self.decode_string(NARROW_STRING, value),
            START_OF_FILE if self.files.len() == MAX_RECEIVED_ATTACHMENTS => return None,
            START_OF_FILE => self.files.push(TnefFile::default()),
            FILE_CONTENT => self.files.last_mut()?.content = value,
            SHORT_FILE_NAME if self.files.last()?.name.is_empty() => {
                self.files.last_mut()?.name = self.decode_string(NARROW_STRING, value);
            }
            MESSAGE_PROPERTIES => {
                // Damage here costs only the text, so the files after it are still read.
                let _ = self.add_properties(value, Self::add_message_property);
            }
            FILE_PROPERTIES => self.add_properties(value, Self::add_file_property)?,
            _ => {}
        }
        Some(())
    }

    fn add_properties(
        &mut self,
        list: &'a [u8],
        add: fn(&mut Self, Property<'a>) -> Option<()>,
    ) -> Option<()> {
        let mut reader = ByteReader(list);
        for _ in 0..reader.read_u32()? {
            add(self, reader.read_property()?)?;
        }
        Some(())
    }

    fn add_message_property(&mut self, Property { id, kind, value }: Property<'a>) -> Option<()> {
        match id {
            PLAIN_TEXT => self.text = self.decode_string(kind, value),
            HTML if self.text.is_empty() => {
                self.text = html_to_text(&self.decode_string(kind, value));
            }
            _ => {}
        }
        Some(())
    }

    fn add_file_property(&mut self, Property { id, kind, value }: Property<'a>) -> Option<()> {
        match (id, kind) {
            (LONG_FILE_NAME, _) => self.files.last_mut()?.name = self.decode_string(kind, value),
            (CONTENT_ID, _) => self.files.last_mut()?.content_id = self.decode_string(kind, value),
            (ATTACHED_DATA, BINARY) => self.files.last_mut()?.content = value,
            (ATTACHED_DATA, OBJECT) => self.files.last_mut()?.content = value.get(GUID_BYTES..)?,
            _ => {}
        }
        Some(())
    }

    fn decode_string(&self, kind: u16, value: &[u8]) -> String {
        // A longer text is too long for a message anyway, which then says so.
        let value = &value[..value.len().min(MAX_READ_TEXT_BYTES)];
        let encoding = match (kind, self.encoding) {
            (WIDE_STRING, _) => UTF_16LE,
            (NARROW_STRING, Some(declared)) => declared,
            _ => choose_encoding("", value, CountryHint::default()),
        };
        encoding.decode(value).0.trim_end_matches('\0').to_owned()
    }
}

/// Each method returns `None` at the end of the bytes.
struct ByteReader<'a>(&'a [u8]);

impl<'a> ByteReader<'a> {
    fn read_bytes(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    fn read_u16(&mut self) -> Option<u16> {
        Some(u16::from_le_bytes(self.read_bytes(2)?.try_into().ok()?))
    }

    fn read_u32(&mut self) -> Option<usize> {
        usize::try_from(u32::from_le_bytes(self.read_bytes(4)?.try_into().ok()?)).ok()
    }

    /// A length, so many bytes, and padding to a multiple of four.
    fn read_padded_value(&mut self) -> Option<&'a [u8]> {
        let length = self.read_u32()?;
        self.read_bytes(length.checked_next_multiple_of(4)?)?.get(..length)
    }

    fn read_property(&mut self) -> Option<Property<'a>> {
        let flagged_kind = self.read_u16()?;
        let id = self.read_u16()?;
        if id >= FIRST_NAMED_PROPERTY {
            self.read_bytes(GUID_BYTES)?;
            let has_number = self.read_u32()? == 0;
            let _name = if has_number { self.read_bytes(4)? } else { self.read_padded_value()? };
        }

        let kind = flagged_kind & !LIST_FLAG;
        let fixed_bytes = match kind {
            OBJECT | NARROW_STRING | WIDE_STRING | BINARY => None,
            // Small numbers, errors and booleans.
            0x0001..=0x0004 | 0x000a | 0x000b => Some(4),
            // Large numbers, currencies and times.
            0x0005..=0x0007 | 0x0014 | 0x0040 => Some(8),
            0x0048 => Some(GUID_BYTES),
            _ => return None,
        };
        let is_counted = fixed_bytes.is_none() || kind != flagged_kind;
        let count = if is_counted { self.read_u32()? } else { 1 };

        let mut first = None;
        for _ in 0..count {
            let value = match fixed_bytes {
                Some(length) => self.read_bytes(length)?,
                None => self.read_padded_value()?,
            };
            first = first.or(Some(value));
        }
        Some(Property { id, kind, value: first.unwrap_or_default() })
    }
}
