//! The HTTP client for the object store. It follows no redirects.

use super::settings::{S3Settings, S3SettingsError};
use frontdesk_runtime::outbound::client_builder;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpRequest, HttpResponse, HttpService as _,
};
use std::time::Duration;

/// Time limit for connecting.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Time limit for the first piece of an answer, and between two pieces. An upload of 10 MiB
/// therefore needs at least 350 KiB per second.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// The operating system detects a dead server after this idle time.
const KEEP_ALIVE_IDLE: Duration = Duration::from_secs(5);
/// Connections that are kept for later requests, and for how long. Servers close idle ones.
const MAX_IDLE_CONNECTIONS: usize = 16;
const IDLE_CONNECTION_TIMEOUT: Duration = Duration::from_secs(15);

/// Clones share their connections.
#[derive(Debug, Clone)]
pub(super) struct S3HttpClient(reqwest::Client);

impl S3HttpClient {
    /// Reads the configured authorities in their present state.
    pub(super) fn new(settings: &S3Settings) -> Result<Self, S3SettingsError> {
        let client = client_builder(settings.ca.as_deref())
            .map_err(|error| S3SettingsError::UnusableFile(error.to_string()))?
            .tcp_keepalive(KEEP_ALIVE_IDLE)
            .connect_timeout(CONNECT_TIMEOUT)
            .read_timeout(READ_TIMEOUT)
            .pool_max_idle_per_host(MAX_IDLE_CONNECTIONS)
            .pool_idle_timeout(IDLE_CONNECTION_TIMEOUT)
            .build();
        client.map(Self).map_err(|error| S3SettingsError::RejectedByLibrary(error.to_string()))
    }

    /// Sends a request that the library does not support.
    pub(super) async fn send_request(
        &self,
        request: HttpRequest,
    ) -> Result<HttpResponse, HttpError> {
        self.0.call(request).await
    }
}

impl HttpConnector for S3HttpClient {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.0.clone()))
    }
}
