//! Finds the links, the title and the main content of a web page.

use super::markdown::{HEADINGS, mark_headings, resolve_addresses, write_markdown};
use dom_query::{Document, Selection};
use dom_smoothie::{Config, Readability};
use frontdesk_core::language::Language;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::knowledge::articles::MAX_BODY_BYTES;
use frontdesk_desk_core::knowledge::websites::{CrawledPage, PageOutcome, WebResource};
use std::collections::HashSet;
use url::Url;

const MAX_LINKS: usize = 5_000;
/// Each link repeats the base.
const MAX_BASE_BYTES: usize = 1_000;
const MAX_TITLE_BYTES: usize = 200;
/// Leaves room for the addresses of copied pictures.
const MAX_MARKDOWN_BYTES: usize = MAX_BODY_BYTES - 4_000;
const MAX_SCORED_ELEMENTS: usize = 20_000;
const MIN_TEXT_BYTES: usize = 15;
const MAX_PLACEHOLDER_BYTES: usize = 100;
/// A page with this many times more text in links than outside is a table of contents.
const MAX_LINK_RATIO: usize = 10;

/// Closed tabs and folded answers are hidden too, but a script needs an id or a role to open them.
const FURNITURE: &str = "script, style, noscript, template, svg, iframe, dialog, nav, footer, \
    del, s, strike, input, select, textarea, button:not([aria-expanded], h2 *, h3 *, h4 *), aside:has(li a), \
    [role=navigation], [role=search], [role=contentinfo], [role=dialog], \
    [hidden]:not([id], [role]), [style*='display:none']:not([id], [class]), \
    [style*='display: none']:not([id], [class])";
/// Common generators put these inside the main content.
const NAMED_FURNITURE: &str = ".sr-only, .visually-hidden, .breadcrumb, .breadcrumbs, div.toc, \
    .linenos, .line-numbers:not(:has(code)), img[alt=logo i], .theme-doc-toc-mobile, \
    .article-votes, .article-comments, .comments-area, .article-author, .srclink, .out-of-band, \
    summary.hideme, [id$=-implementations-list]";
const LANDMARKS: [&str; 3] = ["main", "[role=main]", "article"];

pub(super) fn read_page(document: Document, url: &Url, robots_header: &str) -> WebResource {
    let base = document.base_uri().filter(|base| base.len() <= MAX_BASE_BYTES);
    let base = base.and_then(|base| url.join(&base).ok()).unwrap_or_else(|| url.clone());
    if let Some(target) = find_refresh_target(&document, &base).filter(|target| target != url) {
        return WebResource::Redirect(target.into());
    }

    let robots_tag = document.select("head > meta[name=robots i]").attr_or("content", "");
    let rules = format!("{},{robots_tag}", keep_own_rules(robots_header)).to_lowercase();
    let has_rule =
        |name: &str| rules.split(',').any(|rule| rule.contains(name) || rule.trim() == "none");

    let links = if has_rule("nofollow") { Vec::new() } else { list_links(&document, &base) };
    let content = match has_rule("noindex") {
        true => Err(PageOutcome::Disallowed),
        false => extract_content(document, url, &base),
    };
    WebResource::Page { links, content }
}

/// `googlebot: noindex, nofollow` concerns only that crawler. Some rules have a colon too.
fn keep_own_rules(header: &str) -> String {
    let header = header.to_lowercase();
    let mut is_own = true;
    let own = header.split(',').filter(|rule| {
        if let Some((name, _)) = rule.trim().split_once(':')
            && !name.starts_with("max-")
            && !name.contains(['_', ' '])
        {
            is_own = name == "frontdesk";
        }
        is_own
    });
    Vec::from_iter(own).join(",")
}

/// Static websites redirect with `<meta http-equiv="refresh" content="0; url=…">`.
fn find_refresh_target(document: &Document, base: &Url) -> Option<Url> {
    let content = document.select("meta[http-equiv=refresh i]").attr("content")?;
    let (seconds, target) = content.split_once(';')?;
    let address = target.split_once('=')?.1.trim_matches([' ', '\'', '"']);
    // A long delay ends a session.
    base.join(address).ok().filter(|_| seconds.trim().len() == 1)
}

