//! Reads the grammar of a message: where its questions begin, and whether they lean on earlier ones.

use super::function_words::{
    ASPECTS, CONJUNCTIONS, NEGATIONS, OPENING_REFUSALS, QUESTION_OPENERS, REFERENCES, REFUSALS,
    WITHOUT_TOPIC,
};
use frontdesk_conversation::content::text::{is_unspaced, split_folded_words};
use std::collections::BTreeSet;
use std::sync::LazyLock;

const QUESTION_MARKS: [char; 3] = ['?', '？', '؟'];
/// Words that share this many first letters count as one.
const STEM_LETTERS: usize = 5;

struct PhraseList(Vec<Vec<String>>);

impl PhraseList {
    fn new(list: &str) -> Self {
        Self(list.split_whitespace().map(split_folded_words).collect())
    }

    fn begins(&self, words: &[String]) -> bool {
        self.0.iter().any(|phrase| words.starts_with(phrase))
    }

    fn occurs_in(&self, words: &[String]) -> bool {
        (0..words.len()).any(|start| self.begins(&words[start..]))
    }
}

struct Grammar {
    function_words: BTreeSet<String>,
    aspect_words: BTreeSet<String>,
    references: PhraseList,
    conjunctions: PhraseList,
    negations: PhraseList,
    refusals: PhraseList,
    opening_refusals: PhraseList,
    openers: PhraseList,
    asked_aspects: [PhraseList; 2],
    answered_aspects: [PhraseList; 2],
}

static GRAMMAR: LazyLock<Grammar> = LazyLock::new(|| {
    let asked = ASPECTS.map(|(asked, _)| asked);
    let lists = [WITHOUT_TOPIC, REFERENCES, CONJUNCTIONS, QUESTION_OPENERS];
    Grammar {
        function_words: lists.into_iter().flat_map(split_folded_words).collect(),
        aspect_words: asked.into_iter().flat_map(split_folded_words).collect(),
        references: PhraseList::new(REFERENCES),
        conjunctions: PhraseList::new(CONJUNCTIONS),
        negations: PhraseList::new(NEGATIONS),
        refusals: PhraseList::new(REFUSALS),
        opening_refusals: PhraseList::new(OPENING_REFUSALS),
        openers: PhraseList::new(QUESTION_OPENERS),
        asked_aspects: asked.map(PhraseList::new),
        answered_aspects: ASPECTS.map(|(_, answered)| PhraseList::new(answered)),
    }
});

/// Something that a question asks about, or that a passage speaks of.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TextTerm {
    Stem(String),
    /// A place in `ASPECTS`.
    Aspect(usize),
}

/// `word` is folded.
pub fn is_topic_word(word: &str) -> bool {
    is_content_word(word) && !GRAMMAR.aspect_words.contains(word)
}

/// Unlike a topic word, this may also be a word such as "price" or "days".
fn is_content_word(word: &str) -> bool {
    // Japanese writes its grammar in hiragana.
    !GRAMMAR.function_words.contains(word) && !word.starts_with(|c| matches!(c, 'ぁ'..='ゖ'))
}

/// The stems of the words that carry a text's content. Numbers are left out, because a customer's
/// number is mostly that of an order.
pub fn list_content_stems(text: &str) -> BTreeSet<String> {
    let mut words = split_folded_words(text);
    words.retain(|word| is_content_word(word) && !word.chars().all(char::is_numeric));
    words.iter().map(|word| cut_to_stem(word)).collect()
}

fn cut_to_stem(word: &str) -> String {
    word.trim_end_matches('s').chars().take(STEM_LETTERS).collect()
}

/// `words` are folded.
pub fn has_negation(words: &[String]) -> bool {
    GRAMMAR.negations.occurs_in(words)
}

/// "Please don't delete my account" matches the title "Delete your account" best of all, although
/// that article explains just what the customer does not want.
pub(super) fn refuses_title(question: &str, title: &str) -> bool {
    if has_negation(&split_folded_words(title)) {
        return false;
    }

    let words = split_folded_words(question);
    let stems = list_content_stems(title);
    words.iter().enumerate().any(|(place, word)| {
        let before = &words[..place];
        let is_refused = GRAMMAR.refusals.0.iter().any(|phrase| before.ends_with(phrase))
            || GRAMMAR.opening_refusals.0.iter().any(|phrase| phrase.as_slice() == before);
        is_refused && stems.contains(&cut_to_stem(word))
    })
}

pub(super) fn names_topic(text: &str) -> bool {
    split_folded_words(text).iter().any(|word| is_topic_word(word))
}

pub(super) fn refers_back(question: &str) -> bool {
    let words = split_folded_words(question);
    !names_topic(question)
        || GRAMMAR.conjunctions.begins(&words)
        || GRAMMAR.references.occurs_in(&words)
}

/// Such as "And with PayPal?", which asks the previous question again.
pub(super) fn is_fragment(question: &str) -> bool {
    let words = split_folded_words(question);
    GRAMMAR.conjunctions.begins(&words) && !GRAMMAR.openers.occurs_in(&words)
}

pub(super) fn terms_of_question(question: &str) -> BTreeSet<TextTerm> {
    collect_terms(question, &GRAMMAR.asked_aspects)
}

