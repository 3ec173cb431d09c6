//! Decides which addresses belong to a website, and which of them name the same page.

use crate::integrations::webhooks::parse_webhook_url;
use frontdesk_core::ids::ArticleId;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use sha2::{Digest as _, Sha256};
use url::{Position, Url};
use uuid::Uuid;

pub(super) const MAX_PAGE_URL_BYTES: usize = 1_000;
const FILE_ENDINGS: &str =
    "css csv dmg docx epub exe gif gz ico jpeg jpg mp3 mp4 pdf png svg txt webp xlsx zip";

/// People leave out the scheme, and paste addresses with an anchor.
pub fn parse_website_url(typed: &str) -> Result<Url, Problem> {
    let address = typed.trim().split('#').next().unwrap_or_default();
    let scheme = if address.contains("://") { "" } else { "https://" };
    parse_webhook_url(&format!("{scheme}{address}")).map_err(|_| problem::invalid_website_url())
}

/// The same in each crawl, so that a page keeps its sorted questions. `/a`, `/a/` and
/// `/a/index.html` are one page.
pub fn page_article_id(url: &str) -> ArticleId {
    let address = url.split_once("://").map_or(url, |(_, rest)| rest);
    let hash = Sha256::digest(address.trim_end_matches("/index.html").trim_end_matches('/'));
    ArticleId::from_uuid(Uuid::from_bytes(std::array::from_fn(|place| hash[place])))
}

/// Without the parts that never select another page.
pub(super) fn parse_page_url(address: &str) -> Option<Url> {
    let mut url = parse_webhook_url(address.split('#').next()?).ok()?;
    let pairs = url.query().unwrap_or_default().split('&');
    let query = Vec::from_iter(pairs.filter(|pair| !pair.starts_with("utm_"))).join("&");
    url.set_query((!query.is_empty()).then_some(&query));
    Some(url)
}

pub(super) fn is_file_url(url: &Url) -> bool {
    let ending = url.path().rsplit('.').next().unwrap_or_default();
    FILE_ENDINGS.split(' ').any(|known| known.eq_ignore_ascii_case(ending))
}

/// The beginning of all addresses of the website. `start` is the end of the redirects from
/// `entered`. Only its links tell whether `/help` is a folder, or one page among others.
pub(super) fn choose_folder(entered: &Url, start: &Url, links: &[String]) -> String {
    let origin = &start[..Position::BeforePath];
    let as_folder = |url: &Url| format!("{origin}{}/", url.path().trim_end_matches('/'));
    if start.as_str().starts_with(&as_folder(entered)) {
        return as_folder(entered);
    }

    let own_folder = as_folder(start);
    if links.iter().any(|link| link.starts_with(&own_folder)) {
        return own_folder;
    }
    start.join(".").map_or(own_folder, String::from)
}
