//! Shows the Markdown of staff, bots and rules as HTML and as plain text. A customer's text must
//! never get here. `services/web/src/ui/text/markdown-text.tsx` shows the same subset.
//!
//! The subset has emphasis, code, links, lists and quotes. A sign disappears only if it makes one
//! of these, or if it is a backslash that escapes another sign. All else shows as it was typed.

use super::bare_links::link_bare_addresses;
use super::lines::is_line_break;
use super::literal_signs::{ADDED_BACKSLASH, ADDED_MARK, protect_literal_signs};
use super::parse_within_limits;
use super::unused_syntax::{GUARD, guard_unused_syntax};
use pulldown_cmark::{CodeBlockKind, CowStr, Event, LinkType, Options, Tag, TagEnd};
use std::ops::RangeFrom;

/// Bounds the indentation of plain text, which each line repeats.
const MAX_INDENT_LEVELS: usize = 6;

fn without_guards(text: &str) -> CowStr<'static> {
    text.replace([GUARD, ADDED_MARK], "").into()
}

/// For a part in which the parser has not read any backslash as an escape, such as code.
fn as_typed(text: &str) -> CowStr<'static> {
    without_guards(&text.replace(ADDED_BACKSLASH, ""))
}

fn is_safe_address(address: &str) -> bool {
    url::Url::parse(address).is_ok_and(|url| matches!(url.scheme(), "http" | "https" | "mailto"))
}

/// HTML and unsafe links become text, and a picture becomes a link. So nothing runs or loads.
fn parse_safe_subset(markdown: &str) -> Vec<Event<'static>> {
    let source = guard_unused_syntax(&protect_literal_signs(markdown));
    let mut parsed = parse_within_limits(&source, Options::empty());
    let mut events = Vec::new();
    let mut titles = Vec::new();
    let mut is_in_code_block = false;
    while let Some((event, range)) = parsed.next() {
        is_in_code_block = match event {
            Event::Start(Tag::CodeBlock(_)) => true,
            Event::End(TagEnd::CodeBlock) => false,
            _ => is_in_code_block,
        };
        match event {
            Event::Start(
                Tag::Link { link_type, dest_url, title, .. }
                | Tag::Image { link_type, dest_url, title, .. },
            ) => {
                let typed = &source[range];
                let dest_url = without_guards(&dest_url);
                let has_label = !typed.trim_start_matches('!').starts_with("[]");
                if has_label && is_safe_address(&dest_url) {
                    titles.push(without_guards(&title));
                    let link = Tag::Link { link_type, dest_url, title: "".into(), id: "".into() };
                    events.push(Event::Start(link));
                } else {
                    events.push(Event::Text(as_typed(typed)));
                    skip_element(parsed.by_ref().map(|(inner, _)| inner));
                }
            }
            Event::End(TagEnd::Link | TagEnd::Image) => {
                events.push(Event::End(TagEnd::Link));
                let title = titles.pop().filter(|title| !title.is_empty());
                events.extend(title.map(|title| Event::Text(format!(" \"{title}\"").into())));
            }
            // People begin their code on the line of the fence, where Markdown expects a language.
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(words))) if !words.is_empty() => {
                events.push(Event::Start(Tag::CodeBlock(CodeBlockKind::Indented)));
                events.push(Event::Text(without_guards(&format!("{words}\n"))));
            }
            Event::Start(Tag::Heading { .. } | Tag::HtmlBlock) => {
                events.push(Event::Start(Tag::Paragraph));
            }
            Event::End(TagEnd::Heading(_) | TagEnd::HtmlBlock) => {
                events.push(Event::End(TagEnd::Paragraph));
            }
            Event::Text(text) if !is_in_code_block => {
                events.push(Event::Text(without_guards(&text)));
            }
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                events.push(Event::Text(as_typed(&text)));
            }
            Event::Code(code) => events.push(Event::Code(as_typed(&code))),
            Event::SoftBreak => events.push(Event::HardBreak),
            event => events.push(event.into_static()),
        }
    }

    // A message of nothing but marks, such as `>`, would be empty.
    let has_words = events.iter().any(
        |event| matches!(event, Event::Text(text) | Event::Code(text) if !text.trim().is_empty()),
    );
    if has_words || markdown.trim().is_empty() {
        return events;
    }
    let typed = Event::Text(without_guards(markdown));
    vec![Event::Start(Tag::Paragraph), typed, Event::End(TagEnd::Paragraph)]
}

