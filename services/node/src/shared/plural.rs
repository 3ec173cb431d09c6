//! Puts a number before an English noun, for the output of commands.

/// `noun` is in the singular: "1 file", "2 files", "0 entries".
pub(crate) fn format_count(count: impl ToString, noun: &str) -> String {
    let count = count.to_string();
    match noun.strip_suffix("ry") {
        _ if count == "1" => format!("1 {noun}"),
        Some(stem) => format!("{count} {stem}ries"),
        None => format!("{count} {noun}s"),
    }
}
