//! Finds the concerns that need a person, however well an article matches: a danger, a complaint or
//! a wish to buy.
//!
//! One word can decide these, anywhere in a long email, so a classifier of whole clauses would miss
//! them. The files in `concern_phrases` therefore list phrases, in the notation of `phrases`. The
//! same word often stands in an ordinary question: "Smoke came out of the lamp" reports a danger,
//! but "Can the lamp cause smoke?" does not. So each line of those files has one of these labels:
//!
//! | label | meaning |
//! |---|---|
//! | `danger`, `complaint`, `purchase` | shows the concern in any clause |
//! | `stated danger`, `stated complaint` | shows it only if the clause neither asks nor supposes |
//! | `plain purchase` | such as "I want to buy". It counts only in a message without a question |
//! | `asks` | begins a question, such as "does" |
//! | `supposes` | the words after it may not have happened, such as "in case" |
//! | `reports` | even a question is about something that has happened, such as "is it normal" |
//! | `harmless` | its words show no concern, such as "smoke detector" |

use super::clauses::{EXAMPLES, phrases_with_label};
use super::phrases::{PhraseFinder, split_plain_words};
use frontdesk_desk_core::knowledge::assistant::{MessageClass, split_clauses};
use std::ops::Range;
use std::sync::LazyLock;

pub(super) const CONCERN_PHRASES: [&str; 10] = [
    include_str!("concern_phrases/ar.txt"),
    include_str!("concern_phrases/de.txt"),
    include_str!("concern_phrases/en.txt"),
    include_str!("concern_phrases/es.txt"),
    include_str!("concern_phrases/fr.txt"),
    include_str!("concern_phrases/it.txt"),
    include_str!("concern_phrases/ja.txt"),
    include_str!("concern_phrases/nl.txt"),
    include_str!("concern_phrases/pt.txt"),
    include_str!("concern_phrases/zh.txt"),
];
pub(super) const CUE_LABELS: [(&str, ConcernCue); 10] = [
    ("danger", ConcernCue::Anywhere(MessageClass::Danger)),
    ("complaint", ConcernCue::Anywhere(MessageClass::Complaint)),
    ("purchase", ConcernCue::Anywhere(MessageClass::Purchase)),
    ("stated danger", ConcernCue::IfStated(MessageClass::Danger)),
    ("stated complaint", ConcernCue::IfStated(MessageClass::Complaint)),
    ("plain purchase", ConcernCue::PlainPurchase),
    ("asks", ConcernCue::Asks),
    ("supposes", ConcernCue::Supposes),
    ("reports", ConcernCue::Reports),
    ("harmless", ConcernCue::Harmless),
];
/// The most urgent comes first.
const CONCERNS: [MessageClass; 3] =
    [MessageClass::Danger, MessageClass::Complaint, MessageClass::Purchase];
const QUESTION_MARKS: [char; 3] = ['?', '？', '؟'];
/// Fewer words are keywords, or the name of a product.
const MIN_STATEMENT_WORDS: usize = 3;
/// A supposition reaches so many words.
const MAX_SUPPOSED_WORDS: usize = 6;
/// An email client has probably broken a longer line, in the middle of a sentence.
const MAX_UNBROKEN_LINE_CHARS: usize = 60;
/// Bounds the time for a text without punctuation.
const MAX_CLAUSE_WORDS: usize = 200;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ConcernCue {
    Anywhere(MessageClass),
    IfStated(MessageClass),
    PlainPurchase,
    Asks,
    Supposes,
    Reports,
    Harmless,
}

static CUES: LazyLock<PhraseFinder<ConcernCue>> = LazyLock::new(|| {
    let mut labelled = Vec::new();
    for (label, cue) in CUE_LABELS {
        let phrases = phrases_with_label(&CONCERN_PHRASES, label);
        labelled.extend(phrases.into_iter().map(|phrase| (cue, phrase)));
    }

    // The classifier knows these too, but it reads only the beginning of a long text.
    let complaint = ConcernCue::IfStated(MessageClass::Complaint);
    let examples = phrases_with_label(&EXAMPLES, "complaint");
    labelled.extend(examples.into_iter().map(|phrase| (complaint, phrase)));
    PhraseFinder::new(labelled)
});

pub(super) fn find_concern(text: &str) -> Option<MessageClass> {
    let text = join_broken_lines(text);
    let has_question = text.contains(QUESTION_MARKS);
    let mut found = Vec::new();
    for clause in split_clauses(&text) {
        let has_question_mark = clause.contains(QUESTION_MARKS);
        for words in split_plain_words(clause).chunks(MAX_CLAUSE_WORDS) {
            let cues = CUES.find_phrases(words);
            let clause = ClauseCues { cues, word_count: words.len(), has_question_mark };
            found.extend(clause.list_concerns(has_question));
        }
    }
    CONCERNS.into_iter().find(|concern| found.contains(concern))
}

fn join_broken_lines(text: &str) -> String {
    let ending = |line: &str| {
        if line.chars().count() > MAX_UNBROKEN_LINE_CHARS { " " } else { "\n" }
    };
    text.lines().flat_map(|line| [line, ending(line)]).collect()
}

struct ClauseCues {
    /// Each with the places of its words.
    cues: Vec<(ConcernCue, Range<usize>)>,
    word_count: usize,
    has_question_mark: bool,
}

impl ClauseCues {
    fn list_concerns(&self, message_has_question: bool) -> Vec<MessageClass> {
        let meant = self.cues.iter().filter(|(_, places)| !self.is_harmless(places));
        let concerns = meant.filter_map(|(cue, places)| match *cue {
            ConcernCue::Anywhere(class) => Some(class),
            ConcernCue::IfStated(class) if self.is_stated(places) => Some(class),
            ConcernCue::PlainPurchase if !message_has_question && self.is_stated(places) => {
                Some(MessageClass::Purchase)
            }
            _ => None,
        });
        concerns.collect()
    }

    fn has_cue(&self, wanted: ConcernCue, fits: impl Fn(&Range<usize>) -> bool) -> bool {
        self.cues.iter().any(|(cue, places)| *cue == wanted && fits(places))
    }

    fn is_harmless(&self, places: &Range<usize>) -> bool {
        self.has_cue(ConcernCue::Harmless, |other| {
            other.start < places.end && places.start < other.end
        })
    }

    fn is_stated(&self, places: &Range<usize>) -> bool {
        let is_supposed = self.has_cue(ConcernCue::Supposes, |other| {
            (other.end..other.end + MAX_SUPPOSED_WORDS).contains(&places.start)
        });
        // The mark in "It is smoking can I return it?" belongs to the words after the danger.
        let asks_later = self.has_cue(ConcernCue::Asks, |other| other.start >= places.end);
        let is_asked = self.has_cue(ConcernCue::Asks, |other| other.start == 0)
            || self.has_question_mark && !asks_later;

        self.word_count >= MIN_STATEMENT_WORDS
            && !is_supposed
            && (!is_asked || self.has_cue(ConcernCue::Reports, |_| true))
    }
}
