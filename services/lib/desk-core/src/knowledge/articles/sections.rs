//! Cuts an article into sections that fit into a chat message. A section never contains a comment,
//! or a link that works only on the article's page.

use super::render::{HeadingAnchors, choose_options, drop_comments};
use super::{Article, ArticleText, MAX_ANSWER_BYTES};
use frontdesk_conversation::content::messages::escape_markdown;
use frontdesk_conversation::content::messages::parser::parse_within_limits;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::stable_hash::hash_bytes;
use pulldown_cmark::{Event, LinkType, Tag, TagEnd};
use serde::{Deserialize, Serialize};
use url::Url;

/// A longer text under one heading becomes several sections.
const USUAL_SECTION_BYTES: usize = 1_200;
const MAX_HEADING_BYTES: usize = 200;

/// Names a section by its content, so an edit never makes it mean another one. The default is the
/// article's short answer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct SectionKey(pub u32);

impl SectionKey {
    /// All sections of an article that is no longer than a usual section.
    pub const WHOLE_ARTICLE: Self = Self(u32::MAX);
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ArticleSection {
    pub key: SectionKey,
    /// Plain text. It is empty before the first heading, and so is the anchor.
    pub heading: String,
    pub anchor: String,
    pub markdown: String,
}

impl Article {
    /// The section in the reader's language. That is the short answer if the section is gone, or
    /// if the translation has another outline.
    pub fn public_section(
        &self,
        key: SectionKey,
        language_tag: &str,
    ) -> Option<(&ArticleText, ArticleSection)> {
        self.published_section(key, language_tag).filter(|_| !self.staff_only)
    }

    pub fn published_section(
        &self,
        key: SectionKey,
        language_tag: &str,
    ) -> Option<(&ArticleText, ArticleSection)> {
        let text = self.published_text(language_tag)?;
        if key == SectionKey::default() {
            return Some((text, text.short_section()));
        }

        let mut sections = text.sections();
        if key == SectionKey::WHOLE_ARTICLE
            && let Some(markdown) = join_short_article(&sections)
        {
            return Some((text, ArticleSection { key, markdown, ..ArticleSection::default() }));
        }

        let find = |among: &[ArticleSection]| among.iter().position(|one| one.key == key);
        let place = find(&sections).or_else(|| {
            let outlines = self.published_texts().map(ArticleText::sections);
            outlines.filter(|other| other.len() == sections.len()).find_map(|other| find(&other))
        });
        Some((text, sections.swap_remove(place.unwrap_or(0))))
    }
}

impl ArticleText {
    /// The short answer, and then the body from heading to heading.
    pub fn sections(&self) -> Vec<ArticleSection> {
        let mut sections = vec![self.short_section()];
        for mut section in split_body(&drop_comments(&self.body)) {
            let is_repeated =
                section.heading.is_empty() && section.markdown == sections[0].markdown;
            if !section.markdown.is_empty() && !is_repeated {
                let content = section.anchor.as_bytes().iter().chain(section.markdown.as_bytes());
                section.key = SectionKey((hash_bytes(content) as u32).clamp(1, u32::MAX - 1));
                sections.push(section);
            }
        }
        sections
    }

    /// The Markdown of a section, and of as many of the next ones as fit.
    pub fn read_on_from(&self, first: &ArticleSection, max_bytes: usize) -> String {
        let mut markdown = first.markdown.clone();
        for next in self.sections().into_iter().skip_while(|one| one.key != first.key).skip(1) {
            // The short answer often is the first paragraph.
            let new_text = next.markdown.strip_prefix(&first.markdown).unwrap_or(&next.markdown);
            let addition = format!("{}\n\n{new_text}", next.heading);
            if markdown.len() + addition.len() > max_bytes {
                break;
            }
            markdown = format!("{markdown}\n\n{}", addition.trim());
        }
        markdown
    }

