//! Turns HTML into text with the same meaning. It keeps lines, the numbers of lists, the columns of
//! tables, struck-out words, the targets of links, and quotations.

use super::{HtmlTag, HtmlToken, read_visible_tokens};

/// Stands before and after struck-out words.
pub(crate) const STRUCK_MARK: &str = "~~";
const MAX_LIST_DEPTH: usize = 4;
/// A table with a taller cell only arranges the page.
const MAX_LINES_OF_CELL: usize = 3;
const MAX_SPANNED_COLUMNS: usize = 8;

struct TextLine {
    words: String,
    is_quoted: bool,
}

#[derive(Default)]
struct TextWriter {
    lines: Vec<TextLine>,
    line: String,
    quotation_depth: usize,
    /// The open lists, each with its next number if it has numbers.
    lists: Vec<Option<u32>>,
    /// The bullet or number that waits for the first words of its item.
    item_mark: String,
    is_preformatted: bool,
    /// The target of the open link.
    link_target: Option<String>,
    /// The first line of each cell in the open row.
    cell_starts: Vec<usize>,
    /// A row of the open table has had words in several cells.
    has_columns: bool,
    /// The element that strikes out, and how many elements of its name are open from it on.
    struck_by: Option<(String, usize)>,
    has_open_struck_mark: bool,
}

pub fn html_to_text(html: &str) -> String {
    tokens_to_text(read_visible_tokens(html))
}

pub(crate) fn tokens_to_text(tokens: impl Iterator<Item = HtmlToken>) -> String {
    let mut writer = TextWriter::default();
    for token in tokens {
        match token {
            HtmlToken::Text(words) => writer.write_words(&words),
            HtmlToken::Tag(tag) => writer.write_tag(&tag),
        }
    }
    writer.end_block();
    writer.end_row();

    let mut text = String::new();
    for TextLine { words, is_quoted } in writer.lines {
        if !words.is_empty() || !text.ends_with("\n\n") {
            text.extend([if is_quoted { "> " } else { "" }, words.as_str(), "\n"]);
        }
    }
    text
}

impl TextWriter {
    fn write_words(&mut self, words: &str) {
        for c in words.chars() {
            if self.is_preformatted && c == '\n' {
                self.end_line();
            } else if self.is_preformatted || !c.is_whitespace() {
                self.line.push_str(&std::mem::take(&mut self.item_mark));
                if self.struck_by.is_some() && !self.has_open_struck_mark {
                    self.line.push_str(STRUCK_MARK);
                    self.has_open_struck_mark = true;
                }
                self.line.push(c);
            } else if !self.line.is_empty() && !self.line.ends_with(' ') {
                self.line.push(' ');
            }
        }
    }

    fn write_tag(&mut self, tag: &HtmlTag) {
        self.follow_striking(tag);
        if tag.is_block() {
            self.end_block();
        }

        match (tag.name.as_str(), tag.is_closing) {
            ("br", _) => self.end_line(),
            ("a", false) => self.link_target = tag.web_target(),
            ("a", true) => self.end_link(),
            ("img", false) if !tag.attribute("alt").is_empty() => {
                self.write_words(&format!("[{}]", tag.attribute("alt")));
            }
            // 19<sup>99</sup> must not become 1999.
            ("sup", false) if self.line.ends_with(|c: char| c.is_ascii_digit()) => {
                self.line.push('^')
            }
            ("blockquote", false) => self.quotation_depth += 1,
            ("blockquote", true) => self.quotation_depth = self.quotation_depth.saturating_sub(1),
            ("pre", _) => self.is_preformatted = !tag.is_closing,
            ("input", false) if matches!(tag.attribute("type"), "checkbox" | "radio") => {
                self.write_words(if tag.attributes.contains_key("checked") {
                    "[x]"
                } else {
                    "[ ]"
                });
            }
            // A bullet is better than a wrong number.
            ("ol", false)
                if tag.attributes.contains_key("reversed")
                    || !matches!(tag.attribute("type"), "" | "1") =>
            {
                self.lists.push(None)
            }
            ("ol", false) => self.lists.push(Some(tag.attribute("start").parse().unwrap_or(1))),
            ("ul", false) => self.lists.push(None),
            ("ol" | "ul", true) => self.lists.truncate(self.lists.len().saturating_sub(1)),
            ("li", false) => self.begin_item(tag.attribute("value").parse().ok()),
            ("td" | "th", false) => {
                let columns = tag.attribute("colspan").parse().unwrap_or(1_usize);
                let columns = columns.clamp(1, MAX_SPANNED_COLUMNS);
                self.cell_starts.extend(std::iter::repeat_n(self.lines.len(), columns));
            }
            ("tr", _) => self.end_row(),
            ("table", _) => {
                self.end_row();
                self.has_columns = false;
            }
            _ => {}
        }
    }

