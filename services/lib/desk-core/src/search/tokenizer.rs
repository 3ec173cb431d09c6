//! Splits texts into the words that the index knows. Case and accents make no difference. Scripts
//! without spaces become pairs of characters. The time is proportional to the length of the text.

use frontdesk_core::email_address::is_address_text;
use frontdesk_core::text::{fold_char, is_unspaced};
use std::ops::{Range, RangeInclusive};
use unicode_normalization::char::is_combining_mark;

/// Only the beginning of a longer word counts.
const MAX_WORD_CHARS: usize = 64;
/// The longest beginning by which a word is found.
const MAX_PREFIX_CHARS: usize = 24;
/// A shorter run of letters or digits inside `ord12345` is not found by itself.
const MIN_CODE_PART_CHARS: usize = 3;
const PHONE_DIGITS: RangeInclusive<usize> = 7..=17;
/// The end of a phone number is the same with and without its country.
const PHONE_END_DIGITS: usize = 8;
/// A shorter word would become another one, such as `Poet`.
const MIN_CONTRACTED_CHARS: usize = 5;

/// A folded character and its bytes in the original text.
struct FoldedChar {
    value: char,
    bytes: Range<usize>,
}

/// The shortest beginning by which a word is found.
#[derive(Debug, Clone, Copy)]
pub(super) struct MinPrefixChars(usize);

impl MinPrefixChars {
    pub(super) const OF_TEXTS: Self = Self(4);
    pub(super) const OF_NAMES: Self = Self(2);
}

/// Spells words into one buffer, and passes them on with the bytes of their source.
struct WordEmitter<F> {
    buffer: String,
    min_prefix: MinPrefixChars,
    found: F,
}

impl<F: FnMut(&str, Range<usize>)> WordEmitter<F> {
    fn emit_word(&mut self, word: impl Iterator<Item = char>, source: &[FoldedChar]) {
        self.buffer.clear();
        self.buffer.extend(word);
        if !self.buffer.is_empty() {
            (self.found)(&self.buffer, bytes_of(source));
        }
    }

    /// Each beginning extends the one before, so a word is spelled only once for all of them.
    fn emit_prefixes(&mut self, word: impl Iterator<Item = char>, source: &[FoldedChar]) {
        self.buffer.clear();
        for (length, next) in word.take(MAX_PREFIX_CHARS + 1).enumerate() {
            if length >= self.min_prefix.0 {
                (self.found)(&self.buffer, bytes_of(source));
            }
            self.buffer.push(next);
        }
    }

    fn emit_code(&mut self, run: &[FoldedChar]) {
        if let Some(end) = phone_end_word(values(run)) {
            self.emit_word(end.chars(), run);
        }

        let parts = run.chunk_by(|a, b| a.value.is_numeric() == b.value.is_numeric());
        for part in parts.filter(|part| part.len() >= MIN_CODE_PART_CHARS) {
            self.emit_word(values(part).take(MAX_WORD_CHARS), part);
            if part[0].value == '0' {
                self.emit_word(values(part).skip_while(|c| *c == '0').take(MAX_WORD_CHARS), part);
            }
        }
    }

    fn emit_spellings(&mut self, text: &str, run: &[FoldedChar]) {
        self.emit_prefixes(values(run), run);
        if let Some(contracted) = contract_umlauts(text, run) {
            self.emit_word(contracted.chars(), run);
        }
        if let Some(spelled) = spell_out_umlauts(text, run) {
            self.emit_prefixes(spelled.iter().copied(), run);
            self.emit_word(spelled.into_iter().take(MAX_WORD_CHARS), run);
        }
    }
}

/// Calls `found` with each word by which the text is found, and the bytes that contain the word.
pub(super) fn for_each_indexed_word(
    text: &str,
    min_prefix: MinPrefixChars,
    found: impl FnMut(&str, Range<usize>),
) {
    let folded = fold_text(text);
    let has_digit = |chars: &[FoldedChar]| values(chars).any(char::is_numeric);
    let mut words = WordEmitter { buffer: String::new(), min_prefix, found };

    for chunk in split_chunks(&folded) {
        if is_address(chunk) {
            words.emit_word(values(chunk), chunk);
        } else if has_digit(chunk) {
            // `A-1234-5678` is also found as `A12345678`.
            words.emit_word(values(chunk).filter(|c| is_word_char(*c)).take(MAX_WORD_CHARS), chunk);
        }

        for run in split_runs(chunk) {
            if is_unspaced(run[0].value) {
                run.windows(1).chain(run.windows(2)).for_each(|w| words.emit_word(values(w), w));
                continue;
            }

            words.emit_word(values(run).take(MAX_WORD_CHARS), run);
            if has_digit(run) {
                words.emit_code(run);
            } else {
                words.emit_spellings(text, run);
            }
        }
    }
    for_each_phone_number(text, words.found);
}

/// `chars` must not be empty.
fn bytes_of(chars: &[FoldedChar]) -> Range<usize> {
    chars[0].bytes.start..chars[chars.len() - 1].bytes.end
}

