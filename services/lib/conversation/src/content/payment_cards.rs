//! Masks the numbers of payment cards. A text never grows, so it stays within its limits. An
//! ordinary message costs one count of its digits.
//!
//! No code chooses the texts. The schema marks them as `(personal)`: the build generates
//! `MaskCardNumbers` for `Command` from these marks, and the desk reads them in each request.

use crate::content::email_address::EmailAddress;
use crate::content::json_text::{JsonValueKind, replace_json_values};
use frontdesk_core::ids::FieldId;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use uuid::Uuid;
use uuid::fmt::Hyphenated;

const MIN_CARD_DIGITS: usize = 14;
const MAX_CARD_DIGITS: usize = 19;
const SHOWN_LAST_DIGITS: usize = 4;
/// The first six digits only name the issuer.
const MIN_DRAFT_DIGITS: usize = 7;
const MIN_HASH_DIGITS: usize = 32;
const UUID_GROUP_STARTS: [usize; 5] = [0, 9, 14, 19, 24];
/// Word processors and phones turn a typed space or hyphen into one of its typographic forms.
const SEPARATORS: [&str; 16] = [
    " ", " | ", "  ", "-", " - ", ".", "\n", "\t", "\u{a0}", "\u{2009}", "\u{202f}", "\u{3000}",
    "\u{2011}", "–", " – ", "－",
];

/// A text, or a value with texts in it.
pub trait MaskCardNumbers {
    /// Replaces all digits of each card number with `X`, except the last four.
    fn mask_card_numbers(&mut self);
}

/// Replaces all digits of each card number with `X`, except the last four.
pub fn mask_card_numbers(text: &mut Arc<str>) {
    text.mask_card_numbers();
}

pub fn has_card_number(text: &str) -> bool {
    with_masked_cards(text).is_some()
}

/// Keeps the JSON valid, because a card that it has as a number becomes a text.
pub fn mask_card_numbers_in_json(json: &mut String) {
    // Escapes such as `\n` and `\u00a0` hide a card from a look at the raw text.
    if !json.contains('\\') && !has_card_number(json) {
        return;
    }

    let masked = replace_json_values(json, |value, kind| {
        let may_be_card = kind == JsonValueKind::Text || value.parse::<u64>().is_ok();
        if may_be_card { with_masked_cards(value) } else { None }
    });
    match masked {
        Ok(Some(masked)) => *json = masked,
        Ok(None) => {}
        Err(_) => json.mask_card_numbers(),
    }
}

/// The staff would otherwise watch all digits but the last being typed.
pub(crate) fn mask_unfinished_card_numbers(text: &mut Arc<str>) {
    let masked = mask_numbers(text, MIN_DRAFT_DIGITS, |digits| {
        (!issuer_lengths(digits).is_empty()).then_some(digits.len())
    });
    if let Some(masked) = masked {
        *text = masked.into();
    }
}

/// `None` if the text has no card number.
fn with_masked_cards(text: &str) -> Option<String> {
    mask_numbers(text, MIN_CARD_DIGITS, |digits| {
        let is_card = issuer_lengths(digits).contains(&digits.len()) && passes_luhn(digits);
        is_card.then(|| digits.len() - SHOWN_LAST_DIGITS)
    })
}

/// `count_secret` gets the digits of a number, and says how many of its first ones to mask. `None`
/// if the text stays as it is.
fn mask_numbers(
    text: &str,
    min_digits: usize,
    count_secret: fn(&[u8]) -> Option<usize>,
) -> Option<String> {
    let narrowed = with_narrow_digits(text);
    let text = narrowed.as_deref().unwrap_or(text);
    if count_digits(text.as_bytes()) < min_digits || !may_hold_card(text, min_digits) {
        return None;
    }

    let original = text.as_bytes();
    let mut masked = text.as_bytes().to_vec();
    let places: Vec<_> = (0..original.len()).filter(|at| original[*at].is_ascii_digit()).collect();
    for run in places.chunk_by(|a, b| a + 1 == *b || SEPARATORS.contains(&&text[a + 1..*b])) {
        let is_gap = |index: usize| run.get(index).is_none_or(|at| run[index - 1] + 1 != *at);
        // A phone number, or an IBAN with its country and two check digits.
        let is_other_number = match original[..run[0]] {
            [.., b'+'] => true,
            [.., b'A'..=b'Z', b'A'..=b'Z'] => is_gap(2),
            _ => false,
        };

        let digits: Vec<u8> = run.iter().map(|at| original[*at] - b'0').collect();
        let line_end = run.iter().position(|at| original.get(at + 1) == Some(&b'\n'));
        let first = if is_other_number { line_end.map_or(run.len(), |end| end + 1) } else { 0 };
        // A card's first group has at least four digits. Other numbers may stand before and after.
        for start in (first..run.len()).filter(|start| *start == 0 || is_gap(*start)) {
            let mut ends = (start + min_digits..=run.len().min(start + MAX_CARD_DIGITS))
                .filter(|end| is_gap(*end) && run[start + 3] == run[start] + 3)
                .rev();
            let count = ends.find_map(|end| count_secret(&digits[start..end]));
            let count = count.filter(|_| !is_in_id(original, run[start])).unwrap_or(0);
            run[start..start + count].iter().for_each(|at| masked[*at] = b'X');
        }
    }
    (masked != original).then(|| String::from_utf8_lossy(&masked).into())
}

