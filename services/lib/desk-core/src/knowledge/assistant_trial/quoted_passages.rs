//! Tells whether a reply sends the passage that a saved test expects.
//!
//! A test must fail when the right article answers with another passage, but not when somebody
//! rewords the right one. So a test keeps the beginning of its passage, and this stands for whichever
//! passage is most like it today: "Delivery takes two days" still finds "Delivery takes three
//! working days". A test names no key of a section, because its file must also work on another site.

use crate::knowledge::articles::{Article, ArticleSection, ArticleText};
use crate::knowledge::sorted_questions::{AcceptedAnswer, PassageId};
use frontdesk_conversation::content::text::fold_words;
use frontdesk_core::ids::ArticleId;
use frontdesk_core::shortened::Shortened;
use std::collections::BTreeSet;

/// Twenty of them leave room in a test.
const MAX_BEGINNING_BYTES: usize = 300;
/// A short word, or two Chinese characters.
const RUN_BYTES: usize = 5;
/// A passage that has less of the expected text is not a rewording of it.
const MIN_SHARED_PERCENT: usize = 30;

/// The passages of the cited articles that a reply quotes.
pub struct QuotedPassages<'a> {
    articles: &'a [Article],
    quoted: Vec<(ArticleId, ArticleSection)>,
}

impl<'a> QuotedPassages<'a> {
    pub fn of_messages(articles: &'a [Article], messages: &[String]) -> Self {
        let mut quoted = Vec::new();
        for article in articles {
            let sections = find_quoted_sections(article, messages);
            quoted.extend(sections.into_iter().map(|section| (article.id, section)));
        }
        Self { articles, quoted }
    }

    pub fn list_beginnings(&self) -> Vec<String> {
        let texts = self.quoted.iter().map(|(_, section)| &section.markdown);
        texts
            .map(|text| {
                Shortened::to_bytes(text, MAX_BEGINNING_BYTES).preview().trim_end().to_owned()
            })
            .collect()
    }

    /// `None` if that cannot be told, because the reply quotes nothing or no passage is similar.
    pub fn include(&self, expected: &str) -> Option<bool> {
        let folded = fold_words(expected.trim());
        let runs: BTreeSet<_> = folded.as_bytes().windows(RUN_BYTES).collect();
        let mut candidates = Vec::new();
        for article in self.articles {
            for section in list_sections(article) {
                let words = fold_words(&section.markdown);
                let own: BTreeSet<_> = words.as_bytes().windows(RUN_BYTES).collect();
                let shared = 100 * runs.intersection(&own).count() / runs.len().max(1);
                let percent = if words.contains(&folded) { 100 } else { shared };
                candidates.push((percent, article, PassageId::of_section(&section)));
            }
        }

        let best = candidates.iter().map(|candidate| candidate.0).max()?;
        if best < MIN_SHARED_PERCENT || self.quoted.is_empty() {
            return None;
        }

        // A short answer and a longer section often share their words, and then both count.
        candidates.retain(|candidate| candidate.0 == best);
        Some(candidates.into_iter().any(|(_, article, passage)| {
            let accepted = AcceptedAnswer::of_passage(article, Some(passage));
            self.quoted.iter().any(|(id, section)| accepted.accepts(*id, section.key))
        }))
    }
}

/// Leaves out the title, which stands in for a missing short answer and is in every link.
fn list_sections(article: &Article) -> Vec<ArticleSection> {
    let without_title = |text: &ArticleText| {
        Vec::from_iter(text.sections().into_iter().filter(|one| one.markdown != text.title))
    };
    article.public_texts().flat_map(without_title).collect()
}

fn find_quoted_sections(article: &Article, messages: &[String]) -> Vec<ArticleSection> {
    let (whole, others): (Vec<_>, Vec<_>) = list_sections(article)
        .into_iter()
        .partition(|one| messages.iter().any(|message| message.contains(&one.markdown)));

    // The answer to a follow-up begins in the middle of a section.
    if whole.is_empty() {
        let openings = Vec::from_iter(messages.iter().filter_map(|message| message.lines().next()));
        let has_opening = |one: &ArticleSection| {
            openings.iter().any(|line| !line.is_empty() && one.markdown.contains(*line))
        };
        return others.into_iter().filter(has_opening).take(1).collect();
    }

    let is_part_of_another = |one: &ArticleSection| {
        whole
            .iter()
            .any(|other| other.markdown != one.markdown && other.markdown.contains(&one.markdown))
    };
    whole.iter().filter(|one| !is_part_of_another(one)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTRODUCTION: &str = "You manage your account under Privacy.";
    const DELETE: &str = "Choose Delete account.";
    const NEWSLETTER: &str = "To stop the newsletter, use the link at its end.";
    const GERMAN: &str = "Den Newsletter bestellen Sie unten ab.";

    fn account_article() -> [Article; 1] {
        let english =
            format!("{INTRODUCTION}\n\nIt is free.\n# Delete\n{DELETE}\n# Emails\n{NEWSLETTER}");
        let german = format!(
            "Ihr Konto.\n\nEs kostet nichts.\n# Löschen\nLöschen Sie es.\n# E-Mails\n{GERMAN}"
        );
        let texts = [("en", english), ("de", german)]
            .map(|(tag, body)| ArticleText::new(tag.parse().unwrap(), "Account", &body));
        [Article::new(ArticleId::from_uuid(uuid::Uuid::nil()), "account", texts.into())]
    }

    fn judge(sent: &str, expected: &str) -> Option<bool> {
        let articles = account_article();
        let messages = [format!("{sent}\n\n[Account](https://shop.example/account)")];
        QuotedPassages::of_messages(&articles, &messages).include(expected)
    }

    #[test]
    fn another_passage_fails_and_a_rewording_does_not() {
        let earlier_wording = "You can stop our newsletter with the link at the end.";
        for expected in [NEWSLETTER, earlier_wording, "stop the NEWSLETTER"] {
            assert_eq!(judge(NEWSLETTER, expected), Some(true), "{expected}");
            assert_eq!(judge(GERMAN, expected), Some(true), "{expected}");
            assert_eq!(judge(DELETE, expected), Some(false), "{expected}");
        }
    }

    #[test]
    fn short_answer_does_not_count_as_the_section_that_it_begins() {
        let section = format!("{INTRODUCTION}\n\nIt is free.");

        assert_eq!(judge(INTRODUCTION, &section), Some(false));
        assert_eq!(judge(&section, INTRODUCTION), Some(true));
        assert_eq!(judge("It is free.", &section), Some(true), "a follow-up");

        let articles = account_article();
        let messages = [section];
        assert_eq!(QuotedPassages::of_messages(&articles, &messages).list_beginnings(), messages);
    }

    #[test]
    fn own_words_and_removed_passages_are_not_judged() {
        assert_eq!(judge("Just click that link!", NEWSLETTER), None);
        assert_eq!(judge(DELETE, "Gift cards never expire."), None);
    }
}
