//! Finds the phrases that a text may contain, in one pass and without allocating. It never misses a
//! phrase that `WordIndex` finds. It may report others.

use crate::content::text::{fold_char, fold_words};
use crate::content::words::{continues_word, read_as_code};

/// With 2,000 phrases, about one word in 30 passes the bits and needs a search.
const FILTER_BITS: usize = 1 << 16;

#[derive(Debug, Default)]
pub(crate) struct WordFilter {
    /// One bit for each hash in `labels`. Empty without phrases.
    bits: Vec<u64>,
    /// The hash of each phrase's longest word, with the phrase's label. Sorted.
    labels: Vec<(u32, usize)>,
    /// A text may group a code in another way, so any digit makes these phrases candidates.
    code_labels: Vec<usize>,
}

impl WordFilter {
    pub(crate) fn add_phrase(&mut self, phrase: &str, label: usize) {
        if read_as_code(&fold_words(phrase)).is_some() {
            self.code_labels.push(label);
        }

        let mut longest = (0_u32, 0_u32);
        for_each_word(phrase, |length, hash| longest = longest.max((length, hash)));
        let entry = (longest.1, label);
        let (index, bit) = bit_of_hash(longest.1);
        self.bits.resize(FILTER_BITS / 64, 0);
        self.bits[index] |= bit;
        if let Err(position) = self.labels.binary_search(&entry) {
            self.labels.insert(position, entry);
        }
    }

    /// The labels of the phrases that the text may contain, in any order.
    pub(crate) fn find_candidates(&self, text: &str) -> Vec<usize> {
        if self.bits.is_empty() {
            return Vec::new();
        }

        let mut hashes = Vec::new();
        for_each_word(text, |_, hash| {
            let (index, bit) = bit_of_hash(hash);
            if self.bits[index] & bit != 0 {
                hashes.push(hash);
            }
        });

        // A text may repeat one word thousands of times.
        hashes.sort_unstable();
        hashes.dedup();
        let labels_of_hash = |hash: u32| {
            let first = self.labels.partition_point(|(known, _)| *known < hash);
            self.labels[first..].iter().take_while(move |(known, _)| *known == hash)
        };
        let found = hashes.into_iter().flat_map(labels_of_hash);
        let mut labels = Vec::from_iter(found.map(|(_, label)| *label));
        if !self.code_labels.is_empty() && text.contains(char::is_numeric) {
            labels.extend(&self.code_labels);
        }
        labels
    }
}

fn bit_of_hash(hash: u32) -> (usize, u64) {
    let position = (hash.wrapping_mul(0x9E37_79B1) >> 16) as usize;
    (position / 64, 1 << (position % 64))
}

/// Reports the length and the hash of each word, split as `WordIndex` splits it. A space has the
/// length 0, so that it does not stand for a phrase.
fn for_each_word(text: &str, mut report: impl FnMut(u32, u32)) {
    let mut length = 0_u32;
    let mut hash = 0_u32;
    for c in text.chars() {
        // Most characters take this short way.
        if c.is_ascii_alphanumeric() {
            (length, hash) = (length + 1, extend_hash(hash, c.to_ascii_lowercase()));
            continue;
        }

        fold_char(c, |c| {
            if continues_word(c) {
                (length, hash) = (length + 1, extend_hash(hash, c));
                return;
            }
            if length > 0 {
                report(std::mem::take(&mut length), std::mem::take(&mut hash));
            }
            report(u32::from(c != ' '), extend_hash(0, c));
        });
    }

    if length > 0 {
        report(length, hash);
    }
}

fn extend_hash(hash: u32, c: char) -> u32 {
    hash.wrapping_mul(33).wrapping_add(u32::from(c))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::automation::queue_routes::WordIndex;
    use proptest::prelude::*;

    #[test]
    fn only_phrases_with_a_word_of_the_text_are_candidates() {
        let mut filter = WordFilter::default();
        for (label, phrase) in ["Refund", "my invoice", "退款"].into_iter().enumerate() {
            filter.add_phrase(phrase, label);
        }
        assert_eq!(filter.find_candidates("A REFUND, a refund!"), [0]);
        assert_eq!(filter.find_candidates("我要退款"), [2]);
        assert!(filter.find_candidates("my refunds").is_empty());
    }

    #[test]
    fn code_is_a_candidate_in_another_grouping() {
        let mut filter = WordFilter::default();
        filter.add_phrase("ORD-10533", 7);
        assert_eq!(filter.find_candidates("Where is ord10533?"), [7]);
        assert!(filter.find_candidates("Where is it?").is_empty());
    }

    proptest! {
        #[test]
        fn filter_misses_no_phrase(text in "[aAΣςİ1退가각é\u{301}? ]{0,12}", phrase in "[aσİ1退가e? ]{1,3}") {
            let mut filter = WordFilter::default();
            filter.add_phrase(&phrase, 7);
            if WordIndex::new(&text).contains_words(&phrase) {
                prop_assert_eq!(filter.find_candidates(&text), [7]);
            }
        }
    }
}
