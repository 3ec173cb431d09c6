//! Judges the assistant's replies to the questions that a team has sorted, and moves the threshold
//! for outright answers by them.
//!
//! A customer reads a passage and not an article, so the right article can still give a wrong
//! answer: "choose Delete account" does not stop a newsletter. A sorted question therefore names
//! the passage that the team has accepted, and an answer is right only if it contains that passage.
//!
//! A new site has no threshold, and so only offers articles. It gets one when its sorted questions
//! show that enough answers are right. That is `SURE_CONFIDENCE` if possible, because a threshold
//! that followed every single question would make the assistant answer today what it only offers
//! tomorrow.

use crate::knowledge::article_matcher::{ArticleMatch, SURE_CONFIDENCE};
use crate::knowledge::articles::{Article, ArticleSection, ArticleText, SectionKey};
use crate::knowledge::assistant::{AnswerPolicy, AssistantOutcome, close_matches};
use frontdesk_conversation::content::text::is_unspaced;
use frontdesk_core::ids::ArticleId;
use frontdesk_core::stable_hash::hash_bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::num::NonZeroU32;

/// Fewer answers prove nothing, however many of them are right or wrong.
const MIN_TESTED_ANSWERS: u32 = 20;
/// A lower threshold must add so many answers, because the sure ones say nothing about it.
const MIN_ADDED_ANSWERS: u32 = 10;
/// On a new site, about one of so many questions has a sure match.
const QUESTIONS_PER_SURE_MATCH: u32 = 5;

/// Names a passage by its words alone. Unlike a `SectionKey`, it survives a new heading, and it
/// changes when the short answer is edited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PassageId(NonZeroU32);

impl PassageId {
    pub fn of_section(section: &ArticleSection) -> Self {
        let hash = hash_bytes(section.markdown.as_bytes()) as u32;
        Self(NonZeroU32::new(hash).unwrap_or(NonZeroU32::MIN))
    }

    /// The API and the database write 0 for no passage.
    pub fn from_number(number: u32) -> Option<Self> {
        NonZeroU32::new(number).map(Self)
    }

    pub fn number(self) -> u32 {
        self.0.get()
    }

    /// `None` if the passage has been edited or removed since.
    pub fn find_in(self, article: &Article) -> Option<(&ArticleText, ArticleSection)> {
        article.public_texts().find_map(|text| {
            let section = text.sections().into_iter().find(|one| Self::of_section(one) == self)?;
            Some((text, section))
        })
    }
}

/// The answer that a question should get.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AcceptedAnswer {
    pub article: ArticleId,
    /// The sections that contain the accepted passage, in all languages. `None` accepts any.
    pub sections: Option<BTreeSet<SectionKey>>,
}

impl AcceptedAnswer {
    /// Accepts the whole article if no passage is named, or if that has been edited since.
    pub fn of_passage(article: &Article, passage: Option<PassageId>) -> Self {
        let sections = passage.and_then(|id| id.find_in(article)).map(|(text, accepted)| {
            let own = text.sections();
            let mut keys = BTreeSet::new();
            for outline in article.public_texts().map(ArticleText::sections) {
                for (place, section) in outline.iter().enumerate() {
                    // Translations correspond by their place. In another outline, only the short
                    // answer has a known counterpart, so the article must suffice for the rest.
                    let has_counterpart = place == 0 || outline.len() == own.len();
                    if !has_counterpart || own[place].markdown.contains(&accepted.markdown) {
                        keys.insert(section.key);
                    }
                }
            }
            keys
        });
        Self { article: article.id, sections }
    }

    pub fn accepts(&self, article: ArticleId, section: SectionKey) -> bool {
        let has_passage = section == SectionKey::WHOLE_ARTICLE
            || self.sections.as_ref().is_none_or(|all| all.contains(&section));
        article == self.article && has_passage
    }
}

/// The team's answer, if an article has one, and the matches that were found without the question.
pub type TestedQuestion = (Option<AcceptedAnswer>, Vec<ArticleMatch>);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplyVerdict {
    /// An outright answer that contains the accepted passage.
    Right,
    /// Any other answer, or a menu without the right article.
    Wrong,
    FittingMenu,
    HandedOver,
}

