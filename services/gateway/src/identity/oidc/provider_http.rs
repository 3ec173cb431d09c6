//! HTTP requests to the provider. They use TLS unless the provider is on this machine, and have
//! limits for time and size. Redirects are never followed.

use axum::http::uri::{PathAndQuery, Scheme};
use axum::http::{Uri, header};
use frontdesk_runtime::outbound::client_builder;
use reqwest::{Client, RequestBuilder};
use serde::de::DeserializeOwned;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

/// The time limit for a request, from the DNS lookup to the last byte.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum size of a response in bytes.
const MAX_ANSWER_BYTES: usize = 256 * 1024;

/// The reason why an address cannot belong to a provider.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum ProviderEndpointError {
    #[error("not an address of the form https://host/path")]
    Malformed,
    #[error("http:// is allowed only for a provider on this machine; use https://")]
    PlainHttp,
}

/// An address of the provider: https, or http on this machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ProviderEndpoint {
    text: String,
    tls: bool,
    path: PathAndQuery,
    authority: String,
}

impl ProviderEndpoint {
    pub(super) fn parse_endpoint(text: &str) -> Result<Self, ProviderEndpointError> {
        let malformed = ProviderEndpointError::Malformed;
        if text.contains('#') {
            return Err(malformed);
        }

        let uri: Uri = text.parse().map_err(|_| malformed)?;
        let authority = uri.authority().ok_or(malformed)?;
        let host = authority.host().trim_start_matches('[').trim_end_matches(']').to_owned();
        if host.is_empty() || authority.as_str().contains('@') {
            return Err(malformed);
        }

        let tls = match uri.scheme() {
            Some(scheme) if *scheme == Scheme::HTTPS => true,
            Some(scheme) if *scheme == Scheme::HTTP => false,
            _ => return Err(malformed),
        };
        let local = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        if !tls && !local {
            return Err(ProviderEndpointError::PlainHttp);
        }

        let path = uri.path_and_query().cloned().unwrap_or(PathAndQuery::from_static("/"));
        let authority = authority.to_string();
        Ok(Self { text: text.to_owned(), tls, path, authority })
    }

    /// Scheme, host and port.
    pub(crate) fn origin(&self) -> String {
        format!("{}://{}", if self.tls { "https" } else { "http" }, self.authority)
    }

    /// Appends parameters in this order. Their values are percent-encoded.
    pub(super) fn with_query(&self, parameters: &[(&str, &str)]) -> String {
        let separator = if self.path.query().is_some() { '&' } else { '?' };
        format!("{}{separator}{}", self.text, encode_form(parameters))
    }

    pub(crate) fn is_tls(&self) -> bool {
        self.tls
    }
}

pub(super) fn encode_form(parameters: &[(&str, &str)]) -> String {
    let pairs = parameters.iter().map(|(name, value)| format!("{name}={}", percent_encode(value)));
    pairs.collect::<Vec<_>>().join("&")
}

/// Percent-encodes everything except letters and digits.
pub(super) fn percent_encode(value: &str) -> String {
    percent_encoding::utf8_percent_encode(value, percent_encoding::NON_ALPHANUMERIC).to_string()
}

/// The reason why a request failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum ProviderHttpError {
    #[error("no answer within {REQUEST_TIMEOUT:?}")]
    TimedOut,
    #[error("{0}")]
    Http(reqwest::Error),
    #[error("status {0}")]
    Status(u16),
    #[error("the answer is larger than {MAX_ANSWER_BYTES} bytes")]
    TooLarge,
    #[error("the answer is not the expected JSON")]
    InvalidJson,
}

impl From<reqwest::Error> for ProviderHttpError {
    fn from(error: reqwest::Error) -> Self {
        // The address is removed, because its parameters are confidential.
        if error.is_timeout() { Self::TimedOut } else { Self::Http(error.without_url()) }
    }
}

pub(super) struct ProviderHttpClient(Client);

impl ProviderHttpClient {
    /// Trusts the certificate authorities of the file, or without one those of the system.
    pub(super) fn new(ca: Option<&Path>) -> Result<Self, String> {
        let client = client_builder(ca)
            .map_err(|e| e.to_string())?
            .timeout(REQUEST_TIMEOUT)
            // Requests are rare, so an idle connection would be dead by the next one.
            .pool_max_idle_per_host(0)
            .build();
        client.map(Self).map_err(|e| e.to_string())
    }

    /// Fetches a JSON document, with or without a bearer token.
    pub(super) async fn get_json<T: DeserializeOwned>(
        &self,
        endpoint: &ProviderEndpoint,
        bearer: Option<&str>,
    ) -> Result<T, ProviderHttpError> {
        let request = self.0.get(&endpoint.text);
        send_and_decode_json(match bearer {
            Some(token) => request.bearer_auth(token),
            None => request,
        })
        .await
    }

    /// Sends a form and returns the JSON response.
    pub(super) async fn post_form<T: DeserializeOwned>(
        &self,
        endpoint: &ProviderEndpoint,
        authorization: Option<String>,
        form: &[(&str, &str)],
    ) -> Result<T, ProviderHttpError> {
        let request = self.0.post(&endpoint.text).body(encode_form(form));
        let request = request.header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        send_and_decode_json(match authorization {
            Some(value) => request.header(header::AUTHORIZATION, value),
            None => request,
        })
        .await
    }
}

async fn send_and_decode_json<T: DeserializeOwned>(
    request: RequestBuilder,
) -> Result<T, ProviderHttpError> {
    let mut answer = request.header(header::ACCEPT, "application/json").send().await?;
    if !answer.status().is_success() {
        return Err(ProviderHttpError::Status(answer.status().as_u16()));
    }
    let mut body = Vec::new();
    while let Some(piece) = answer.chunk().await? {
        body.extend_from_slice(&piece);
        if body.len() > MAX_ANSWER_BYTES {
            return Err(ProviderHttpError::TooLarge);
        }
    }
    serde_json::from_slice(&body).map_err(|_| ProviderHttpError::InvalidJson)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn provider_address_is_https_or_local() {
        let parse = ProviderEndpoint::parse_endpoint;
        for good in ["https://login.example", "https://[2001:db8::1]:8443/a?b=c"] {
            assert!(parse(good).unwrap().is_tls(), "{good}");
        }
        for good in ["http://127.0.0.1:3000/x", "http://localhost", "http://[::1]:80"] {
            assert!(!parse(good).unwrap().is_tls(), "{good}");
        }
        for plain in ["http://login.example", "http://10.0.0.1", "http://localhost.evil.example"] {
            assert_eq!(parse(plain), Err(ProviderEndpointError::PlainHttp), "{plain}");
        }

        for bad in
            ["", "login.example", "/path", "ftp://a", "https://", "https://u:p@a", "https://a/#b"]
        {
            assert_eq!(parse(bad), Err(ProviderEndpointError::Malformed), "{bad}");
        }
    }

    #[test]
    fn query_parameters_are_encoded_and_appended() {
        let plain = ProviderEndpoint::parse_endpoint("https://a.example/x").unwrap();
        let parameters = [("q", "a&b=c d"), ("r", "é")];
        assert_eq!(plain.with_query(&parameters), "https://a.example/x?q=a%26b%3Dc%20d&r=%C3%A9");
        let some = ProviderEndpoint::parse_endpoint("https://a.example/x?y=1").unwrap();
        assert_eq!(some.with_query(&[("q", "1")]), "https://a.example/x?y=1&q=1");
    }
}