/// Chinese and Japanese keyboards type `４２` for `42`. `None` if the text has no such digit.
fn with_narrow_digits(text: &str) -> Option<String> {
    const FIRST_BYTE_OF_WIDE_FORM: u8 = 0xef;
    let is_wide = |character: char| ('０'..='９').contains(&character);
    if !text.as_bytes().contains(&FIRST_BYTE_OF_WIDE_FORM) || !text.contains(is_wide) {
        return None;
    }
    let narrow = |wide: char| char::from_digit(u32::from(wide).checked_sub(u32::from('０'))?, 10);
    Some(text.chars().map(|character| narrow(character).unwrap_or(character)).collect())
}

/// Whether `at` lies in a UUID or a hexadecimal hash. One UUID in 8,000 would pass for a card.
fn is_in_id(text: &[u8], at: usize) -> bool {
    let before = text[..at].iter().rev().take(MIN_HASH_DIGITS);
    let group = at - before.take_while(|byte| byte.is_ascii_hexdigit()).count();
    let hash = text[group..].get(..MIN_HASH_DIGITS);
    let starts = UUID_GROUP_STARTS.iter().filter_map(|offset| group.checked_sub(*offset));
    let mut uuids = starts.filter_map(|start| text[start..].get(..Hyphenated::LENGTH));
    hash.is_some_and(|hash| hash.iter().all(u8::is_ascii_hexdigit))
        || uuids.any(|uuid| Uuid::try_parse_ascii(uuid).is_ok())
}

/// A card's number begins with 2 to 6, and no separator is a letter.
fn may_hold_card(text: &str, min_digits: usize) -> bool {
    text.as_bytes().split(u8::is_ascii_alphabetic).any(|part| {
        let start = part.iter().position(|byte| (b'2'..=b'6').contains(byte));
        start.is_some_and(|start| count_digits(&part[start..]) >= min_digits)
    })
}

/// Sums that fit a byte let the compiler count 16 bytes at once.
fn count_digits(text: &[u8]) -> usize {
    let count = |part: &[u8]| part.iter().map(|byte| u8::from(byte.is_ascii_digit())).sum::<u8>();
    text.chunks(128).map(count).map(usize::from).sum()
}

fn issuer_lengths(digits: &[u8]) -> &'static [usize] {
    match digits.iter().take(4).fold(0, |prefix, digit| prefix * 10 + u32::from(*digit)) {
        // Visa. Its former numbers of 13 digits look like the bar codes of goods.
        4000..=4999 => &[16, 19],
        // Mir and Mastercard.
        2200..=2204 | 2221..=2720 | 5100..=5599 => &[16],
        // American Express.
        3400..=3499 | 3700..=3799 => &[15],
        // Diners Club.
        3000..=3059 | 3600..=3699 | 3800..=3999 => &[14, 16],
        // JCB, Maestro, Discover, RuPay and UnionPay.
        3528..=3589 | 5000..=5099 | 5600..=5899 | 6000..=6799 => &[16, 17, 18, 19],
        _ => &[],
    }
}

fn passes_luhn(digits: &[u8]) -> bool {
    let weighted = digits.iter().rev().zip([1, 2].into_iter().cycle()).map(|(d, w)| d * w);
    weighted.map(|n: u8| u32::from(n / 10 + n % 10)).sum::<u32>().is_multiple_of(10)
}

impl MaskCardNumbers for Arc<str> {
    fn mask_card_numbers(&mut self) {
        if let Some(masked) = with_masked_cards(self) {
            *self = masked.into();
        }
    }
}

impl MaskCardNumbers for String {
    fn mask_card_numbers(&mut self) {
        if let Some(masked) = with_masked_cards(self) {
            *self = masked;
        }
    }
}

impl MaskCardNumbers for EmailAddress {
    fn mask_card_numbers(&mut self) {
        if let Some(masked) = with_masked_cards(self.as_str())
            && let Ok(masked) = masked.to_lowercase().parse()
        {
            *self = masked;
        }
    }
}

