//! The HTTP client of the adapters. It has the address filter, deadlines and size limits. No error
//! of it contains a URL, because some platforms put their token there.

use super::items::OutgoingFile;
use super::platform_error::{PlatformError, PlatformResult};
use super::setup::ChannelSetup;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use derive_more::Deref;
use frontdesk_core::time::Millis;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError, read_limited_body};
use reqwest::Method;
use reqwest::header::HeaderMap;
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;
use url::{Url, form_urlencoded};

pub(crate) const FILE_TOO_LARGE: &str = "the file is too large";
const MAX_ANSWER_BYTES: usize = 8 * 1024 * 1024;
const MAX_REDIRECTS: usize = 3;
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
const FILE_TIMEOUT: Duration = Duration::from_secs(40);

/// Calls `Adapter::classify` of the channel's adapter.
type AnswerClassifier = Arc<dyn Fn(&PlatformAnswer) -> PlatformResult<()> + Send + Sync>;

#[derive(Clone, Deref)]
pub(crate) struct Platform {
    #[deref]
    pub(super) setup: ChannelSetup,
    /// From `Adapter::renew_token`, or empty.
    pub(crate) token: String,
    pub(super) classify: AnswerClassifier,
    pub(super) client: OutboundClient,
    pub(super) max_file_bytes: usize,
}

impl Platform {
    /// Returns only an answer that `Adapter::classify` accepts.
    pub(crate) async fn call(&self, request: PlatformRequest) -> PlatformResult<PlatformAnswer> {
        let answer = self.exchange(&request, MAX_ANSWER_BYTES).await;
        let mut answer = answer.map_err(|error| match error {
            OutboundError::RejectedAddress => PlatformError::Broken(error.to_string()),
            _ => PlatformError::Later(error.to_string(), None),
        })?;
        answer.json = serde_json::from_slice(&answer.body).unwrap_or_default();
        (self.classify)(&answer).map(|()| answer)
    }

    /// Follows redirects, without the request's headers. A failure never breaks the channel.
    pub(crate) async fn download(
        &self,
        mut request: PlatformRequest,
    ) -> PlatformResult<PlatformAnswer> {
        for _ in 0..=MAX_REDIRECTS {
            request.timeout = FILE_TIMEOUT;
            let answer = self.exchange(&request, self.max_file_bytes).await;
            let mut answer = answer.map_err(|error| match error {
                OutboundError::UnusableAnswer => PlatformError::Never(FILE_TOO_LARGE.into()),
                OutboundError::RejectedAddress => {
                    PlatformError::Never("the address is not public".into())
                }
                _ => PlatformError::Later(error.to_string(), None),
            })?;

            let next = Url::parse(&request.url).and_then(|url| url.join(answer.header("location")));
            if let (300..400, Ok(next)) = (answer.status, next) {
                request = PlatformRequest::get(next);
                continue;
            }

            // Some platforms report an error as a short file.
            if answer.body.len() < 4_096 {
                answer.json = serde_json::from_slice(&answer.body).unwrap_or_default();
            }
            // The file still exists if the platform rejects our own secret, which can be repaired.
            let has_secret = request.headers.iter().any(|(name, _)| *name == "authorization");
            let rejects_secret = has_secret && matches!(answer.status, 401 | 403);
            return match answer.classify_by_status("") {
                Err(PlatformError::Broken(words)) if rejects_secret => {
                    Err(PlatformError::Later(words, None))
                }
                Err(PlatformError::Broken(words)) => Err(PlatformError::Never(words)),
                result => result.map(|()| answer),
            };
        }
        Err(PlatformError::Never("too many redirects".into()))
    }

    async fn exchange(
        &self,
        request: &PlatformRequest,
        max_bytes: usize,
    ) -> Result<PlatformAnswer, OutboundError> {
        let url = Url::parse(&request.url).ok().filter(|u| matches!(u.scheme(), "http" | "https"));
        let url = url.ok_or(OutboundError::RejectedAddress)?;
        let mut builder = self.client.start_request(request.method.clone(), url)?;
        for (name, value) in &request.headers {
            builder = builder.header(*name, value);
        }

        let builder = builder.timeout(request.timeout).body(request.body.clone());
        let answer = self.client.fetch_response(builder).await?;

        let status = answer.status().as_u16();
        let headers = answer.headers().clone();
        let body = read_limited_body(answer, max_bytes).await?;
        Ok(PlatformAnswer { status, headers, body: body.into(), json: Value::Null })
    }
}

