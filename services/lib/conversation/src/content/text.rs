//! Compares what people write. Search, routes, rules and quick replies all fold words
//! here, so they agree on which spellings are the same.

use frontdesk_core::protocol_limits::MAX_TAG_BYTES;
use frontdesk_core::shortened::Shortened;
use unicode_normalization::char::decompose_compatible;

/// Removes the differences of case, accents and width.
pub fn fold_words(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    text.chars().for_each(|original| fold_char(original, |c| folded.push(c)));
    folded
}

/// For searches that compare parts of names. Besides what `fold_words` removes, `Mueller` is the
/// same as `Müller`, `OBrien` as `O'Brien`, and `Annemarie` as `Anne-Marie`.
pub fn fold_spellings(text: &str) -> String {
    let folded = fold_words(text).replace(['\'', '’', '-'], "");
    folded.replace("ae", "a").replace("oe", "o").replace("ue", "u").replace("aa", "a")
}

/// The only spelling in which a tag is stored and compared, so that `Refund` and `refund` are one
/// tag. It is cut because a few letters, such as `İ`, are longer in lower case.
pub fn normalize_tag(tag: &str) -> String {
    Shortened::to_bytes(&tag.trim().to_lowercase(), MAX_TAG_BYTES)
        .with_ellipsis()
        .trim_end()
        .to_owned()
}

/// Thai, Lao, Japanese kana and Chinese characters.
#[inline]
pub fn is_unspaced(c: char) -> bool {
    matches!(c, '\u{e00}'..='\u{eff}' | '\u{3005}'..='\u{3007}' | '\u{3040}'..='\u{30ff}'
        | '\u{3400}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

/// In a script without spaces, each character counts as a word.
pub fn split_folded_words(text: &str) -> Vec<String> {
    let letters = Vec::from_iter(fold_words(text).chars());
    let runs = letters.split(|c| !c.is_alphanumeric());
    let words = runs.flat_map(|run| run.chunk_by(|a, b| !is_unspaced(*a) && !is_unspaced(*b)));
    words.map(String::from_iter).collect()
}

/// Calls `push` with each character that stands for `original` in a folded text.
pub fn fold_char(original: char, mut push: impl FnMut(char)) {
    // A trade mark would join the word before it, and the two ligatures have up to 18 letters.
    if original.is_ascii() || matches!(original, '™' | '℠' | '\u{fdfa}' | '\u{fdfb}') {
        push(original.to_ascii_lowercase());
        return;
    }
    decompose_compatible(original, |part| {
        for lower in part.to_lowercase().filter(|c| !is_ignored(*c)) {
            match plain_letters(lower) {
                Some(letters) => letters.chars().for_each(&mut push),
                None => push(lower),
            }
        }
    });
}

/// Accents, Hebrew and Arabic vowel signs, and invisible characters inside words.
fn is_ignored(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{300}'..='\u{36f}' | '\u{5b0}'..='\u{5bd}' | '\u{640}'
        | '\u{64b}'..='\u{65f}' | '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}')
}

/// For letters that Unicode does not split into a base and an accent.
fn plain_letters(letter: char) -> Option<&'static str> {
    Some(match letter {
        'ß' => "ss",
        'æ' => "ae",
        'œ' => "oe",
        'ø' => "o",
        'ł' => "l",
        'đ' => "d",
        'ı' => "i",
        'ς' => "σ",
        _ => return None,
    })
}
