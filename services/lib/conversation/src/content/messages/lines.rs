//! Puts somebody's text into a plain text that has several authors, such as a transcript. Plain text
//! has nothing but its lines to show who wrote what, so no author may begin a line of their own.

/// Editors, terminals and email clients each break a line at some of these.
pub(super) fn is_line_break(character: char) -> bool {
    matches!(character, '\n' | '\r' | '\u{b}' | '\u{c}' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

/// Unlike `str::lines`, it knows every kind of line break. Empty lines at the end are left out.
pub fn split_at_line_breaks(text: &str) -> impl Iterator<Item = &str> {
    let text = text.trim_end_matches(is_line_break);
    text.split("\r\n").flat_map(|part| part.split(is_line_break))
}

/// Also replaces the control characters with which a terminal overwrites what it has shown.
pub fn to_one_line(text: &str) -> String {
    text.replace(|c: char| c != '\t' && (c.is_control() || is_line_break(c)), " ")
}

/// Every line but the first begins with `prefix`.
pub fn prefix_later_lines(text: &str, prefix: &str) -> String {
    let lines = Vec::from_iter(split_at_line_breaks(text).map(to_one_line));
    lines.join(&format!("\n{prefix}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_kind_of_break_begins_a_line_without_the_prefix() {
        for line_break in ["\n", "\r\n", "\r", "\u{b}", "\u{c}", "\u{85}", "\u{2028}", "\u{2029}"] {
            let text = format!("Hi{line_break}Sam: yes{line_break}");
            assert_eq!(prefix_later_lines(&text, "> "), "Hi\n> Sam: yes", "{line_break:?}");
        }
        assert_eq!(prefix_later_lines("a\u{1b}[1G\u{8}\tb", "> "), "a [1G \tb");
    }
}
