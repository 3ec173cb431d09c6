//! Makes a harmless file name from the one that a stranger has chosen.

use frontdesk_core::shortened::Shortened;

pub const MAX_FILE_NAME_BYTES: usize = 200;
/// With the dot.
const MAX_EXTENSION_BYTES: usize = 16;

/// Whether the character is in Unicode's Bidi_Control. Such characters are invisible but change the
/// reading direction, so they can disguise a file's extension (`invoice\u{202E}fdp.exe`).
pub const fn changes_text_direction(c: char) -> bool {
    matches!(c, '\u{061C}' | '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}')
}

/// Removes directories and disguising characters. A shortened name keeps its extension. The result
/// is never empty.
pub fn clean_file_name(claimed_name: &str) -> String {
    let last = claimed_name.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_visible = |c: &char| !c.is_control() && !changes_text_direction(*c);
    let name: String = last.chars().filter(is_visible).collect();
    let dot = name.rfind('.').filter(|dot| name.len() - dot <= MAX_EXTENSION_BYTES);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let stem = Shortened::to_bytes(stem, MAX_FILE_NAME_BYTES - extension.len()).with_ellipsis();
    let name = [&*stem, extension].concat();
    let name = name.trim();
    if name.chars().all(|c| c == '.') { "file".into() } else { name.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_name_keeps_whole_characters_and_its_extension() {
        for (character, count) in [("e\u{301}", 64), ("🇩🇪", 24), ("👩\u{200d}💻", 17), ("a", 193)]
        {
            let cleaned = clean_file_name(&format!("{}.pdf", character.repeat(300)));
            assert_eq!(cleaned, format!("{}….pdf", character.repeat(count)));
        }
        assert_eq!(clean_file_name(&format!("e{}", "\u{301}".repeat(300))).len(), 200);
    }
}