impl ReplyVerdict {
    /// `accepted` is `None` if no article answers the question.
    pub fn of_matches(
        accepted: Option<&AcceptedAnswer>,
        matches: &[ArticleMatch],
        threshold: Option<ArticleMatch>,
    ) -> Self {
        let is_right = |found: &ArticleMatch| {
            accepted.is_some_and(|a| a.accepts(found.article, found.section))
        };
        let fits = |found: &ArticleMatch| accepted.is_some_and(|a| a.article == found.article);

        match find_tested_outcome(matches, threshold) {
            AssistantOutcome::Answer if matches.first().is_some_and(is_right) => Self::Right,
            AssistantOutcome::Offer if close_matches(matches).iter().any(fits) => Self::FittingMenu,
            AssistantOutcome::Answer | AssistantOutcome::Offer => Self::Wrong,
            AssistantOutcome::HandOver => Self::HandedOver,
        }
    }
}

/// A site without a threshold is tested with the answers that its owner could choose.
fn find_tested_outcome(
    matches: &[ArticleMatch],
    threshold: Option<ArticleMatch>,
) -> AssistantOutcome {
    let policy = AnswerPolicy { threshold, answers_without_proof: threshold.is_none() };
    AssistantOutcome::of_matches(matches, policy)
}

/// `AssistantAccuracy` in the schema explains the numbers. They hold for `threshold`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Accuracy {
    /// The weakest match that the assistant may answer outright. `None` without a proof.
    pub threshold: Option<ArticleMatch>,
    pub tested: u32,
    pub answerable: u32,
    pub answered: u32,
    pub answered_right: u32,
    pub wrong: u32,
    pub fitting_menus: u32,
    pub handed_over: u32,
}

/// How the sorted questions have moved a site's threshold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum ThresholdChange {
    Unchanged,
    Lowered,
    Raised,
    /// The assistant does not answer outright.
    Stopped,
}

impl Accuracy {
    /// Chooses the threshold at which `wanted_percent` of the outright answers are right.
    pub fn of_questions(questions: &[TestedQuestion], wanted_percent: u8) -> Self {
        Self::at_threshold(questions, choose_threshold(questions, wanted_percent))
    }

    pub fn at_threshold(questions: &[TestedQuestion], threshold: Option<ArticleMatch>) -> Self {
        let mut accuracy = Self { threshold, tested: questions.len() as u32, ..Self::default() };
        for (accepted, matches) in questions {
            let outcome = find_tested_outcome(matches, threshold);
            accuracy.answerable += u32::from(accepted.is_some());
            accuracy.answered += u32::from(outcome == AssistantOutcome::Answer);
            match ReplyVerdict::of_matches(accepted.as_ref(), matches, threshold) {
                ReplyVerdict::Right => accuracy.answered_right += 1,
                ReplyVerdict::Wrong => accuracy.wrong += 1,
                ReplyVerdict::FittingMenu => accuracy.fitting_menus += 1,
                ReplyVerdict::HandedOver => accuracy.handed_over += 1,
            }
        }
        accuracy
    }

    pub fn threshold_change(&self, answers_without_proof: bool) -> ThresholdChange {
        match self.threshold {
            None if !answers_without_proof => ThresholdChange::Stopped,
            Some(least) if least.confidence < SURE_CONFIDENCE => ThresholdChange::Lowered,
            Some(least) if least.confidence > SURE_CONFIDENCE => ThresholdChange::Raised,
            _ => ThresholdChange::Unchanged,
        }
    }

    /// Estimates how many more questions a proof needs, if all their sure answers are right.
    pub fn count_questions_to_sort(&self, wanted_percent: u8) -> u32 {
        if self.threshold.is_some() {
            return 0;
        }

        let wanted = u32::from(wanted_percent.min(99));
        let shortfall = ((self.answered + 1) * wanted).saturating_sub(self.answered_right * 100);
        let for_the_share = shortfall.div_ceil(100 - wanted);
        let answers = for_the_share.max(MIN_TESTED_ANSWERS.saturating_sub(self.answered));

        // The usual rate counts as one more answer, so that the first questions do not decide it.
        (answers * (self.tested + QUESTIONS_PER_SURE_MATCH)).div_ceil(self.answered + 1)
    }
}

/// The outright answers that one threshold would give.
#[derive(Debug, Clone, Copy, Default)]
struct AnswerTally {
    answered: u32,
    right: u32,
}

impl AnswerTally {
    /// The aim holds even with one more wrong answer. Without that margin, a threshold would fit
    /// the luck of these questions.
    fn proves(self, wanted_percent: u8) -> bool {
        self.answered >= MIN_TESTED_ANSWERS
            && self.right * 100 >= (self.answered + 1) * u32::from(wanted_percent)
    }

    /// Many sure answers could otherwise pay for weak ones that are mostly wrong.
    fn adds_enough_to(self, stricter: Self) -> bool {
        let added = self.answered.saturating_sub(stricter.answered);
        added >= MIN_ADDED_ANSWERS && 2 * self.right.saturating_sub(stricter.right) > added
    }
}

