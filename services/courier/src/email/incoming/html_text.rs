//! Turns the HTML of a mail into text, in one pass. Unlike the converter of `mail-parser`, it keeps
//! the lines of `<div>`, the numbers of lists, code, the targets of links, and quotations.

use mail_parser::decoders::html::add_html_token;

const HIDDEN_ELEMENTS: [&str; 4] = ["style", "script", "title", "template"];
const BLOCK_ELEMENTS: [&str; 12] =
    ["div", "p", "li", "tr", "table", "hr", "pre", "h1", "h2", "h3", "h4", "blockquote"];
const MAX_ENTITY_BYTES: usize = 12;
const MAX_LIST_DEPTH: usize = 4;

#[derive(Default)]
struct TextWriter {
    text: String,
    line: String,
    quotation_depth: usize,
    /// The open lists, each with its last number if it has numbers.
    lists: Vec<Option<u32>>,
    /// The bullet or number that waits for the first words of its item.
    item_mark: String,
    is_preformatted: bool,
    /// The target of the open link.
    link_target: Option<String>,
}

pub(super) fn html_to_text(html: &str) -> String {
    // Has the same byte positions as `html`.
    let lower_case = html.to_ascii_lowercase();
    let find_end = |from: usize, end: &str| {
        lower_case[from..].find(end).map_or(html.len(), |at| from + at + end.len())
    };
    let mut writer = TextWriter::default();
    let mut at = 0;
    while let Some(tag_at) = html[at..].find('<').map(|offset| at + offset) {
        writer.write_words(&html[at..tag_at]);
        let after_bracket = &lower_case[tag_at + 1..];
        if !after_bracket.starts_with(|c: char| c.is_ascii_alphabetic() || "/!?".contains(c)) {
            writer.write_words("<");
            at = tag_at + 1;
            continue;
        }
        at = find_end(tag_at, if after_bracket.starts_with("!--") { "-->" } else { ">" });

        let tag = &lower_case[tag_at + 1..at];
        let mut words = tag.trim_start_matches('/').split(|c: char| !c.is_ascii_alphanumeric());
        let name = words.next().unwrap_or_default();
        let is_closing = tag.starts_with('/');
        match name {
            _ if HIDDEN_ELEMENTS.contains(&name) && !is_closing => {
                at = find_end(find_end(at, &format!("</{name}")), ">");
            }
            "a" if is_closing => writer.end_link(),
            "a" => writer.link_target = find_link_target(&html[tag_at..at]),
            _ => writer.write_tag(name, is_closing),
        }
    }

    writer.write_words(&html[at..]);
    writer.end_line();
    writer.text
}

fn find_link_target(tag: &str) -> Option<String> {
    let (_, value) = tag.split_once("href=")?;
    let target = value.trim_start_matches(['"', '\'']).split(['"', '\'', ' ', '>']).next()?;
    target.starts_with("http").then(|| decode_entities(target))
}

fn decode_entities(text: &str) -> String {
    let mut decoded = String::new();
    let mut rest = text;
    while let Some(at) = rest.find('&') {
        decoded.push_str(&rest[..at]);
        rest = &rest[at..];
        let end = rest.bytes().take(MAX_ENTITY_BYTES).position(|b| b == b';').map_or(1, |e| e + 1);
        add_html_token(&mut decoded, &rest.as_bytes()[..end], false);
        rest = &rest[end..];
    }
    decoded + rest
}

impl TextWriter {
    fn write_words(&mut self, html: &str) {
        for c in decode_entities(html).chars() {
            if self.is_preformatted && c == '\n' {
                self.end_line();
            } else if self.is_preformatted || !c.is_whitespace() {
                self.line.push_str(&std::mem::take(&mut self.item_mark));
                self.line.push(c);
            } else if !self.line.is_empty() && !self.line.ends_with(' ') {
                self.line.push(' ');
            }
        }
    }

    fn write_tag(&mut self, name: &str, is_closing: bool) {
        if name == "br" || BLOCK_ELEMENTS.contains(&name) && !self.line.is_empty() {
            self.end_line();
        }
        match (name, is_closing) {
            ("blockquote", false) => self.quotation_depth += 1,
            ("blockquote", true) => self.quotation_depth = self.quotation_depth.saturating_sub(1),
            ("pre", _) => self.is_preformatted = !is_closing,
            ("ol" | "ul", false) => self.lists.push((name == "ol").then_some(0)),
            ("ol" | "ul", true) => self.lists.truncate(self.lists.len().saturating_sub(1)),
            ("li", false) => self.begin_item(),
            ("td" | "th", true) => self.write_words(" "),
            _ => {}
        }
    }

    fn begin_item(&mut self) {
        let indent = "  ".repeat(self.lists.len().clamp(1, MAX_LIST_DEPTH) - 1);
        self.item_mark = match self.lists.last_mut() {
            Some(Some(number)) => {
                *number += 1;
                format!("{indent}{number}. ")
            }
            _ => format!("{indent}- "),
        };
    }

    fn end_link(&mut self) {
        if let Some(target) = self.link_target.take()
            && !self.line.trim_end().ends_with(target.trim_end_matches('/'))
        {
            self.line.extend([" <", target.as_str(), ">"]);
        }
    }

    fn end_line(&mut self) {
        let line = std::mem::take(&mut self.line);
        // The separator of a signature ends with a space.
        let line = if line == "-- " { line.as_str() } else { line.trim_end() };
        if !line.is_empty() || !self.text.ends_with("\n\n") {
            let prefix = if self.quotation_depth > 0 { "> " } else { "" };
            self.text.extend([prefix, line, "\n"]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_links_and_quotations_are_kept() {
        let html = "<html><head><title>x</title><STYLE>p>b{}</style></head><!-- <b> -->\
            <div>Gr&ouml;&szlig;e\n  42 &amp; 1 < 2</div><div><br></div><ul><li>one</li></ul>\
            <a href=\"https://a.example/?a=1&amp;b\">here</a><blockquote><p>Hi</p></blockquote>ä<i";
        let expected = "Größe 42 & 1 < 2\n\n- one\nhere <https://a.example/?a=1&b>\n> Hi\nä\n";
        assert_eq!(html_to_text(html), expected);
    }
}
