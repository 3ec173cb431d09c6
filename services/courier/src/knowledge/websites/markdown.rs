//! Writes the content of a web page as Markdown, with absolute addresses and the page's own anchors.

use dom_query::{Document, NodeRef, Selection};
use url::Url;

pub(super) const HEADINGS: &str = "h1, h2, h3, h4, h5, h6";
const ANCHOR_ATTRIBUTE: &str = "data-frontdesk-anchor";
/// Stands for `_` in an anchor, which the writer would escape. Unicode reserves it for such a use.
const UNDERSCORE_MARK: &str = "\u{fdd0}";
const MAX_ANCHOR_BYTES: usize = 200;
const MAX_PICTURES: usize = 100;

/// Notes each heading's anchor, which may be on an element that is dropped later.
pub(crate) fn mark_headings(document: &Document) {
    // A list of folded questions has no headings of its own.
    for summary in document.select("summary, dt").iter() {
        let is_question = summary.text().trim_end().ends_with(['?', '？', '؟']);
        if is_question && !summary.select_single(HEADINGS).exists() {
            summary.rename("h3");
        }
    }

    for heading in document.select(HEADINGS).nodes() {
        heading.set_attr(ANCHOR_ATTRIBUTE, &find_anchor(heading).unwrap_or_default());
    }

    // Permanent links show as ¶, # or an icon.
    for link in document.select("a[href^='#']").nodes() {
        if !link.text().contains(char::is_alphanumeric) && link.find(&["img"]).is_empty() {
            link.remove_from_parent();
        }
    }
}

/// Generators put it on the heading, inside it, just before it, or on the section that it begins.
fn find_anchor(heading: &NodeRef<'_>) -> Option<String> {
    let before = heading.prev_element_sibling();
    let section = heading.parent().filter(|parent| {
        parent.has_name("section") || before.is_none_or(|node| node.is_empty_element())
    });

    let mut holders = vec![*heading];
    holders.extend(heading.descendants_it());
    holders.extend(before.filter(|node| node.has_name("a") && node.is_empty_element()));
    holders.extend(section);
    let anchor = holders.iter().find_map(|node| node.attr("id").or_else(|| node.attr("name")))?;

    let is_plain = anchor.chars().all(|c| c.is_alphanumeric() || "-_.:%".contains(c));
    (is_plain && anchor.len() <= MAX_ANCHOR_BYTES).then(|| anchor.to_string())
}

/// Returns the addresses of the pictures.
pub(crate) fn resolve_addresses(main: &Selection<'_>, base: &Url) -> Vec<String> {
    let resolve = |node: &NodeRef<'_>, attribute: &str, schemes: &[&str]| {
        base.join(&node.attr(attribute)?).ok().filter(|url| schemes.contains(&url.scheme()))
    };

    for link in main.select("a").nodes() {
        link.remove_attr("title");
        match resolve(link, "href", &["http", "https", "mailto", "tel"]) {
            Some(url) if !link.text().trim().is_empty() => link.set_attr("href", url.as_str()),
            _ => link.rename("span"),
        }
    }

    let mut pictures = Vec::new();
    for picture in main.select("img").nodes() {
        // A lazy picture has a placeholder as its `src`.
        let url =
            ["data-src", "src"].iter().find_map(|name| resolve(picture, name, &["http", "https"]));
        let Some(url) = url else {
            picture.remove_from_parent();
            continue;
        };
        picture.retain_attrs(&["alt"]);
        picture.set_attr("src", url.as_str());
        pictures.push(url.into());
    }
    pictures.truncate(MAX_PICTURES);
    pictures
}

pub(crate) fn write_markdown(main: &Selection<'_>) -> String {
    for heading in main.select(HEADINGS).nodes() {
        let anchor = heading.attr_or(ANCHOR_ATTRIBUTE, "").replace('_', UNDERSCORE_MARK);
        match heading.text().trim() {
            "" => heading.rename("div"),
            words if anchor.is_empty() => heading.set_text(words),
            words => heading.set_text(format!("{words} {{#{anchor}}}")),
        }
    }

    // Raised cents or the number of a footnote must not join the number before them.
    for raised in main.select("sup").nodes() {
        if raised.text().starts_with(|first: char| first.is_ascii_digit()) {
            raised.set_text(String::from_iter(raised.text().chars().map(raise_digit)));
        }
    }

    // The writer runs these blocks together, and takes only the text of code.
    main.select("dt, dd, details, summary, figure, figcaption, aside, header").rename("div");
    main.select("pre br").replace_with_html("\n");
    main.select("hr").remove();
    // It makes a block of code that has a line break, and a table's cell cannot hold one.
    for code in main.select("p code, table:has(th) pre").nodes() {
        code.set_text(code.text().trim().replace('\n', " "));
        code.rename("code");
    }

    let parts = main.nodes().iter().map(|node| node.md(None).replace(UNDERSCORE_MARK, "_"));
    parts.collect()
}

fn raise_digit(sign: char) -> char {
    sign.to_digit(10).and_then(|digit| "⁰¹²³⁴⁵⁶⁷⁸⁹".chars().nth(digit as usize)).unwrap_or(sign)
}
