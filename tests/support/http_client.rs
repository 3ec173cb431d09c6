//! A small HTTP client. It sends exactly the given request and never follows redirects or corrects
//! anything. reqwest would normalise the malformed paths that tests send on purpose.

use crate::deadline::with_step_timeout;
use bytes::Bytes;
use frontdesk_proto::v1::Error;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use http::{HeaderMap, Method, Request, StatusCode, request};
use http_body_util::{BodyExt as _, Full};
use hyper_util::rt::TokioIo;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::net::SocketAddr;
use tokio::net::TcpStream;

/// Each request uses a new connection.
#[derive(Debug, Clone, Copy)]
pub struct TestHttpClient {
    address: SocketAddr,
}

#[derive(Debug, Clone)]
pub struct TestHttpResponse {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl TestHttpClient {
    pub fn new(address: SocketAddr) -> Self {
        Self { address }
    }

    /// A request without its body.
    pub fn build_request(&self, method: Method, path: &str) -> request::Builder {
        Request::builder().method(method).uri(path).header(HOST, self.address.to_string())
    }

    /// Without `authorization` if the token is empty.
    pub fn build_request_with_token(
        &self,
        token: &str,
        method: Method,
        path: &str,
    ) -> request::Builder {
        let request = self.build_request(method, path);
        if token.is_empty() {
            request
        } else {
            request.header(AUTHORIZATION, format!("Bearer {token}"))
        }
    }

    pub async fn get(&self, path: &str) -> TestHttpResponse {
        self.send_request(self.build_request(Method::GET, path), Bytes::new()).await
    }

    pub async fn get_with_token(&self, token: &str, path: &str) -> TestHttpResponse {
        self.send_request(self.build_request_with_token(token, Method::GET, path), Bytes::new())
            .await
    }

    pub async fn post_json(&self, path: &str, body: &impl Serialize) -> TestHttpResponse {
        let body = serde_json::to_vec(body).expect("cannot encode the body as JSON");
        let builder =
            self.build_request(Method::POST, path).header(CONTENT_TYPE, "application/json");
        self.send_request(builder, body.into()).await
    }

    /// Sends a request. Panics when there is no answer.
    pub async fn send_request(&self, builder: request::Builder, body: Bytes) -> TestHttpResponse {
        self.try_send_request(builder, body)
            .await
            .unwrap_or_else(|e| panic!("the server did not answer: {e}"))
    }

    /// Sends a request. Returns an error when the server closes the connection before it answers.
    pub async fn try_send_request(
        &self,
        builder: request::Builder,
        body: Bytes,
    ) -> Result<TestHttpResponse, hyper::Error> {
        let request = builder.body(Full::new(body)).expect("invalid request");
        with_step_timeout(
            format!("an answer to {} {}", request.method(), request.uri()),
            self.send_on_new_connection(request),
        )
        .await
    }

    async fn send_on_new_connection(
        &self,
        request: Request<Full<Bytes>>,
    ) -> Result<TestHttpResponse, hyper::Error> {
        let stream = TcpStream::connect(self.address).await.expect("cannot connect to the server");
        let (mut sender, connection) =
            hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
        // Ends with the request, because the sender is then dropped.
        let connection_task = tokio::spawn(connection);
        let response = async {
            let (parts, mut body) = sender.send_request(request).await?.into_parts();
            // A stream of the API may never end, so only its beginning is read.
            let body =
                if parts.headers.get(CONTENT_TYPE).is_some_and(|t| t == "application/x-ndjson") {
                    body.frame()
                        .await
                        .transpose()?
                        .and_then(|frame| frame.into_data().ok())
                        .unwrap_or_default()
                } else {
                    body.collect().await?.to_bytes()
                };
            Ok(TestHttpResponse { status: parts.status, headers: parts.headers, body })
        }
        .await;
        connection_task.abort();
        response
    }
}

impl TestHttpResponse {
    /// Panics when the status is not a success.
    #[track_caller]
    pub fn expect_ok(self) -> Self {
        assert!(self.status.is_success(), "status {}: {}", self.status, self.body_text());
        self
    }

    #[track_caller]
    pub fn parse_json_body<T: DeserializeOwned>(&self) -> T {
        serde_json::from_slice(&self.body).unwrap_or_else(|e| {
            panic!("the answer is not the expected JSON ({e}): {}", self.body_text())
        })
    }

    /// The body of a success, or else the status and the error's reason.
    #[track_caller]
    pub fn parse_or_rejection<T: DeserializeOwned>(&self) -> Result<T, String> {
        match self.status.as_u16() {
            200 => Ok(self.parse_json_body()),
            status => Err(format!("{status} {}", self.parse_json_body::<Error>().reason)),
        }
    }

    pub fn body_text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    /// The value of a header; empty when it is missing.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|v| v.to_str().ok()).unwrap_or_default()
    }
}
