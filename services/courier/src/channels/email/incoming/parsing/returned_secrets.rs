//! Overwrites the secrets of our own emails in whatever comes back. Their reader could otherwise
//! set a colleague's password, or write as the customer. Every length stays, so files stay valid.

use super::lines::lines_with_offsets;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_rpc::link_secret::{LINK_SECRET_CHARS, LINK_SECRET_PREFIX};
use std::collections::BTreeSet;
use std::ops::Range;

const BLANK: u8 = b'x';
/// For one email. Further secrets are still overwritten.
const MAX_REPORTED_LINKS: usize = 64;
/// A line break with its quotation marks or its HTML is not longer.
const MAX_GAP_BYTES: usize = 64;
const MIN_BASE64_LINE_BYTES: usize = 40;
/// Our reply addresses and Message-IDs end with a conversation's id, a MAC and one separator.
const SIGNED_NAME_BYTES: usize = 49;
const MAC_BYTES: usize = 16;
/// Base64 is decoded in pieces, so that a large file needs no further copy.
const DIGITS_AT_ONCE: usize = 64 * 1024;
const BASE64_DIGITS: [bool; 256] = {
    let mut table = [false; 256];
    let mut byte = 0_u8;
    while byte < 128 {
        table[byte as usize] = byte.is_ascii_alphanumeric() || byte == b'+' || byte == b'/';
        byte += 1;
    }
    table
};

#[derive(Default)]
pub(crate) struct ReturnedSecrets {
    pub(crate) link_hashes: BTreeSet<[u8; 32]>,
    /// Grows whenever something is overwritten.
    change_count: usize,
    /// The files that had no secret: the address of their body in the email, and their length.
    clean_files: BTreeSet<(usize, usize)>,
}

/// Lines that have only digits of Base64.
struct Base64Block {
    place: Range<usize>,
    digit_count: usize,
}

impl ReturnedSecrets {
    pub(crate) fn blank_text(&mut self, text: &str) -> String {
        let mut bytes = text.as_bytes().to_vec();
        self.blank_bytes(&mut bytes);
        String::from_utf8_lossy(&bytes).into_owned()
    }

    pub(crate) fn blank_bytes(&mut self, bytes: &mut [u8]) {
        self.blank_plain_bytes(bytes);
        for block in find_base64_blocks(bytes) {
            self.blank_base64(&mut bytes[block.place]);
        }
    }

    /// `content` was decoded from `body`, which is a part of the email's source.
    pub(crate) fn blank_file(&mut self, content: &mut [u8], body: &[u8]) {
        let earlier_changes = self.change_count;
        self.blank_bytes(content);
        if self.change_count == earlier_changes {
            self.clean_files.insert((body.as_ptr().addr(), content.len()));
        }
    }

    /// Like `blank_bytes`, but does not decode and search a file again that `blank_file` found clean.
    pub(crate) fn blank_source(&mut self, source: &mut [u8]) {
        self.blank_plain_bytes(source);
        for block in find_base64_blocks(source) {
            // A block that is longer or shorter than the file may have bytes that the file lacks.
            let bytes = &mut source[block.place];
            if !self.clean_files.contains(&(bytes.as_ptr().addr(), block.digit_count * 3 / 4)) {
                self.blank_base64(bytes);
            }
        }
    }

    fn blank_plain_bytes(&mut self, bytes: &mut [u8]) {
        // `memchr` skips the bytes in between many times faster than a loop would.
        let first_letter = LINK_SECRET_PREFIX.as_bytes()[0];
        let second_letter = LINK_SECRET_PREFIX.as_bytes()[1];
        let mut start = 0;
        while let Some(distance) = memchr::memchr3(b'@', b'%', first_letter, &bytes[start..]) {
            let at = start + distance;
            match bytes[at..] {
                [b'@', ..] | [b'%', b'4', b'0', ..] => self.blank_signed_name(&mut bytes[..at]),
                [b'%', ..] => {}
                // Base64 has the first letter once in 64 bytes, and nearly always another after it.
                [_, next, ..] if next.is_ascii_alphanumeric() && next != second_letter => {}
                _ => self.blank_link_secret(&mut bytes[at..]),
            }
            start = at + 1;
        }
    }

