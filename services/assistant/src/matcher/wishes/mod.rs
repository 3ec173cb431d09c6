//! Decides whether a message asks for an action, by the nearest of the actions' example wordings.
//!
//! Being like an example is not enough, because "Cancel my subscription" is much like "Cancel my
//! order". So the examples compete with *rivals*: common wishes to any shop, and the titles and
//! examples of the articles that the message matches. The article "Cancel an order" must not take
//! the wish from its action, so an article wins only if the message names a topic of it that the
//! action's examples lack, such as "workshop".
//!
//! Check each change of a constant with `tests/benchmarks/assistant/wordings.mjs`.

#[cfg(test)]
mod tests;

use super::classifier::{FeatureVector, normalize};
use super::letters::Vocabulary;
use super::meanings::Embedding;
use frontdesk_conversation::content::text::split_folded_words;
use frontdesk_desk_core::knowledge::assistant::is_topic_word;
use std::collections::{HashMap, HashSet};

/// All of these are cosines. Even an unrelated message has a nearest example.
const MIN_LIKENESS: f32 = 0.28;
/// Letters alone are more often alike by chance.
const MIN_LIKENESS_OF_LETTERS: f32 = 0.35;
/// A weaker match must share a topic word with the examples, because "How do I empty my basket?" is
/// somewhat like "How do I cancel?".
const CLEAR_LIKENESS: f32 = 0.45;
const MIN_LEAD_OVER_ACTIONS: f32 = 0.02;
const MIN_LEAD_OF_RIVAL: f32 = 0.08;

pub(crate) fn other_wishes() -> impl Iterator<Item = &'static str> {
    include_str!("other_wishes.txt").lines()
}

/// The place of the wanted action. The letters decide alone unless all texts have an embedding.
pub(crate) fn find_wanted_action(
    message: &str,
    examples: &[Vec<String>],
    article_texts: &[String],
    embeddings: &HashMap<String, Embedding>,
) -> Option<usize> {
    let mut texts = Vec::from_iter(other_wishes());
    texts.extend(examples.iter().flatten().chain(article_texts).map(String::as_str));
    let likeness = measure_likeness(message, &texts, embeddings);

    let nearest =
        |texts: &Vec<String>| texts.iter().map(|text| likeness[&**text]).fold(0.0, f32::max);
    let mut actions = Vec::from_iter(examples.iter().map(nearest).enumerate());
    actions.sort_by(|a, b| b.1.total_cmp(&a.1));
    let &(action, best) = actions.first()?;
    let second = actions.get(1).map_or(0.0, |(_, likeness)| *likeness);
    let has_meanings = texts.iter().all(|text| embeddings.contains_key(*text));
    let least = if has_meanings { MIN_LIKENESS } else { MIN_LIKENESS_OF_LETTERS };
    if best < least || best - second < MIN_LEAD_OVER_ACTIONS {
        return None;
    }

    let own_words: HashSet<_> =
        split_folded_words(&examples[action].join(" ")).into_iter().collect();
    let topics = split_folded_words(message).into_iter().filter(|word| is_topic_word(word));
    let (shared_topics, new_topics): (Vec<_>, _) =
        topics.partition(|word| own_words.contains(word));
    if best < CLEAR_LIKENESS && shared_topics.is_empty() {
        return None;
    }

    let is_named =
        |rival: &str| split_folded_words(rival).iter().any(|word| new_topics.contains(word));
    let is_other =
        |rival: &str| split_folded_words(rival).iter().any(|word| !own_words.contains(word));
    let is_much_nearer = |rival: &str| likeness[rival] > best + MIN_LEAD_OF_RIVAL;

    let is_other_wish = other_wishes()
        .filter(|rival| likeness[rival] > best && is_other(rival))
        .any(|rival| is_much_nearer(rival) || is_named(rival));
    let has_article = article_texts.iter().any(|rival| is_much_nearer(rival) && is_named(rival));
    (!is_other_wish && !has_article).then_some(action)
}

/// Letters and meanings count equally.
fn measure_likeness<'t>(
    message: &str,
    texts: &[&'t str],
    embeddings: &HashMap<String, Embedding>,
) -> HashMap<&'t str, f32> {
    let mut vocabulary = Vocabulary::default();
    texts.iter().for_each(|text| vocabulary.add_example(text));
    let mut likeness = compute_cosines(message, texts, |text| vocabulary.weigh_text(text));

    if let Some(meanings) = compare_meanings(message, texts, embeddings) {
        likeness
            .iter_mut()
            .zip(meanings)
            .for_each(|(letters, meaning)| *letters = letters.midpoint(meaning));
    }
    texts.iter().copied().zip(likeness).collect()
}

fn compare_meanings(
    message: &str,
    texts: &[&str],
    embeddings: &HashMap<String, Embedding>,
) -> Option<Vec<f32>> {
    // Some models give all texts nearly the same direction, so only the difference counts.
    let mut centre = vec![0.0; embeddings.get(message)?.len()];
    for text in texts {
        let numbers = embeddings.get(*text)?.iter();
        centre.iter_mut().zip(numbers).for_each(|(sum, x)| *sum += x / texts.len() as f32);
    }

    Some(compute_cosines(message, texts, |text| {
        normalize((0..).zip(embeddings[text].iter().zip(&centre).map(|(a, b)| a - b)).collect())
    }))
}

fn compute_cosines(
    message: &str,
    texts: &[&str],
    to_vector: impl Fn(&str) -> FeatureVector,
) -> Vec<f32> {
    let asked = to_vector(message);
    let product = |(feature, value): (u32, f32)| {
        asked.binary_search_by_key(&feature, |entry| entry.0).map_or(0.0, |at| asked[at].1 * value)
    };
    texts.iter().map(|text| to_vector(text).into_iter().map(product).sum()).collect()
}
