//! Asks any courier to fetch and parse one address, because the desk never calls the outside.

use crate::shared::feature_deps::FeatureDeps;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::websites::{WebFailure, WebResource, WebResourceKind};

/// A courier that is away counts like a website that is down, so the crawl keeps its sources.
pub(super) async fn fetch_resource(
    deps: &FeatureDeps,
    site: &SiteId,
    url: String,
    kind: WebResourceKind,
) -> Result<WebResource, WebFailure> {
    let answer = deps.courier.websites.fetch_web_resource(site, url, kind);
    answer.await.map_err(|error| WebFailure::Unreachable(error.to_string()))?
}
