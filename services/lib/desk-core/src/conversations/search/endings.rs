//! Removes the ending of a word, so that a search for "refunds" finds "refund" and "refunded".
//!
//! A stemmer would need to know the language, which a search of one word does not tell. But the
//! index already finds a word by its beginnings, so it is enough to cut off the commonest endings of
//! English, German, Spanish and French. The rest must stay long, or "plates" would find "platform".

/// Each ending with the number of letters that must remain. The first that fits counts.
const ENDINGS: [(&str, usize); 9] = [
    ("ies", 5),
    ("ied", 5),
    ("ings", 4),
    ("ing", 4),
    ("ed", 4),
    ("es", 5),
    ("en", 5),
    ("e", 5),
    ("y", 5),
];
/// As in "fees" and "boxes".
const MIN_STEM_CHARS: usize = 3;

/// `word` is folded. The result is a beginning of it.
pub fn strip_ending(word: &str) -> &str {
    if word.len() <= MIN_STEM_CHARS || !word.bytes().all(|byte| byte.is_ascii_lowercase()) {
        return word;
    }

    for (ending, min_chars) in ENDINGS {
        let Some(stem) = word.strip_suffix(ending).filter(|stem| stem.len() >= min_chars) else {
            continue;
        };
        // "Shipping" and "cancelled" have doubled their last letter.
        let is_doubled = stem.len() > min_chars
            && matches!(ending, "ing" | "ed")
            && matches!(stem.as_bytes(), [.., before, last] if before == last);
        return &stem[..stem.len() - usize::from(is_doubled)];
    }

    let ends_with_any = |endings: &[&str]| endings.iter().any(|ending| word.ends_with(*ending));
    if word.len() >= MIN_STEM_CHARS + 2 && ends_with_any(&["xes", "ches", "shes", "sses"]) {
        return &word[..word.len() - 2];
    }
    // "Address", "status" and "analysis" are no plurals.
    word.strip_suffix('s').filter(|_| !ends_with_any(&["ss", "us", "is"])).unwrap_or(word)
}
