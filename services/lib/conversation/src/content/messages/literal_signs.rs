//! Escapes the signs that belong to a figure, a path or an address, which Markdown would take for
//! formatting. `services/web/src/ui/text/literal-signs.ts` has the same rules and the same test cases.

/// Our guess about what is code may be wrong, and code shows a backslash. So ours begins with a
/// character that Unicode reserves for programs, by which it can be told from a typed one.
pub(super) const ADDED_BACKSLASH: &str = "\u{fdd1}\\";
pub(super) const ADDED_MARK: char = '\u{fdd1}';

pub(super) fn protect_literal_signs(markdown: &str) -> String {
    let lines = Vec::from_iter(markdown.split('\n'));
    let is_fence = |line: &&str| line.contains("```");
    let fences = lines.iter().position(is_fence).zip(lines.iter().rposition(is_fence));

    // A list ends only at a paragraph after an empty line.
    let continues_list = |above: &&str, line: &&str| {
        !above.trim().is_empty()
            || line.chars().next().is_none_or(char::is_whitespace)
            || item_mark(line).is_some()
    };

    let mut protected = Vec::<String>::new();
    for section in lines.chunk_by(continues_list) {
        let mut lists = OpenLists::default();
        let items = Vec::from_iter(section.iter().map(|line| lists.read_line(line)));
        for (&line, is_item) in section.iter().zip(items) {
            let is_code = is_indented(line) && !is_item
                || fences.is_some_and(|(first, last)| (first..=last).contains(&protected.len()));
            protected.push(match is_code {
                true => line.to_owned(),
                false if lists.would_renumber => escape_item_number(protect_line(line)),
                false => protect_line(line),
            });
        }
    }
    protected.join("\n")
}

fn is_indented(line: &str) -> bool {
    line.starts_with("    ") || line.starts_with('\t')
}

fn item_number(line: &str) -> Option<&str> {
    let (digits, rest) = line.split_at(line.bytes().take_while(u8::is_ascii_digit).count());
    let is_item = rest.strip_prefix(['.', ')'])?.chars().next().is_none_or(char::is_whitespace);
    (is_item && (1..=9).contains(&digits.len())).then_some(digits)
}

/// A number without its full stop, or an empty text for a bullet.
fn item_mark(text: &str) -> Option<&str> {
    item_number(text).or_else(|| text.strip_prefix(['-', '+', '*'])?.starts_with(' ').then_some(""))
}

#[derive(Default)]
struct OpenLists {
    /// The column of each open item's text, and its number. The innermost comes last.
    items: Vec<(usize, Option<u64>)>,
    would_renumber: bool,
}

impl OpenLists {
    /// Returns whether the line begins an item.
    fn read_line(&mut self, line: &str) -> bool {
        if starts_with_sign(line) || is_indented(line) && self.items.is_empty() {
            return false;
        }

        let line = line.replace('\t', "    ");
        let mut rest = line.trim_start_matches([' ', '>']);
        let is_item = item_mark(rest).is_some();
        while let Some(digits) = item_mark(rest) {
            let column = line.len() - rest.len();
            let depth = self.items.partition_point(|(text_column, _)| *text_column <= column);
            let typed = digits.parse::<u64>().ok();
            let previous = self.items.get(depth).and_then(|(_, number)| *number);
            let shown = typed.map(|typed| previous.map_or(typed, |previous| previous + 1));
            self.would_renumber |= shown.is_some_and(|shown| shown.to_string() != digits);

            self.items.truncate(depth);
            self.items.push((column + digits.len() + 2, typed));
            rest = rest[digits.len() + 1..].trim_start_matches([' ', '>']);
        }
        is_item
    }
}

fn escape_item_number(mut line: String) -> String {
    let rest = line.trim_start_matches([' ', '\t', '>', '-', '+', '*']);
    let Some(digits) = item_number(rest) else { return line };
    let end = line.len() - rest.len() + digits.len();
    line.insert_str(end, ADDED_BACKSLASH);
    // Without its list, an indented line could become code.
    line.trim_start().to_owned()
}

fn starts_with_digit(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit())
}

/// `- 3 EUR` is an amount, and `- 3 chairs` is an item of a list.
fn starts_with_sign(line: &str) -> bool {
    let is_amount = |text: &str| {
        let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || matches!(c, '.' | ','));
        starts_with_digit(text) && (1..=3).contains(&unit.trim().chars().count())
    };
    line.strip_prefix("- ").is_some_and(is_amount)
}

fn protect_line(line: &str) -> String {
    // Every second part is code.
    let parts = line.split('`').enumerate().map(|(index, part)| match index % 2 {
        0 => Vec::from_iter(part.split(' ').map(protect_word)).join(" "),
        _ => part.to_owned(),
    });
    let mut protected = Vec::from_iter(parts).join("`");

    if starts_with_sign(line) {
        protected.insert_str(0, ADDED_BACKSLASH);
    }
    protected
}

fn protect_word(word: &str) -> String {
    if !word.contains(['*', '_', '\\']) || word.contains(['<', ']']) {
        return word.to_owned();
    }

    let address = word.trim_end_matches(['.', ',', ';', ':', '!', '?', ')', '*', '\r']);
    if (address.starts_with("https://") || address.starts_with("http://"))
        && address.bytes().all(|byte| byte.is_ascii_graphic() && !b"\\>".contains(&byte))
        && ["*", "/_", "__"].into_iter().any(|sign| address.contains(sign))
    {
        return format!("<{address}>{}", &word[address.len()..]);
    }

    let is_in_name = |bytes: &[u8]| matches!(bytes, [b'_', b'@' | b'.', b'a'..=b'z']);
    let is_name = word.contains("__") || word.as_bytes().windows(3).any(is_in_name);
    if is_name && !word.contains(['\\', '/']) {
        return word.replace('_', &format!("{ADDED_BACKSLASH}_"));
    }

    // No escape has a letter after its backslash, so the author of such a word has escaped nothing.
    let unpaired = word.replace(r"\\", "");
    let is_path = unpaired.split('\\').skip(1).any(|rest| rest.starts_with(char::is_alphanumeric));
    let mut protected = String::new();
    let mut is_product = false;
    for (at, c) in word.char_indices() {
        is_product = c == '*'
            && (is_product
                || word[..at].ends_with(|before: char| before.is_ascii_alphanumeric())
                    && starts_with_digit(word[at..].trim_start_matches('*')));
        if is_product || is_path && matches!(c, '\\' | '_') {
            protected.push_str(ADDED_BACKSLASH);
        }
        protected.push(c);
    }
    protected
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::content::messages::{markdown_to_html, markdown_to_text};
    use std::collections::BTreeMap;

    #[test]
    fn figures_show_as_typed_and_formatting_stays() {
        let cases: BTreeMap<String, Vec<String>> =
            serde_json::from_str(include_str!("literal_signs.json")).unwrap();

        for text in &cases["literal"] {
            assert_eq!(markdown_to_text(text), *text);
            let html = markdown_to_html(text);
            let formats = ["<em>", "<strong>", "<li>", "<blockquote>", "<pre>"];
            assert!(!formats.iter().any(|tag| html.contains(tag)), "{text}");
        }
        for text in &cases["nested"] {
            let to_figures = |text: &str| text.replace([' ', '\t', '\n'], "");
            assert_eq!(to_figures(&markdown_to_text(text)), to_figures(text));
        }
        for text in &cases["formatted"] {
            assert_eq!(protect_literal_signs(text), *text);
        }
        for text in &cases["code"] {
            assert_eq!(markdown_to_text(&format!("```\n{text}\n```")).trim_end(), *text);
        }
    }
}
