//! Finds many phrases in a clause at once. Case and accents make no difference.
//!
//! | in a phrase | stands for |
//! |---|---|
//! | `burnt/burned` | one of these words. A hyphen joins several words to one alternative |
//! | `explod*` | any word that begins so. It needs at least two letters |
//! | `_` | up to three words, or none. It must not begin a phrase |
//! | `100` | any number that looks like a large quantity |

use frontdesk_conversation::content::text::split_folded_words;
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

const MAX_GAP_WORDS: usize = 3;
const QUANTITY: &str = "100";
/// Arabic writes "and" and "the" as a part of the next word.
const ARABIC_PREFIXES: [&str; 4] = ["و", "بال", "لل", "ال"];

/// The words of a text, in the spelling in which phrases are compared.
pub(super) fn split_plain_words(text: &str) -> Vec<String> {
    split_folded_words(text).iter().map(|word| simplify_word(word).to_owned()).collect()
}

fn simplify_word(word: &str) -> &str {
    // A large number that is not round is rather that of an order. "000" is the end of "1,000".
    let is_quantity = |number: u32| (20..1_000).contains(&number) || number.is_multiple_of(50);
    if word.len() > 1 && word.parse().is_ok_and(is_quantity) {
        return QUANTITY;
    }
    ARABIC_PREFIXES.into_iter().fold(word, |rest, prefix| rest.strip_prefix(prefix).unwrap_or(rest))
}

fn first_letters(word: &str) -> [Option<char>; 2] {
    let mut letters = word.chars();
    [letters.next(), letters.next()]
}

struct PhraseAlternative {
    words: Vec<String>,
    /// The last word may go on.
    is_stem: bool,
}

impl PhraseAlternative {
    fn parse(text: &str) -> Self {
        Self { words: split_plain_words(text), is_stem: text.ends_with('*') }
    }

    fn begins(&self, words: &[String]) -> bool {
        let Some((last, earlier)) = self.words.split_last() else { return false };
        let fits = |word: &String| word == last || self.is_stem && word.starts_with(last.as_str());
        words.get(earlier.len()).is_some_and(fits) && words.starts_with(earlier)
    }
}

enum PhrasePart {
    Gap,
    OneOf(Vec<PhraseAlternative>),
}

impl PhrasePart {
    fn parse(text: &str) -> Self {
        if text == "_" {
            return Self::Gap;
        }
        Self::OneOf(text.split('/').map(PhraseAlternative::parse).collect())
    }
}

/// The number of words at the beginning of `words` that the parts cover.
fn match_parts(parts: &[PhrasePart], words: &[String]) -> Option<usize> {
    let Some((first, rest)) = parts.split_first() else { return Some(0) };
    let match_rest = |length: usize| Some(length + match_parts(rest, words.get(length..)?)?);
    match first {
        PhrasePart::Gap => (0..=MAX_GAP_WORDS).find_map(match_rest),
        PhrasePart::OneOf(alternatives) => {
            let fitting = alternatives.iter().filter(|one| one.begins(words));
            fitting.map(|one| one.words.len()).find_map(match_rest)
        }
    }
}

pub(super) struct PhraseFinder<Label> {
    phrases: Vec<(Label, Vec<PhrasePart>)>,
    /// The places in `phrases` of those that can begin with these letters.
    by_first_letters: HashMap<[Option<char>; 2], BTreeSet<usize>>,
}

impl<Label: Copy> PhraseFinder<Label> {
    pub(super) fn new(labelled: Vec<(Label, &str)>) -> Self {
        let mut phrases = Vec::new();
        let mut by_first_letters = HashMap::<_, BTreeSet<usize>>::new();
        for (label, phrase) in labelled {
            let parts = Vec::from_iter(phrase.split_whitespace().map(PhrasePart::parse));
            if let Some(PhrasePart::OneOf(alternatives)) = parts.first() {
                for word in alternatives.iter().filter_map(|one| one.words.first()) {
                    by_first_letters.entry(first_letters(word)).or_default().insert(phrases.len());
                }
            }
            phrases.push((label, parts));
        }
        Self { phrases, by_first_letters }
    }

    /// The label of each phrase that occurs, with the places of its words.
    pub(super) fn find_phrases(&self, words: &[String]) -> Vec<(Label, Range<usize>)> {
        let mut found = Vec::new();
        for (start, word) in words.iter().enumerate() {
            for place in self.by_first_letters.get(&first_letters(word)).into_iter().flatten() {
                let (label, parts) = &self.phrases[*place];
                if let Some(length) = match_parts(parts, &words[start..]) {
                    found.push((*label, start..start + length));
                }
            }
        }
        found
    }
}
