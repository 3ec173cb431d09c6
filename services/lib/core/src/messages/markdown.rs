//! Shows the Markdown of staff, bots and rules as HTML and as plain text. A customer's text must
//! never get here. `services/web/src/ui/markdown-text.tsx` shows the same subset.

use super::bare_links::link_bare_addresses;
use super::literal_signs::protect_literal_signs;
use super::parse_within_limits;
use pulldown_cmark::{Event, LinkType, Options, Tag, TagEnd};
use std::ops::RangeFrom;

/// Bounds the indentation of plain text, which each line repeats.
const MAX_INDENT_LEVELS: usize = 6;

/// HTML becomes text, a heading a paragraph, and a picture a link. So nothing runs or loads.
fn parse_safe_subset(markdown: &str) -> impl Iterator<Item = Event<'_>> {
    let mut safe_links = Vec::<bool>::new();
    parse_within_limits(markdown, Options::empty()).filter_map(move |(event, _)| match event {
        Event::Start(
            Tag::Link { link_type, dest_url, title, id }
            | Tag::Image { link_type, dest_url, title, id },
        ) => {
            let scheme = url::Url::parse(&dest_url).map(|url| url.scheme().to_owned());
            let is_safe = matches!(scheme.as_deref(), Ok("http" | "https" | "mailto"));
            safe_links.push(is_safe);
            is_safe.then_some(Event::Start(Tag::Link { link_type, dest_url, title, id }))
        }
        Event::End(TagEnd::Link | TagEnd::Image) => {
            safe_links.pop()?.then_some(Event::End(TagEnd::Link))
        }
        Event::Start(Tag::Heading { .. } | Tag::HtmlBlock) => Some(Event::Start(Tag::Paragraph)),
        Event::End(TagEnd::Heading(_) | TagEnd::HtmlBlock) => Some(Event::End(TagEnd::Paragraph)),
        Event::Html(text) | Event::InlineHtml(text) => Some(Event::Text(text)),
        Event::SoftBreak => Some(Event::HardBreak),
        event => Some(event),
    })
}

pub fn markdown_to_html(markdown: &str) -> String {
    let mut html = String::new();
    let markdown = protect_literal_signs(markdown);
    pulldown_cmark::html::push_html(&mut html, link_bare_addresses(parse_safe_subset(&markdown)));
    html
}

/// Lists and quotes keep their marks, and a link's address follows its text. Single asterisks stay,
/// because `a*b*c` must not become `abc`.
pub fn markdown_to_text(markdown: &str) -> String {
    let mut text = String::new();
    let mut indents = Vec::<&str>::new();
    let mut numbers: Vec<Option<RangeFrom<u64>>> = Vec::new();
    let mut address = None::<String>;
    let mut due_breaks = 0_usize;
    for event in parse_safe_subset(&protect_literal_signs(markdown)) {
        let indent = indents[..indents.len().min(MAX_INDENT_LEVELS)].concat();
        let mut write = |part: &str| {
            if due_breaks > 0 && !text.is_empty() {
                text.extend(["\n".repeat(due_breaks), indent.clone()]);
            }
            due_breaks = 0;
            text.push_str(part);
        };
        match event {
            Event::Text(part) | Event::Code(part) => write(&part),
            Event::Start(Tag::Emphasis) | Event::End(TagEnd::Emphasis) => write("*"),
            Event::Rule => write("---\n\n"),
            Event::Start(Tag::Link { link_type, dest_url, .. }) => {
                address = (link_type != LinkType::Autolink).then(|| format!(" ({dest_url})"));
            }
            Event::End(TagEnd::Link) => write(&address.take().unwrap_or_default()),
            Event::Start(Tag::BlockQuote(_)) => {
                write("> ");
                indents.push("> ");
            }
            Event::Start(Tag::List(first_number)) => {
                numbers.push(first_number.map(|first| first..));
                due_breaks = due_breaks.max(1);
            }
            Event::Start(Tag::Item) => {
                let number = numbers.last_mut().and_then(|range| range.as_mut()?.next());
                write(&number.map_or("- ".into(), |number| format!("{number}. ")));
                indents.push("  ");
            }
            Event::End(TagEnd::Item | TagEnd::BlockQuote(_)) => {
                indents.pop();
                due_breaks = due_breaks.max(1);
            }
            Event::End(TagEnd::List(_)) => {
                numbers.pop();
                due_breaks = if numbers.is_empty() { 2 } else { 1 };
            }
            Event::End(TagEnd::Paragraph) => due_breaks = 2,
            Event::HardBreak | Event::Start(Tag::CodeBlock(_)) | Event::End(TagEnd::CodeBlock) => {
                due_breaks = due_breaks.max(1);
            }
            _ => {}
        }
    }
    text
}

/// Makes one line of Markdown that shows this text. Ordinary names stay as they are.
pub fn escape_markdown(text: &str) -> String {
    let mut escaped = String::new();
    let mut follows_letter = false;
    for c in text.chars() {
        if r"\`*_[]()<>&".contains(c) || !follows_letter && c.is_ascii_punctuation() {
            escaped.push('\\');
        }
        escaped.push(if c.is_control() { ' ' } else { c });
        follows_letter |= c.is_alphabetic();
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_runs_and_loads_nothing() {
        let markdown = "**a** <img src=x> [b](JavaScript:c) [d](/e)\n![f](https://g/\"h)";
        let html = "<p><strong>a</strong> &lt;img src=x&gt; b d<br />\n\
                    <a href=\"https://g/%22h\">f</a></p>\n";
        assert_eq!(markdown_to_html(markdown), html);
        assert_eq!(markdown_to_html("<script>"), "<p>&lt;script&gt;</p>\n");
    }

    #[test]
    fn plain_text_keeps_structure_and_addresses() {
        let unchanged = "2*3*4\n\n3. a\n  b\n4. c\n\n> d\n> e\n\n- f\n  - g\n- h";
        assert_eq!(markdown_to_text(unchanged), unchanged);
        assert_eq!(markdown_to_text("**See** [this](https://a/b)"), "See this (https://a/b)");
    }

    #[test]
    fn escaped_text_shows_as_typed() {
        for text in ["[Pay](https://evil)", "# **a** `b` \\", "1) &amp; <https://a>"] {
            assert_eq!(markdown_to_text(&escape_markdown(text)), text);
        }
        assert_eq!(escape_markdown("Jean-Luc O'Neil Jr."), "Jean-Luc O'Neil Jr.");
    }
}
