//! Gets the access tokens with which IMAP and SMTP sign in by XOAUTH2. They stay in memory, and no
//! error repeats a secret.

use crate::{CourierContext, CourierSettings, EmailOauthSettings};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::channels::email::mailbox::{MailboxConnection, is_this_machine};
use frontdesk_desk_core::team::expiry::Expiry;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_proto::v1;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError};
use parking_lot::Mutex;
use reqwest::Method;
use serde_json::Value;
use std::time::Duration;
use tokio::time::Instant;
use url::{Url, form_urlencoded};

const MAX_ANSWER_BYTES: usize = 64 * 1024;
const LONGEST_LIFETIME_SECS: u64 = 3_600;
const REFRESH_TOKEN: &str = "refresh_token";

/// Keeps the newest refresh token of a site's mailbox, among the entries of channels. Microsoft
/// replaces the token with each use, and the first one ends after 90 days.
pub(super) struct RenewedTokenStore {
    context: CourierContext,
    site: SiteId,
    address: String,
    /// Changes with each sign-in, so the token of an earlier one cannot be read.
    encryption_context: String,
}

impl RenewedTokenStore {
    pub(super) fn new(context: &CourierContext, site: &SiteId, of: &MailboxConnection) -> Self {
        Self {
            context: context.clone(),
            site: site.clone(),
            address: of.address.to_string(),
            encryption_context: format!("renewal of {}", of.encrypted_secrets),
        }
    }

    async fn load_token(&self) -> Result<Option<String>, String> {
        let store = &self.context.store;
        let key = (&self.site, self.address.as_str(), REFRESH_TOKEN);
        let found = store.find_channel_entry(key).await.map_err(|error| error.to_string())?;
        Ok(found.and_then(|(sealed, _)| {
            String::from_utf8(store.decrypt_secret(&self.encryption_context, &sealed).ok()?).ok()
        }))
    }

    async fn save_token(&self, token: &str) -> Result<(), String> {
        let CourierContext { store, clock, .. } = &self.context;
        let key = (&self.site, self.address.as_str(), REFRESH_TOKEN);
        let sealed = store.encrypt_secret(&self.encryption_context, token.as_bytes());
        store.put_channel_entry(key, sealed, clock.now()).await.map_err(|error| error.to_string())
    }

    /// Google names the remaining time of a sign-in that will end, such as that of an application
    /// in testing. A token that is replaced with each use never gets old.
    async fn report_remaining_time(&self, answer: &Value) {
        let now = self.context.clock.now();
        let seconds = answer["refresh_token_expires_in"].as_u64();
        let expiry = seconds
            .filter(|_| answer[REFRESH_TOKEN].is_null())
            .map(|seconds| Expiry::new(now + Millis::new(seconds.saturating_mul(1_000))));

        let subject = HealthSubject::of_site(&self.site, HealthKind::MailboxSignIn, &self.address);
        self.context.store.report_validity(&subject, expiry, now).await;
    }
}

pub(super) struct EmailTokens {
    client: OutboundClient,
    endpoint: Url,
    settings: EmailOauthSettings,
    renewed: Option<RenewedTokenStore>,
    /// With the time of its renewal.
    token: Mutex<Option<(String, Instant)>>,
}