/// `Müller` is also written `Mueller`. `None` if the run has no umlaut.
fn spell_out_umlauts(text: &str, run: &[FoldedChar]) -> Option<Vec<char>> {
    let is_umlaut = |c: &FoldedChar| {
        c.bytes.len() > 1 && matches!(&text[c.bytes.clone()], "ä" | "ö" | "ü" | "Ä" | "Ö" | "Ü")
    };
    let spell = |c: &FoldedChar| std::iter::once(c.value).chain(is_umlaut(c).then_some('e'));
    run.iter().any(is_umlaut).then(|| run.iter().flat_map(spell).collect())
}

/// `Goetz` is also written `Götz`. Only for capitalised words, because English has many such pairs.
fn contract_umlauts(text: &str, run: &[FoldedChar]) -> Option<String> {
    let is_umlaut =
        |pair: &[FoldedChar]| matches!((pair[0].value, pair[1].value), ('a' | 'o' | 'u', 'e'));
    let applies = (MIN_CONTRACTED_CHARS..=MAX_WORD_CHARS).contains(&run.len())
        && text[run[0].bytes.start..].starts_with(char::is_uppercase)
        && run.windows(2).any(is_umlaut);
    let rest = run.windows(2).filter(|pair| !is_umlaut(pair)).map(|pair| pair[1].value);
    applies.then(|| values(run).take(1).chain(rest).collect())
}

/// The word by which a search with a country finds the number. `None` for other texts.
fn phone_end_word(number: impl Iterator<Item = char>) -> Option<String> {
    let digits: String = number.map(|c| c.is_ascii_digit().then_some(c)).collect::<Option<_>>()?;
    Some(format!("+{}", &digits[digits.len().checked_sub(PHONE_END_DIGITS)?..]))
}

/// `+49 (0)30 1234 567` is found as `49301234567` and as `0301234567`.
fn for_each_phone_number(text: &str, mut found: impl FnMut(&str, Range<usize>)) {
    let is_digit = |c: char| c.is_ascii_digit();
    let ends_number =
        |c: char| !is_digit(c) && !matches!(c, ' ' | '\u{a0}' | '-' | '/' | '(' | ')');
    let mut end = 0;
    while let Some(offset) = text[end..].find(is_digit) {
        let start = end + offset;
        let written = text[start..].split(ends_number).next().unwrap_or_default();
        let written = written.trim_end_matches(|c: char| !is_digit(c));
        end = start + written.len();
        if !PHONE_DIGITS.contains(&written.matches(is_digit).count()) {
            continue;
        }

        let digits: String = written.replace("(0)", "").matches(is_digit).collect();
        found(&digits, start..end);
        if let Some(word) = phone_end_word(digits.chars()) {
            found(&word, start..end);
        }
        if text[..start].ends_with('+')
            && let Some(country_digits @ 1..=3) = written.find(|c: char| !is_digit(c))
        {
            let national = &digits[country_digits..];
            found(national, start..end);
            found(&format!("0{national}"), start..end);
        }
    }
}

/// The words that a text must contain to match this search. They may repeat.
pub(crate) fn searched_words(text: &str) -> Vec<String> {
    let folded = fold_text(text);
    let mut words = Vec::new();
    for chunk in split_chunks(&folded) {
        if is_address(chunk) {
            words.push(values(chunk).collect());
            continue;
        }
        for run in split_runs(chunk) {
            if is_unspaced(run[0].value) && run.len() > 1 {
                words.extend(run.windows(2).map(|pair| values(pair).collect::<String>()));
            } else if text[..run[0].bytes.start].ends_with('+')
                && let Some(end) = phone_end_word(values(run))
            {
                words.push(end);
            } else {
                words.push(values(run).take(MAX_WORD_CHARS).collect());
            }
        }
    }
    words
}

fn is_address(chunk: &[FoldedChar]) -> bool {
    chunk.iter().any(|c| c.value == '@') && is_address_text(&values(chunk).collect::<String>())
}

fn values(chars: &[FoldedChar]) -> impl Iterator<Item = char> {
    chars.iter().map(|c| c.value)
}

/// Words together with the punctuation that joins them in addresses and order numbers.
fn split_chunks(mut text: &[FoldedChar]) -> impl Iterator<Item = &[FoldedChar]> {
    std::iter::from_fn(move || {
        let rest = &text[text.iter().position(|c| is_word_char(c.value))?..];
        let begins_unspaced = is_unspaced(rest[0].value);
        let joins = |c: char| {
            (is_word_char(c) || matches!(c, '@' | '.' | '-' | '_' | '+' | '/'))
                && is_unspaced(c) == begins_unspaced
        };
        let (chunk, after) = rest.split_at(rest.iter().take_while(|c| joins(c.value)).count());
        text = after;
        Some(&chunk[..=chunk.iter().rposition(|c| is_word_char(c.value))?])
    })
}

/// No run is empty.
fn split_runs(chunk: &[FoldedChar]) -> impl Iterator<Item = &[FoldedChar]> {
    chunk.split(|c| !is_word_char(c.value)).filter(|run| !run.is_empty())
}

#[inline]
fn is_word_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || (!c.is_ascii() && (c.is_alphanumeric() || is_combining_mark(c)))
}

fn fold_text(text: &str) -> Vec<FoldedChar> {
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
