//! Prepares the source of a mail for the staff. It must lack the secrets that a reply quotes from
//! our mail, because their reader could write as the customer.

use super::mime_parts::{LeafParts, MimePart};
use crate::quoted_text::replace_link_secrets;
use lettre::message::Body;
use lettre::message::header::ContentTransferEncoding;

/// Our reply addresses and Message-IDs end with a conversation's id and a MAC, of 32 and 16 digits.
const SIGNED_NAME_BYTES: usize = 48;
const MAC_BYTES: usize = 16;

/// `None` if a secret lies inside a signature of S/MIME, where it cannot be replaced.
pub(super) fn source_without_secrets(source: &[u8], leaves: &LeafParts<'_>) -> Option<Vec<u8>> {
    let mut texts = Vec::from_iter(leaves.parts.iter().chain(&leaves.other_alternatives));
    texts.retain(|part| part.is_inline_text());
    texts.sort_by_key(|part| part.body.as_ptr());
    let mut cleaned = Vec::with_capacity(source.len());
    let mut copied = 0;
    for part in texts {
        let Some(body) = body_without_secrets(part) else { continue };
        let start = part.body.as_ptr().addr().checked_sub(source.as_ptr().addr())?;
        cleaned.extend_from_slice(source.get(copied..start)?);
        cleaned.extend(body);
        copied = start + part.body.len();
    }

    cleaned.extend_from_slice(source.get(copied..)?);
    blank_signed_names(&mut cleaned);
    Some(cleaned)
}

/// In the part's own encoding. `None` if it has no secret.
fn body_without_secrets(part: &MimePart<'_>) -> Option<Vec<u8>> {
    // One character for each byte leaves the character set as it is.
    let decoded = part.decode_bytes();
    let text = replace_link_secrets(decoded.iter().copied().map(char::from).collect(), "removed");
    let mut bytes: Vec<u8> = text.chars().map(|c| c as u8).collect();
    blank_signed_names(&mut bytes);
    let encoding = match part.transfer_encoding().as_str() {
        _ if bytes == *decoded => return None,
        "base64" => ContentTransferEncoding::Base64,
        "quoted-printable" => ContentTransferEncoding::QuotedPrintable,
        _ => return Some(bytes),
    };
    Some(Body::new_with_encoding(bytes, encoding).map(Body::into_vec).unwrap_or_default())
}

pub(super) fn blank_signed_names(bytes: &mut [u8]) {
    let is_in_name = |byte: &u8| byte.is_ascii_hexdigit() || *byte == b'.';
    for at in SIGNED_NAME_BYTES..bytes.len() {
        if bytes[at] == b'@' && bytes[at - SIGNED_NAME_BYTES..at].iter().all(is_in_name) {
            bytes[at - MAC_BYTES..at].fill(b'x');
        }
    }
}
