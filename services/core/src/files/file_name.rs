//! Makes a harmless file name from the one that a stranger has chosen.

pub const MAX_FILE_NAME_BYTES: usize = 200;

/// Whether the character is in Unicode's Bidi_Control. Such characters are invisible but change the
/// reading direction, so they can disguise a file's extension (`invoice\u{202E}fdp.exe`).
pub const fn changes_text_direction(c: char) -> bool {
    matches!(c, '\u{061C}' | '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}')
}

/// Removes directories and disguising characters. The result is never empty.
pub fn clean_file_name(claimed_name: &str) -> String {
    let last = claimed_name.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_visible = |c: &char| !c.is_control() && !changes_text_direction(*c);
    let name: String = last.chars().filter(is_visible).collect();
    let name = name[..name.floor_char_boundary(MAX_FILE_NAME_BYTES)].trim();
    if name.chars().all(|c| c == '.') { "file".into() } else { name.into() }
}