    fn short_section(&self) -> ArticleSection {
        let markdown = without_relative_links(self.chat_answer());
        ArticleSection { markdown, ..ArticleSection::default() }
    }
}

/// Whether the first of an article's sections is only a part of another, as a first paragraph is.
pub(crate) fn repeats_later_section(sections: &[ArticleSection]) -> bool {
    sections[1..].iter().any(|later| later.markdown.contains(&sections[0].markdown))
}

/// The body as one message, with bold headings, because a chat shows no real ones. `None` if it is
/// too long for that.
pub(crate) fn join_short_article(sections: &[ArticleSection]) -> Option<String> {
    // The first section is the introduction only if the body has none of its own.
    let has_introduction = sections.get(1).is_some_and(|one| one.anchor.is_empty());
    let skipped = usize::from(has_introduction || repeats_later_section(sections));
    let parts = sections[skipped..].iter().map(|one| match one.heading.as_str() {
        "" => one.markdown.clone(),
        heading => format!("**{}**\n\n{}", escape_markdown(heading), one.markdown),
    });
    Some(Vec::from_iter(parts).join("\n\n")).filter(|whole| whole.len() <= USUAL_SECTION_BYTES)
}

fn split_body(body: &str) -> Vec<ArticleSection> {
    let mut sections = vec![ArticleSection::default()];
    let mut anchors = HeadingAnchors::default();
    let mut open_heading = None;
    let mut block_end = 0;

    for (event, range) in parse_within_limits(body, choose_options(body)) {
        match (event, &mut open_heading) {
            (Event::Start(Tag::Heading { id, .. }), _) => open_heading = Some((id, String::new())),
            (Event::Text(part) | Event::Code(part), Some((_, words))) => words.push_str(&part),
            (Event::End(TagEnd::Heading(_)), Some((id, words))) => {
                let anchor = anchors.name_next(id.as_deref(), words);
                let heading =
                    Shortened::to_bytes(words.trim(), MAX_HEADING_BYTES).preview().to_owned();
                sections.push(ArticleSection { heading, anchor, ..ArticleSection::default() });
                open_heading = None;
            }
            (Event::Start(Tag::Table(_)), None) if range.start >= block_end => {
                block_end = range.end;
                append_block(&mut sections, &table_to_list(body[range].trim()));
            }
            (Event::Start(_), None) if range.start >= block_end => {
                block_end = range.end;
                append_block(&mut sections, body[range].trim());
            }
            _ => {}
        }
    }
    sections
}

/// Neither the widget nor a messenger shows a table.
fn table_to_list(table: &str) -> String {
    let join_cells = |row: &str| {
        let row = row.replace("\\|", "¦");
        Vec::from_iter(row.trim().trim_matches('|').split('|').map(str::trim))
            .join(" – ")
            .replace('¦', "|")
    };

    let mut rows = table.lines().map(join_cells);
    let head = rows.next().unwrap_or_default();
    rows.skip(1).fold(format!("{head}\n"), |list, row| list + "\n- " + &row)
}

/// Keeps only the words of a link such as `[refunds](refunds)`, because a chat, an email or a
/// messenger has no page that its address could be relative to.
fn without_relative_links(markdown: &str) -> String {
    if !markdown.contains("](") {
        return markdown.into();
    }

    let mut text = String::new();
    let mut copied = 0;
    for (event, range) in parse_within_limits(markdown, choose_options(markdown)) {
        if let Event::Start(
            Tag::Link { link_type: LinkType::Inline, dest_url, .. }
            | Tag::Image { link_type: LinkType::Inline, dest_url, .. },
        ) = event
            && range.start >= copied
            && Url::parse(&dest_url).is_err()
            && let Some((_, rest)) = markdown[range.clone()].split_once('[')
            && let Some((words, _)) = rest.rsplit_once("](")
        {
            text.extend([&markdown[copied..range.start], words]);
            copied = range.end;
        }
    }
    text + &markdown[copied..]
}

fn append_block(sections: &mut Vec<ArticleSection>, block: &str) {
    // A chat cannot show the pictures of an article.
    if block.starts_with("![") && block.find(')') == Some(block.len() - 1) {
        return;
    }

    let block = without_relative_links(block);
    let mut block = block.as_str();
    while let Some(last) = sections.last_mut().filter(|_| !block.is_empty()) {
        let piece = first_piece(block);
        block = block[piece.len()..].trim_start();

        let is_announced = last.markdown.ends_with([':', '：']);
        let max_bytes = if is_announced { MAX_ANSWER_BYTES } else { USUAL_SECTION_BYTES };
        let joined = format!("{}\n\n{piece}", last.markdown);
        if joined.len() <= max_bytes {
            last.markdown = joined.trim_start().into();
        } else {
            let next = ArticleSection { markdown: piece.into(), ..last.clone() };
            sections.push(next);
        }
    }
}

/// A block that is too long for a message breaks after a line, a sentence or a word.
fn first_piece(block: &str) -> &str {
    if block.len() <= MAX_ANSWER_BYTES {
        return block;
    }
    let (start, _next_pieces) = Shortened::to_bytes(block, USUAL_SECTION_BYTES).split();
    let end_of = |mark: &str| Some(start.rfind(mark)? + mark.len());
    start[..["\n", ". ", "。", " "].into_iter().find_map(end_of).unwrap_or(start.len())].trim_end()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::knowledge::articles::render_article;
    use frontdesk_core::ids::ArticleId;

    fn text(language: &str, body: &str) -> ArticleText {
        ArticleText::new(language.parse().unwrap(), "Payment", body)
    }

    #[test]
    fn sections_have_the_anchors_of_the_page_and_no_comments() {
        let body = "Pay.\n\n## By *card*\n\nA<!-- secret -->\n\n![](a.png)\n\n- B\n\n## Empty\n\n\
            ## By card\n\n```\n# code\n```\n\n## Cash {#Pay.Cash}\n\nC";

        let sections = text("en", body).sections();

        let parts = sections.iter().map(|one| [&*one.heading, &*one.anchor, &*one.markdown]);
        let expected = [
            ["", "", "Pay."],
            ["By card", "by-card", "A\n\n- B"],
            ["By card", "by-card-1", "```\n# code\n```"],
            ["Cash", "Pay.Cash", "C"],
        ];
        assert_eq!(Vec::from_iter(parts), expected);
        let page = render_article(body, str::to_owned);
        assert!(sections[1..].iter().all(|one| page.contains(&format!("id=\"{}\"", one.anchor))));
    }

    #[test]
    fn only_a_short_article_is_read_as_a_whole_and_repeats_nothing() {
        let join = |body: &str| join_short_article(&text("en", body).sections());

        assert_eq!(join("Pay.\n# Card\nYes.").unwrap(), "Pay.\n\n**Card**\n\nYes.");
        assert_eq!(join("Pay.\n\nNow.\n# Card\nYes.").unwrap(), "Pay.\n\nNow.\n\n**Card**\n\nYes.");
        assert_eq!(
            join("# Card\nYes.\n# Cash\nNo.").unwrap(),
            "**Card**\n\nYes.\n\n**Cash**\n\nNo."
        );
        assert_eq!(join(&format!("Pay.\n# Card\n{}", "Yes. ".repeat(300))), None);
    }

    #[test]
    fn table_becomes_a_list() {
        let sections = text("en", "Pay.\n# Fees\n| By | Fee |\n|---|---|\n| Card | 1 |").sections();
        assert_eq!(sections[1].markdown, "By – Fee\n\n- Card – 1");
    }

    #[test]
    fn relative_links_keep_only_their_words() {
        let body = "See [**refunds**](refunds) or [us](https://shop.example).\n\n\
            # More\n\n- [Up](#top), [bill](/files/1 \"PDF\") and ![a card](a.png)\n- `[code](a)`";

        let sections = text("en", body).sections();

        let expected = [
            "See **refunds** or [us](https://shop.example).",
            "- Up, bill and a card\n- `[code](a)`",
        ];
        assert_eq!(Vec::from_iter(sections.iter().map(|one| &*one.markdown)), expected);
    }

    #[test]
    fn long_text_is_split_without_a_loss() {
        for unit in ["款", "款 a. ", "- 款\n", "款\n\n"] {
            let sections = text("en", &unit.repeat(3_000)).sections();

            assert!(sections.iter().all(|one| one.markdown.len() <= MAX_ANSWER_BYTES));
            let counts = sections[1..].iter().map(|one| one.markdown.matches('款').count());
            assert_eq!(counts.sum::<usize>(), 3_000);
        }
    }

    #[test]
    fn reader_gets_the_section_in_their_language() {
        let texts = vec![
            text("en", "Pay.\n# Card\nYes."),
            text("de", "Zahlen.\n# Karte\nJa."),
            text("fr", "Payez."),
        ];
        let key = texts[0].sections()[1].key;
        let article = Article::new(ArticleId::from_uuid(uuid::Uuid::nil()), "pay", texts);

        let read = |tag| article.public_section(key, tag).unwrap().1.markdown;

        assert_eq!(["en", "de", "fr"].map(read), ["Yes.", "Ja.", "Payez."]);
        assert_eq!(Article { staff_only: true, ..article }.public_section(key, "en"), None);
    }
}
