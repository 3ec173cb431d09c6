//! Converts the HTML and the placeholders of an old desk, and finds the pictures in its texts.

use crate::knowledge::websites::markdown::{mark_headings, resolve_addresses, write_markdown};
use crate::knowledge::websites::parsing::parse_html;
use dom_query::Document;
use frontdesk_conversation::content::messages::escape_markdown;
use frontdesk_desk_core::knowledge::articles::replace_address;
use frontdesk_desk_core::shared::html::{HtmlToken, html_to_text, read_visible_tokens};
use frontdesk_proto::v1;
use percent_encoding::percent_decode_str;
use url::Url;

/// Files at these paths are fetched with the token, and their numbers can be guessed. A picture in
/// an email could name another customer's file.
const NUMBERED_FILE_PATHS: [&str; 2] = [ZENDESK_ARTICLE_FILES, HELP_SCOUT_FILES];
pub(super) const ZENDESK_ARTICLE_FILES: &str = "/hc/article_attachments/";
pub(super) const HELP_SCOUT_FILES: &str = "/v2/conversations/";
/// The desks keep the pictures of messages here.
const PICTURE_DOMAINS: [&str; 9] = [
    ".zendesk.com",
    ".zdusercontent.com",
    ".intercomcdn.com",
    ".intercomcdn.eu",
    ".intercomusercontent.com",
    ".intercom-attachments.com",
    ".intercom-attachments.eu",
    ".helpscout.net",
    ".d33v4339jhl8k0.cloudfront.net",
];
const MAX_PICTURES: usize = 100;

/// Each of our placeholders, with its keys in Zendesk, Help Scout, Chatwoot and Intercom. A `user` is
/// the agent in Help Scout and the customer in Intercom, but their keys are spelt differently.
const PLACEHOLDERS: [(&str, &str); 8] = [
    ("{name}", "ticket.requester.name customer.fullName contact.name user.name name"),
    (
        "{first_name}",
        "ticket.requester.first_name customer.firstName contact.first_name user.first_name first_name",
    ),
    (
        "{last_name}",
        "ticket.requester.last_name customer.lastName contact.last_name user.last_name last_name",
    ),
    ("{email}", "ticket.requester.email customer.email contact.email email"),
    (
        "{agent_name}",
        "current_user.name ticket.assignee.name user.fullName agent.name agent.available_name
        message.author.name admin.name",
    ),
    (
        "{agent_first_name}",
        "current_user.first_name ticket.assignee.first_name user.firstName agent.first_name
        message.author.first_name admin.first_name",
    ),
    (
        "{reference}",
        "ticket.id ticket.encoded_id conversation.number conversation.id conversation.display_id",
    ),
    ("{subject}", "ticket.title conversation.subject"),
];

pub(super) enum OldText {
    Html(String),
    /// Markdown from an agent, and plain text from a customer.
    Verbatim(String),
}

impl OldText {
    /// Sets the text of a message, and adds the pictures that are not among its files yet.
    pub(super) fn fill_message(&self, message: &mut v1::ImportedMessage, base: &Url) {
        message.text = match self {
            Self::Html(html) if message.agent.is_none() => html_to_text(html).trim().into(),
            _ => self.to_markdown(base, prepare_message),
        };

        for url in self.find_pictures(base) {
            if let Some(file) = message.files.iter().find(|file| is_same_file(&file.url, &url)) {
                message.text = replace_address(&message.text, url.as_str(), &file.url);
            } else if may_fetch_picture(&url, message, base) {
                message.files.push(file_at(url.as_str()));
            } else if !message.text.contains(url.as_str()) {
                message.text.extend(["\n", url.as_str()]);
            }
        }
    }

    pub(super) fn to_markdown(&self, base: &Url, prepare: fn(&Document)) -> String {
        let html = match self {
            Self::Html(html) => html,
            Self::Verbatim(text) => return text.clone(),
        };
        let Ok(document) = parse_html(html) else {
            return Vec::from_iter(html_to_text(html).lines().map(escape_markdown)).join("\n");
        };

        // An embedded video remains as a link.
        for frame in document.select("iframe[src], video[src]").nodes() {
            let address = frame.attr_or("src", "");
            frame.rename("a");
            frame.set_attr("href", &address);
            frame.set_text(address);
        }

        // The writer would show a struck-out price like the valid one.
        let struck = document.select("s, del, strike");
        struck.prepend_html("~~");
        struck.append_html("~~");
        struck.rename("span");
        prepare(&document);

        let body = document.select("body");
        resolve_addresses(&body, base);
        write_markdown(&body).trim().split_inclusive([' ', '\n']).map(unescape_address).collect()
    }

