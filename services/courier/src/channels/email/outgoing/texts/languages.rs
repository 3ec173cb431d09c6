//! Chooses the texts for a language tag.

use super::{
    EmailTexts, arabic, chinese, dutch, english, french, german, italian, japanese, portuguese,
    spanish,
};
use frontdesk_core::language::Language;

/// English if there are no texts in the language.
pub(in crate::channels::email::outgoing) fn texts_for_language(tag: &str) -> &'static EmailTexts {
    match Language::from_tag(tag).as_ref().map(Language::as_str) {
        Some("de") => &german::TEXTS,
        Some("es") => &spanish::TEXTS,
        Some("fr") => &french::TEXTS,
        Some("zh") => &chinese::TEXTS,
        Some("it") => &italian::TEXTS,
        Some("nl") => &dutch::TEXTS,
        Some("pt") => &portuguese::TEXTS,
        Some("ja") => &japanese::TEXTS,
        Some("ar") => &arabic::TEXTS,
        _ => &english::TEXTS,
    }
}
