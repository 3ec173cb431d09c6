//! Decodes a body that is labelled base64. A mailing list may have put its footer after it in plain
//! words, and some programs give the label to a text that they have not encoded at all.

use super::lines::lines_with_offsets;
use mail_parser::Encoding;

const MAX_FOOTER_BYTES: usize = 4 * 1024;

/// Where the first line begins that cannot be base64.
fn find_plain_line(bytes: &[u8]) -> Option<usize> {
    let is_base64 = |byte: &u8| byte.is_ascii_alphanumeric() || b"+/=".contains(byte);
    let mut lines = lines_with_offsets(bytes);
    lines.find(|(_, line)| !line.trim_ascii().iter().all(is_base64)).map(|(at, _)| at)
}

/// Plain words stay readable.
pub(super) fn decode_text(body: &[u8]) -> Vec<u8> {
    let (encoded, plain) = body.split_at(find_plain_line(body).unwrap_or(body.len()));
    let (decoded, is_malformed) = Encoding::Base64.decode_checked(encoded);
    let length = encoded.iter().filter(|byte| !byte.is_ascii_whitespace()).count();
    // A lone word such as "Thanks" has only letters of base64, but is too short for a full line.
    let may_be_words = is_malformed || !length.is_multiple_of(4) && length < 60;
    if may_be_words && str::from_utf8(&decoded).is_err() {
        return body.to_vec();
    }

    let mut text = decoded.into_owned();
    if !text.is_empty() && !plain.is_empty() {
        text.push(b'\n');
    }
    text.extend_from_slice(plain);
    text
}

/// Only the padding proves that the file has ended before the plain words.
pub(super) fn decode_file(body: &[u8]) -> Vec<u8> {
    let tail = body.len().saturating_sub(MAX_FOOTER_BYTES);
    let before_footer = find_plain_line(&body[tail..]).map(|at| &body[..tail + at]);
    let complete = before_footer.filter(|encoded| encoded.trim_ascii_end().ends_with(b"="));
    Encoding::Base64.decode(complete.unwrap_or(body)).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_keeps_its_plain_words() {
        for (body, text) in [
            ("R3LDvMOfZSE=\r\n", "Grüße!"),
            ("R3LDvMOfZSE", "Grüße!"),
            ("R3LDvMOfZSE=\r\n-- \r\nShop list\r\n", "Grüße!\n-- \r\nShop list\r\n"),
            ("R3LDvMOf\r\nZSEh\r\n\r\nShop list", "Grüße!!\nShop list"),
            ("Please call me back\r\n", "Please call me back\r\n"),
            ("Hello\r\nWhere is my order?", "Hello\r\nWhere is my order?"),
            ("Thanks\r\n", "Thanks\r\n"),
        ] {
            assert_eq!(String::from_utf8(decode_text(body.as_bytes())).unwrap(), text);
        }
    }

    #[test]
    fn file_gains_no_footer_and_loses_no_damaged_line() {
        assert_eq!(decode_file(b"JVBERi0xLg==\r\n-- \r\nShop list"), b"%PDF-1.");
        assert_eq!(decode_file(b"JVBE\r\nRi0x*Lg==\r\n"), b"%PDF-1.");
    }
}
