//! Numbers the texts of the team from which a model may choose. It must never get a procedure.

use crate::knowledge::articles::article_plain_text;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use unicode_segmentation::UnicodeSegmentation as _;

const MAX_SIGNS_IN_A_ROW: usize = 100;
const MAX_CHOSEN_SENTENCES: usize = 8;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum SentenceSource {
    /// Plain text of the section at this place.
    Section(usize),
    /// The team's answer for an action's result, as Markdown.
    ActionAnswer,
    /// The label of an action's argument, as plain text.
    ArgumentLabel,
}

pub(super) struct TeamSentence {
    pub(super) source: SentenceSource,
    pub(super) text: String,
}

#[derive(Default)]
pub(super) struct NumberedSentences(Vec<TeamSentence>);

impl NumberedSentences {
    /// Returns the pairs of number and text for the prompt.
    pub(super) fn add_texts(
        &mut self,
        source: SentenceSource,
        texts: impl IntoIterator<Item = String>,
    ) -> Vec<Value> {
        let mut pairs = Vec::new();
        for text in texts.into_iter().filter(|text| !text.is_empty()) {
            pairs.push(json!([self.0.len() + 1, text]));
            self.0.push(TeamSentence { source, text });
        }
        pairs
    }

    pub(super) fn add_section(&mut self, place: usize, markdown: &str) -> Vec<Value> {
        let text = article_plain_text(markdown);
        self.add_texts(SentenceSource::Section(place), text.lines().flat_map(split_sentences))
    }

    /// `None` for too many numbers, or for one that does not exist.
    pub(super) fn find_chosen(&self, numbers: &BTreeSet<usize>) -> Option<Vec<&TeamSentence>> {
        if numbers.len() > MAX_CHOSEN_SENTENCES {
            return None;
        }
        numbers.iter().map(|number| self.0.get(number.checked_sub(1)?)).collect()
    }
}

/// A dot after a short word may belong to "z. B." or "24. Mai", so the sentence goes on.
fn split_sentences(line: &str) -> Vec<String> {
    // For each space or bracket after a dot, the library searches the next letter.
    if line.split(char::is_alphabetic).any(|signs| signs.len() > MAX_SIGNS_IN_A_ROW) {
        return vec![line.trim().into()];
    }

    let may_go_on = |sentence: &&mut String| {
        let words = sentence.trim_end().strip_suffix('.').map(|start| start.rsplit([' ', '.']));
        words.and_then(|mut words| words.next()).is_some_and(|word| word.len() <= 3)
    };
    let mut sentences = Vec::<String>::new();
    for part in line.unicode_sentences() {
        match sentences.last_mut().filter(may_go_on) {
            Some(sentence) => sentence.push_str(part),
            None => sentences.push(part.into()),
        }
    }
    sentences.iter().map(|sentence| sentence.trim().into()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_that_is_costly_to_split_stays_one_sentence() {
        let line = format!("First.{}Second.", " ".repeat(1_000));
        assert_eq!(split_sentences(&line), [line.as_str()]);
    }
}
