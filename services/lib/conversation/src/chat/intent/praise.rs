//! Recognises free praise, such as "Alex was very helpful, thank you!", which no list of whole
//! phrases can cover.
//!
//! A wish that passes as praise would reach nobody, so both sides must agree. Every clause needs a
//! word of praise or must be a mere courtesy, and no clause may have a word of doubt. "Great. Use my
//! other card" fails the first test, and "Thanks but it is late" the second.

use super::praise_phrases::{DOUBTS, FILLERS, PRAISE, PRAISE_OF_HELP};
use super::wording::{is_courtesy, is_harmless};
use crate::content::text::{fold_words, split_folded_words};
use frontdesk_core::protocol_limits::MAX_RATING_COMMENT_BYTES;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// One word of praise says too little about a longer clause. A Chinese character counts as a word.
const MAX_CLAUSE_WORDS: usize = 30;
const MAX_PHRASE_WORDS: usize = 8;
/// A longer number is an order's, a price or a postcode.
const MAX_DIGITS: usize = 2;

/// The rating that comes with the text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RatingMood {
    Good,
    Poor,
    Unrated,
}

impl RatingMood {
    /// `most` is the top of the scale.
    pub(crate) fn of_score(score: usize, most: u8) -> Self {
        if score > usize::from(most / 2) { Self::Good } else { Self::Poor }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PhraseSense {
    Filler,
    Praise,
    PraiseOfHelp,
    Doubt,
}

static SENSES: LazyLock<BTreeMap<Vec<String>, PhraseSense>> = LazyLock::new(|| {
    // If two languages share a spelling, the later list wins.
    let lists = [
        (FILLERS, PhraseSense::Filler),
        (PRAISE, PhraseSense::Praise),
        (PRAISE_OF_HELP, PhraseSense::PraiseOfHelp),
        (DOUBTS, PhraseSense::Doubt),
    ];
    let mut senses = BTreeMap::new();
    for (list, sense) in lists {
        senses.extend(list.split(',').map(|phrase| (split_folded_words(phrase), sense)));
    }
    senses
});

/// `names` are those of the customer and the agent.
pub(crate) fn is_free_praise(text: &str, names: &[&str], mood: RatingMood) -> bool {
    // Beside a poor rating, kind words may be sarcasm.
    if mood == RatingMood::Poor || text.len() > MAX_RATING_COMMENT_BYTES {
        return false;
    }
    let folded = fold_words(text);
    if !folded.chars().all(|c| is_harmless(c) || "/&+—★⭐🌟".contains(c)) {
        return false;
    }

    let mut has_praise = false;
    for clause in folded.split(|c| ".,!;:\n–—。、،".contains(c)).flat_map(|it| it.split(" - "))
    {
        let senses = read_senses(&split_folded_words(clause));
        let has_sense = |sense| senses.contains(&Some(sense));
        if is_courtesy(clause, names) {
            has_praise |= mood == RatingMood::Good && has_sense(PhraseSense::Praise);
            has_praise |= has_sense(PhraseSense::PraiseOfHelp);
        } else if has_sense(PhraseSense::Doubt) || senses.len() > MAX_CLAUSE_WORDS {
            return false;
        } else if has_sense(PhraseSense::PraiseOfHelp)
            || mood == RatingMood::Good && has_sense(PhraseSense::Praise)
        {
            has_praise = true;
        } else if senses.iter().any(|sense| *sense != Some(PhraseSense::Filler)) {
            return false;
        }
    }
    has_praise
}

/// One entry for each known phrase, and `None` for each other word.
fn read_senses(words: &[String]) -> Vec<Option<PhraseSense>> {
    let mut senses = Vec::new();
    let mut rest = words;
    while let Some(word) = rest.first() {
        let mut lengths = (1..=rest.len().min(MAX_PHRASE_WORDS)).rev();
        let phrase = lengths.find_map(|length| Some((length, *SENSES.get(&rest[..length])?)));
        let (length, sense) = match phrase {
            Some((length, sense)) => (length, Some(sense)),
            None if word.matches(char::is_numeric).count() > MAX_DIGITS => {
                (1, Some(PhraseSense::Doubt))
            }
            None => (1, None),
        };
        senses.push(sense);
        rest = &rest[length..];
    }
    senses
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [&str; 2] = ["Ada Byron", "Alex Kim"];
    const COMMENTS: &str = "\
        Alex was very helpful, thank you!|Best support I have had in years|Thanks for the quick refund|\
        Alex solved my problem in two minutes. Will order again 😊|Quick, no problems, 10/10|\
        Wow, that was fast!\nKind regards\nAda|Alex hat mir super schnell geholfen, vielen Dank!|\
        Sehr netter Kontakt, gerne wieder|Alex fue muy amable, ¡muchas gracias!|\
        Alex a été très efficace, merci beaucoup|Alex è stato gentilissimo, grazie|\
        Atendimento excelente, obrigada|Alex heeft me goed geholpen, bedankt|客服很耐心，问题解决了，谢谢！|\
        服务不错|とても丁寧な対応でした。ありがとうございました|خدمة ممتازة، شكرا";
    const WISHES: &str = "\
        Use my other card|cancel the order|where is my parcel|it hasn't arrived|order 10533|\
        I moved to Berlin|the lid is broken|can I pay later?|bitte noch die Rechnung|\
        pero sigue roto|merci de me rappeler|我要退款|还没收到|返品したいです|write to a@b.example|😡";

    #[test]
    fn praise_is_known_in_free_wordings_beside_a_good_rating() {
        for text in COMMENTS.split('|') {
            assert!(is_free_praise(text, &NAMES, RatingMood::Good), "{text}");
            assert!(!is_free_praise(text, &NAMES, RatingMood::Poor), "{text}");
        }
    }

    #[test]
    fn no_praise_covers_a_wish() {
        for praise in COMMENTS.split('|') {
            for wish in WISHES.split('|') {
                for text in [format!("{praise}. {wish}"), format!("{wish}, {praise}")] {
                    assert!(!is_free_praise(&text, &NAMES, RatingMood::Good), "{text}");
                }
            }
        }
        for text in ["Thanks now delete my account", "not very helpful", "Great job losing it"] {
            assert!(!is_free_praise(text, &NAMES, RatingMood::Good), "{text}");
        }
    }

    #[test]
    fn without_a_rating_only_praise_of_the_help_counts() {
        for text in ["Alex was very helpful, thank you!", "Danke, Sie haben mir sehr geholfen"] {
            assert!(is_free_praise(text, &NAMES, RatingMood::Unrated), "{text}");
        }
        for text in ["Tuesday is perfect, thanks", "The blue one is great", "ok", "Alex"] {
            assert!(!is_free_praise(text, &NAMES, RatingMood::Unrated), "{text}");
        }
    }
}
