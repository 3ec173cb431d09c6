//! Puts the visitor's name into a text, and holds the texts that Frontdesk adds by itself.

use crate::automation::queue_routes::matches_language;
use std::sync::Arc;

const NAME_PLACEHOLDER: &str = "{name}";
const FIRST_NAME_PLACEHOLDER: &str = "{first_name}";

/// In each language of the widget, English first.
pub type BuiltInText = [(&'static str, &'static str); 10];

pub(crate) const TALK_TO_A_PERSON: BuiltInText = [
    ("en", "Talk to a person"),
    ("de", "Mit einem Menschen sprechen"),
    ("es", "Hablar con una persona"),
    ("fr", "Parler à un conseiller"),
    ("zh", "转人工客服"),
    ("ar", "التحدث إلى موظف"),
    ("it", "Parla con una persona"),
    ("ja", "担当者と話す"),
    ("nl", "Praat met een medewerker"),
    ("pt", "Falar com uma pessoa"),
];

pub(crate) const ANYTHING_ELSE: BuiltInText = [
    ("en", "Can we help with anything else?"),
    ("de", "Können wir sonst noch helfen?"),
    ("es", "¿Podemos ayudarle con algo más?"),
    ("fr", "Pouvons-nous vous aider pour autre chose ?"),
    ("zh", "还有什么可以帮您的吗？"),
    ("ar", "هل يمكننا مساعدتك في شيء آخر؟"),
    ("it", "Possiamo aiutarti con altro?"),
    ("ja", "ほかにお手伝いできることはありますか？"),
    ("nl", "Kunnen we nog ergens mee helpen?"),
    ("pt", "Podemos ajudar em algo mais?"),
];

pub fn built_in_text(texts: &BuiltInText, language: &str) -> Arc<str> {
    find_built_in_text(texts, language).1.into()
}

/// The language that was found, and its text.
pub(crate) fn find_built_in_text(
    texts: &BuiltInText,
    language: &str,
) -> (&'static str, &'static str) {
    *texts.iter().find(|(tag, _)| matches_language(tag, language)).unwrap_or(&texts[0])
}

/// Replaces `{name}` and `{first_name}`.
pub fn fill_in_name(text: &Arc<str>, name: &str) -> Arc<str> {
    let text = fill_placeholder(text, FIRST_NAME_PLACEHOLDER, first_name_of(name));
    fill_placeholder(&text, NAME_PLACEHOLDER, name)
}

/// Reads "Lovelace, Ada" too, and skips titles. Empty for an address or a number.
pub(crate) fn first_name_of(name: &str) -> &str {
    let given = match name.split_once(',') {
        Some((surname, given)) if !surname.trim().contains(' ') => given,
        _ => name,
    };
    let word = given.split([' ', ',']).find(|word| !word.is_empty() && !word.ends_with('.'));
    word.filter(|word| !word.contains(|c: char| c.is_numeric() || matches!(c, '@' | '{')))
        .unwrap_or_default()
}

/// Without a name, the comma and space that set it apart are removed too.
pub(crate) fn fill_placeholder(text: &Arc<str>, placeholder: &str, name: &str) -> Arc<str> {
    let Some((first_part, rest)) = text.split_once(placeholder) else { return text.clone() };
    if !name.trim().is_empty() {
        return text.replace(placeholder, name.trim()).into();
    }

    let is_separator = |c: char| matches!(c, ' ' | ',' | '，');
    let mut filled = first_part.to_owned();
    for part in rest.split(placeholder) {
        filled.truncate(filled.trim_end_matches(is_separator).len());
        if filled.is_empty() {
            let mut letters = part.trim_start_matches(is_separator).chars();
            filled.extend(letters.next().into_iter().flat_map(char::to_uppercase));
            filled.extend(letters);
        } else {
            filled.push_str(part);
        }
    }
    // A message is never empty.
    if filled.is_empty() { "…".into() } else { filled.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_name_is_no_title_and_no_address() {
        let greet = |name| fill_in_name(&"Hi {first_name}!".into(), name);

        for name in ["Ada", "Ada Lovelace", "Dr. Ada King", "Lovelace, Ada", "Ada King, Acme"] {
            assert_eq!(&*greet(name), "Hi Ada!", "{name}");
        }
        for name in ["", "ada@example.com", "+49 30 123"] {
            assert_eq!(&*greet(name), "Hi!", "{name}");
        }
    }

    #[test]
    fn text_reads_well_with_and_without_a_name() {
        for (text, with_name, without_name) in [
            ("Hi {name}, welcome", "Hi Ada, welcome", "Hi, welcome"),
            ("Thank you, {name}!", "Thank you, Ada!", "Thank you!"),
            ("{name}, it is on its way", "Ada, it is on its way", "It is on its way"),
            ("{name}，您好", "Ada，您好", "您好"),
            ("Hello", "Hello", "Hello"),
        ] {
            assert_eq!(&*fill_in_name(&text.into(), "Ada"), with_name);
            assert_eq!(&*fill_in_name(&text.into(), " "), without_name);
        }
    }
}