impl EmailTokens {
    pub(super) fn new(
        client: OutboundClient,
        settings: EmailOauthSettings,
        renewed: Option<RenewedTokenStore>,
    ) -> Result<Self, &'static str> {
        let is_safe =
            |url: &Url| url.scheme() == "https" || url.host_str().is_some_and(is_this_machine);
        let endpoint = Url::parse(&settings.token_endpoint).ok().filter(is_safe);
        let endpoint = endpoint.ok_or("the token endpoint must begin with https://")?;
        Ok(Self { client, endpoint, settings, renewed, token: Mutex::default() })
    }

    pub(super) fn from_settings(settings: &CourierSettings) -> Result<Self, String> {
        let client = settings.build_outbound_client().map_err(|error| error.to_string())?;
        Self::new(client.for_operator(), settings.email_oauth.clone(), None).map_err(|_| {
            "add a password, or set courier.email_oauth.token_endpoint to https://…".to_owned()
        })
    }

    pub(super) async fn exchange_for_refresh_token(
        &self,
        sign_in: &v1::MailboxOauth,
    ) -> Result<String, String> {
        let form = self.encode_form(
            "authorization_code",
            &[
                ("code", sign_in.code.as_str()),
                ("redirect_uri", sign_in.redirect_uri.as_str()),
                ("code_verifier", sign_in.code_verifier.as_str()),
            ],
        );
        let answer = self.ask_provider(form).await.map_err(|error| format!("OAuth: {error}"))?;
        read_token(&answer, REFRESH_TOKEN)
    }

    pub(super) async fn access_token(&self) -> Result<String, String> {
        let known = self.token.lock().clone();
        if let Some((token, _)) = known.filter(|(_, renew_at)| Instant::now() < *renew_at) {
            return Ok(token);
        }

        let newest = match &self.renewed {
            Some(store) => store.load_token().await?,
            None => None,
        };
        let refresh_token = newest.as_deref().unwrap_or(&self.settings.refresh_token);
        let grant = if refresh_token.is_empty() { "client_credentials" } else { REFRESH_TOKEN };
        let form = self.encode_form(grant, &[(REFRESH_TOKEN, refresh_token)]);
        let answer = self.ask_provider(form).await.map_err(|error| format!("OAuth: {error}"))?;
        let token = read_token(&answer, "access_token")?;
        if let Some(store) = &self.renewed {
            if let Some(next) = answer[REFRESH_TOKEN].as_str() {
                store.save_token(next).await?;
            }
            store.report_remaining_time(&answer).await;
        }

        let lifetime = answer["expires_in"].as_u64().unwrap_or(0).min(LONGEST_LIFETIME_SECS);
        let renew_at = Instant::now() + Duration::from_secs(lifetime / 2);
        *self.token.lock() = Some((token.clone(), renew_at));
        Ok(token)
    }

    /// A provider may withdraw a token before its time.
    pub(super) fn forget_token(&self) {
        *self.token.lock() = None;
    }

    fn encode_form(&self, grant: &str, of_grant: &[(&str, &str)]) -> String {
        let common = [
            ("grant_type", grant),
            ("client_id", self.settings.client_id.as_str()),
            ("client_secret", self.settings.client_secret.as_str()),
            ("scope", self.settings.scope.as_str()),
        ];
        let given = common.iter().chain(of_grant).copied().filter(|(_, value)| !value.is_empty());
        form_urlencoded::Serializer::new(String::new()).extend_pairs(given).finish()
    }

    /// Also reads a rejection, because its words say what to do.
    async fn ask_provider(&self, form: String) -> Result<Value, OutboundError> {
        let request = self.client.start_request(Method::POST, self.endpoint.clone())?;
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let mut answer = self.client.fetch_response(request.body(form)).await?;
        let mut body = Vec::new();
        while body.len() < MAX_ANSWER_BYTES
            && let Some(chunk) = answer.chunk().await?
        {
            body.extend_from_slice(&chunk);
        }
        serde_json::from_slice(&body).map_err(|_| OutboundError::Status(answer.status().as_u16()))
    }
}

fn read_token(answer: &Value, name: &str) -> Result<String, String> {
    let words = answer["error_description"].as_str().unwrap_or_default();
    match (answer[name].as_str(), answer["error"].as_str()) {
        (Some(token), _) => Ok(token.to_owned()),
        (None, Some(code)) => Err(Shortened::to_bytes(&format!("OAuth: {code}: {words}"), 300)
            .with_ellipsis()
            .into_owned()),
        (None, None) => Err(format!("OAuth: the provider has sent no {name}")),
    }
}
