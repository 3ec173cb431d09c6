//! Checks whether a web page may call for a site.

use super::state::IdentityState;
use axum::http::{HeaderMap, header};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::page_origins::PageOrigin;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;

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