    fn follow_striking(&mut self, tag: &HtmlTag) {
        if let Some((name, depth)) = &mut self.struck_by {
            // These elements need no closing tag.
            let ended_by = match name.as_str() {
                "td" | "th" => "td th tr table",
                "tr" => "tr table",
                "li" => "li ol ul",
                "p" => "p div td table",
                _ => "",
            };
            if tag.name == *name {
                *depth = if tag.is_closing { *depth - 1 } else { *depth + 1 };
            }
            if *depth > 0 && !tag.is_one_of(ended_by) {
                return;
            }
            self.close_struck_mark();
        }

        let has_line = tag.attribute("style").to_ascii_lowercase().contains("line-through");
        let strikes = (has_line || tag.is_strike_element()) && !tag.is_closing && !tag.is_void();
        self.struck_by = strikes.then(|| (tag.name.clone(), 1));
    }

    fn close_struck_mark(&mut self) {
        if std::mem::take(&mut self.has_open_struck_mark) {
            self.line.insert_str(self.line.trim_end().len(), STRUCK_MARK);
        }
    }

    fn begin_item(&mut self, own_number: Option<u32>) {
        let indent = "  ".repeat(self.lists.len().clamp(1, MAX_LIST_DEPTH) - 1);
        self.item_mark = match self.lists.last_mut() {
            Some(Some(next)) => {
                let number = own_number.unwrap_or(*next);
                *next = number.saturating_add(1);
                format!("{indent}{number}. ")
            }
            _ => format!("{indent}- "),
        };
    }

    fn end_link(&mut self) {
        if let Some(target) = self.link_target.take()
            && !self.line.trim_end_matches([' ', '/']).ends_with(target.trim_end_matches('/'))
        {
            self.line.extend([" <", target.as_str(), ">"]);
        }
    }

    /// Joins the cells to one line, in which an empty cell keeps its column.
    fn end_row(&mut self) {
        let starts = std::mem::take(&mut self.cell_starts);
        let ends = starts.iter().skip(1).copied().chain([self.lines.len()]);
        let cells = Vec::from_iter(starts.iter().zip(ends).map(|(start, end)| {
            let lines = self.lines[*start..end].iter().map(|line| line.words.as_str());
            Vec::from_iter(lines.filter(|words| !words.is_empty()))
        }));

        let filled_count = cells.iter().filter(|cell| !cell.is_empty()).count();
        let is_data = filled_count > 1 || filled_count == 1 && self.has_columns;
        if !is_data || cells.iter().any(|cell| cell.len() > MAX_LINES_OF_CELL) {
            return;
        }

        let row = Vec::from_iter(cells.iter().map(|cell| cell.join(" "))).join(" | ");
        self.lines.truncate(starts[0]);
        self.line.push_str(row.trim());
        self.end_line();
        self.has_columns = true;
    }

    fn end_block(&mut self) {
        if !self.line.is_empty() {
            self.end_line();
        }
    }

    fn end_line(&mut self) {
        self.close_struck_mark();
        let mut words = std::mem::take(&mut self.line);
        // The separator of a signature ends with a space.
        if words != "-- " {
            words.truncate(words.trim_end().len());
        }
        self.lines.push(TextLine { words, is_quoted: self.quotation_depth > 0 });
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

    #[test]
    fn figures_keep_their_meaning() {
        for (html, text) in [
            ("<h5>Order 12</h5><h5>34 items</h5>", "Order 12\n34 items"),
            (
                "<img alt=\"a > b\"> <A HREF=https://a.example>c</A>",
                "[a > b] c <https://a.example>",
            ),
            ("<ol start=3><li>a<li value=17>b</ol>19<sup>99</sup>", "3. a\n17. b\n19^99"),
            (
                "<table><tr><td><p>Cup</p><td>&nbsp;<td>2<tr><td><td>5<td></table>",
                "Cup |  | 2\n| 5 |",
            ),
            ("<table><tr><td></td><td>Hello<br>Ada</td></tr></table>", "Hello\nAda"),
            ("<style>p{}b.old{text-decoration:line-through}</style><b class=old>1</b>2", "~~1~~2"),
            ("12<span style='display: block'>34</span>", "12\n34"),
            ("<ol type=a><li><input type=checkbox checked> Cup</ol>", "- [x] Cup"),
            ("<del>12 </del>9", "~~12~~ 9"),
            (
                "<tr style='text-decoration:line-through'><td>Cup<td>2<tr><td>Pot<td>1",
                "~~Cup~~ | ~~2~~\nPot | 1",
            ),
        ] {
            assert_eq!(html_to_text(html).trim_end(), text);
        }
    }
}
