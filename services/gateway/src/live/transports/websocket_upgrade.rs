//! `GET /v1/ws`: upgrades an HTTP connection to a WebSocket.

use crate::admission::http_error::HttpError;
use crate::admission::listener::PeekedSocket;
use crate::admission::peer_address::PeerAddress;
use crate::live::connection::{self, ConnectionOrigin};
use crate::live::metrics::TransportKind;
use crate::live::state::LiveState;
use crate::live::transports::state::TransportState;
use crate::live::transports::ws::WebSocketTransport;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_rpc::ApiError;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use hyper_util::server::conn::auto::upgrade::downcast;
use sha1_smol::Sha1;
use std::sync::Arc;
use std::time::Duration;

const PROTOBUF_SUBPROTOCOL: &str = "frontdesk.v1.proto";
const JSON_SUBPROTOCOL: &str = "frontdesk.v1.json";
/// The constant of RFC 6455, section 1.3.
const ACCEPT_GUID: &[u8] = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
const UPGRADE_DEADLINE: Duration = Duration::from_secs(10);

pub(crate) async fn serve_websocket_upgrade(
    State(shared): State<Arc<TransportState>>,
    Extension(peer): Extension<PeerAddress>,
    request: Request,
) -> Response {
    // The router also passes HEAD to the handler of GET.
    if request.method() != Method::GET {
        return (StatusCode::METHOD_NOT_ALLOWED, [(header::ALLOW, "GET")]).into_response();
    }
    let reject =
        |error: HttpError| ([(header::SEC_WEBSOCKET_VERSION, "13")], error).into_response();
    accept_upgrade(&shared.live, peer, request).unwrap_or_else(reject)
}

fn accept_upgrade(
    shared: &Arc<LiveState>,
    peer: PeerAddress,
    mut request: Request,
) -> Result<Response, HttpError> {
    let headers = request.headers();
    let accept = compute_accept_for_valid_handshake(headers)?;
    let (kind, protocol) = choose_subprotocol(headers)?;
    let arrival = ConnectionOrigin::new(kind, peer, headers);
    let upgrade = request.extensions_mut().remove::<OnUpgrade>().ok_or_else(|| {
        ApiError::InvalidArgument("this connection cannot be upgraded to a WebSocket".into())
    })?;
    // The task ends with the upgrade or at its time limit.
    shared
        .tasks
        .spawn("gateway.upgrade", start_upgraded_connection(shared.clone(), upgrade, arrival));

    let mut response = StatusCode::SWITCHING_PROTOCOLS.into_response();
    let out = response.headers_mut();
    out.insert(header::CONNECTION, HeaderValue::from_static("upgrade"));
    out.insert(header::UPGRADE, HeaderValue::from_static("websocket"));
    out.insert(header::SEC_WEBSOCKET_PROTOCOL, HeaderValue::from_static(protocol));
    out.insert(header::SEC_WEBSOCKET_ACCEPT, accept);
    Ok(response)
}

async fn start_upgraded_connection(
    shared: Arc<LiveState>,
    upgrade: OnUpgrade,
    arrival: ConnectionOrigin,
) {
    let Ok(Ok(upgraded)) = tokio::time::timeout(UPGRADE_DEADLINE, upgrade).await else {
        return;
    };

    // Takes the bare socket out, so that HTTP's buffers are freed.
    let Ok(parts) = downcast::<TokioIo<PeekedSocket>>(upgraded) else {
        tracing::error!(
            event = "gateway.upgrade_failed",
            "upgraded connection is not a socket, closing it"
        );
        return;
    };

    let format = arrival.wire_format();
    let transport =
        WebSocketTransport::new(parts.io.into_inner().into_inner_stream(), format, &parts.read_buf);
    // A separate task, so that the memory of the upgrade is freed. It ends with the connection or
    // when the gateway stops.
    shared.tasks.spawn(
        "gateway.connection",
        connection::serve_connection(shared.clone(), transport, arrival),
    );
}