pub(super) fn terms_of_passage(passage: &str) -> BTreeSet<TextTerm> {
    collect_terms(&passage.replace(['€', '$', '£', '¥', '₹'], " cost "), &GRAMMAR.answered_aspects)
}

fn collect_terms(text: &str, aspects: &[PhraseList]) -> BTreeSet<TextTerm> {
    let words = split_folded_words(text);
    let stems = words
        .iter()
        .filter(|word| is_topic_word(word))
        .map(|word| TextTerm::Stem(cut_to_stem(word)));
    let places = (0..aspects.len()).filter(|place| aspects[*place].occurs_in(&words));
    stems.chain(places.map(TextTerm::Aspect)).collect()
}

/// The clauses keep their punctuation and spaces. Numbers and addresses stay whole.
pub fn split_clauses(text: &str) -> Vec<&str> {
    let mut clauses = Vec::new();
    let mut start = 0;
    for (at, mark) in text.match_indices(|c| ".,!?;\n。，、！？；،؟".contains(c)) {
        let end = at + mark.len();
        let is_inside_word = ".,!?;".contains(mark)
            && text[end..].starts_with(|next: char| !next.is_whitespace() && !is_unspaced(next));
        if !is_inside_word {
            clauses.push(&text[start..end]);
            start = end;
        }
    }
    clauses.extend(Some(&text[start..]).filter(|rest| !rest.is_empty()));
    clauses
}

/// A statement, or a question without a topic of its own, stays with its neighbour.
pub(super) fn split_questions(text: &str) -> Vec<String> {
    let mut questions: Vec<String> = Vec::new();
    let mut part = String::new();
    for piece in split_clauses(text).into_iter().flat_map(split_at_conjunctions) {
        part.push_str(piece);
        // "Also," belongs to the clause after it.
        if GRAMMAR.conjunctions.0.contains(&split_folded_words(piece)) {
            continue;
        }

        let part = std::mem::take(&mut part);
        match questions.last_mut() {
            Some(last) if !begins_next_question(last, &part) => last.push_str(&part),
            _ => questions.push(part),
        }
    }
    questions.iter().map(|question| question.trim().to_owned()).collect()
}

fn begins_next_question(earlier: &str, part: &str) -> bool {
    let words = split_folded_words(part);
    let is_added = GRAMMAR.conjunctions.begins(&words);
    let has_asked = earlier.contains(QUESTION_MARKS)
        || is_added && GRAMMAR.openers.occurs_in(&split_folded_words(earlier));
    let asks = part.contains(QUESTION_MARKS) || GRAMMAR.openers.occurs_in(&words);
    let stands_alone = is_added || !GRAMMAR.references.occurs_in(&words);
    // "Also, I was charged twice." needs a reply too.
    let is_new_concern =
        is_added && earlier.trim_end().ends_with(['.', '!', '?', '。', '！', '？', '؟']);
    (has_asked && asks && stands_alone || is_new_concern)
        && names_topic(earlier)
        && names_topic(part)
}

/// Splits before "and how", but not in "tea and coffee".
fn split_at_conjunctions(clause: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut start = 0;
    for (at, _) in clause.match_indices(' ') {
        let words = Vec::from_iter(clause[at..].split(' ').take(4).flat_map(split_folded_words));
        if GRAMMAR.conjunctions.begins(&words) && GRAMMAR.openers.begins(&words[1..]) {
            parts.push(&clause[start..at]);
            start = at;
        }
    }
    parts.push(&clause[start..]);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_topics_make_two_questions() {
        for text in [
            "Do you ship to Norway. Also, I was charged twice.",
            "Can I pay by card? When are you open?",
            "how do i return a cup and where is my invoice",
            "Wo ist mein Paket und wie ändere ich die Adresse?",
            "怎么退货，另外可以开发票吗？",
            "送料はいくらですか？返品できますか？",
        ] {
            assert_eq!(split_questions(text).len(), 2, "{text}");
        }
    }

    #[test]
    fn one_topic_stays_one_question() {
        for text in [
            "Do you sell tea and coffee?",
            "My cup broke. Can I get a new one?",
            "Where is my parcel?? I ordered on Monday.",
            "Do you ship to Norway? How long does it take?",
        ] {
            assert_eq!(split_questions(text), [text]);
        }
    }

    #[test]
    fn only_a_refusal_of_a_word_of_the_title_counts() {
        for (question, title, is_refused) in [
            ("I do NOT want to delete my account", "Delete your account", true),
            ("Don't cancel it", "Change or cancel an order", true),
            ("请不要取消订单", "取消订单", true),
            ("I can't delete my account", "Delete your account", false),
            ("I don't want to get the newsletter", "Stop the newsletter", false),
            ("The links do not open", "Open a link", false),
        ] {
            assert_eq!(refuses_title(question, title), is_refused, "{question}");
        }
    }

    #[test]
    fn question_for_a_duration_has_no_topic_in_any_language() {
        let texts = "How long does it take?|Wie lange dauert das?|¿Cuánto tarda?|要多久？|\
            Ça prend combien de temps ?|Quanto ci vuole?|Hoe lang duurt dat?|Quanto tempo demora?|\
            どのくらいかかりますか|كم يستغرق ذلك؟";
        for text in texts.split('|') {
            assert_eq!(Vec::from_iter(terms_of_question(text)), [TextTerm::Aspect(1)], "{text}");
        }
    }
}