fn list_links(document: &Document, base: &Url) -> Vec<String> {
    let mut seen = HashSet::new();
    let links = document.select("a[href]:not([rel~=nofollow])").iter().filter_map(|link| {
        let address = link.attr("href")?.split('#').next()?.to_owned();
        seen.insert(address.clone()).then(|| base.join(&address).ok())?
    });
    links.take(MAX_LINKS).map(String::from).collect()
}

fn extract_content(document: Document, url: &Url, base: &Url) -> Result<CrawledPage, PageOutcome> {
    let tag = Language::from_tag(&document.select_single("html").attr_or("lang", ""));
    let language = tag.and_then(|tag| tag.as_str().parse().ok());
    let window_title = read_title(&document.select_single("title"));
    let outcome_if_empty = match document.select_single("script").exists() {
        true => PageOutcome::NeedsJavascript,
        false => PageOutcome::NoText,
    };

    document.select(FURNITURE).remove();
    document.select(NAMED_FURNITURE).remove();
    let landmark = find_landmark(&document);
    let heading = landmark
        .as_ref()
        .map_or_else(|| document.select("h1:not(body > header *)"), |main| main.select("h1"))
        .first();
    mark_headings(&document);
    let title = read_title(&heading).or(window_title);
    heading.remove();

    let scored;
    let main = match landmark {
        Some(main) => main,
        None => {
            scored = score_content(document.clone()).unwrap_or_else(|| document.clone());
            scored.select_single("body")
        }
    };
    check_for_text(&main, outcome_if_empty)?;

    let pictures = resolve_addresses(&main, base);
    let mut markdown = write_markdown(&main);
    let is_shortened = markdown.len() > MAX_MARKDOWN_BYTES;
    if is_shortened {
        // The report of the crawl names each page that `is_shortened`.
        let beginning = Shortened::to_bytes(&markdown, MAX_MARKDOWN_BYTES).preview();
        markdown.truncate(beginning.rfind('\n').unwrap_or(beginning.len()));
    }

    let title = title
        .unwrap_or_else(|| Shortened::to_bytes(url.path(), MAX_TITLE_BYTES).with_ellipsis().into());
    Ok(CrawledPage { url: url.to_string(), title, language, markdown, pictures, is_shortened })
}

/// The page's own word beats a guess: Readability drops short sections, and lists with many links.
fn find_landmark(document: &Document) -> Option<Selection<'_>> {
    let mut innermost: Option<Selection<'_>> = None;
    for selector in LANDMARKS {
        let outer = innermost.clone().unwrap_or_else(|| document.select_single("body"));
        let found = outer.select(selector);
        // A teaser is an `article` too, but lacks the page's title.
        if found.length() == 1 && (selector != "article" || found.select_single("h1").exists()) {
            innermost = Some(found);
        }
    }
    innermost
}

fn score_content(document: Document) -> Option<Document> {
    let config = Config {
        keep_classes: true,
        max_elements_to_parse: MAX_SCORED_ELEMENTS,
        ..Config::default()
    };
    let article = Readability::with_document(document, None, Some(config)).ok()?.parse().ok()?;
    Some(Document::from(article.content))
}

fn read_title(element: &Selection<'_>) -> Option<String> {
    let title = Vec::from_iter(element.text().split_whitespace()).join(" ");
    (!title.is_empty()).then(|| Shortened::to_bytes(&title, MAX_TITLE_BYTES).with_ellipsis().into())
}

fn check_for_text(main: &Selection<'_>, outcome_if_empty: PageOutcome) -> Result<(), PageOutcome> {
    let count_bytes =
        |part: &Selection<'_>| -> usize { part.text().split_whitespace().map(str::len).sum() };
    let all = count_bytes(main);
    let in_links = count_bytes(&main.select("a[href]:not(h2 *, h3 *, h4 *)"));
    let prose = all.saturating_sub(in_links + count_bytes(&main.select(HEADINGS)));

    let is_placeholder = all < MAX_PLACEHOLDER_BYTES
        && ["JavaScript", "Loading"].iter().any(|word| main.text().contains(word));
    if all < MIN_TEXT_BYTES || is_placeholder {
        return Err(outcome_if_empty);
    }

    let is_listing = count_bytes(&main.select("pre")) == all;
    if is_listing
        || (prose * MAX_LINK_RATIO < in_links
            && count_bytes(&main.select("p")) < MAX_PLACEHOLDER_BYTES)
    {
        return Err(PageOutcome::NoText);
    }
    Ok(())
}
