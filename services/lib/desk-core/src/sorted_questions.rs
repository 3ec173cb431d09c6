//! The questions that a team has sorted, and the threshold for outright answers that they earn.

use crate::article_matcher::{ArticleMatch, MIN_OFFER_CONFIDENCE};
use frontdesk_core::ids::ArticleId;
use frontdesk_core::text::is_unspaced;
use serde::{Deserialize, Serialize};

/// Fewer answers prove nothing, however many of them are right.
pub const MIN_TESTED_ANSWERS: u32 = 20;

/// The team's article, if any answers the question, and the matches that were found without it.
pub type TestedQuestion = (Option<ArticleId>, Vec<ArticleMatch>);

/// `AssistantAccuracy` in the schema explains the numbers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Accuracy {
    /// The weakest match that the assistant answers outright. `None`: it only offers.
    pub threshold: Option<ArticleMatch>,
    pub tested: u32,
    pub answerable: u32,
    pub offered_right: u32,
    pub answered: u32,
    pub answered_right: u32,
}

impl Accuracy {
    /// Takes the lowest threshold that would keep `wanted_percent` with one more wrong answer.
    /// Without that margin, it would fit the luck of these questions.
    pub fn of_questions(questions: &[TestedQuestion], wanted_percent: u8) -> Self {
        let mut accuracy = Self { tested: questions.len() as u32, ..Self::default() };
        let mut answers = Vec::new();
        for (article, matches) in questions {
            let is_right = |found: &ArticleMatch| Some(found.article) == *article;
            accuracy.answerable += u32::from(article.is_some());
            if let Some(best) = matches.first().filter(|m| m.confidence >= MIN_OFFER_CONFIDENCE) {
                accuracy.offered_right += u32::from(matches.iter().any(is_right));
                answers.push((*best, is_right(best)));
            }
        }

        answers.sort_by(|a, b| b.0.confidence.total_cmp(&a.0.confidence));
        let mut answered = 0;
        let mut answered_right = 0;
        for equals in answers.chunk_by(|a, b| a.0.confidence <= b.0.confidence) {
            answered += equals.len() as u32;
            answered_right += equals.iter().filter(|answer| answer.1).count() as u32;
            let is_precise = answered_right * 100 >= (answered + 1) * u32::from(wanted_percent);
            if answered >= MIN_TESTED_ANSWERS && is_precise && equals[0].1 {
                accuracy =
                    Self { threshold: Some(equals[0].0), answered, answered_right, ..accuracy };
            }
        }
        accuracy
    }
}

/// A shorter text may be a greeting. Two Chinese characters count as a word.
pub fn has_three_words(text: &str) -> bool {
    text.split_whitespace().count() + text.chars().filter(|c| is_unspaced(*c)).count() / 2 >= 3
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::assistant::AssistantOutcome::{self, Answer};

    /// The most confident answer comes first. `+` is right, and `-` has no article.
    fn count_answered(verdicts: &str, wanted_percent: u8) -> u32 {
        let article = ArticleId::from_uuid(uuid::Uuid::nil());
        let questions = verdicts.chars().enumerate().map(|(place, verdict)| {
            let confidence = 1.0 - place as f32 / 100.0;
            let best = ArticleMatch {
                article,
                section: Default::default(),
                confidence,
                uses_embeddings: true,
            };
            ((verdict == '+').then_some(article), vec![best])
        });
        let accuracy = Accuracy::of_questions(&Vec::from_iter(questions), wanted_percent);
        for uses_embeddings in [true, false] {
            let best = [ArticleMatch {
                article,
                section: Default::default(),
                confidence: 1.0,
                uses_embeddings,
            }];
            let answers = AssistantOutcome::of_matches(&best, accuracy.threshold) == Answer;
            assert_eq!(answers, uses_embeddings && accuracy.answered > 0);
        }
        accuracy.answered
    }

    #[test]
    fn threshold_needs_enough_right_answers() {
        let right = "+".repeat(19);
        assert_eq!(count_answered(&right, 80), 0, "too few");
        assert_eq!(count_answered(&format!("-{right}"), 95), 0, "no margin");
        assert_eq!(count_answered(&format!("{right}+--+-"), 95), 20);
        assert_eq!(count_answered(&format!("{right}+--+-"), 80), 23);
    }
}
