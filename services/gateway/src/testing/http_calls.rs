//! Sends HTTP requests to a gateway's routes, without a socket.

use super::GatewayFixture;
use crate::admission::peer_address::PeerAddress;
use axum::body::Body;
use axum::http::{HeaderMap, Method, Request, StatusCode};
use tonic::codegen::Service as _;
use uuid::Uuid;

pub(crate) struct HttpAnswer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

impl HttpAnswer {
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap()
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |v| v.to_str().unwrap())
    }
}

pub(crate) async fn send_request(
    fixture: &GatewayFixture,
    method: Method,
    path: &str,
    headers: &[(&str, &str)],
    body: impl Into<Body>,
) -> HttpAnswer {
    let mut request = Request::builder().method(method).uri(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let request = request.extension(PeerAddress::default()).body(body.into()).unwrap();
    let response = fixture.http_router().call(request).await.unwrap();
    let (parts, body) = response.into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.unwrap().to_vec();
    HttpAnswer { status: parts.status, headers: parts.headers, body }
}

pub(crate) async fn send_get(
    fixture: &GatewayFixture,
    path: &str,
    headers: &[(&str, &str)],
) -> HttpAnswer {
    send_request(fixture, Method::GET, path, headers, Body::empty()).await
}

/// The status of a transcript request with this token, for a conversation that does not exist.
pub(crate) async fn request_transcript_status(fixture: &GatewayFixture, token: &str) -> u16 {
    let path = format!("/v1/conversations/{}/transcript", Uuid::now_v7());
    let bearer = format!("Bearer {token}");
    send_get(fixture, &path, &[("authorization", &bearer)]).await.status.as_u16()
}

/// A gRPC request with a bearer token.
pub(crate) fn with_token<T>(token: &str, message: T) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().unwrap());
    request
}