/// Checks the handshake and returns the value for `Sec-WebSocket-Accept`.
pub(crate) fn compute_accept_for_valid_handshake(
    headers: &HeaderMap,
) -> Result<HeaderValue, HttpError> {
    if !header_has_token(headers, &header::CONNECTION, "upgrade")
        || !header_has_token(headers, &header::UPGRADE, "websocket")
    {
        let error =
            ApiError::InvalidArgument("this path accepts only WebSocket connections".into());
        return Err(HttpError::with_status(StatusCode::UPGRADE_REQUIRED, error));
    }
    if !header_has_token(headers, &header::SEC_WEBSOCKET_VERSION, "13") {
        let error = ApiError::InvalidArgument("Sec-WebSocket-Version must be 13".into());
        return Err(HttpError::with_status(StatusCode::UPGRADE_REQUIRED, error));
    }

    let key = headers
        .get(header::SEC_WEBSOCKET_KEY)
        .filter(|k| STANDARD.decode(k).is_ok_and(|k| k.len() == 16))
        .ok_or_else(|| {
            ApiError::InvalidArgument("Sec-WebSocket-Key is missing or malformed".into())
        })?;
    let mut hash = Sha1::from(key.as_bytes());
    hash.update(ACCEPT_GUID);
    HeaderValue::from_str(&STANDARD.encode(hash.digest().bytes()))
        .map_err(|e| ApiError::Internal(e.to_string()).into())
}

/// The first supported subprotocol that the client offers.
pub(crate) fn choose_subprotocol(
    headers: &HeaderMap,
) -> Result<(TransportKind, &'static str), HttpError> {
    header_tokens(headers, &header::SEC_WEBSOCKET_PROTOCOL)
        .find_map(|offered| match offered {
            PROTOBUF_SUBPROTOCOL => Some((TransportKind::WebSocketProtobuf, PROTOBUF_SUBPROTOCOL)),
            JSON_SUBPROTOCOL => Some((TransportKind::WebSocketJson, JSON_SUBPROTOCOL)),
            _ => None,
        })
        .ok_or_else(|| {
            let reason =
                format!("offer the subprotocol {PROTOBUF_SUBPROTOCOL} or {JSON_SUBPROTOCOL}");
            ApiError::InvalidArgument(reason).into()
        })
}

fn header_has_token(headers: &HeaderMap, name: &HeaderName, token: &str) -> bool {
    header_tokens(headers, name).any(|t| t.eq_ignore_ascii_case(token))
}

fn header_tokens<'a>(headers: &'a HeaderMap, name: &HeaderName) -> impl Iterator<Item = &'a str> {
    headers
        .get_all(name)
        .into_iter()
        .filter_map(|v| v.to_str().ok())
        .flat_map(|v| v.split(','))
        .map(str::trim)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accept_value_matches_the_rfc_example() {
        let mut headers = HeaderMap::new();
        for (name, value) in [
            (header::CONNECTION, "keep-alive, Upgrade"),
            (header::UPGRADE, "websocket"),
            (header::SEC_WEBSOCKET_VERSION, "13"),
            (header::SEC_WEBSOCKET_KEY, "dGhlIHNhbXBsZSBub25jZQ=="),
        ] {
            headers.insert(name, HeaderValue::from_static(value));
        }
        assert_eq!(
            compute_accept_for_valid_handshake(&headers).unwrap(),
            "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="
        );
    }

    #[test]
    fn unknown_subprotocol_is_rejected() {
        let mut headers = HeaderMap::new();
        assert!(choose_subprotocol(&headers).is_err());
        let offered = HeaderValue::from_static("graphql-ws, frontdesk.v1.json");
        headers.insert(header::SEC_WEBSOCKET_PROTOCOL, offered);
        assert_eq!(choose_subprotocol(&headers).unwrap().1, JSON_SUBPROTOCOL);
    }
}
