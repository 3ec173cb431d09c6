//! Masks the numbers of payment cards. A text keeps its length, so it stays within its limits. An
//! ordinary message costs one count of its digits.

use crate::conversation::{Command, EmailFacts, StartRequest};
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
const SEPARATORS: [&str; 8] = [" ", " | ", "  ", "-", " - ", ".", "\n", "\u{a0}"];

/// Replaces all digits of each card number with `X`, except the last four.
pub fn mask_card_numbers(text: &mut Arc<str>) {
    mask_numbers(text, MIN_CARD_DIGITS, |digits| {
        let is_card = issuer_lengths(digits).contains(&digits.len()) && passes_luhn(digits);
        is_card.then(|| digits.len() - SHOWN_LAST_DIGITS)
    });
}

/// The staff would otherwise watch all digits but the last being typed.
fn mask_unfinished_card_numbers(text: &mut Arc<str>) {
    mask_numbers(text, MIN_DRAFT_DIGITS, |digits| {
        (!issuer_lengths(digits).is_empty()).then_some(digits.len())
    });
}

/// `count_secret` gets the digits of a number, and says how many of its first ones to mask.
fn mask_numbers(text: &mut Arc<str>, min_digits: usize, count_secret: fn(&[u8]) -> Option<usize>) {
    if count_digits(text.as_bytes()) < min_digits || !may_hold_card(text, min_digits) {
        return;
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
    *text = String::from_utf8_lossy(&masked).into();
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

fn mask_email_facts(email: &mut EmailFacts) {
    let names = email.colleague.iter_mut().chain(&mut email.sent_by);
    names.chain([&mut email.subject, &mut email.folded_text]).for_each(mask_card_numbers);

    for address in &mut email.cc {
        let mut text = Arc::<str>::from(address.as_str());
        mask_card_numbers(&mut text);
        if let Ok(masked) = text.to_lowercase().parse() {
            *address = masked;
        }
    }
}

fn mask_start_request(start: &mut StartRequest) {
    start.first_message.iter_mut().for_each(|(_, text)| mask_card_numbers(text));
    start.attributes.values_mut().for_each(mask_card_numbers);
}

impl Command {
    /// Masks all free text that the command brings.
    pub fn mask_card_numbers(&mut self) {
        match self {
            Self::Send { text, .. }
            | Self::Note { text, .. }
            | Self::Whisper { text, .. }
            | Self::EditNote { text, .. }
            | Self::RecordTranscription { text, .. }
            | Self::SetSubject { subject: text }
            | Self::Rate { comment: text, .. }
            | Self::Transfer { note: text, .. }
            | Self::Invite { note: text, .. } => mask_card_numbers(text),
            Self::Typing { text: Some(text), .. } => mask_unfinished_card_numbers(text),
            Self::ScheduleReply { content, .. } => mask_card_numbers(&mut content.text),
            Self::Start(start) => mask_start_request(start),
            Self::WriteFirst(opening) => mask_start_request(&mut opening.start),
            Self::StartLinked(opening) => {
                mask_start_request(&mut opening.start);
                opening.messages.iter_mut().for_each(|each| mask_card_numbers(&mut each.text));
            }
            Self::ProvideContact(contact) => mask_card_numbers(&mut contact.text),
            Self::Import(history) => {
                mask_start_request(&mut history.start);
                history.messages.iter_mut().for_each(|each| mask_card_numbers(&mut each.text));
                history.fields.values_mut().for_each(mask_card_numbers);
                history.rating.iter_mut().for_each(|(_, comment)| mask_card_numbers(comment));
            }
            Self::Answer { answer, .. } => {
                [&mut answer.value, &mut answer.comment].into_iter().for_each(mask_card_numbers);
            }

            Self::ReceiveMessage(received) => {
                mask_card_numbers(&mut received.text);
                mask_email_facts(&mut received.origin.email);
                received.start.iter_mut().for_each(mask_start_request);
            }
            _ => {}
        }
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
            ("card-4242424242424242-a", "card-XXXXXXXXXXXX4242-a"),
            ("+49 301234\n3782 822463 10005", "+49 301234\nXXXX XXXXXX X0005"),
        ] {
            assert_eq!(masked_by(mask_card_numbers, text), expected);
        }
        assert_eq!(masked_by(mask_unfinished_card_numbers, "is 4242 4242 4"), "is XXXX XXXX X");
    }

    #[test]
    fn other_numbers_and_ids_stay() {
        let text = "4242424242424241, 1234567812345670, 42424242424242424242, 4222222222222, \
                    DE89 4242 4242 4242 4242 00, +4242424242424242, AB1, \
                    2d581ff5-ad9e-4062-8896-23599233a282, 23113689-0738-4607-a2b8-e582575c172b, \
                    c0ffee4242424242424242decade0badc0de1234";
        assert_eq!(masked_by(mask_card_numbers, text), text);
    }
}
