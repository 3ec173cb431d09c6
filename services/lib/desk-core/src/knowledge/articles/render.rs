//! Shows the Markdown of articles as HTML and as plain text. The HTML never runs a script, and never
//! loads anything from another server.

use crate::shared::html::{HtmlToken, STRUCK_MARK, read_tokens, tokens_to_text};
use frontdesk_conversation::content::messages::parser::parse_within_limits;
use frontdesk_core::shortened::Shortened;
use pulldown_cmark::{Alignment, Event, HeadingLevel, LinkType, Options, Parser, Tag, TagEnd};
use std::collections::BTreeMap;
use url::Url;

const MAX_TABLE_CELLS: usize = 100_000;
const MAX_TABLE_CELLS_PER_BYTE: usize = 8;
/// Anybody can ask for a page with 50 first paragraphs, so their cost must not grow with the articles.
const LAST_START_OF_FIRST_PARAGRAPH: usize = 4_000;

pub(super) fn choose_options(markdown: &str) -> Options {
    let mut options = Options::ENABLE_STRIKETHROUGH;
    // The parser fills up short rows, so 100 KB of tables could have millions of cells.
    let lines = || markdown.split(['\n', '\r']);
    let columns = lines().map(|line| line.matches('|').count()).max().unwrap_or(0);
    let max_cells = MAX_TABLE_CELLS.min(MAX_TABLE_CELLS_PER_BYTE * markdown.len());
    options.set(Options::ENABLE_TABLES, columns * lines().count() <= max_cells);
    // This option would also swallow the end of a heading such as `GET /orders/{id}`.
    options.set(Options::ENABLE_HEADING_ATTRIBUTES, markdown.contains("{#"));
    options
}

/// `resolve` completes relative addresses: the path of a picture, or the slug of another article.
pub fn render_article(markdown: &str, resolve: impl Fn(&str) -> String) -> String {
    let mut link_ends = Vec::new();
    let safe_events = parse_without_html(markdown).filter_map(|event| match event {
        Event::Start(tag @ (Tag::Link { .. } | Tag::Image { .. })) => {
            let safe = make_link_safe(tag, &resolve);
            link_ends.push(safe.as_ref().map(Tag::to_end));
            safe.map(Event::Start)
        }
        Event::End(TagEnd::Link | TagEnd::Image) => link_ends.pop()?.map(Event::End),
        // An alignment would be an inline style, which the content security policy rejects.
        Event::Start(Tag::Table(columns)) => {
            Some(Event::Start(Tag::Table(vec![Alignment::None; columns.len()])))
        }
        event => Some(event),
    });

    let mut events: Vec<Event<'_>> = safe_events.collect();
    rewrite_headings(&mut events);
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    // These scroll sideways, also by keyboard.
    html.replace("<pre>", "<pre tabindex=\"0\">").replace("<table>", "<table tabindex=\"0\">")
}

/// The words without markup, addresses and struck-out parts. Each block is a line.
pub fn article_plain_text(markdown: &str) -> String {
    let mut text = String::new();
    let mut struck_depth = 0;
    for event in parse_without_html(markdown) {
        match event {
            Event::Start(Tag::Strikethrough) => struck_depth += 1,
            Event::End(TagEnd::Strikethrough) => struck_depth -= 1,
            _ if struck_depth > 0 => {}
            Event::Text(part) | Event::Code(part) => text.push_str(&part),
            Event::SoftBreak | Event::End(TagEnd::TableCell) => text.push(' '),
            Event::End(TagEnd::Emphasis | TagEnd::Strong | TagEnd::Link) => {}
            Event::End(_) | Event::Start(Tag::List(_)) | Event::HardBreak
                if !text.ends_with('\n') =>
            {
                text.push('\n');
            }
            _ => {}
        }
    }
    text.trim().to_owned()
}

/// The addresses of all links and pictures, as written. It must miss none, so it has no limits.
pub fn find_addresses(markdown: &str) -> Vec<String> {
    let parser = Parser::new_ext(markdown, choose_options(markdown));
    let addresses = parser.filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => Some(dest_url),
        _ => None,
    });
    addresses.map(|address| address.to_string()).collect()
}

/// The anchor that GitHub gives a heading. It keeps the letters of all scripts.
pub fn slugify(text: &str) -> String {
    let mut slug = text.trim().to_lowercase().replace(' ', "-");
    slug.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
    slug
}

/// A paragraph that ends with a colon includes the list that it announces, if both fit.
pub(super) fn first_paragraph(markdown: &str, max_bytes: usize) -> Option<&str> {
    // A paragraph that this cuts is too long anyway.
    let end =
        Shortened::to_bytes(markdown, LAST_START_OF_FIRST_PARAGRAPH + 2 * max_bytes).sample().len();
    let mut events = parse_within_limits(&markdown[..end], choose_options(&markdown[..end]));
    let (_, range) = events.find(|(event, range)| {
        let is_prose = |text: &str| !text.trim().starts_with("![") && !text.contains("<!--");
        *event == Event::Start(Tag::Paragraph)
            && range.start <= LAST_START_OF_FIRST_PARAGRAPH
            && is_prose(&markdown[range.clone()])
    })?;
    let text = markdown[range.clone()].trim();
    let mut rest = events.skip_while(|(event, _)| *event != Event::End(TagEnd::Paragraph));
    if text.ends_with([':', '：'])
        && let Some((Event::Start(Tag::List(_)), list)) = rest.nth(1)
        && let Some(both) = markdown.get(range.start..list.end)
        && both.len() <= max_bytes
        && !both.contains("<!--")
        && !both.contains("![")
    {
        return Some(both.trim());
    }
    (text.len() <= max_bytes).then_some(text)
}

