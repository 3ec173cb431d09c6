//! Remembers the pages that a site has rejected, so that an operator learns which origins to allow.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::page_origins::PageOrigin;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// A page that is still rejected is logged again after this time.
const LOG_INTERVAL: Duration = Duration::from_secs(3_600);

/// Maximum number of rejected pages that are remembered, at 300 bytes each. Further pages are not
/// logged, so that invented origins cannot fill the log.
const MAX_REJECTED_PAGES: usize = 100;

/// The pages that were rejected within the last hour.
#[derive(Default)]
pub(crate) struct RejectedPages(Mutex<HashMap<(SiteId, PageOrigin), Instant>>);

impl RejectedPages {
    /// Remembers a rejected page. Returns whether it is new.
    pub(super) fn remember_if_new(&self, site: &SiteId, page: &PageOrigin) -> bool {
        let mut pages = self.0.lock();
        pages.retain(|_, since| since.elapsed() < LOG_INTERVAL);
        let key = (site.clone(), page.clone());
        let is_new = pages.len() < MAX_REJECTED_PAGES && !pages.contains_key(&key);
        if is_new {
            pages.insert(key, Instant::now());
        }
        is_new
    }

    /// One sentence per page, with the setting that would allow it.
    pub(crate) fn describe_rejected_pages(&self) -> Vec<String> {
        let pages = self.0.lock();
        let recent = pages.iter().filter(|(_, since)| since.elapsed() < LOG_INTERVAL);
        let mut list: Vec<String> = recent
            .map(|((site, page), _)| format!("{page} for site {site}; {}", page.how_to_allow()))
            .collect();
        list.sort();
        list
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn rejected_page_is_new_once_an_hour() {
        let rejected = RejectedPages::default();
        let site: SiteId = "demo".parse().unwrap();
        let is_new = |n: usize| {
            rejected.remember_if_new(
                &site,
                &PageOrigin::from_header(&format!("https://shop-{n}.example")),
            )
        };
        assert!(is_new(0));
        assert!(!is_new(0));
        assert_eq!(
            rejected.describe_rejected_pages(),
            [
                r#"https://shop-0.example for site demo; add to the site's document: origins: ["https://shop-0.example"]"#
            ]
        );
        assert_eq!((1..200).filter(|n| is_new(*n)).count(), MAX_REJECTED_PAGES - 1);

        tokio::time::advance(LOG_INTERVAL).await;
        assert!(rejected.describe_rejected_pages().is_empty());
        assert!(is_new(0));
        assert_eq!(rejected.describe_rejected_pages().len(), 1);
    }
}
