//! Checks whether a web page may call for a site, and remembers rejected pages.

use crate::identity::IdentityState;
use axum::http::{HeaderMap, header};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::identity::page_origins::PageOrigin;
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// A page that is still rejected is logged again after this time.
const LOG_INTERVAL: Duration = Duration::from_secs(3_600);
/// Maximum number of rejected pages that are remembered, at 300 bytes each. Further pages are not
/// logged, so that invented origins cannot fill the log.
const MAX_REJECTED_PAGES: usize = 100;

/// The origin of the calling web page, and the host it calls.
#[derive(Debug, Clone)]
pub(crate) struct CallingPage {
    pub(crate) origin: PageOrigin,
    host: String,
}

impl CallingPage {
    /// Returns `None` when the caller sends no origin, as programs other than browsers do.
    pub(crate) fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
        let origin = PageOrigin::from_header(text(header::ORIGIN)?);
        Some(Self { origin, host: text(header::HOST).unwrap_or_default().to_owned() })
    }

    /// Whether the page was served by the gateway itself.
    pub(crate) fn is_served_by_gateway(&self) -> bool {
        self.origin.is_served_by(&self.host)
    }
}

/// Whether a page of another server may call for the site.
pub(crate) fn is_origin_allowed(
    shared: &IdentityState,
    site: &SiteConfig,
    origin: &PageOrigin,
) -> bool {
    (shared.settings.loopback_origins && origin.is_loopback())
        || site.origins.iter().any(|rule| rule.allows_page(origin))
}

/// Rejects a page that may not call for the site, and logs it.
pub(crate) fn check_page_origin(
    shared: &IdentityState,
    site: &SiteConfig,
    page: Option<&CallingPage>,
) -> Result<(), ApiError> {
    let Some(CallingPage { origin, .. }) = page.filter(|page| {
        !page.is_served_by_gateway() && !is_origin_allowed(shared, site, &page.origin)
    }) else {
        return Ok(());
    };

    if shared.rejected_pages.remember_if_new(&site.id, origin) {
        tracing::warn!(
            event = "gateway.origin_rejected",
            site = %site.id,
            %origin,
            remedy = %origin.how_to_allow(),
            "rejected page whose origin is not in the site's origins"
        );
    }
    Err(page_rejected_error(origin))
}

/// Rejects pages of other sites before a password or an API key is checked. Otherwise such a page
/// could use its visitors' browsers to guess passwords, or to use up their network's sign-in
/// attempts. An unknown site allows no page.
pub(crate) async fn check_sign_in_origin(
    shared: &IdentityState,
    claimed_site: Option<SiteId>,
    page: Option<&CallingPage>,
) -> Result<(), ApiError> {
    let Some(page) = page.filter(|page| !page.is_served_by_gateway()) else { return Ok(()) };
    let site = claimed_site.ok_or_else(|| page_rejected_error(&page.origin))?;
    let site = shared.deps.find_site(&site).await?;
    let site = site.ok_or_else(|| page_rejected_error(&page.origin))?;
    check_page_origin(shared, &site, Some(page))
}

/// Browsers send no origin for a picture, a frame or a `no-cors` GET, but they name its use.
pub(crate) fn reject_embedded_request(headers: &HeaderMap) -> Result<(), ApiError> {
    match headers.get("sec-fetch-dest").is_none_or(|destination| destination == "document") {
        true => Ok(()),
        false => Err(ApiError::Forbidden("open this address in a browser's window".into())),
    }
}

/// The error for the page, which browsers show in the console.
pub(crate) fn page_rejected_error(page: &PageOrigin) -> ApiError {
    let remedy = page.how_to_allow();
    ApiError::Forbidden(format!("{page} is not among the site's origins; {remedy}"))
}

/// The pages that were rejected within the last hour.
#[derive(Default)]
pub(crate) struct RejectedPages(Mutex<HashMap<(SiteId, PageOrigin), Instant>>);

impl RejectedPages {
    /// Remembers a rejected page. Returns whether it is new.
    fn remember_if_new(&self, site: &SiteId, page: &PageOrigin) -> bool {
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