fn choose_threshold(questions: &[TestedQuestion], wanted_percent: u8) -> Option<ArticleMatch> {
    let answers = list_possible_answers(questions);
    let mut tally = AnswerTally::default();
    let mut at_default = tally;
    let mut strict = None;
    let mut lowered = None;

    for equals in answers.chunk_by(|a, b| a.0.confidence <= b.0.confidence) {
        let weakest = equals[0].0;
        let right = equals.iter().filter(|answer| answer.1).count() as u32;
        tally.answered += equals.len() as u32;
        tally.right += right;

        let is_proven = right > 0 && tally.proves(wanted_percent);
        if weakest.confidence >= SURE_CONFIDENCE {
            at_default = tally;
            if is_proven {
                strict = Some(weakest);
            }
        } else if is_proven && tally.adds_enough_to(at_default) {
            lowered = Some(weakest);
        }
    }

    if lowered.is_none() && at_default.proves(wanted_percent) {
        let (best, _) = answers.first()?;
        return Some(ArticleMatch { confidence: SURE_CONFIDENCE, ..*best });
    }
    lowered.or(strict)
}

/// The matches that some threshold would answer with, the most confident first. Each comes with
/// whether that answer would be right.
fn list_possible_answers(questions: &[TestedQuestion]) -> Vec<(ArticleMatch, bool)> {
    let answers = questions.iter().filter_map(|(accepted, matches)| {
        let best = *matches.first()?;
        let outcome = find_tested_outcome(matches, Some(best));
        let verdict = ReplyVerdict::of_matches(accepted.as_ref(), matches, Some(best));
        (outcome == AssistantOutcome::Answer).then_some((best, verdict == ReplyVerdict::Right))
    });
    let mut answers = Vec::from_iter(answers);
    answers.sort_by(|a, b| b.0.confidence.total_cmp(&a.0.confidence));
    answers
}

/// A shorter text may be a greeting. Two Chinese characters count as a word.
pub fn has_three_words(text: &str) -> bool {
    text.split_whitespace().count() + text.chars().filter(|c| is_unspaced(*c)).count() / 2 >= 3
}

#[cfg(test)]
mod tests {
    use super::ThresholdChange::{Lowered, Raised, Stopped, Unchanged};
    use super::*;

    const BODY: &str = "Your account.\n# Delete\nChoose Delete.\n# Newsletter\nClick Unsubscribe.";
    const NEWSLETTER: usize = 2;

    fn article_id(number: u128) -> ArticleId {
        ArticleId::from_uuid(uuid::Uuid::from_u128(number))
    }

    fn account_article(bodies: &[(&str, &str)]) -> Article {
        let texts = bodies
            .iter()
            .map(|(tag, body)| ArticleText::new(tag.parse().unwrap(), "Account", body));
        Article::new(article_id(1), "account", texts.collect())
    }

    fn found(article: u128, section: u32, confidence: f32) -> ArticleMatch {
        let section = SectionKey(section);
        ArticleMatch { article: article_id(article), section, confidence, uses_embeddings: true }
    }

    fn first_section() -> AcceptedAnswer {
        AcceptedAnswer { article: article_id(1), sections: Some([SectionKey(1)].into()) }
    }

    /// For each text, the places of the sections that count as the passage.
    fn list_accepted_places(article: &Article, passage: PassageId) -> Vec<Vec<usize>> {
        let accepted = AcceptedAnswer::of_passage(article, Some(passage));
        let list_places = |text: &ArticleText| {
            let sections = text.sections().into_iter().enumerate();
            let right = sections.filter(|(_, one)| accepted.accepts(article.id, one.key));
            Vec::from_iter(right.map(|(place, _)| place))
        };
        article.texts.iter().map(list_places).collect()
    }

    #[test]
    fn passage_counts_in_each_language_until_it_is_edited() {
        let german = "Ihr Konto.\n# Löschen\nLöschen Sie es.\n# Newsletter\nMelden Sie sich ab.";
        let french = "Votre compte.\n# Tout\nCliquez.";
        let article = account_article(&[("en", BODY), ("de", german), ("fr", french)]);
        let passage = PassageId::of_section(&article.texts[0].sections()[NEWSLETTER]);
        let renamed = account_article(&[("en", &BODY.replace("Newsletter", "Emails"))]);
        let edited = account_article(&[("en", &BODY.replace("Click", "Press"))]);

        assert_eq!(list_accepted_places(&article, passage), [[NEWSLETTER], [NEWSLETTER], [1]]);
        assert_eq!(list_accepted_places(&renamed, passage), [[NEWSLETTER]]);
        assert_eq!(list_accepted_places(&edited, passage), [[0, 1, 2]]);
    }

