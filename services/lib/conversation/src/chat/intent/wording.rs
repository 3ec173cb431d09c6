//! Reads a text without its conversation. One unknown word or sign makes it a question.

use super::phrases::{
    ABSENCE_DETAILS, ABSENCES, COURTESIES, EMOJI_LABELS, FRIENDLY_EMOJIS, GREETINGS, NEUTRAL_SIGNS,
    THANKS,
};
use crate::chat::values::MessageIntent;
use crate::content::text::{fold_words, split_folded_words};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// A longer text is a question, and is not read.
const MAX_COURTESY_BYTES: usize = 200;

/// By their folded words. A courtesy has no intent of its own. The detail of an absence is a
/// question anywhere else.
static PHRASES: LazyLock<BTreeMap<Vec<String>, Option<MessageIntent>>> = LazyLock::new(|| {
    let lists = [
        (COURTESIES, None),
        (ABSENCE_DETAILS, Some(MessageIntent::Question)),
        (ABSENCES, Some(MessageIntent::OutOfOffice)),
        (GREETINGS, Some(MessageIntent::Greeting)),
        (THANKS, Some(MessageIntent::Thanks)),
    ];
    let phrases = lists.into_iter().flat_map(|(list, intent)| {
        list.split(',').map(move |phrase| (split_folded_words(phrase), intent))
    });
    phrases.collect()
});

/// The intents of the phrases that make up the text. `None` if a word is left over.
fn read_phrases(text: &str, names: &[&str]) -> Option<Vec<MessageIntent>> {
    let words = split_folded_words(text);
    let mut rest = words.as_slice();
    let mut intents = Vec::new();

    while let Some(word) = rest.first() {
        let mut lengths = (1..=rest.len()).rev();
        let phrase = lengths.find_map(|length| Some((length, *PHRASES.get(&rest[..length])?)));
        let is_name = || names.iter().any(|name| split_folded_words(name).contains(word));
        let number = word.parse::<u16>().ok().map(|_| (1, Some(MessageIntent::Question)));
        let (length, intent) = phrase.or(number).or_else(|| is_name().then_some((1, None)))?;
        intents.extend(intent);
        rest = &rest[length..];
    }
    Some(intents)
}

/// Whether the text has only names and phrases that ask for nothing.
pub(super) fn is_courtesy(text: &str, names: &[&str]) -> bool {
    text.len() <= MAX_COURTESY_BYTES
        && read_phrases(text, names).is_some_and(|found| !found.contains(&MessageIntent::Question))
}

pub(super) fn is_harmless(c: char) -> bool {
    // Folding splits the voicing marks from Japanese letters.
    c.is_alphanumeric()
        || c.is_whitespace()
        || matches!(c, '\u{3099}' | '\u{309a}')
        || NEUTRAL_SIGNS.contains(c)
        || FRIENDLY_EMOJIS.contains(c)
}

/// `names` are those of the customer and the agent, which may stand in a salutation or a signature.
pub(crate) fn classify_text(text: &str, names: &[&str]) -> MessageIntent {
    if text.len() > MAX_COURTESY_BYTES {
        return MessageIntent::Question;
    }
    let text = EMOJI_LABELS.iter().find_map(|label| text.strip_prefix(label)).unwrap_or(text);
    let Some(intents) = read_phrases(text, names) else { return MessageIntent::Question };

    let folded = fold_words(text);
    let is_hello = !intents.is_empty() && intents.iter().all(|one| *one == MessageIntent::Greeting);
    if !folded.chars().all(|c| is_harmless(c) || is_hello && matches!(c, '?' | '¿')) {
        MessageIntent::Question
    } else if intents.contains(&MessageIntent::OutOfOffice) {
        MessageIntent::OutOfOffice
    } else if intents.contains(&MessageIntent::Question) {
        MessageIntent::Question
    } else if intents.contains(&MessageIntent::Thanks) {
        MessageIntent::Thanks
    } else if is_hello {
        MessageIntent::Greeting
    } else if folded.contains(|c| FRIENDLY_EMOJIS.contains(c)) {
        MessageIntent::Reaction
    } else {
        MessageIntent::Question
    }
}

/// Whether the line has only a closing such as "Kind regards", or words of the writer's name.
pub fn is_closing_line(line: &str, name: &str) -> bool {
    line.len() <= MAX_COURTESY_BYTES
        && read_phrases(line, &[name]).is_some_and(|intents| intents.is_empty())
        && fold_words(line).chars().all(is_harmless)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_intent(intent: MessageIntent, texts: &str) {
        for text in texts.split('|') {
            assert_eq!(classify_text(text, &["Ada Byron", "Robin"]), intent, "{text}");
        }
    }

    #[test]
    fn courtesies_are_known_in_many_wordings() {
        assert_intent(MessageIntent::Greeting, "Hi|hello team 👋|¡Buenos días!|您好，在吗|Hello?");
        assert_intent(
            MessageIntent::OutOfOffice,
            "I am out of the office until 4 May.|Ich bin bis 4.5. nicht im Büro",
        );
        assert_intent(MessageIntent::Reaction, "👍🏽|[Reaction] ❤️|ok 🙏");
        assert_intent(
            MessageIntent::Thanks,
            "Thanks!|ok thx :)|Hi Robin,\nthank you so much for your help.\nBest regards\nAda|\
             Vielen Dank für die schnelle Antwort|Merci beaucoup, bonne journée|好的，谢谢您！|\
             Спасибо большое|ありがとうございます|감사합니다|شكراً",
        );
    }

    #[test]
    fn any_further_word_or_doubt_makes_a_question() {
        assert_intent(
            MessageIntent::Question,
            "|ok|Robin|?|Thanks?|thanks :(|Thanks for nothing|no thanks|yes, thanks|Hi, help|\
             Thanks, and please cancel it|Danke, aber es ist kaputt|谢谢，我要退款|不是很好|\
             thanks 10533|[Reaction] 👎|great 😡|[Sticker]|[Call]|not great|hire|Monday, thanks|\
             I am out of the office, deliver it next door",
        );
    }
}
