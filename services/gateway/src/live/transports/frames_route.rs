//! `POST /v1/frames`: the chat protocol for networks that block WebSockets. Each request is a
//! connection of its own, with the same checks and limits as any other.

use crate::admission::http_error::HttpError;
use crate::admission::peer_address::PeerAddress;
use crate::admission::small_bodies::read_limited_body;
use crate::live::connection::origin::FramesRequest;
use crate::live::connection::{self, ConnectionOrigin, HttpMode};
use crate::live::frames::codec::MAX_BATCH_BYTES;
use crate::live::metrics::TransportKind;
use crate::live::transports::http::HttpTransport;
use crate::live::transports::state::TransportState;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Version, header};
use axum::response::Response;
use frontdesk_core::ids::OfferId;
use frontdesk_rpc::ApiError;
use percent_encoding::percent_decode_str;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const EVENT_STREAM_MEDIA_TYPE: &str = "text/event-stream";
const LINES_MEDIA_TYPE: &str = "application/x-ndjson";
/// Many proxies end a request that is silent for longer.
const MAX_POLL_SECONDS: u64 = 30;
const MAX_STREAM_SECONDS: u64 = 300;
const MAX_KNOWN_OFFERS: usize = 100;
/// Tells nginx, and proxies that imitate it, to pass each line on at once.
const PROXY_BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

pub(crate) async fn serve_frames(
    State(shared): State<Arc<TransportState>>,
    Extension(peer): Extension<PeerAddress>,
    request: Request,
) -> Result<Response, HttpError> {
    let (head, body) = request.into_parts();
    let batch = read_limited_body(body, MAX_BATCH_BYTES).await?;
    let mode = choose_http_mode(head.uri.query().unwrap_or_default(), &head.headers)?;
    let is_stream = matches!(mode, HttpMode::Stream { .. });
    let (transport, answer) = HttpTransport::with_response(batch, &mode);
    let mut origin = ConnectionOrigin::new(TransportKind::Http, peer, &head.headers);
    origin.http_request = Some(Box::new(FramesRequest { mode, pollers: shared.pollers.clone() }));
    // The task ends with the response or when the gateway stops.
    let connection_task = connection::serve_connection(shared.live.clone(), transport, origin);
    shared.tasks.spawn("gateway.connection", connection_task);

    let mut response = Response::new(answer.into_body().await);
    let media_type = if is_stream { EVENT_STREAM_MEDIA_TYPE } else { LINES_MEDIA_TYPE };
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(media_type));
    // A proxy that compresses holds lines back.
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store, no-transform"));
    headers.insert(PROXY_BUFFERING, HeaderValue::from_static("no"));
    if shared.is_draining() && head.version == Version::HTTP_11 {
        // The client's next request then passes the load balancer again.
        headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    Ok(response)
}

/// Ignores unknown parameters.
pub(crate) fn choose_http_mode(query: &str, headers: &HeaderMap) -> Result<HttpMode, ApiError> {
    let parameter = |name: &str| {
        let value = query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        value.map(|value| percent_decode_str(value).decode_utf8_lossy())
    };
    let mut accepted = headers.get_all(header::ACCEPT).iter().filter_map(|v| v.to_str().ok());
    let is_stream = accepted.any(|types| types.contains(EVENT_STREAM_MEDIA_TYPE));
    Ok(match (parameter("wait"), is_stream) {
        (None, false) => HttpMode::Plain,
        (Some(wait), false) => HttpMode::Poll {
            waits_until: parse_wait_deadline(&wait, MAX_POLL_SECONDS)?,
            known_offers: parse_known_offers(&parameter("known_offers").unwrap_or_default())?,
        },
        (None, true) => HttpMode::Stream {
            reconnect_at: Instant::now() + Duration::from_secs(MAX_STREAM_SECONDS),
        },
        (Some(wait), true) => {
            HttpMode::Stream { reconnect_at: parse_wait_deadline(&wait, MAX_STREAM_SECONDS)? }
        }
    })
}

fn parse_wait_deadline(text: &str, max_seconds: u64) -> Result<Instant, ApiError> {
    let seconds = text.parse().ok().filter(|seconds| (1..=max_seconds).contains(seconds));
    let invalid = || ApiError::InvalidArgument(format!("wait is 1 to {max_seconds} seconds"));
    Ok(Instant::now() + Duration::from_secs(seconds.ok_or_else(invalid)?))
}

fn parse_known_offers(text: &str) -> Result<Vec<OfferId>, ApiError> {
    let ids = text.split(',').filter(|id| !id.is_empty());
    if ids.clone().count() > MAX_KNOWN_OFFERS {
        return Err(ApiError::InvalidArgument("known_offers has at most 100 ids".into()));
    }
    ids.map(|id| id.parse().map_err(ApiError::from)).collect()
}
