//! Classifies one clause. Letters alone confuse "compare" with "complain", so a class also needs
//! most of an example in the clause, and few words that are foreign to it.

use crate::matcher::classifier::{Classifier, FeatureVector, softmax};
use crate::matcher::letters::Vocabulary;
use frontdesk_conversation::content::text::split_folded_words;
use frontdesk_desk_core::knowledge::assistant::{MessageClass, has_negation, is_topic_word};
use std::collections::{HashMap, HashSet};

/// Each line has a label and its phrases. A phrase is one clause.
pub(super) const EXAMPLES: [&str; 10] = [
    include_str!("examples/ar.txt"),
    include_str!("examples/de.txt"),
    include_str!("examples/en.txt"),
    include_str!("examples/es.txt"),
    include_str!("examples/fr.txt"),
    include_str!("examples/it.txt"),
    include_str!("examples/ja.txt"),
    include_str!("examples/nl.txt"),
    include_str!("examples/pt.txt"),
    include_str!("examples/zh.txt"),
];
/// A message has the first of these classes that one of its clauses has.
pub(super) const LABELS: [(&str, MessageClass); 8] = [
    ("person", MessageClass::Person),
    ("complaint", MessageClass::Complaint),
    ("question", MessageClass::Question),
    ("no", MessageClass::No),
    ("thanks", MessageClass::Thanks),
    ("greeting", MessageClass::Greeting),
    ("yes", MessageClass::Yes),
    ("filler", MessageClass::Filler),
];
const UNFRIENDLY_EMOJIS: [char; 6] = ['👎', '😡', '😠', '🤬', '🙄', '😞'];
/// The clause contains an example, apart from an ending or a typing error.
const WHOLE_COVERAGE: f32 = 0.88;
/// With less of any example in it, a clause has only some letters in common with the class.
const MIN_COVERAGE: f32 = 0.55;
const MIN_COURTESY_COVERAGE: f32 = 0.4;
const POSSIBLE: f32 = 0.2;
const LIKELY: f32 = 0.55;
const VERY_LIKELY: f32 = 0.8;

pub(super) struct ClauseClassifier {
    vocabulary: Vocabulary,
    classifier: Classifier,
    classes_by_word: HashMap<String, HashSet<MessageClass>>,
}

struct ClassGuess {
    class: MessageClass,
    probability: f32,
    coverage: f32,
    /// Counts the words that are foreign to the class. A negation or a known topic counts twice.
    oddness: usize,
}

impl ClassGuess {
    fn fits_question_mark(&self) -> bool {
        match self.class {
            MessageClass::Thanks | MessageClass::Yes => false,
            MessageClass::Complaint => self.oddness == 0 || self.probability >= LIKELY,
            _ => true,
        }
    }

    /// `courtesy` is the probability of all courtesies together.
    fn fits(&self, courtesy: f32) -> bool {
        let Self { class, probability, coverage, oddness } = *self;
        let is_like_example = |least: f32| probability >= least && coverage >= MIN_COVERAGE;
        match class {
            MessageClass::Question => false,
            // A complaint may be about anything.
            MessageClass::Complaint => {
                coverage >= WHOLE_COVERAGE || oddness == 0 && is_like_example(VERY_LIKELY)
            }
            MessageClass::Person => match oddness {
                0 => {
                    is_like_example(LIKELY) || coverage >= WHOLE_COVERAGE && probability >= POSSIBLE
                }
                1 => {
                    is_like_example(VERY_LIKELY)
                        || coverage >= WHOLE_COVERAGE && probability >= POSSIBLE
                }
                _ => coverage >= WHOLE_COVERAGE && probability >= VERY_LIKELY,
            },
            MessageClass::No => oddness == 0 && is_like_example(LIKELY),
            _ => {
                oddness <= 1
                    && courtesy >= LIKELY
                    && probability >= POSSIBLE
                    && coverage >= MIN_COURTESY_COVERAGE
            }
        }
    }
}

pub(super) struct Clause<'t> {
    pub(super) text: &'t str,
    pub(super) class: MessageClass,
    pub(super) is_sure: bool,
    /// Nothing shows that it asks for something.
    pub(super) may_be_aside: bool,
}

/// "Hellooo" is a known word.
fn drop_repeated_letters(word: &str) -> String {
    let mut letters = Vec::from_iter(word.chars());
    letters.dedup();
    String::from_iter(letters)
}