#[must_use]
pub(crate) struct PlatformRequest {
    method: Method,
    url: String,
    headers: Vec<(&'static str, String)>,
    body: Bytes,
    timeout: Duration,
}

fn encode_pairs(pairs: &[(&str, &str)]) -> String {
    form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish()
}

impl PlatformRequest {
    pub(crate) fn get(url: impl Into<String>) -> Self {
        let (headers, body) = Default::default();
        Self { method: Method::GET, url: url.into(), headers, body, timeout: CALL_TIMEOUT }
    }

    pub(crate) fn post(url: impl Into<String>) -> Self {
        Self { method: Method::POST, ..Self::get(url) }
    }

    pub(crate) fn query(self, pairs: &[(&str, &str)]) -> Self {
        let separator = if self.url.contains('?') { '&' } else { '?' };
        Self { url: format!("{}{separator}{}", self.url, encode_pairs(pairs)), ..self }
    }

    pub(crate) fn header(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }

    pub(crate) fn bearer(self, token: &str) -> Self {
        self.header("authorization", format!("Bearer {token}"))
    }

    pub(crate) fn basic(self, user: &str, password: &str) -> Self {
        let credentials = BASE64.encode(format!("{user}:{password}"));
        self.header("authorization", format!("Basic {credentials}"))
    }

    pub(crate) fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    fn with_body(self, media_type: &str, body: impl Into<Bytes>) -> Self {
        Self { body: body.into(), ..self }.header("content-type", media_type)
    }

    pub(crate) fn json(self, value: &Value) -> Self {
        self.with_body("application/json", value.to_string())
    }

    pub(crate) fn form(self, pairs: &[(&str, &str)]) -> Self {
        self.with_body("application/x-www-form-urlencoded", encode_pairs(pairs))
    }

    pub(crate) fn multipart(
        self,
        pairs: &[(&str, &str)],
        field: &str,
        file: &OutgoingFile,
    ) -> Self {
        let boundary = format!("{:032x}", rand::random::<u128>());
        let start = format!("--{boundary}\r\nContent-Disposition: form-data; name=");
        let fields =
            pairs.iter().map(|(name, value)| format!("{start}\"{name}\"\r\n\r\n{value}\r\n"));
        let head = format!(
            "{}{start}\"{field}\"; filename=\"{}\"\r\nContent-Type: {}\r\n\r\n",
            String::from_iter(fields),
            file.name.replace(['"', '\\', '\r', '\n'], "_"),
            file.media_type,
        );
        let end = format!("\r\n--{boundary}--\r\n");
        let body = [head.as_bytes(), &file.bytes, end.as_bytes()].concat();
        let media_type = format!("multipart/form-data; boundary={boundary}");
        self.with_body(&media_type, body).timeout(FILE_TIMEOUT)
    }
}

#[derive(Debug, Default)]
pub(crate) struct PlatformAnswer {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
    /// `Null` if the body is not JSON.
    pub(crate) json: Value,
}

impl PlatformAnswer {
    /// Empty if the header is absent.
    pub(crate) fn header(&self, name: &str) -> &str {
        let value = self.headers.get(name);
        value.and_then(|value| str::from_utf8(value.as_bytes()).ok()).unwrap_or_default()
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into()
    }

    /// The usual meaning of the status. `words` are the platform's, and may be empty.
    pub(crate) fn classify_by_status(&self, words: &str) -> PlatformResult<()> {
        let words = if words.is_empty() { format!("status {}", self.status) } else { words.into() };
        let seconds = self.header("retry-after").parse::<u32>().ok();
        let pause = seconds.map(|seconds| Millis::from_secs(seconds.into()));
        match self.status {
            200..300 => Ok(()),
            408 | 429 | 500.. => Err(PlatformError::Later(words, pause)),
            300..=399 | 401 | 403..=405 => Err(PlatformError::Broken(words)),
            _ => Err(PlatformError::Never(words)),
        }
    }
}
