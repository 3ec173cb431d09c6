//! Splits texts into the words that the index knows. Case and accents make no difference. Scripts
//! without spaces become pairs of characters. The time is proportional to the length of the text.

use super::endings::strip_ending;
use super::folded_text::{FoldedChar, bytes_of, fold_text, is_word_char, values};
use super::numbers::find_numbers;
use frontdesk_conversation::content::email_address::is_address_text;
use frontdesk_conversation::content::text::is_unspaced;
use frontdesk_conversation::content::words::{find_emoji, for_each_code, join_searched_codes};
use std::ops::Range;

/// Only the beginning of a longer word counts.
const MAX_WORD_CHARS: usize = 64;
/// The longest beginning by which a word is found.
const MAX_PREFIX_CHARS: usize = 24;
/// A shorter run inside `ord12345` is not found by itself, except for the letters at its beginning.
const MIN_CODE_PART_CHARS: usize = 3;
/// The longest word, such as "boxes", whose stem is shorter than the shortest beginning.
const MAX_SHORT_STEM_WORD_CHARS: usize = 5;
/// A shorter word would become another one, such as `Poet`.
const MIN_CONTRACTED_CHARS: usize = 5;

/// The shortest beginning by which a word is found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
            self.emit_buffer(source);
        }
    }

    /// A search asks for a word without its ending.
    fn emit_buffer(&mut self, source: &[FoldedChar]) {
        (self.found)(&self.buffer, bytes_of(source));
        let stem = strip_ending(&self.buffer);
        if stem.len() < self.buffer.len() {
            (self.found)(stem, bytes_of(source));
        }
    }

    /// Each beginning extends the one before, so a word is spelled only once for all of them.
    fn emit_prefixes(&mut self, word: impl Iterator<Item = char>, source: &[FoldedChar]) {
        self.buffer.clear();
        for (length, next) in word.take(MAX_PREFIX_CHARS + 1).enumerate() {
            // The stem of a longer beginning is a beginning itself.
            if (self.min_prefix.0..=MAX_SHORT_STEM_WORD_CHARS).contains(&length) {
                self.emit_buffer(source);
            } else if length >= self.min_prefix.0 {
                (self.found)(&self.buffer, bytes_of(source));
            }
            self.buffer.push(next);
        }
    }

    fn emit_code(&mut self, run: &[FoldedChar]) {
        let parts = run.chunk_by(|a, b| a.value.is_numeric() == b.value.is_numeric());
        for (index, part) in parts.enumerate() {
            let is_leading_text = index == 0 && !part[0].value.is_numeric();
            if part.len() < MIN_CODE_PART_CHARS && !is_leading_text {
                continue;
            }

            self.emit_word(values(part).take(MAX_WORD_CHARS), part);
            if part[0].value == '0' {
                self.emit_word(values(part).skip_while(|c| *c == '0').take(MAX_WORD_CHARS), part);
            }
        }
    }

    /// `O'Brien` and `e-mail` are also written as one word, and so is the name `Xiao Ming`.
    fn emit_joined(&mut self, text: &str, first: &[FoldedChar], second: &[FoldedChar]) {
        let is_name = self.min_prefix == MinPrefixChars::OF_NAMES;
        let gap = find_gap(text, first, second);
        if !(matches!(gap, "'" | "’" | "-") || (is_name && gap == " ")) {
            return;
        }

        let source = [first[0].clone(), second[second.len() - 1].clone()];
        if is_unspaced(first[0].value) {
            let pair = [first[first.len() - 1].value, second[0].value];
            return self.emit_word(pair.into_iter(), &source);
        }
        let joined = || values(first).chain(values(second));
        self.emit_word(joined().take(MAX_WORD_CHARS), &source);
        if is_name || is_elision(text, first, second) {
            self.emit_prefixes(joined(), &source);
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

    let mut previous_run = None;
    for chunk in split_chunks(&folded) {
        if is_address(chunk) {
            words.emit_word(values(chunk), chunk);
        } else if has_digit(chunk) {
            // `A-1234-5678` is also found as `A12345678`.
            words.emit_word(values(chunk).filter(|c| is_word_char(*c)).take(MAX_WORD_CHARS), chunk);
        }

        for run in split_runs(chunk) {
            if let Some(previous) = previous_run.replace(run) {
                words.emit_joined(text, previous, run);
            }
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
    for number in find_numbers(&folded) {
        number.for_each_indexed_word(&mut words.found);
    }

    if text.is_ascii() && !has_digit(&folded) {
        return;
    }
    let letters = Vec::from_iter(values(&folded));
    for_each_code(&letters, |code, places| (words.found)(code, bytes_of(&folded[places])));
    for places in find_emoji(&letters) {
        words.emit_word(values(&folded[places.clone()]), &folded[places]);
    }
}

fn list_emoji(text: &[FoldedChar]) -> Vec<String> {
    let places = find_emoji(&Vec::from_iter(values(text)));
    places.into_iter().map(|places| values(&text[places]).collect()).collect()
}

/// The same search with its codes written without separators. A text may match any of them.
pub(super) fn other_spellings(text: &str) -> Vec<String> {
    join_searched_codes(&Vec::from_iter(values(&fold_text(text))))
}

/// The text between two runs.
fn find_gap<'t>(text: &'t str, first: &[FoldedChar], second: &[FoldedChar]) -> &'t str {
    text.get(bytes_of(first).end..bytes_of(second).start).unwrap_or_default()
}

/// As in `O'Brien` and `d'Angelo`.
fn is_elision(text: &str, first: &[FoldedChar], second: &[FoldedChar]) -> bool {
    first.len() == 1
        && matches!(find_gap(text, first, second), "'" | "’")
        && values(first).chain(values(second)).all(|c| c.is_ascii_alphabetic())
}

/// `Müller` is also written `Mueller`, and `Åberg` `Aaberg`. `None` if the run has no such letter.
fn spell_out_umlauts(text: &str, run: &[FoldedChar]) -> Option<Vec<char>> {
    let added_letter = |c: &FoldedChar| match &text[c.bytes.clone()] {
        "ä" | "ö" | "ü" | "ø" | "Ä" | "Ö" | "Ü" | "Ø" => Some('e'),
        "å" | "Å" => Some('a'),
        _ => None,
    };
    let spell = |c: &FoldedChar| std::iter::once(c.value).chain(added_letter(c));
    let has_umlaut = run.iter().any(|c| c.bytes.len() > 1 && added_letter(c).is_some());
    has_umlaut.then(|| run.iter().flat_map(spell).collect())
}

/// `Goetz` is also written `Götz`. Only for capitalised words, because English has many such pairs.
fn contract_umlauts(text: &str, run: &[FoldedChar]) -> Option<String> {
    let is_umlaut = |pair: &[FoldedChar]| {
        matches!((pair[0].value, pair[1].value), ('a' | 'o' | 'u', 'e') | ('a', 'a'))
    };
    let applies = (MIN_CONTRACTED_CHARS..=MAX_WORD_CHARS).contains(&run.len())
        && text[run[0].bytes.start..].starts_with(char::is_uppercase)
        && run.windows(2).any(is_umlaut);
    let rest = run.windows(2).filter(|pair| !is_umlaut(pair)).map(|pair| pair[1].value);
    applies.then(|| values(run).take(1).chain(rest).collect())
}

/// The words of a text as they are written, for an index that ranks them.
pub(crate) fn split_into_words(text: &str) -> Vec<String> {
    let folded = fold_text(text);
    let mut words = Vec::new();
    split_searched_parts(&folded).into_iter().for_each(|part| add_words_of_part(part, &mut words));
    words.extend(list_emoji(&folded));
    words
}

/// The words that a name must contain to match this search. They may repeat.
pub(super) fn searched_words(text: &str) -> Vec<String> {
    let folded = fold_text(text);
    let mut words = Vec::new();
    let mut parts = split_searched_parts(&folded);
    for number in find_numbers(&folded) {
        if let Some(word) = number.to_searched_word() {
            words.push(word);
            parts.retain(|part| !number.bytes.contains(&part[0].bytes.start) || is_address(part));
        }
    }

    let mut parts = parts.into_iter().peekable();
    while let Some(part) = parts.next() {
        match parts.next_if(|next| is_elision(text, part, next)) {
            Some(rest) => {
                words.push(values(part).chain(values(rest)).take(MAX_WORD_CHARS).collect())
            }
            None => add_words_of_part(part, &mut words),
        }
    }
    // An emoji beside a name is a decoration, which most records of that person lack.
    if words.is_empty() {
        return list_emoji(&folded);
    }
    words
}

/// The words that a text must contain to match this search. They have lost their endings.
pub(super) fn searched_stems(text: &str) -> Vec<String> {
    let words = searched_words(text);
    let mut stems = Vec::from_iter(words.iter().map(|word| strip_ending(word).to_owned()));
    stems.extend(list_emoji(&fold_text(text)).into_iter().filter(|emoji| !words.contains(emoji)));
    stems
}

/// Each part is an email address or a run.
fn split_searched_parts(text: &[FoldedChar]) -> Vec<&[FoldedChar]> {
    let mut parts = Vec::new();
    for chunk in split_chunks(text) {
        if is_address(chunk) {
            parts.push(chunk);
        } else {
            parts.extend(split_runs(chunk));
        }
    }
    parts
}

fn add_words_of_part(part: &[FoldedChar], words: &mut Vec<String>) {
    if is_address(part) {
        words.push(values(part).collect());
    } else if is_unspaced(part[0].value) && part.len() > 1 {
        words.extend(part.windows(2).map(|pair| values(pair).collect::<String>()));
    } else {
        words.push(values(part).take(MAX_WORD_CHARS).collect());
    }
}

fn is_address(chunk: &[FoldedChar]) -> bool {
    chunk.iter().any(|c| c.value == '@') && is_address_text(&values(chunk).collect::<String>())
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
