//! Sends the requests of ACME with the runtime's HTTP client.

use axum::http::{Request, Response};
use bytes::Bytes;
use frontdesk_runtime::outbound::client_builder;
use futures::future::BoxFuture;
use http_body_util::BodyExt as _;
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use std::path::Path;

pub(super) struct AcmeHttpClient(reqwest::Client);

impl AcmeHttpClient {
    /// The deadline of an order also limits its requests.
    pub(super) fn new(ca_file: Option<&Path>) -> Result<Self, Error> {
        let builder = client_builder(ca_file).map_err(other_error)?;
        builder.build().map(Self).map_err(other_error)
    }
}

impl HttpClient for AcmeHttpClient {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        let client = self.0.clone();
        Box::pin(async move {
            let (head, body) = request.into_parts();
            let body = body.collect().await.map_err(other_error)?.to_bytes();
            let request = Request::from_parts(head, body).try_into().map_err(other_error)?;

            let answer = client.execute(request).await.map_err(other_error)?;
            Ok(Response::<reqwest::Body>::from(answer).into())
        })
    }
}

fn other_error(error: impl std::error::Error + Send + Sync + 'static) -> Error {
    Error::Other(Box::new(error))
}