    #[test]
    fn first_paragraph_stays_accepted_beside_a_new_short_answer() {
        let mut article = account_article(&[("en", BODY)]);
        let passage = PassageId::of_section(&article.texts[0].sections()[0]);

        article.texts[0].short_answer = "Open the menu.".into();

        assert_eq!(list_accepted_places(&article, passage), [[1]]);
    }

    #[test]
    fn verdict_judges_what_is_sent() {
        let accepted = first_section();
        let judge =
            |matches: &[ArticleMatch]| ReplyVerdict::of_matches(Some(&accepted), matches, None);
        let judge_menu = |accepted: Option<&AcceptedAnswer>, second: u128| {
            let menu = [found(2, 1, 0.48), found(second, 2, 0.47)];
            ReplyVerdict::of_matches(accepted, &menu, None)
        };

        assert_eq!(judge(&[found(1, 1, 1.0)]), ReplyVerdict::Right);
        assert_eq!(judge(&[found(1, 2, 1.0)]), ReplyVerdict::Wrong, "another passage");
        assert_eq!(judge(&[found(2, 1, 1.0)]), ReplyVerdict::Wrong, "another article");
        assert_eq!(judge(&[]), ReplyVerdict::HandedOver);
        assert_eq!(judge_menu(Some(&accepted), 1), ReplyVerdict::FittingMenu);
        assert_eq!(judge_menu(Some(&accepted), 3), ReplyVerdict::Wrong);
        assert_eq!(judge_menu(None, 1), ReplyVerdict::Wrong);
    }

    /// The answers above and below the default threshold, the most confident first. `+` is right,
    /// and `-` is another passage. Returns the change and the number of outright answers.
    fn move_threshold(sure: &str, unsure: &str) -> (ThresholdChange, u32) {
        let verdicts = sure.chars().chain(unsure.chars()).enumerate();
        let questions = verdicts.map(|(place, verdict)| {
            let confidence = SURE_CONFIDENCE + (sure.len() as f32 - place as f32 - 0.5) / 10_000.0;
            let section = if verdict == '+' { 1 } else { 2 };
            (Some(first_section()), vec![found(1, section, confidence)])
        });

        let accuracy = Accuracy::of_questions(&Vec::from_iter(questions), 90);

        let Accuracy { answered_right, wrong, fitting_menus, handed_over, .. } = accuracy;
        assert_eq!(answered_right + wrong + fitting_menus + handed_over, accuracy.tested);
        (accuracy.threshold_change(false), accuracy.answered)
    }

    #[test]
    fn few_questions_prove_nothing() {
        assert_eq!(move_threshold("", ""), (Stopped, 0));
        assert_eq!(move_threshold(&"+".repeat(19), ""), (Stopped, 19));
        assert_eq!(move_threshold("+", &"+".repeat(18)), (Stopped, 1));
        assert_eq!(move_threshold(&"+".repeat(30), &"+".repeat(9)), (Unchanged, 30));
    }

    #[test]
    fn right_answers_lower_the_threshold() {
        let ten = "+".repeat(10);
        assert_eq!(move_threshold(&ten, &format!("{ten}---+")), (Lowered, 20));

        let mostly_wrong = "--+".repeat(4);
        assert_eq!(move_threshold(&"+".repeat(100), &mostly_wrong), (Unchanged, 100));
    }

    #[test]
    fn wrong_answers_raise_the_threshold_or_stop_answers() {
        let twenty = "+".repeat(20);
        assert_eq!(move_threshold(&format!("{}-", &twenty[1..]), ""), (Unchanged, 20));
        assert_eq!(move_threshold(&format!("{twenty}---+"), ""), (Raised, 20));
        assert_eq!(move_threshold(&"-++++".repeat(4), ""), (Stopped, 20));
    }

    #[test]
    fn sorting_the_estimated_questions_gives_the_proof() {
        let count = |tested: u32, answered: u32, answered_right: u32| {
            let accuracy = Accuracy { tested, answered, answered_right, ..Accuracy::default() };
            accuracy.count_questions_to_sort(90)
        };
        assert_eq!(count(0, 0, 0), 100);

        // With these numbers, one of five questions gets an answer.
        for (answered, right) in [(10, 10), (19, 19), (20, 18), (40, 30)] {
            let more = count(5 * answered, answered, right) / 5;
            let proves =
                |more| AnswerTally { answered: answered + more, right: right + more }.proves(90);
            assert!(proves(more) && !proves(more - 1), "{right} of {answered}");
        }
    }
}