/// Reads up to the end of the element that has just begun.
fn skip_element<'a>(events: impl Iterator<Item = Event<'a>>) {
    let mut depth = 0_usize;
    for event in events {
        match event {
            Event::Start(_) => depth += 1,
            Event::End(_) if depth == 0 => return,
            Event::End(_) => depth -= 1,
            _ => {}
        }
    }
}

pub fn markdown_to_html(markdown: &str) -> String {
    let mut html = String::new();
    let events = link_bare_addresses(parse_safe_subset(markdown).into_iter());
    pulldown_cmark::html::push_html(&mut html, events);
    html
}

/// Lists and quotes keep their marks, and a link's address follows its text. Single asterisks stay,
/// because `a*b*c` must not become `abc`.
pub fn markdown_to_text(markdown: &str) -> String {
    let mut text = String::new();
    let mut indents = Vec::<&str>::new();
    let mut numbers: Vec<Option<RangeFrom<u64>>> = Vec::new();
    let mut addresses = Vec::<String>::new();
    let mut due_breaks = 0_usize;
    for event in parse_safe_subset(markdown) {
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
            Event::Start(Tag::Link { link_type, dest_url, .. }) => {
                let address = (link_type != LinkType::Autolink).then(|| format!(" ({dest_url})"));
                addresses.push(address.unwrap_or_default());
            }
            Event::End(TagEnd::Link) => write(&addresses.pop().unwrap_or_default()),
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
        escaped.push(if c.is_control() || is_line_break(c) { ' ' } else { c });
        follows_letter |= c.is_alphabetic();
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Each is typed at the start of a line, after the mark of a list or a quote, or inside a line.
    const PIECES: [&str; 33] = [
        "\n", "\n", "\n\n", " ", " ", "    ", "a", "好", "5", "#", "# ", "+ ", "- ", "* ", "> ",
        ">", "---", "===", "~~~", "```", "`", "**", "1) ", "[", "]", "[a]: b", "[a](b)", "(", ")",
        "&amp;", "&#35;", "<", "<b>",
    ];

    /// Leaves out the signs that may stand for formatting which is shown.
    fn typed_characters(text: &str) -> String {
        text.replace(|c: char| c.is_whitespace() || "*`>-".contains(c), "")
    }

    fn text_of_html(html: &str) -> String {
        let texts = html.split('<').map(|part| part.split_once('>').map_or(part, |(_, text)| text));
        String::from_iter(texts).replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
    }

    proptest! {
        #[test]
        fn formatting_drops_no_typed_character(
            pieces in prop::collection::vec(prop::sample::select(PIECES.to_vec()), 1..12)
        ) {
            let typed = pieces.concat();

            for shown in [markdown_to_text(&typed), text_of_html(&markdown_to_html(&typed))] {
                prop_assert_eq!(typed_characters(&shown), typed_characters(&typed), "{:?}", typed);
            }
            prop_assert_eq!(markdown_to_text(&typed).trim().is_empty(), typed.trim().is_empty());
        }
    }

    #[test]
    fn code_shows_no_backslash_that_was_not_typed() {
        for (markdown, text) in [
            ("``2*3``", "2*3"),
            ("`a\nb 2*3`", "a b 2*3"),
            ("> a\n>\n>     2*3 a__b", "> a\n\n> 2*3 a__b"),
            ("[a 2*3 b](c)", "[a 2*3 b](c)"),
            ("`2\\*3`", "2\\*3"),
        ] {
            assert_eq!(markdown_to_text(markdown).trim_end(), text);
        }
    }

    #[test]
    fn title_of_a_link_and_first_line_of_code_are_shown() {
        for (markdown, text) in [
            ("[a](https://b/ \"c\")", "a (https://b/) \"c\""),
            ("Thanks![a](https://b/)", "Thanks!a (https://b/)"),
            ("```error 7\nin line 2\n```", "error 7\nin line 2\n"),
        ] {
            assert_eq!(markdown_to_text(markdown), text);
        }
    }

    #[test]
    fn html_runs_and_loads_nothing() {
        let markdown = "**a** <img src=x> [b](JavaScript:c) [d](/e)\n![f](https://g/\"h)";
        let html = "<p><strong>a</strong> &lt;img src=x&gt; [b](JavaScript:c) [d](/e)<br />\n\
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