impl MaskCardNumbers for Value {
    fn mask_card_numbers(&mut self) {
        match self {
            Self::Null | Self::Bool(_) => {}
            Self::Number(number) => {
                if let Some(masked) = with_masked_cards(&number.to_string())
                    && number.is_u64()
                {
                    *self = masked.into();
                }
            }
            Self::String(text) => text.mask_card_numbers(),
            Self::Array(items) => items.mask_card_numbers(),
            Self::Object(fields) => {
                for (mut name, mut value) in std::mem::take(fields) {
                    name.mask_card_numbers();
                    value.mask_card_numbers();
                    fields.insert(name, value);
                }
            }
        }
    }
}

/// A page chooses the names of attributes too.
impl MaskCardNumbers for BTreeMap<Arc<str>, Arc<str>> {
    fn mask_card_numbers(&mut self) {
        self.values_mut().for_each(mask_card_numbers);
        if self.keys().any(|name| has_card_number(name)) {
            for (mut name, value) in std::mem::take(self) {
                name.mask_card_numbers();
                self.insert(name, value);
            }
        }
    }
}

impl MaskCardNumbers for BTreeMap<FieldId, Arc<str>> {
    fn mask_card_numbers(&mut self) {
        self.values_mut().for_each(mask_card_numbers);
    }
}

impl<T: MaskCardNumbers> MaskCardNumbers for Option<T> {
    fn mask_card_numbers(&mut self) {
        self.iter_mut().for_each(T::mask_card_numbers);
    }
}

impl<T: MaskCardNumbers> MaskCardNumbers for Vec<T> {
    fn mask_card_numbers(&mut self) {
        self.iter_mut().for_each(T::mask_card_numbers);
    }
}

impl<T: MaskCardNumbers> MaskCardNumbers for Box<T> {
    fn mask_card_numbers(&mut self) {
        T::mask_card_numbers(self);
    }
}

impl<T: MaskCardNumbers + Clone> MaskCardNumbers for Arc<T> {
    fn mask_card_numbers(&mut self) {
        T::mask_card_numbers(Self::make_mut(self));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked_by(mask: fn(&mut Arc<str>), text: &str) -> String {
        let mut text = text.into();
        mask(&mut text);
        text.to_string()
    }

    #[test]
    fn cards_keep_their_last_four_digits() {
        for (text, expected) in [
            ("卡4242424242424242。", "卡XXXXXXXXXXXX4242。"),
            ("order 17 5555-5555-5555-4444 12/29", "order 17 XXXX-XXXX-XXXX-4444 12/29"),
            ("4242 – 4242\t4242\u{202f}4242", "XXXX – XXXX\tXXXX\u{202f}4242"),
            ("卡号４２４２－４２４２－４２４２　４２４２，好", "卡号XXXX－XXXX－XXXX　4242，好"),
            ("card-4242424242424242-a", "card-XXXXXXXXXXXX4242-a"),
            ("+49 301234\n3782 822463 10005", "+49 301234\nXXXX XXXXXX X0005"),
        ] {
            assert_eq!(masked_by(mask_card_numbers, text), expected);
        }
        assert_eq!(masked_by(mask_unfinished_card_numbers, "is 4242 4242 4"), "is XXXX XXXX X");
    }

    #[test]
    fn masked_json_stays_json() {
        for (json, expected) in [
            (
                r#"{"z": 4242424242424242, "a": ["is 4242 4242 4242 4242"], "n": 7}"#,
                r#"{"z": "XXXXXXXXXXXX4242", "a": ["is XXXX XXXX XXXX 4242"], "n": 7}"#,
            ),
            (
                r#"[123456789012345678901234567890, 1.10, -0.4242424242424242e+3, 4242424242424242]"#,
                r#"[123456789012345678901234567890, 1.10, -0.4242424242424242e+3, "XXXXXXXXXXXX4242"]"#,
            ),
            (r#"{"4242\n4242\t4242 \uff14242": true}"#, r#"{"XXXX\nXXXX\tXXXX 4242": true}"#),
            (r#"["caf\u00e9 \"1\"", false]"#, r#"["caf\u00e9 \"1\"", false]"#),
            ("{4242424242424242", "{XXXXXXXXXXXX4242"),
        ] {
            let mut masked = json.to_owned();
            mask_card_numbers_in_json(&mut masked);
            assert_eq!(masked, expected);
        }
    }

    #[test]
    fn other_numbers_and_ids_stay() {
        let text = "4242424242424241, 1234567812345670, 42424242424242424242, 4222222222222, ４２, \
                    DE89 4242 4242 4242 4242 00, +4242424242424242, AB1, \
                    2d581ff5-ad9e-4062-8896-23599233a282, 23113689-0738-4607-a2b8-e582575c172b, \
                    c0ffee4242424242424242decade0badc0de1234";
        assert_eq!(masked_by(mask_card_numbers, text), text);
    }
}
