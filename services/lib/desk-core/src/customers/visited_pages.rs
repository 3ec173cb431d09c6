//! The visitor's way through the site, for the staff. A secret in a page's query or
//! fragment must never be stored.

use crate::access::identity::page_origins::parse_page_url;
use crate::conversations::page_input::PageInputCorrector;
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::VisitedPages;
use frontdesk_core::ids::ClientMsgId;
use frontdesk_core::shortened::Shortened;
use uuid::Uuid;

const MAX_PAGES_AT_ONCE: usize = 20;
const MAX_URL_BYTES: usize = 500;

/// `None` if the site does not record pages, or if none of them is a web address.
pub fn clean_visited_pages(
    site: &SiteConfig,
    id: Uuid,
    pages: &[String],
) -> Option<Box<VisitedPages>> {
    if !site.widget.show_visited_pages {
        return None;
    }

    let clean = |page: &String| {
        let url = parse_page_url(page)?;
        let kept = &site.privacy.page_parameters;
        let url = PageInputCorrector::default().correct_page(url.as_str(), kept);
        Some(Shortened::to_bytes(&url, MAX_URL_BYTES).with_ellipsis().into_owned())
    };

    let latest = &pages[pages.len().saturating_sub(MAX_PAGES_AT_ONCE)..];
    let mut urls: Vec<String> = latest.iter().filter_map(clean).collect();
    urls.dedup();
    let client_msg_id = ClientMsgId::derived(format_args!("pages:{id}"));
    (!urls.is_empty()).then(|| Box::new(VisitedPages { client_msg_id, urls }))
}