    /// Does nothing unless the bytes begin with a secret. It may be cut off.
    fn blank_link_secret(&mut self, bytes: &mut [u8]) {
        let mut at = 0;
        for expected in LINK_SECRET_PREFIX.bytes() {
            match find_next_character(bytes, at) {
                Some((character, place)) if character == expected => at = place.end,
                _ => return,
            }
        }

        let mut secret = LINK_SECRET_PREFIX.to_owned();
        for _ in 0..LINK_SECRET_CHARS {
            let Some((character, place)) = find_next_character(bytes, at) else { return };
            secret.push(character.into());
            at = place.end;
            bytes[place].fill(BLANK);
            self.change_count += 1;
        }
        if self.link_hashes.len() < MAX_REPORTED_LINKS {
            self.link_hashes.insert(hash_secret(&secret));
        }
    }

    /// Does nothing unless the bytes end with `+{id}{mac}` or `{id}.{mac}`.
    fn blank_signed_name(&mut self, bytes: &mut [u8]) {
        let backwards =
            bytes.iter_mut().rev().filter(|byte| !matches!(**byte, b'=' | b'\r' | b'\n' | 0));
        let in_name =
            backwards.take_while(|byte| byte.is_ascii_hexdigit() || matches!(**byte, b'+' | b'.'));
        let name = Vec::from_iter(in_name.take(SIGNED_NAME_BYTES));

        // An even area of a picture has only digits or only letters.
        let is_signed = name.len() == SIGNED_NAME_BYTES
            && (*name[MAC_BYTES] == b'.' || *name[SIGNED_NAME_BYTES - 1] == b'+')
            && name.iter().any(|byte| byte.is_ascii_digit())
            && name.iter().any(|byte| byte.is_ascii_alphabetic());
        if is_signed {
            name.into_iter().take(MAC_BYTES).for_each(|byte| *byte = BLANK);
            self.change_count += 1;
        }
    }

    /// Each level of nesting is a quarter shorter, which bounds the time and the depth.
    fn blank_base64(&mut self, block: &mut [u8]) {
        let Some(mut decoded) = decode_base64_block(block) else { return };

        let earlier_changes = self.change_count;
        self.blank_bytes(&mut decoded);
        if self.change_count == earlier_changes {
            return;
        }

        let places = block.iter_mut().filter(|byte| is_base64_digit(**byte));
        for (place, digit) in places.zip(STANDARD.encode(decoded).into_bytes()) {
            *place = digit;
        }
    }
}

/// The next letter or digit. Email clients put line breaks, quotation marks, tags and escapes into
/// a long word, and UTF-16 has a zero beside each letter.
fn find_next_character(bytes: &[u8], start: usize) -> Option<(u8, Range<usize>)> {
    let window = &bytes[..bytes.len().min(start + MAX_GAP_BYTES)];
    let mut at = start;
    loop {
        let rest = &window[at..];
        let length_up_to = |end: u8| rest.iter().position(|byte| *byte == end).map(|last| last + 1);
        let (character, length) = match *rest.first()? {
            b'<' => (b' ', length_up_to(b'>')?),
            b'&' => (b' ', length_up_to(b';')?),
            b'=' | b'%' => decode_escape(rest).map_or((b' ', 1), |decoded| (decoded, 3)),
            byte => (byte, 1),
        };
        if character.is_ascii_alphanumeric() {
            return Some((character, at..at + length));
        }
        at += length;
    }
}

fn decode_escape(escape: &[u8]) -> Option<u8> {
    u8::from_str_radix(str::from_utf8(escape.get(1..3)?).ok()?, 16).ok()
}

fn is_base64_digit(byte: u8) -> bool {
    BASE64_DIGITS[usize::from(byte)]
}

/// Removes the quotation marks, the padding and the line break around a line of Base64.
fn trim_base64_line(mut line: &[u8]) -> &[u8] {
    while let [b'>' | b' ' | b'=' | b'\r' | b'\n', rest @ ..] = line {
        line = rest;
    }
    while let [rest @ .., b'>' | b' ' | b'=' | b'\r' | b'\n'] = line {
        line = rest;
    }
    line
}

fn decode_base64_block(block: &[u8]) -> Option<Vec<u8>> {
    let mut decoded = Vec::with_capacity(block.len() / 4 * 3 + 3);
    let mut digits = Vec::new();
    for (_, line) in lines_with_offsets(block) {
        digits.extend_from_slice(trim_base64_line(line));
        if digits.len() >= DIGITS_AT_ONCE {
            let whole_groups = digits.len() / 4 * 4;
            STANDARD.decode_vec(&digits[..whole_groups], &mut decoded).ok()?;
            digits.drain(..whole_groups);
        }
    }

    digits.resize(digits.len().next_multiple_of(4), b'A');
    STANDARD.decode_vec(digits, &mut decoded).ok()?;
    Some(decoded)
}

