//! Protobuf fields written one by one, as prost writes them: what is at its
//! default is left out. For what is written so often that building the message
//! first would cost more than encoding it.

use bytes::BufMut;
use prost::encoding::{WireType, encoded_len_varint, key_len};

/// Bytes of a number's field.
pub(crate) fn number_field_len(tag: u32, value: u64) -> usize {
    if value == 0 { 0 } else { key_len(tag) + encoded_len_varint(value) }
}

/// Writes a number.
pub(crate) fn write_number_field(out: &mut impl BufMut, tag: u32, value: u64) {
    if value != 0 {
        write_key_and_varint(out, tag, WireType::Varint, value);
    }
}

/// Bytes of the field of a string or of bytes.
pub(crate) fn bytes_field_len(tag: u32, len: usize) -> usize {
    if len == 0 { 0 } else { message_field_len(tag, len) }
}

/// Writes a string or bytes.
pub(crate) fn write_bytes_field(out: &mut impl BufMut, tag: u32, bytes: &[u8]) {
    if !bytes.is_empty() {
        write_message_header(out, tag, bytes.len());
        out.put_slice(bytes);
    }
}

/// Bytes of the field of a message of `len` bytes.
pub(crate) fn message_field_len(tag: u32, len: usize) -> usize {
    key_len(tag) + encoded_len_varint(len as u64) + len
}

/// Writes what comes before a message of `len` bytes.
pub(crate) fn write_message_header(out: &mut impl BufMut, tag: u32, len: usize) {
    write_key_and_varint(out, tag, WireType::LengthDelimited, len as u64);
}

/// Writes to `out` once. prost writes each byte separately, with a check of the capacity.
#[inline]
fn write_key_and_varint(out: &mut impl BufMut, tag: u32, wire_type: WireType, value: u64) {
    let key = u64::from(tag) << 3 | wire_type as u64;
    if key < 0x80 && value < 0x80 {
        return out.put_slice(&[key as u8, value as u8]);
    }

    let mut bytes = [0; 15];
    let mut len = 0;
    for mut number in [key, value] {
        while number >= 0x80 {
            bytes[len] = number as u8 | 0x80;
            (number, len) = (number >> 7, len + 1);
        }
        bytes[len] = number as u8;
        len += 1;
    }
    out.put_slice(&bytes[..len]);
}
