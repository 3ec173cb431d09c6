//! Chooses the text to send from an article that has been found.
//!
//! Only the article's own words decide this. An example such as "Unsubscribe me" says which article
//! is meant, but not where in it the answer stands.

use super::Candidate;
use super::classifier::softmax;
use super::evidence::Evidence;
use frontdesk_desk_core::knowledge::article_matcher::{SectionPart, SectionPassage};
use frontdesk_desk_core::knowledge::articles::SectionKey;

/// With more doubt, a short article is sent whole, because a few more lines cost the customer less
/// than the wrong ones.
const CLEAR_SECTION_PROBABILITY: f32 = 0.8;

/// The passages of an article in one language.
#[derive(Default)]
struct Outline {
    title: Vec<usize>,
    short_answer: Vec<usize>,
    /// In the order of the article, each with the places of its passages.
    sections: Vec<(SectionPassage, Vec<usize>)>,
}

impl Evidence<'_> {
    /// The section, and the probability that it is the right one of its article.
    pub(super) fn choose_section(&self, candidate: &Candidate) -> (SectionKey, f32) {
        let Outline { title, short_answer, mut sections } = self.read_nearest_outline(candidate);
        let Some((_, introduction)) = sections.first_mut() else {
            return (SectionKey::default(), 1.0);
        };
        introduction.extend(&title);

        let mut scores = Vec::from_iter(sections.iter().map(|(_, own)| self.score_section(own)));
        scores[0] += self.weights.introduction;
        let chances = softmax(scores).into_iter().enumerate();
        let (best, probability) = chances.max_by(|a, b| a.1.total_cmp(&b.1)).unwrap_or_default();
        let section = sections[best].0;
        if probability < CLEAR_SECTION_PROBABILITY && section.is_in_short_article {
            return (SectionKey::WHOLE_ARTICLE, 1.0);
        }

        // A short answer leaves things out, so it only serves a question that asks nothing else.
        let asks_main_point = best == 0
            && !short_answer.is_empty()
            && self.words.are_all_in(&[title, short_answer].concat());
        (if asks_main_point { SectionKey::default() } else { section.key }, probability)
    }

    fn score_section(&self, places: &[usize]) -> f32 {
        self.weigh_nearest(self.weights.section, places)
            + self.weights.section_words * self.words.weigh_in_passages(places)
    }

    /// Translations must not compete, because they say the same.
    fn read_nearest_outline(&self, candidate: &Candidate) -> Outline {
        let section_at = |place: usize| self.matcher.passages[place].section();
        let mut places = [candidate.headings.as_slice(), &candidate.texts].concat();
        places.sort_unstable();
        let nearest = self.find_nearest(places.iter().copied()).and_then(section_at);
        let translation = nearest.map(|nearest| nearest.translation);

        let mut outline = Outline::default();
        for place in places {
            let Some(passage) = section_at(place) else { continue };
            match (passage.part, outline.sections.last_mut()) {
                _ if Some(passage.translation) != translation => {}
                (SectionPart::Title, _) => outline.title.push(place),
                (SectionPart::ShortAnswer, _) => outline.short_answer.push(place),
                (_, Some((last, own))) if last.key == passage.key => own.push(place),
                _ => outline.sections.push((passage, vec![place])),
            }
        }
        outline
    }
}
