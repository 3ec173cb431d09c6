//! Fetches one address of a crawl, and parses it. It keeps no state, and runs no script.

mod main_content;
pub(crate) mod markdown;
pub(crate) mod parsing;
#[cfg(test)]
mod tests;

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::websites::{
    PageOutcome, WebFailure, WebResource, WebResourceKind,
};
use frontdesk_desk_core::sites::images::MAX_IMAGE_BYTES;
use frontdesk_desk_rpc::websites::Websites;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError, OutboundPurpose};
use frontdesk_runtime::tasks::spawn_blocking;
use reqwest::{Method, Response};
use std::sync::Arc;
use tokio::sync::Semaphore;
use url::Url;

/// RFC 9309 asks for these two.
const MAX_REDIRECTS: usize = 5;
const MAX_ROBOTS_BYTES: usize = 512 * 1024;
const MAX_PAGE_BYTES: usize = 4 * 1024 * 1024;
const BROKEN: WebFailure = WebFailure::Rejected(PageOutcome::Broken);

pub(crate) struct WebsiteFetcher {
    client: OutboundClient,
    /// All crawls together take one core at most.
    parser_turn: Arc<Semaphore>,
}

#[async_impl]
impl Websites for WebsiteFetcher {
    async fn fetch_web_resource(
        &self,
        site: &SiteId,
        url: String,
        kind: WebResourceKind,
    ) -> Result<Result<WebResource, WebFailure>, ApiError> {
        Ok(self.fetch_resource(site, &url, kind).await)
    }
}

impl WebsiteFetcher {
    pub(crate) fn new(client: OutboundClient) -> Self {
        Self { client, parser_turn: Arc::new(Semaphore::new(1)) }
    }

    async fn fetch_resource(
        &self,
        site: &SiteId,
        address: &str,
        kind: WebResourceKind,
    ) -> Result<WebResource, WebFailure> {
        let client = self.client.for_site(site, OutboundPurpose::Websites);
        let mut url = Url::parse(address).or(Err(BROKEN))?;
        for _ in 0..=MAX_REDIRECTS {
            let request = client.start_request(Method::GET, url.clone()).map_err(to_web_failure)?;
            let response = client.fetch_response(request).await.map_err(to_web_failure)?;
            if response.status().is_success() {
                return self.read_resource(url, kind, response).await;
            }
            if !response.status().is_redirection() {
                return Err(WebFailure::Status(response.status().as_u16()));
            }

            url = url.join(&header_text(&response, "location")).or(Err(BROKEN))?;
            if kind == WebResourceKind::Page {
                return Ok(WebResource::Redirect(url.into()));
            }
        }
        Err(WebFailure::Rejected(PageOutcome::Missing))
    }

    async fn read_resource(
        &self,
        url: Url,
        kind: WebResourceKind,
        response: Response,
    ) -> Result<WebResource, WebFailure> {
        let media_type = header_text(&response, "content-type").to_lowercase();
        let robots_header = header_text(&response, "x-robots-tag");
        let max_bytes = match kind {
            WebResourceKind::Robots => MAX_ROBOTS_BYTES,
            WebResourceKind::Sitemap => parsing::MAX_SITEMAP_BYTES,
            WebResourceKind::Picture => MAX_IMAGE_BYTES,
            WebResourceKind::Page if media_type.is_empty() || media_type.contains("html") => {
                MAX_PAGE_BYTES
            }
            WebResourceKind::Page => return Err(WebFailure::Rejected(PageOutcome::NotAPage)),
        };
        let body = read_limited_body(response, max_bytes).await?;

        let turn = self.parser_turn.clone().acquire_owned().await;
        let parsed = spawn_blocking(move || {
            let _turn = turn;
            match kind {
                WebResourceKind::Robots => {
                    Ok(WebResource::Robots(String::from_utf8_lossy(&body).into()))
                }
                WebResourceKind::Sitemap => parsing::parse_sitemap(&body),
                WebResourceKind::Picture => Ok(WebResource::Picture(body)),
                WebResourceKind::Page => {
                    let host = url.host_str().unwrap_or_default();
                    let document =
                        parsing::parse_html(&parsing::decode_page(&body, &media_type, host))?;
                    Ok(main_content::read_page(document, &url, &robots_header))
                }
            }
        });
        parsed.await.or(Err(BROKEN))?.map_err(WebFailure::Rejected)
    }
}

async fn read_limited_body(
    mut response: Response,
    max_bytes: usize,
) -> Result<Vec<u8>, WebFailure> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|error| to_web_failure(error.into()))? {
        if body.len() + chunk.len() > max_bytes {
            return Err(WebFailure::Rejected(PageOutcome::TooLarge));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

fn header_text(response: &Response, name: &str) -> String {
    let value = response.headers().get(name);
    value.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned()).unwrap_or_default()
}

fn to_web_failure(error: OutboundError) -> WebFailure {
    match error {
        OutboundError::RejectedAddress => WebFailure::Rejected(PageOutcome::PrivateAddress),
        OutboundError::Unreachable(cause) => WebFailure::Unreachable(cause),
        OutboundError::TimedOut => WebFailure::Unreachable("timed out".into()),
        other => WebFailure::Unreachable(other.to_string()),
    }
}