pub(super) fn phrases_with_label(files: &[&'static str], label: &str) -> Vec<&'static str> {
    let lines = files.iter().copied().flat_map(str::lines);
    let lists = lines.filter_map(|line| line.strip_prefix(label)?.strip_prefix(": "));
    lists.flat_map(|list| list.split(" | ")).collect()
}

impl ClauseClassifier {
    pub(super) fn fit() -> Self {
        let examples = LABELS.map(|(label, class)| (class, phrases_with_label(&EXAMPLES, label)));
        let mut vocabulary = Vocabulary::default();
        let mut classes_by_word = HashMap::<_, HashSet<_>>::new();
        for (class, phrases) in &examples {
            phrases.iter().for_each(|phrase| vocabulary.add_example(phrase));
            for word in phrases.iter().flat_map(|phrase| split_folded_words(phrase)) {
                classes_by_word.entry(drop_repeated_letters(&word)).or_default().insert(*class);
            }
        }

        let vectors = examples.iter().map(|(_, phrases)| {
            phrases.iter().map(|phrase| vocabulary.weigh_text(phrase)).collect()
        });
        let classifier = Classifier::fit(vectors.collect(), vocabulary.feature_count());
        Self { vocabulary, classifier, classes_by_word }
    }

    pub(super) fn read_clause<'t>(&self, text: &'t str) -> Clause<'t> {
        let words = split_folded_words(text);
        if text.contains(UNFRIENDLY_EMOJIS) && words.len() <= 2 {
            return Clause { text, class: MessageClass::No, is_sure: true, may_be_aside: false };
        }
        if words.is_empty() {
            return Clause {
                text,
                class: MessageClass::Filler,
                is_sure: true,
                may_be_aside: false,
            };
        }

        let vector = self.vocabulary.weigh_text(text);
        let guesses = self.guess_classes(&words, &vector);
        let courtesies = || guesses.iter().filter(|guess| guess.class.is_courtesy());
        let courtesy: f32 = courtesies().map(|guess| guess.probability).sum();
        let is_asked = text.contains(['?', '？', '؟']);

        let fitting = guesses
            .iter()
            .filter(|guess| guess.fits(courtesy) && (!is_asked || guess.fits_question_mark()));
        let rank = |guess: &ClassGuess| guess.probability + f32::from(!guess.class.is_courtesy());
        let Some(best) = fitting.max_by(|a, b| rank(a).total_cmp(&rank(b))) else {
            let may_be_aside = !is_asked
                && !vector.is_empty()
                && courtesy >= POSSIBLE
                && courtesies().all(|guess| guess.oddness <= 1);
            return Clause { text, class: MessageClass::Question, is_sure: true, may_be_aside };
        };

        let is_explained = best.probability >= LIKELY
            && words.iter().all(|word| self.suits_class(word, best.class));
        let is_sure = match best.class {
            // "I don't want an agent" is much like "I don't want a bot".
            MessageClass::Person => is_explained && !has_negation(&words),
            MessageClass::Thanks | MessageClass::Yes | MessageClass::Filler => {
                is_explained && words.iter().all(|word| self.suits_closing(word))
            }
            _ => is_explained,
        };
        Clause { text, class: best.class, is_sure, may_be_aside: false }
    }

    fn guess_classes(&self, words: &[String], vector: &FeatureVector) -> Vec<ClassGuess> {
        let probabilities = softmax(self.classifier.score_classes(vector));
        let guesses = LABELS.into_iter().enumerate().map(|(place, (_, class))| {
            let probability = probabilities[place];
            // Coverage takes most of the time.
            let may_fit = class == MessageClass::Complaint
                || class != MessageClass::Question && probability >= POSSIBLE;
            let coverage = if may_fit { self.classifier.coverage(place, vector) } else { 0.0 };
            let oddness: usize = words.iter().map(|word| self.count_odd_halves(word, class)).sum();
            // An unknown word alone is a keyword, even if "cheese" looks like "cheers".
            let is_keyword = !words.iter().any(|word| self.suits_class(word, class));
            ClassGuess {
                class,
                probability,
                coverage,
                oddness: oddness.div_ceil(2) + usize::from(is_keyword),
            }
        });
        guesses.collect()
    }

    /// A Chinese character is half a word.
    fn count_odd_halves(&self, word: &str, class: MessageClass) -> usize {
        if self.suits_class(word, class) {
            return 0;
        }

        let is_in = |other: MessageClass| {
            self.classes_by_word
                .get(&drop_repeated_letters(word))
                .is_some_and(|all| all.contains(&other))
        };
        let is_of_questions = usize::from(is_in(MessageClass::Question));
        let halves = word.chars().take(2).count();
        match (class.is_courtesy(), is_topic_word(word)) {
            (true, _) if is_in(MessageClass::No) => 4,
            (_, true) => halves * (1 + is_of_questions),
            (true, false) => halves * is_of_questions,
            (false, false) => 0,
        }
    }

    /// The words of a greeting may announce another question.
    fn suits_closing(&self, word: &str) -> bool {
        let mut classes =
            self.classes_by_word.get(&drop_repeated_letters(word)).into_iter().flatten();
        classes.any(|class| class.is_courtesy() && *class != MessageClass::Greeting)
    }

    /// Courtesies may stand beside anything.
    fn suits_class(&self, word: &str, class: MessageClass) -> bool {
        let mut classes =
            self.classes_by_word.get(&drop_repeated_letters(word)).into_iter().flatten();
        classes.any(|other| *other == class || other.is_courtesy())
    }
}
