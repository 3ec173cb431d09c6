//! Carries the messages of the MCP library through our outbound client, so that they pass the filter
//! for private addresses and the proxy, and follow no redirect.
//!
//! It reads each answer itself, whether that is JSON or a stream of events, and gives the library
//! only the result. So the library has no stream to reconnect, and a server's own requests, such as
//! for a completion by our model, reach nobody.

use frontdesk_runtime::outbound::{OutboundClient, OutboundError};
use reqwest::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use reqwest::{Method, RequestBuilder, Response};
use rmcp::model::{ClientJsonRpcMessage, ServerJsonRpcMessage};
use rmcp::transport::common::client_side_sse::BoxedSseResponse;
use rmcp::transport::streamable_http_client::{
    StreamableHttpClient, StreamableHttpError, StreamableHttpPostResponse,
};
use serde_json::{Value, json};
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use url::Url;

/// For all answers of a session together, which include the list of all tools.
const MAX_SESSION_BYTES: usize = 1024 * 1024;
const SESSION_HEADER: &str = "mcp-session-id";

pub(super) type TransportError = StreamableHttpError<OutboundError>;
type ProtocolHeaders = HashMap<HeaderName, HeaderValue>;

/// Serves one session.
#[derive(Clone)]
pub(super) struct GuardedTransport {
    client: OutboundClient,
    url: Url,
    /// The token, and the webhook's own headers.
    secret_headers: Vec<(String, Vec<u8>)>,
    received_bytes: Arc<AtomicUsize>,
}

impl GuardedTransport {
    pub(super) fn new(
        client: OutboundClient,
        url: Url,
        secret_headers: Vec<(String, Vec<u8>)>,
    ) -> Self {
        Self { client, url, secret_headers, received_bytes: Arc::default() }
    }

    fn start_request(
        &self,
        method: Method,
        session: Option<&str>,
        headers: ProtocolHeaders,
    ) -> Result<RequestBuilder, OutboundError> {
        let mut request = self.client.start_request(method, self.url.clone())?;
        for (name, value) in headers {
            request = request.header(name, value);
        }
        for (name, value) in &self.secret_headers {
            request = request.header(name.as_str(), value.as_slice());
        }
        if let Some(session) = session {
            request = request.header(SESSION_HEADER, session);
        }
        Ok(request)
    }

    async fn exchange_message(
        &self,
        message: ClientJsonRpcMessage,
        session: Option<Arc<str>>,
        headers: ProtocolHeaders,
    ) -> Result<StreamableHttpPostResponse, OutboundError> {
        let request = self
            .start_request(Method::POST, session.as_deref(), headers)?
            .header("accept", "application/json, text/event-stream")
            .header(CONTENT_TYPE, "application/json")
            .body(json!(message).to_string());
        let answer = self.client.fetch_response(request).await?;
        if !answer.status().is_success() {
            return Err(OutboundError::Status(answer.status().as_u16()));
        }
        if !matches!(message, ClientJsonRpcMessage::Request(_)) {
            return Ok(StreamableHttpPostResponse::Accepted);
        }

        let session = read_header(&answer, SESSION_HEADER).map(str::to_owned);
        let reply = self.read_reply(answer).await?;
        let reply = serde_json::from_slice::<ServerJsonRpcMessage>(&reply);
        let reply = reply.map_err(|_| OutboundError::UnusableAnswer)?;
        Ok(StreamableHttpPostResponse::Json(reply, session))
    }

    /// Does not wait for the end of a stream, because a server may keep it open.
    async fn read_reply(&self, mut answer: Response) -> Result<Vec<u8>, OutboundError> {
        let is_stream = read_header(&answer, "content-type")
            .is_some_and(|kind| kind.to_ascii_lowercase().starts_with("text/event-stream"));
        let mut events = EventReader::default();
        let mut body = Vec::new();

        while let Some(chunk) = answer.chunk().await? {
            let before = self.received_bytes.fetch_add(chunk.len(), Ordering::Relaxed);
            if before + chunk.len() > MAX_SESSION_BYTES {
                return Err(OutboundError::UnusableAnswer);
            }

            if !is_stream {
                body.extend_from_slice(&chunk);
            } else if let Some(reply) = events.find_reply(&chunk) {
                return Ok(reply);
            }
        }
        Ok(body)
    }
}

fn read_header<'a>(answer: &'a Response, name: &str) -> Option<&'a str> {
    answer.headers().get(name)?.to_str().ok()
}

impl StreamableHttpClient for GuardedTransport {
    type Error = OutboundError;

    async fn post_message(
        &self,
        _: Arc<str>,
        message: ClientJsonRpcMessage,
        session: Option<Arc<str>>,
        _: Option<String>,
        headers: ProtocolHeaders,
    ) -> Result<StreamableHttpPostResponse, TransportError> {
        self.exchange_message(message, session, headers).await.map_err(TransportError::Client)
    }

    async fn delete_session(
        &self,
        _: Arc<str>,
        session: Arc<str>,
        _: Option<String>,
        headers: ProtocolHeaders,
    ) -> Result<(), TransportError> {
        let request = self.start_request(Method::DELETE, Some(&*session), headers);
        let request = request.map_err(TransportError::Client)?;
        self.client.fetch_response(request).await.map(drop).map_err(TransportError::Client)
    }

    /// A session lasts for one call, so it needs no notifications.
    async fn get_stream(
        &self,
        _: Arc<str>,
        _: Option<Arc<str>>,
        _: Option<String>,
        _: Option<String>,
        _: ProtocolHeaders,
    ) -> Result<BoxedSseResponse, TransportError> {
        Err(TransportError::ServerDoesNotSupportSse)
    }
}

/// Reads Server-Sent Events, which may be cut anywhere.
#[derive(Default)]
struct EventReader {
    line: Vec<u8>,
    data: Vec<u8>,
}

impl EventReader {
    /// Skips the server's notifications and requests, which have a method.
    fn find_reply(&mut self, chunk: &[u8]) -> Option<Vec<u8>> {
        for &byte in chunk {
            if byte != b'\n' {
                self.line.push(byte);
                continue;
            }

            let line = std::mem::take(&mut self.line);
            if let Some(data) = line.strip_prefix(b"data:") {
                self.data.extend_from_slice(data);
            } else if line.trim_ascii().is_empty() {
                let data = std::mem::take(&mut self.data);
                let message = serde_json::from_slice::<Value>(&data).unwrap_or_default();
                if message.is_object() && message["method"].is_null() {
                    return Some(data);
                }
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reply_is_found_after_other_events_wherever_the_stream_is_cut() {
        let stream = b"id: 1\ndata:\n\n: ping\n\ndata: {\"method\": \"ping\", \"id\": 1}\n\n\
            event: message\r\ndata: {\"id\": 1,\r\ndata: \"result\": {}}\r\n\r\n";

        for size in 1..stream.len() {
            let mut events = EventReader::default();
            let reply = stream.chunks(size).find_map(|chunk| events.find_reply(chunk)).unwrap();

            let reply: Value = serde_json::from_slice(&reply).unwrap();
            assert_eq!(reply, json!({ "id": 1, "result": {} }));
        }
    }
}
