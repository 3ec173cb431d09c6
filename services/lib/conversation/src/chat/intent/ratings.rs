//! Reads a rating that a customer has typed. A number that belongs to a sentence is no rating.

use super::praise::{RatingMood, is_free_praise};
use super::wording::classify_text;

const STARS: [char; 3] = ['★', '⭐', '🌟'];

/// For one to five. They count only before a unit.
const NUMBER_WORDS: [&str; 5] = [
    "one ein una une 一",
    "two zwei dos deux 二 两",
    "three drei tres trois 三",
    "four vier cuatro quatre 四",
    "five fünf cinco cinq 五",
];

/// A longer unit stands before its own beginning.
const UNITS: &str = "stars,star,sterne,stern,estrellas,estrella,étoiles,étoile,颗星,星,分,★,⭐";

/// The number and the comment after it. `most` is the top of the scale.
pub(crate) fn split_rating(text: &str, most: u8) -> Option<(usize, &str)> {
    let is_filler = |c: char| c.is_whitespace() || ".,!-–:。，！\u{fe0f}".contains(c);
    let after_stars = text.trim_start_matches(|c| STARS.contains(&c) || c == '\u{fe0f}');
    let star_count = text[..text.len() - after_stars.len()].matches(STARS).count();
    if star_count > 0 {
        return (most == 5).then(|| (star_count, after_stars.trim_start_matches(is_filler)));
    }

    let (number, rest) = split_number(text)?;
    let after_unit = strip_unit(rest, most);
    let rest = after_unit.or(text.starts_with(|c: char| c.is_ascii_digit()).then_some(rest))?;
    let comment = rest.trim_start_matches(is_filler);
    let gap = &rest[..rest.len() - comment.len()];
    let is_set_apart = gap.contains(['\n', '!', '！', '，'])
        || gap.contains(' ') && gap.contains([',', '-', '–'])
        || after_unit.is_some() && !gap.is_empty();
    // "4 great cups" is a sentence, but "4 Alex was great" has two.
    let begins_praise = gap.contains([' ', '。'])
        && !comment.starts_with(char::is_lowercase)
        && is_free_praise(comment, &[], RatingMood::of_score(number, most));
    let is_rating = comment.is_empty()
        || is_set_apart
        || begins_praise
        || classify_text(comment, &[]).is_aside();
    is_rating.then_some((number, comment))
}

/// Whether the text is a rating on any scale, or thanks, and says nothing else.
pub fn is_rating_or_thanks(text: &str, names: &[&str]) -> bool {
    for most in [5, 10] {
        if let Some((number, comment)) = split_rating(text, most) {
            return asks_for_nothing(comment, names, RatingMood::of_score(number, most));
        }
    }
    !text.trim().is_empty() && asks_for_nothing(text, names, RatingMood::Unrated)
}

/// Whether a rating's comment is empty, or has only thanks or praise.
pub(crate) fn asks_for_nothing(comment: &str, names: &[&str], mood: RatingMood) -> bool {
    comment.trim().is_empty()
        || classify_text(comment, names).is_aside()
        || is_free_praise(comment, names, mood)
}

fn split_number(text: &str) -> Option<(usize, &str)> {
    let rest = text.trim_start_matches(|c: char| c.is_ascii_digit());
    if let Ok(number) = text[..text.len() - rest.len()].parse() {
        return Some((number, rest));
    }
    NUMBER_WORDS.into_iter().zip(1..).find_map(|(words, number)| {
        Some((number, words.split(' ').find_map(|word| strip_word(text, word))?))
    })
}

fn strip_unit(text: &str, most: u8) -> Option<&str> {
    let text = text.trim_start_matches(' ');
    let scales = ["/", "out of ", "von ", "de ", "sur "].map(|of| format!("{of}{most}"));
    let after_scale = scales.iter().find_map(|scale| strip_word(text, scale));
    let text = after_scale.unwrap_or(text).trim_start_matches(' ');
    UNITS.split(',').find_map(|unit| strip_word(text, unit)).or(after_scale)
}

fn strip_word<'t>(text: &'t str, word: &str) -> Option<&'t str> {
    let (start, rest) = text.split_at_checked(word.len())?;
    start.eq_ignore_ascii_case(word).then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rating_has_many_forms() {
        for text in "4|4!|4/5|4 Sterne|Four stars.|四星|⭐️⭐️⭐️⭐️|4★|4 out of 5 stars".split('|')
        {
            assert_eq!(split_rating(text, 5), Some((4, "")), "{text}");
        }
        for text in ["1\nBroken", "1 - Broken", "1, Broken", "one star. Broken"] {
            assert_eq!(split_rating(text, 5), Some((1, "Broken")), "{text}");
        }
        assert_eq!(split_rating("5 thanks", 5), Some((5, "thanks")));
        assert_eq!(split_rating("5. Alex was great", 5), Some((5, "Alex was great")));
    }

    #[test]
    fn number_in_a_sentence_is_no_rating() {
        for text in "4 cups|4 great cups|4,50 EUR|1. My order|2-3 days|4/10|one|2 starters|5分钟|"
            .split('|')
        {
            assert_eq!(split_rating(text, 5), None, "{text}");
        }
    }
}