    /// Leaves out the pixels that track the opening of an email.
    pub(super) fn find_pictures(&self, base: &Url) -> Vec<Url> {
        let addresses: Vec<String> = match self {
            Self::Html(html) => read_visible_tokens(html).filter_map(picture_address).collect(),
            Self::Verbatim(text) => find_picture_addresses(text),
        };
        let urls = addresses.iter().filter_map(|address| base.join(address).ok());
        urls.filter(|url| matches!(url.scheme(), "http" | "https" | "data"))
            .take(MAX_PICTURES)
            .collect()
    }
}

/// A customer must not make the server call an address of their choice. A reply may quote such an
/// address, so it needs a certificate there.
fn may_fetch_picture(url: &Url, message: &v1::ImportedMessage, base: &Url) -> bool {
    // A `data:` address holds the picture itself.
    let Some(host) = url.host_str() else { return true };
    let is_desk_host = base.host_str() == Some(host)
        || PICTURE_DOMAINS.iter().any(|domain| format!(".{host}").ends_with(domain))
        || (1..=9).any(|number| host.ends_with(&format!(".intercom-attachments-{number}.com")));

    let is_numbered = NUMBERED_FILE_PATHS.iter().any(|path| url.path().starts_with(path));
    !is_numbered && (is_desk_host || message.agent.is_some() && url.scheme() == "https")
}

pub(super) fn picture_address(token: HtmlToken) -> Option<String> {
    let HtmlToken::Tag(tag) = token else { return None };
    let is_visible = tag.name == "img" && !matches!(tag.attribute("width"), "0" | "1");
    (is_visible && !tag.attribute("src").is_empty()).then(|| tag.attribute("src").into())
}

/// Unlike a Markdown parser, this takes linear time for any text of a customer.
fn find_picture_addresses(markdown: &str) -> Vec<String> {
    let targets = markdown.split("![").skip(1).filter_map(|picture| picture.split_once("]("));
    targets.filter_map(|(_, rest)| Some(rest.split_once([')', ' '])?.0.into())).collect()
}

/// A desk serves a file under its own domain and under the team's.
fn is_same_file(address: &str, url: &Url) -> bool {
    Url::parse(address)
        .is_ok_and(|known| known.path() == url.path() && known.query_pairs().eq(url.query_pairs()))
}

/// Takes the file's name from its address.
pub(super) fn file_at(url: &str) -> v1::ImportedFile {
    let name = Url::parse(url).ok().and_then(|url| {
        let last = url.path_segments()?.next_back().filter(|last| !last.is_empty())?;
        Some(percent_decode_str(last).decode_utf8_lossy().into_owned())
    });
    let name = name.unwrap_or_else(|| "picture".into());
    v1::ImportedFile { name, url: url.into(), ..Default::default() }
}

/// A backslash would cut a bare web address in two.
fn unescape_address(word: &str) -> String {
    if word.starts_with("http") { word.replace(r"\_", "_") } else { word.into() }
}

/// A message shows no tables, so each row becomes a line.
pub(super) fn prepare_message(document: &Document) {
    let cells = document.select("td:not(:last-child), th:not(:last-child)");
    for cell in cells.iter().filter(|cell| !cell.select_single("p, div, table, img").exists()) {
        cell.append_html("<span> | </span>");
    }
    document.select("td, th").rename("span");
    document.select("table, caption, thead, tbody, tfoot, tr").rename("div");
}

/// Keeps the anchors of headings, and gives each table the header that Markdown needs.
pub(super) fn prepare_article(document: &Document) {
    mark_headings(document);
    for table in document.select("table:not(:has(th))").iter() {
        table.select_single("tr").select("td").rename("th");
    }

    // The writer would join the text after a table to its last row.
    for table in document.select("table").nodes() {
        table.wrap_html("<div></div>");
    }
}

/// Replaces the known placeholders in the forms `{{key | filter}}` and `{%key,fallback%}`.
pub(super) fn convert_placeholders(markdown: &str) -> String {
    let mut converted = String::new();
    let mut rest = markdown;
    while let Some(start) = rest.find('{')
        && let Some(length) = rest[start..].find('}')
    {
        let after = rest[start + length..].trim_start_matches('}');
        let placeholder = &rest[start..rest.len() - after.len()];
        let inside = placeholder.replace(['{', '}', '%', '\\', ' '], "");

        let key = inside.split(['|', ',']).next().unwrap_or_default();
        let known =
            PLACEHOLDERS.iter().find(|(_, keys)| keys.split_whitespace().any(|one| one == key));

        converted.push_str(&rest[..start]);
        converted.push_str(known.map_or(placeholder, |(ours, _)| *ours));
        rest = after;
    }
    converted + rest
}
