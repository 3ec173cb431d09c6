//! Recognises the language in which somebody has written. In doubt it names none, because a German
//! footer below an English email is worse than an English footer below a German one.

use frontdesk_core::shortened::Shortened;
use whatlang::{Detector, Lang};

/// More adds little certainty, and is often a signature or a legal notice.
const MAX_READ_BYTES: usize = 1_000;
/// Fewer letters are often a name or a product.
const MIN_LETTERS: usize = 30;
/// A Chinese character says about as much as three Latin letters.
const WEIGHT_OF_EAST_ASIAN_LETTER: usize = 3;

/// Frontdesk has texts in these.
const OWN_LANGUAGES: [(Lang, &str); 10] = [
    (Lang::Ara, "ar"),
    (Lang::Cmn, "zh"),
    (Lang::Deu, "de"),
    (Lang::Eng, "en"),
    (Lang::Fra, "fr"),
    (Lang::Ita, "it"),
    (Lang::Jpn, "ja"),
    (Lang::Nld, "nl"),
    (Lang::Por, "pt"),
    (Lang::Spa, "es"),
];

pub(super) fn list_own_languages() -> [&'static str; 10] {
    OWN_LANGUAGES.map(|(_, code)| code)
}

/// The code of one of `OWN_LANGUAGES`. `None` for another language, and for too few words.
pub fn detect_language(text: &str) -> Option<&'static str> {
    let words = Shortened::to_bytes(text, MAX_READ_BYTES).sample().split_whitespace();
    let words = words.filter(|word| !word.is_ascii() || !word.contains(['@', '/']));
    let mut text = Vec::from_iter(words).join(" ");

    // An order number or a product's name must not outweigh a short Chinese sentence.
    let latin = text.chars().filter(char::is_ascii_alphabetic).count();
    let east_asian = text.chars().filter(|c| ('\u{3041}'..='\u{9fff}').contains(c)).count();
    if east_asian * WEIGHT_OF_EAST_ASIAN_LETTER > latin {
        text.retain(|c| !c.is_ascii());
    } else if text.matches(char::is_alphabetic).count() < MIN_LETTERS {
        return None;
    }

    // A short text is rarely far ahead of all 70 languages. It suffices if it is the likeliest of
    // them, and far ahead of our other nine.
    let likeliest = whatlang::detect_lang(&text)?;
    let (_, code) = OWN_LANGUAGES.into_iter().find(|(language, _)| *language == likeliest)?;
    let detector = Detector::with_allowlist(OWN_LANGUAGES.map(|(language, _)| language).to_vec());
    let verdict = detector.detect(&text)?;
    (verdict.lang() == likeliest && verdict.is_reliable()).then_some(code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn language_is_named_only_if_the_text_shows_it() {
        for (text, expected) in [
            ("你好，我的 iPhone 订单还没有到。", Some("zh")),
            ("注文した商品がまだ届いていません。", Some("ja")),
            (
                "Guten Tag, meine Bestellung ist leider noch nicht angekommen. Können Sie bitte \
                 nachsehen, wo das Paket geblieben ist? Vielen Dank und freundliche Grüße",
                Some("de"),
            ),
            (
                "Hello, the lamp that I ordered last week has not arrived yet. Could you please \
                 check where the parcel is, and let me know when it will be here? Thanks, 李明",
                Some("en"),
            ),
            ("Здравствуйте, мой заказ ещё не пришёл.", None),
            ("Order 4711?", None),
            ("4711", None),
        ] {
            assert_eq!(detect_language(text), expected, "{text}");
        }
    }
}
