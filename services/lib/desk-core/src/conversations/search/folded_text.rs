//! A text without case and accents, whose characters remember their places in the original.

use frontdesk_conversation::content::text::fold_char;
use std::ops::Range;
use unicode_normalization::char::is_combining_mark;

/// A folded character and its bytes in the original text.
#[derive(Clone)]
pub(super) struct FoldedChar {
    pub(super) value: char,
    pub(super) bytes: Range<usize>,
}

/// `chars` must not be empty.
pub(super) fn bytes_of(chars: &[FoldedChar]) -> Range<usize> {
    chars[0].bytes.start..chars[chars.len() - 1].bytes.end
}

pub(super) fn values(chars: &[FoldedChar]) -> impl Iterator<Item = char> {
    chars.iter().map(|c| c.value)
}

#[inline]
pub(super) fn is_word_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || (!c.is_ascii() && (c.is_alphanumeric() || is_combining_mark(c)))
}

pub(super) fn fold_text(text: &str) -> Vec<FoldedChar> {
    if text.is_ascii() {
        let values = text.bytes().map(|byte| char::from(byte.to_ascii_lowercase())).enumerate();
        return values.map(|(at, value)| FoldedChar { value, bytes: at..at + 1 }).collect();
    }
    let mut folded = Vec::with_capacity(text.len());
    for (start, original) in text.char_indices() {
        let bytes = start..start + original.len_utf8();
        fold_char(original, |value| folded.push(FoldedChar { value, bytes: bytes.clone() }));
    }
    folded
}
