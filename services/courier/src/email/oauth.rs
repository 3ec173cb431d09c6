//! Gets the access tokens with which IMAP and SMTP sign in by XOAUTH2. They stay in memory, and no
//! error repeats a secret.

use crate::CourierSettings;
use frontdesk_core::text::cut_to_bytes;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError, fetch_response};
use parking_lot::Mutex;
use reqwest::Method;
use serde_json::Value;
use std::time::Duration;
use tokio::time::Instant;
use url::{Url, form_urlencoded};

const MAX_ANSWER_BYTES: usize = 64 * 1024;
const LONGEST_LIFETIME_SECS: u64 = 3_600;

pub(super) struct EmailTokens {
    client: OutboundClient,
    endpoint: Url,
    form: String,
    /// With the time of its renewal.
    token: Mutex<Option<(String, Instant)>>,
}

impl EmailTokens {
    pub(super) fn from_settings(settings: &CourierSettings) -> Result<Self, String> {
        let oauth = &settings.email_oauth;
        let is_safe = |url: &Url| url.scheme() == "https" || url.host_str() == Some("127.0.0.1");
        let endpoint = Url::parse(&oauth.token_endpoint).ok().filter(is_safe);
        let endpoint = endpoint
            .ok_or("add a password, or set courier.email_oauth.token_endpoint to https://…")?;
        let grant =
            if oauth.refresh_token.is_empty() { "client_credentials" } else { "refresh_token" };
        let fields = [
            ("grant_type", grant),
            ("client_id", &oauth.client_id),
            ("client_secret", &oauth.client_secret),
            ("refresh_token", &oauth.refresh_token),
            ("scope", &oauth.scope),
        ];

        let given = fields.into_iter().filter(|(_, value)| !value.is_empty());
        let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(given).finish();
        let client = settings.build_outbound_client().map_err(|error| error.to_string())?;
        Ok(Self { client, endpoint, form, token: Mutex::default() })
    }

    pub(super) async fn access_token(&self) -> Result<String, String> {
        let known = self.token.lock().clone();
        if let Some((token, _)) = known.filter(|(_, renew_at)| Instant::now() < *renew_at) {
            return Ok(token);
        }
        let answer = self.ask_provider().await.map_err(|error| format!("OAuth: {error}"))?;
        let Some(token) = answer["access_token"].as_str() else {
            let [code, words] =
                ["error", "error_description"].map(|key| answer[key].as_str().unwrap_or_default());
            return Err(cut_to_bytes(&format!("OAuth: {code}: {words}"), 300).to_string());
        };
        let lifetime = answer["expires_in"].as_u64().unwrap_or(0).min(LONGEST_LIFETIME_SECS);
        let renew_at = Instant::now() + Duration::from_secs(lifetime / 2);
        *self.token.lock() = Some((token.to_owned(), renew_at));
        Ok(token.to_owned())
    }

    /// A provider may withdraw a token before its time.
    pub(super) fn forget_token(&self) {
        *self.token.lock() = None;
    }

    /// Also reads a refusal, because its words tell the operator what to do.
    async fn ask_provider(&self) -> Result<Value, OutboundError> {
        let request = self.client.start_request(Method::POST, self.endpoint.clone())?;
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let mut answer = fetch_response(request.body(self.form.clone())).await?;
        let mut body = Vec::new();
        while body.len() < MAX_ANSWER_BYTES
            && let Some(chunk) = answer.chunk().await?
        {
            body.extend_from_slice(&chunk);
        }
        serde_json::from_slice(&body).map_err(|_| OutboundError::Status(answer.status().as_u16()))
    }
}
