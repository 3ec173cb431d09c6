//! Sanitises the HTML of an email for the workspace. Only text, tables, links, pictures and styles
//! without a position remain. An email without such HTML is shown as its text.

use super::returned_secrets::ReturnedSecrets;
use crate::channels::email::sanitiser::{ATTRIBUTES, build_sanitiser};
use crate::shared::files::NewFile;
use frontdesk_core::ids::AttachmentId;
use frontdesk_desk_core::shared::html::{HtmlTag, HtmlToken, read_visible_tokens};
use frontdesk_desk_core::sites::configuration::AttachmentRecord;
use maud::ToHtml as _;
use percent_encoding::percent_decode_str;

/// The text says as much as HTML that has only these, without styles.
const PLAIN_ELEMENTS: &str = "blockquote br div p span wbr";
/// A parser copies these into each later paragraph until they are closed.
const REOPENED_ELEMENTS: &str = "a b big code em font i s small strike strong tt u";

// The sanitiser builds a tree, whose cost can grow with the square of the HTML.
const MAX_TOKENS: usize = 20_000;
const MAX_OPEN_ELEMENTS: usize = 200;
const MAX_COPIED_BYTES: usize = 2 * 1024 * 1024;
const BYTES_PER_NODE: usize = 32;
const MAX_BRACKETS_IN_STYLE: usize = 32;

/// An inline picture has the address `cid:N`, where N is its place among the email's files.
pub(crate) struct SafeHtml(String);

impl SafeHtml {
    /// `None` if the HTML has no formatting, or is too complex.
    pub(crate) fn sanitise(
        html: &str,
        content_ids: &[String],
        secrets: &mut ReturnedSecrets,
    ) -> Option<Self> {
        let simple = secrets.blank_text(&simplify_html(html, content_ids)?);
        Some(Self(build_sanitiser().clean(&simple).to_string()))
    }

    /// The HTML with the ids of its stored pictures, and these ids. `stored` lacks rejected files.
    pub(crate) fn link_pictures(
        &self,
        files: &[NewFile],
        stored: &[AttachmentRecord],
    ) -> (String, Vec<AttachmentId>) {
        let mut html = self.0.clone();
        let mut ids = Vec::new();
        let mut stored = stored.iter().peekable();
        for (place, file) in files.iter().enumerate() {
            let record = stored.next_if(|record| {
                record.file_name == file.name && record.size_bytes as usize == file.content.len()
            });
            let source = format!("src=\"cid:{place}\"");
            if let Some(record) = record.filter(|_| html.contains(&source)) {
                html = html.replace(&source, &format!("src=\"cid:{}\"", record.id));
                ids.push(record.id);
            }
        }
        (html, ids)
    }
}

/// Writes the known elements again, properly nested, and measures their cost.
fn simplify_html(html: &str, content_ids: &[String]) -> Option<String> {
    let mut simple = String::new();
    // Each with the bytes that a parser may copy for one token inside it.
    let mut open = Vec::<(String, usize)>::new();
    let mut copied_bytes = 0;
    let mut has_formatting = false;
    for (count, token) in read_visible_tokens(html).enumerate() {
        let inherited_bytes = open.last().map_or(0, |(_, bytes)| *bytes);
        copied_bytes += inherited_bytes;
        if count > MAX_TOKENS || open.len() > MAX_OPEN_ELEMENTS || copied_bytes > MAX_COPIED_BYTES {
            return None;
        }

        match token {
            HtmlToken::Text(text) => simple.push_str(&text.to_html().into_string()),
            // Only the text shows which boxes are ticked.
            HtmlToken::Tag(tag)
                if tag.name == "input" && tag.attributes.contains_key("checked") =>
            {
                return None;
            }
            HtmlToken::Tag(tag) if !tag.is_text_element() => {}
            HtmlToken::Tag(tag) if tag.is_closing => {
                let first =
                    open.iter().rposition(|(name, _)| *name == tag.name).unwrap_or(open.len());
                simple.extend(open.drain(first..).rev().map(|(name, _)| format!("</{name}>")));
            }
            HtmlToken::Tag(tag) => {
                let written = write_start_tag(&tag, content_ids);
                let is_reopened = tag.is_one_of(REOPENED_ELEMENTS);
                let own_bytes = if is_reopened { written.len() + BYTES_PER_NODE } else { 0 };
                simple.push_str(&written);
                has_formatting |=
                    !tag.is_one_of(PLAIN_ELEMENTS) || !tag.attribute("style").is_empty();
                if !tag.is_void() {
                    open.push((tag.name, inherited_bytes + own_bytes));
                }
            }
        }
    }
    has_formatting.then_some(simple)
}

fn write_start_tag(tag: &HtmlTag, content_ids: &[String]) -> String {
    let attributes = tag.attributes.iter().filter_map(|(name, value)| {
        let value = match (name.as_str(), value.split_once(':')) {
            ("src", Some((scheme, id))) if scheme.eq_ignore_ascii_case("cid") => {
                let id = percent_decode_str(id).decode_utf8_lossy();
                format!("cid:{}", content_ids.iter().position(|known| *known == id)?)
            }
            ("style", _) => simplify_style(value)?,
            ("src" | "href", _) => value.clone(),
            (name, _) => ATTRIBUTES.split(' ').any(|known| known == name).then(|| value.clone())?,
        };
        Some(format!(" {name}=\"{}\"", value.to_html().into_string()))
    });
    format!("<{}{}>", tag.name, String::from_iter(attributes))
}

/// Drops background pictures. The sanitiser follows brackets by recursion.
fn simplify_style(style: &str) -> Option<String> {
    let style = style.to_ascii_lowercase();
    let may_load = |rule: &str| ["url", "image", "\\"].into_iter().any(|sign| rule.contains(sign));
    let rules = Vec::from_iter(style.split(';').filter(|rule| !may_load(rule)));
    (style.matches(['(', '[', '{']).count() <= MAX_BRACKETS_IN_STYLE).then(|| rules.join(";"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_desk_rpc::link_secret::LINK_SECRET_PREFIX;

    fn sanitise(html: &str) -> Option<String> {
        let clean = SafeHtml::sanitise(html, &["a@b".into()], &mut ReturnedSecrets::default());
        clean.map(|clean| clean.0)
    }

    #[test]
    fn only_formatting_remains() {
        for (html, clean) in [
            ("<B onclick=a() id=b>1 &lt; 2<script>c()</script>", "<b>1 &lt; 2</b>"),
            (
                "<p style='COLOR:red;position:fixed;background:url(https://a)'>",
                "<p style=\"color:red\"></p>",
            ),
            (
                "<img src='CID:a%40b'><img src=cid:0><img src=/v1/a>",
                "<img src=\"cid:0\"><img><img>",
            ),
            (
                "<form><a href='java&#9;script:a()'>",
                "<a target=\"_blank\" rel=\"noopener noreferrer\"></a>",
            ),
        ] {
            assert_eq!(sanitise(html).unwrap(), clean);
        }
    }

    #[test]
    fn returned_link_loses_its_secret() {
        let link =
            format!("<a href='https://a.example/#{LINK_SECRET_PREFIX}{}'>", "&#101;".repeat(48));
        assert!(sanitise(&link).unwrap().contains(&"x".repeat(48)));
    }

    #[test]
    fn plain_and_costly_html_is_left_to_the_text() {
        let copied = format!("<p><b title={}>{}", "a".repeat(10_000), "<p>a</p>".repeat(100));
        for html in ["<div>Hi<br></div>".into(), "<ul>".repeat(300), copied] {
            assert_eq!(sanitise(&html), None);
        }
    }
}
