//! The short name of a conversation that people read out and type, such as `7K3M9-QTX2B`.
//!
//! It is no secret and need not be unique, so it must never grant access by itself.

use serde::{Deserialize, Serialize};
use std::fmt::{self, Write as _};
use std::str::FromStr;

/// Crockford's base 32.
const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const DIGITS: usize = 10;
const GROUP_DIGITS: usize = 5;
const BITS_PER_DIGIT: usize = 5;

/// 50 random bits of the server. A client must have no influence on them: it could choose the order
/// number that somebody else will write into a subject.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ConversationReference(u64);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a reference has the form 7K3M9-QTX2B")]
pub struct InvalidReference;

impl ConversationReference {
    pub fn from_random_bits(bits: u64) -> Self {
        Self(bits & ((1 << (DIGITS * BITS_PER_DIGIT)) - 1))
    }

    /// The references in a text such as an email's subject. Each must have its hyphen there.
    pub fn find_in_text(text: &str) -> impl Iterator<Item = Self> {
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
        words.filter(|word| word.contains('-')).filter_map(|word| word.parse().ok())
    }

    pub const fn as_u64(self) -> u64 {
        self.0
    }
}

impl fmt::Display for ConversationReference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for position in (0..DIGITS).rev() {
            let digit = (self.0 >> (position * BITS_PER_DIGIT)) % 32;
            f.write_char(char::from(ALPHABET[digit as usize]))?;
            if position == GROUP_DIGITS {
                f.write_char('-')?;
            }
        }
        Ok(())
    }
}

/// Accepts both cases, a missing hyphen, and the letters that look like 0 and 1.
impl FromStr for ConversationReference {
    type Err = InvalidReference;

    fn from_str(text: &str) -> Result<Self, InvalidReference> {
        let (first, rest) = text.split_at_checked(GROUP_DIGITS).ok_or(InvalidReference)?;
        let second = rest.strip_prefix('-').unwrap_or(rest);
        if second.len() != GROUP_DIGITS {
            return Err(InvalidReference);
        }
        let mut digits = first.bytes().chain(second.bytes());
        let number = digits
            .try_fold(0, |number, byte| Some((number << BITS_PER_DIGIT) | digit_value(byte)?));
        number.map(Self).ok_or(InvalidReference)
    }
}

fn digit_value(byte: u8) -> Option<u64> {
    let byte = match byte.to_ascii_uppercase() {
        b'O' => b'0',
        b'I' | b'L' => b'1',
        other => other,
    };
    ALPHABET.iter().position(|digit| *digit == byte).map(|value| value as u64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn reference_of(bits: u64) -> ConversationReference {
        ConversationReference::from_random_bits(bits)
    }

    #[test]
    fn reference_shows_the_lowest_bits() {
        assert_eq!(reference_of(u64::MAX).to_string(), "ZZZZZ-ZZZZZ");
        assert_eq!(reference_of((1 << 50) + (1 << 25) + 18).to_string(), "00001-0000J");
    }

    #[test]
    fn typed_references_are_read_generously() {
        assert_eq!("oooolOOOIj".parse(), "00001-0001J".parse::<ConversationReference>());
        for text in ["", "7K3M9", "7K3M9-QTX2U", "7K3M9--TX2B", "7K3M-9QTX2B", "7K3Mé-QTX2"] {
            assert_eq!(text.parse::<ConversationReference>(), Err(InvalidReference), "{text}");
        }
    }

    #[test]
    fn subject_contains_only_whole_references_with_a_hyphen() {
        let subject = "Re: [#7k3m9-qtx2b] 0123456789 X7K3M9-QTX2C 订单AAAAA-BBBBB。";
        let found = ConversationReference::find_in_text(subject).map(|found| found.to_string());
        assert_eq!(found.collect::<Vec<_>>(), ["7K3M9-QTX2B", "AAAAA-BBBBB"]);
    }

    proptest! {
        #[test]
        fn reference_round_trips(bits in any::<u64>()) {
            prop_assert_eq!(reference_of(bits).to_string().parse(), Ok(reference_of(bits)));
        }
    }
}
