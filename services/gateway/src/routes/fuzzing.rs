//! Entry points for fuzzing HTTP headers and bodies. Each line of the input is one header. See
//! `crate::fuzzing`.

use crate::admission::peer_address::PeerAddress;
use crate::api::json_requests::encode_http_request;
use crate::api::request_check::check_request;
use crate::identity::oidc_routes as oidc;
use crate::live::connection::HttpMode;
use crate::live::transports::{frames_route as frames, websocket_upgrade};
use crate::pages::files::attachments::{content_disposition, parse_file_name as name_of};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Uri, header};
use frontdesk_conversation::content::files::file_type;
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1;
use frontdesk_runtime::outbound::NetworkRange;
use std::net::{IpAddr, Ipv4Addr};

const MAX_NAME_BYTES: usize = 200;

/// Creates one header per line, with these names in order. The last name is used for all further
/// lines.
fn headers_from_value_lines(names: &[HeaderName], bytes: &[u8]) -> Option<HeaderMap> {
    let mut headers = HeaderMap::new();
    for (n, line) in bytes.split(|byte| *byte == b'\n').enumerate() {
        let name = names.get(n).or(names.last())?;
        headers.append(name, HeaderValue::from_bytes(line).ok()?);
    }
    Some(headers)
}

/// Checks a WebSocket handshake.
pub fn fuzz_websocket_handshake(bytes: &[u8]) -> bool {
    let names = [
        header::CONNECTION,
        header::UPGRADE,
        header::SEC_WEBSOCKET_VERSION,
        header::SEC_WEBSOCKET_KEY,
        header::SEC_WEBSOCKET_PROTOCOL,
    ];
    let Some(headers) = headers_from_value_lines(&names, bytes) else { return false };
    websocket_upgrade::compute_accept_for_valid_handshake(&headers).is_ok()
        && websocket_upgrade::choose_subprotocol(&headers).is_ok()
}

/// Parses `X-Forwarded-For` from a trusted proxy. The result must be the address that the proxy
/// added, never one that it did not see.
pub fn fuzz_forwarded_for(bytes: &[u8]) -> bool {
    const ADDED_BY_PROXY: &str = "198.51.100.1";
    let name = HeaderName::from_static("x-forwarded-for");
    let Some(mut headers) = headers_from_value_lines(std::slice::from_ref(&name), bytes) else {
        return false;
    };
    let trusted: [NetworkRange; 2] =
        ["10.0.0.0/8", "2001:db8::/32"].map(|t| t.parse().expect("the network range is valid"));
    let proxy = PeerAddress::from_ip(IpAddr::V4(Ipv4Addr::new(10, 0, 0, 1)));
    let stranger = PeerAddress::from_ip(IpAddr::V4(Ipv4Addr::new(203, 0, 113, 5)));
    assert_eq!(stranger.resolve_forwarded_client(&trusted, &headers), stranger);
    let nearest = proxy.resolve_forwarded_client(&trusted, &headers);
    headers.append(&name, HeaderValue::from_static(ADDED_BY_PROXY));
    assert_eq!(proxy.resolve_forwarded_client(&trusted, &headers).ip.to_string(), ADDED_BY_PROXY);
    nearest != proxy
}

/// Parses `X-File-Name`. The result must be a plain file name, and unchanged when it is sent back.
pub fn fuzz_file_name(bytes: &[u8]) -> bool {
    let name = HeaderName::from_static("x-file-name");
    let Some(headers) = headers_from_value_lines(std::slice::from_ref(&name), bytes) else {
        return false;
    };
    let Ok(file_name) = name_of(&headers) else { return false };
    assert!(!file_name.is_empty() && file_name.len() <= MAX_NAME_BYTES, "{file_name:?}");
    assert!(
        !file_name.contains(|c: char| c.is_control() || matches!(c, '/' | '\\')),
        "{file_name:?}"
    );
    assert!(file_name.chars().any(|c| c != '.'), "{file_name:?}");

    let disposition = content_disposition(&file_name);
    assert!(
        disposition.starts_with("attachment; ") && HeaderValue::from_str(&disposition).is_ok(),
        "{disposition}"
    );

    let (_, encoded) = disposition.split_once("''").expect("the header contains the encoded name");
    let echoed_headers = HeaderMap::from_iter([(
        name,
        HeaderValue::from_str(encoded).expect("the encoded name is ASCII"),
    )]);
    assert_eq!(name_of(&echoed_headers).ok(), Some(file_name));
    true
}

/// Detects the type of a file. Accepted text must not contain anything that browsers would run
/// directly.
pub fn fuzz_file_type(bytes: &[u8]) -> bool {
    let kind = file_type::detect_media_type(bytes);
    if kind == Some("text/plain") {
        let text = std::str::from_utf8(bytes).expect("text is UTF-8");
        // Browsers skip these characters before they look for markup.
        let text = text.trim_start_matches(['\u{feff}', ' ', '\t', '\n', '\r', '\u{c}']);
        assert!(!text.starts_with('<') && !text.contains('\0'), "{text:?}");
    }
    kind.is_some()
}

/// Parses the query of `POST /v1/frames`. No query may make a poll wait for long.
pub fn fuzz_frames_query(bytes: &[u8]) -> bool {
    let mode = frames::choose_http_mode(&String::from_utf8_lossy(bytes), &HeaderMap::new());
    if let Ok(HttpMode::Poll { waits_until, known_offers }) = &mode {
        let wait = waits_until.saturating_duration_since(tokio::time::Instant::now());
        assert!(wait.as_secs() <= 30 && known_offers.len() <= 100, "{mode:?}");
    }
    mode.is_ok()
}

/// Parses cookies. A value must be found exactly as it was sent.
pub fn fuzz_cookies(bytes: &[u8]) -> bool {
    let Some(headers) = headers_from_value_lines(&[header::COOKIE], bytes) else { return false };
    let value = oidc::find_cookie_value(&headers, "frontdesk-sign-in-ticket");
    assert!(!value.contains(';') && value == value.trim(), "{value:?}");
    !value.is_empty()
}

/// Parses the body of `POST /v1/auth:issueVisitorToken`.
pub fn fuzz_visitor_token_body(bytes: &[u8]) -> bool {
    parse_json_request::<v1::IssueVisitorTokenRequest>(bytes)
}

/// Parses the body of `POST /v1/auth:signIn`.
pub fn fuzz_sign_in_body(bytes: &[u8]) -> bool {
    parse_json_request::<v1::SignInRequest>(bytes)
}

/// The handler must be able to decode every request that the gateway accepts.
fn parse_json_request<R: UnaryRequest>(body: &[u8]) -> bool {
    let mut methods = api_methods().expect("the schema is complete").iter();
    let method = methods.find(|method| method.grpc_path == R::PATH).expect("the method exists");
    let Ok(request) = encode_http_request(method, &Uri::default(), body) else { return false };
    let is_accepted = check_request(method, &request).is_ok();
    assert!(!is_accepted || R::decode(request.as_slice()).is_ok());
    is_accepted
}