/// HTML becomes text, so a mistake here cannot let it through.
fn parse_without_html(markdown: &str) -> impl Iterator<Item = Event<'_>> {
    let mut link_target = None;
    parse_within_limits(markdown, choose_options(markdown)).flat_map(move |(event, range)| {
        let (first, text) = match event {
            Event::Start(Tag::HtmlBlock) => {
                let text = tokens_to_text(read_article_tokens(&drop_comments(&markdown[range])));
                (Some(Event::Start(Tag::Paragraph)), text.trim().to_owned())
            }
            Event::Html(_) => (None, String::new()),
            Event::End(TagEnd::HtmlBlock) => (Some(Event::End(TagEnd::Paragraph)), String::new()),
            Event::InlineHtml(tag) => (None, inline_tag_to_text(&tag, &mut link_target)),
            event => (Some(event), String::new()),
        };

        let mut lines = Vec::new();
        for line in text.split_inclusive('\n') {
            lines.push(Event::Text(line.trim_end_matches('\n').to_owned().into()));
            lines.extend(line.ends_with('\n').then_some(Event::HardBreak));
        }
        first.into_iter().chain(lines)
    })
}

/// Unknown tags show as typed, such as `<your name>`.
fn read_article_tokens(html: &str) -> impl Iterator<Item = HtmlToken> {
    read_tokens(html).map(move |token| match token {
        HtmlToken::Tag(tag) if !tag.is_text_element() => {
            HtmlToken::Text(html.get(tag.source_range).unwrap_or_default().to_owned())
        }
        token => token,
    })
}

/// `link_target` keeps the address of a link until its closing tag.
fn inline_tag_to_text(html: &str, link_target: &mut Option<String>) -> String {
    let Some(HtmlToken::Tag(tag)) = read_tokens(html).next() else { return drop_comments(html) };
    match tag.name.as_str() {
        "br" => "\n".into(),
        "img" => tag.attribute("alt").into(),
        "a" => {
            let ended = std::mem::replace(link_target, tag.web_target());
            ended.map(|target| format!(" <{target}>")).unwrap_or_default()
        }
        // In a sentence, these are placeholders.
        "address" | "article" | "header" | "section" => html.into(),
        _ if tag.is_strike_element() => STRUCK_MARK.into(),
        _ if tag.is_block() => " ".into(),
        _ if tag.is_text_element() => String::new(),
        _ => html.into(),
    }
}

/// Also drops those that a parser would take for code or for a part of a tag.
pub fn drop_comments(mut markdown: &str) -> String {
    let mut text = String::new();
    while let Some((before, comment)) = markdown.split_once("<!--") {
        text.push_str(before);
        markdown = comment.split_once("-->").map_or("", |(_, rest)| rest);
    }
    text + markdown
}

/// A picture of another server becomes a link. `None` leaves only the link's text.
fn make_link_safe<'a>(tag: Tag<'a>, resolve: &impl Fn(&str) -> String) -> Option<Tag<'a>> {
    let is_picture = matches!(tag, Tag::Image { .. });
    let (Tag::Link { link_type, mut dest_url, title, id }
    | Tag::Image { link_type, mut dest_url, title, id }) = tag
    else {
        return None;
    };

    // This parser reads an address as browsers do, also with tabs or backslashes.
    let base = Url::parse("https://relative.invalid").ok()?;
    let is_relative =
        Url::parse(&dest_url).is_err() && base.join(&dest_url).ok()?.host() == base.host();
    if is_relative && link_type != LinkType::Email && !dest_url.starts_with('#') {
        dest_url = resolve(&dest_url).into();
    }

    match base.join(&dest_url).ok()?.scheme() {
        "http" | "https" if is_picture && is_relative => {
            Some(Tag::Image { link_type, dest_url, title, id })
        }
        "http" | "https" | "mailto" | "tel" => Some(Tag::Link { link_type, dest_url, title, id }),
        _ => None,
    }
}

/// Counts how often each anchor of a page has been used.
#[derive(Default)]
pub(super) struct HeadingAnchors(BTreeMap<String, u32>);

impl HeadingAnchors {
    /// A chosen id keeps its spelling, because links from other pages name it.
    pub(super) fn name_next(&mut self, chosen_id: Option<&str>, words: &str) -> String {
        let is_unsafe = |c: char| !c.is_alphanumeric() && !"-_.:%".contains(c);
        let name = chosen_id.map_or_else(|| slugify(words), |id| id.replace(is_unsafe, ""));
        let earlier = *self.0.entry(name.clone()).and_modify(|n| *n += 1).or_default();
        if earlier == 0 { name } else { format!("{name}-{earlier}") }
    }
}

/// Gives each heading an anchor and no other attribute. The first level belongs to the title.
fn rewrite_headings(events: &mut [Event<'_>]) {
    let mut anchors = HeadingAnchors::default();
    let mut start = 0;
    let mut words = String::new();
    let mut chosen_id = None;
    for place in 0..events.len() {
        match &events[place] {
            Event::Start(Tag::Heading { id, .. }) => {
                (start, words, chosen_id) = (place, String::new(), id.clone());
            }
            Event::Text(part) | Event::Code(part) => words.push_str(part),
            Event::End(TagEnd::Heading(level)) => {
                let level = HeadingLevel::H2.max(*level);
                let id = Some(anchors.name_next(chosen_id.as_deref(), &words).into());
                let classes = Vec::new();
                let attrs = Vec::new();
                events[start] = Event::Start(Tag::Heading { level, id, classes, attrs });
                events[place] = Event::End(TagEnd::Heading(level));
            }
            _ => {}
        }
    }
}