/// Ignores the headers, because a mail server may paste or quote the source of an email.
fn find_base64_blocks(bytes: &[u8]) -> Vec<Base64Block> {
    let mut blocks: Vec<Base64Block> = Vec::new();
    for (start, line) in lines_with_offsets(bytes) {
        let end = start + line.len();
        let word = trim_base64_line(line);
        let is_base64 = !word.is_empty() && word.iter().all(|byte| is_base64_digit(*byte));

        match blocks.last_mut() {
            Some(block) if is_base64 && block.place.end == start => {
                block.place.end = end;
                block.digit_count += word.len();
            }
            _ if is_base64 && word.len() >= MIN_BASE64_LINE_BYTES => {
                blocks.push(Base64Block { place: start..end, digit_count: word.len() });
            }
            _ => {}
        }
    }
    blocks
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wrap(text: &str, width: usize, gap: &str) -> String {
        let lines = text.as_bytes().chunks(width).map(|line| str::from_utf8(line).unwrap());
        Vec::from_iter(lines).join(gap)
    }

    fn to_base64(text: &str, gap: &str) -> String {
        format!("Subject: Returned\r\n\r\n{}\r\n--end", wrap(&STANDARD.encode(text), 76, gap))
    }

    #[test]
    fn link_is_found_and_overwritten_in_every_encoding() {
        let secret = frontdesk_desk_rpc::link_secret::build_password_token(&[0x5c; 32]);
        let blank = format!("{LINK_SECRET_PREFIX}{}", "x".repeat(LINK_SECRET_CHARS));
        let encodings: [fn(&str) -> String; 10] = [
            |secret| format!("<a href=3D\"https://desk.example/#link=3D{secret}\">"),
            |secret| format!("https://scanner.example/?url=%252F%2523link%253D{secret}&a"),
            |secret| wrap(secret, 5, "=\r\n"),
            |secret| wrap(secret, 7, "=3D\r\n> > "),
            |secret| wrap(secret, 30, "<w=\r\nbr>"),
            |secret| wrap(secret, 30, "<br>\n&gt; "),
            |secret| wrap(secret, 1, "\0"),
            |secret| to_base64(&format!("Open {secret}"), "\n> "),
            |secret| to_base64(&format!("{}{secret}", "A long file. ".repeat(3_782)), "\r\n"),
            |secret| to_base64(&to_base64(&wrap(secret, 9, "=\n"), "\r\n"), "\r\n"),
        ];

        for encode in encodings {
            let mut found = ReturnedSecrets::default();
            assert_eq!(found.blank_text(&encode(&secret)), encode(&blank));
            assert_eq!(Vec::from_iter(found.link_hashes), [hash_secret(&secret)]);
        }
    }

    #[test]
    fn only_the_exact_body_of_a_clean_file_is_not_searched_again() {
        let secret = frontdesk_desk_rpc::link_secret::build_password_token(&[0x5c; 32]);
        let text = format!("{} Open {secret}", "A long file. ".repeat(30));
        let body = wrap(&STANDARD.encode(&text), 76, "\r\n").into_bytes();
        let is_blanked = |content: &str| {
            let mut source = body.clone();
            let mut found = ReturnedSecrets::default();
            found.blank_file(&mut content.as_bytes().to_vec(), &source);
            found.blank_source(&mut source);
            source != body
        };

        assert!(is_blanked(&text));
        // The file has ended before the secret, as it does before a footer.
        assert!(is_blanked(&text[..300]));
        // No decoder does this, but it shows that the body is skipped.
        assert!(!is_blanked(&"-".repeat(text.len())));
    }

    #[test]
    fn cut_off_link_is_overwritten_and_other_bytes_stay() {
        let mut found = ReturnedSecrets::default();
        let cut_off = found.blank_text(&format!("{LINK_SECRET_PREFIX}5c5"));
        assert_eq!(cut_off, format!("{LINK_SECRET_PREFIX}xxx"));

        let picture = format!("+{}@", "7".repeat(48));
        for text in ["f<d", "Größe f=", &"z".repeat(41), &picture, &to_base64(&picture, "\n")] {
            assert_eq!(found.blank_text(text), text);
        }
    }
}
