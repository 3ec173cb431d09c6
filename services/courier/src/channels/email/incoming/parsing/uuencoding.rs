//! Decodes uuencoded files, which scripts and old programs put in the middle of an email's text.
//!
//! The crates for this format set no bound on their memory, so a hostile text could multiply in them.

use super::lines::lines_with_offsets;
use frontdesk_conversation::MAX_RECEIVED_ATTACHMENTS;
use std::borrow::Cow;

pub(super) struct UuencodedFile<'t> {
    /// In the encoding of the text.
    pub(super) name: &'t [u8],
    pub(super) content: Vec<u8>,
}

/// Returns the text without its files, and the files. An incomplete file stays in the text.
pub(super) fn split_off_files(text: &[u8]) -> (Cow<'_, [u8]>, Vec<UuencodedFile<'_>>) {
    let mut files = Vec::new();
    let mut words = Vec::new();
    let mut copied_until = 0;
    let mut begun = None;
    for (at, line) in lines_with_offsets(text) {
        if let Some(name) = read_begin_line(line) {
            begun = Some((at, name));
        } else if line.trim_ascii_end() == b"end"
            && files.len() < MAX_RECEIVED_ATTACHMENTS
            && let Some((start, name)) = begun.take()
            && let Some(content) = decode_file(&text[start..at])
        {
            words.extend_from_slice(&text[copied_until..start]);
            copied_until = at + line.len();
            files.push(UuencodedFile { name, content });
        }
    }

    if files.is_empty() {
        return (Cow::Borrowed(text), files);
    }
    words.extend_from_slice(&text[copied_until..]);
    (Cow::Owned(words), files)
}

/// The name in a line such as `begin 644 invoice.pdf`.
fn read_begin_line(line: &[u8]) -> Option<&[u8]> {
    let rest = line.strip_prefix(b"begin ")?;
    let (mode, name) = rest.split_at(rest.iter().position(|byte| *byte == b' ')?);
    let is_mode = !mode.is_empty() && mode.iter().all(|digit| matches!(digit, b'0'..=b'7'));
    is_mode.then_some(name.trim_ascii())
}

/// Decodes the lines between `begin` and `end`. Each of them starts with the number of its bytes.
pub(super) fn decode_file(text: &[u8]) -> Option<Vec<u8>> {
    let mut lines = lines_with_offsets(text).map(|(_, line)| line.trim_ascii_end());
    lines.find(|line| line.starts_with(b"begin "))?;

    let mut content = Vec::new();
    for line in lines.take_while(|line| *line != b"end") {
        let end = content.len() + usize::from(read_digit(line, 0)?);
        let mut at = 1;
        while content.len() < end {
            let [a, b, c, d] = [at, at + 1, at + 2, at + 3].map(|at| read_digit(line, at));
            let [a, b, c, d] = [a?, b?, c?, d?];
            content.extend([(a << 2) | (b >> 4), (b << 4) | (c >> 2), (c << 6) | d]);
            at += 4;
        }
        content.truncate(end);

        if content.len() > 2 * text.len() {
            return None;
        }
    }
    Some(content)
}

fn read_digit(line: &[u8], at: usize) -> Option<u8> {
    match line.get(at) {
        Some(byte @ b' '..=b'`') => Some((byte - b' ') & 0x3f),
        Some(_) => None,
        // Mail servers cut off the spaces at the end of a line, which stand for zeros.
        None => Some(0),
    }
}
