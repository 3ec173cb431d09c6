//! Finds a number however its digits are grouped. One customer writes `+49 (0)30 1234 567`, and an
//! agent searches for `030 1234567`.
//!
//! The index gets every row of neighbouring groups as one word, because a text does not show where
//! a number ends. A search joins all its groups. A long number is found by its last digits, which
//! are the same with and without the code of a country.

use super::folded_text::{FoldedChar, bytes_of, is_word_char, values};
use frontdesk_conversation::content::text::is_unspaced;
use std::ops::{Range, RangeInclusive};

/// As in `1,299`.
const JOINED_DIGITS: RangeInclusive<usize> = 4..=17;
/// A search with fewer digits, such as `12 2026`, means several numbers.
const MIN_PHONE_DIGITS: usize = 7;
/// So many digits may be a phone number also without `+` or `0`.
const LONG_NUMBER_DIGITS: usize = 10;
const PHONE_END_DIGITS: usize = 8;
const MAX_COUNTRY_DIGITS: usize = 3;
/// Further groups count only by themselves, so that a table of numbers does not fill the index.
const MAX_JOINED_GROUPS: usize = 12;
/// As in ` / `.
const MAX_SEPARATOR_CHARS: usize = 3;

pub(super) struct WrittenNumber<'t> {
    /// There is at least one.
    groups: Vec<&'t [FoldedChar]>,
    pub(super) bytes: Range<usize>,
    has_plus: bool,
    /// It belongs to a code such as `A123`, or to an email address.
    is_inside_word: bool,
}

pub(super) fn find_numbers(text: &[FoldedChar]) -> Vec<WrittenNumber<'_>> {
    let continues_word =
        |c: &FoldedChar| (is_word_char(c.value) && !is_unspaced(c.value)) || c.value == '@';

    let mut numbers = Vec::new();
    let mut end = 0;
    while let Some(offset) = text[end..].iter().position(is_digit) {
        let start = end + offset;
        end = start + measure_number(&text[start..]);
        let written = &text[start..end];
        let before = text[..start].last();
        let has_plus = before.is_some_and(|c| c.value == '+');

        let mut groups = Vec::from_iter(written.split(|c| !is_digit(c)));
        groups.retain(|group| !group.is_empty());
        // The zero in `+49 (0)30` is not dialled.
        if has_plus && groups.get(1).is_some_and(|group| values(group).eq(['0'])) {
            groups.remove(1);
        }

        let is_inside_word = before.into_iter().chain(text.get(end)).any(continues_word);
        numbers.push(WrittenNumber { groups, bytes: bytes_of(written), has_plus, is_inside_word });
    }
    numbers
}

fn is_digit(c: &FoldedChar) -> bool {
    c.value.is_ascii_digit()
}

/// `text` begins with a digit. Returns the number of characters up to the number's last digit.
fn measure_number(text: &[FoldedChar]) -> usize {
    let mut length = 0;
    for (index, c) in text.iter().enumerate() {
        match c.value {
            '0'..='9' => length = index + 1,
            ' ' | '-' | '/' | '(' | ')' if index - length < MAX_SEPARATOR_CHARS => {}
            '.' | ',' if index == length && text.get(index + 1).is_some_and(is_digit) => {}
            _ => break,
        }
    }
    length
}

/// `None` if the number is too short for a phone.
fn phone_end_word(digits: &str) -> Option<String> {
    Some(format!("+{}", &digits[digits.len().checked_sub(PHONE_END_DIGITS)?..]))
}

impl WrittenNumber<'_> {
    /// Calls `found` with each word by which the number or a part of it is found, and with its bytes.
    pub(super) fn for_each_indexed_word(&self, mut found: impl FnMut(&str, Range<usize>)) {
        for (position, first) in self.groups.iter().enumerate() {
            let follows_country =
                self.has_plus && position == 1 && self.groups[0].len() <= MAX_COUNTRY_DIGITS;
            let group_count = MAX_JOINED_GROUPS.saturating_sub(position).max(1);

            let mut digits = String::new();
            for last in self.groups[position..].iter().take(group_count) {
                digits.extend(values(last));
                if !JOINED_DIGITS.contains(&digits.len()) {
                    continue;
                }

                let bytes = bytes_of(first).start..bytes_of(last).end;
                let national = follows_country.then(|| format!("0{digits}"));
                for spelling in national.iter().chain([&digits]) {
                    found(spelling, bytes.clone());
                    if let Some(word) = phone_end_word(spelling) {
                        found(&word, bytes.clone());
                    }
                }
            }
        }
    }

    /// The one word that a search asks for. `None` if it asks for each group as it is written.
    pub(super) fn to_searched_word(&self) -> Option<String> {
        let digits = String::from_iter(self.groups.iter().flat_map(|group| values(group)));
        if self.is_inside_word
            || self.groups.len() > MAX_JOINED_GROUPS
            || !JOINED_DIGITS.contains(&digits.len())
        {
            return None;
        }

        let may_be_phone =
            self.has_plus || digits.starts_with('0') || digits.len() >= LONG_NUMBER_DIGITS;
        if let Some(word) = phone_end_word(&digits).filter(|_| may_be_phone) {
            return Some(word);
        }

        let (first, others) = self.groups.split_first()?;
        if others.is_empty() {
            // `004211` is the order 4211.
            let is_padded = digits.starts_with("00") && digits.len() < MIN_PHONE_DIGITS;
            let significant = digits.trim_start_matches('0');
            return (is_padded && !significant.is_empty()).then(|| significant.to_owned());
        }
        let has_thousands = first.len() <= 3 && others.iter().all(|group| group.len() == 3);
        (has_thousands || digits.len() >= MIN_PHONE_DIGITS).then_some(digits)
    }
}
