//! Parses the Markdown of messages and articles. The library's time grows with the square of some
//! texts, so these must never reach it: one of them would hold up a thread that carries chats.

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use std::ops::Range;

const MAX_NESTING_STEPS_PER_BYTE: usize = 16;
const MAX_LINES_OF_LINK_TITLE: usize = 300;

/// Each event comes with its place. A costly text is one block of HTML, which callers show as text.
pub fn parse_within_limits(
    markdown: &str,
    options: Options,
) -> impl Iterator<Item = (Event<'_>, Range<usize>)> {
    let is_costly = is_nested_too_deeply(markdown) || may_have_endless_link_title(markdown);
    let block = is_costly.then(|| {
        [Event::Start(Tag::HtmlBlock), Event::Html(markdown.into()), Event::End(TagEnd::HtmlBlock)]
    });
    let unparsed = block.into_iter().flatten().map(move |event| (event, 0..markdown.len()));
    let parser = Parser::new_ext(if is_costly { "" } else { markdown }, options);
    parser.into_offset_iter().chain(unparsed)
}

fn split_lines(markdown: &str) -> impl Iterator<Item = &str> {
    markdown.lines().flat_map(|line| line.split('\r'))
}

/// For each line, the library may visit all open lists and quotes.
fn is_nested_too_deeply(markdown: &str) -> bool {
    let estimate_depth = |line: &str| {
        let marks = line.bytes().take_while(|byte| b" \t>-+*.)0123456789".contains(byte));
        marks.filter(|byte| b" \t>".contains(byte)).count()
    };
    let depth = split_lines(markdown).map(estimate_depth).max().unwrap_or(0);
    depth * split_lines(markdown).count() > MAX_NESTING_STEPS_PER_BYTE * markdown.len()
}

/// For each line of the title in `[a](b "title`, the library visits the whole title so far.
fn may_have_endless_link_title(markdown: &str) -> bool {
    let is_plain = |c: char| c > ' ' && !"()<\\".contains(c);
    let may_have_title = |target: &str| !target.trim_start_matches(is_plain).starts_with(')');
    let mut title_lines = 0;
    split_lines(markdown).any(|line| {
        if line.trim_matches([' ', '\t']).is_empty() {
            title_lines = 0;
        } else if title_lines > 0 || line.split("](").skip(1).any(may_have_title) {
            title_lines += 1;
        }
        title_lines > MAX_LINES_OF_LINK_TITLE
    })
}

#[cfg(test)]
mod tests {

    use crate::content::messages::markdown_to_html;

    #[test]
    fn only_costly_markdown_shows_as_typed() {
        for (start, line, is_costly) in [
            ("- ".repeat(500), "a\n", true),
            ("1. > ".repeat(500), "a\r", true),
            ("[a](b \"".to_owned(), "a\r\n", true),
            ("- ".repeat(10), "a\n", false),
            ("[a](b \"c\")\n\n".to_owned(), "- [a](b)\n", false),
        ] {
            let markdown = format!("**bold**\n\n{start}{}", line.repeat(500));
            let html = markdown_to_html(&markdown);
            assert_eq!(html.starts_with("<p>**bold**"), is_costly, "{line:?}");
        }
    }
}
