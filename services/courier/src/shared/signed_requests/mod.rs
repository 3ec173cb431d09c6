//! Sends one signed request, through the guard against private addresses.

mod request;

pub(crate) use request::{WebhookRequest, sign_request};

use frontdesk_core::ids::{SiteId, WebhookId};
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::integrations::webhooks::{
    WebhookConfig, WebhookSecrets, parse_webhook_url,
};
use frontdesk_desk_store::desk::{DeskDatabase, UnreadableSecret};
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError, OutboundPurpose};
use parking_lot::Mutex;
use reqwest::{Method, RequestBuilder, Response};
use serde_json::Value;
use std::collections::HashMap;
use std::sync::Arc;
use url::Url;

const MAX_ANSWER_BYTES: usize = 64 * 1024;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DeliveryError {
    #[error(transparent)]
    Outbound(#[from] OutboundError),
    #[error("cannot encode the event: {0}")]
    Encoding(String),
    #[error("cannot read the customer from the database")]
    CustomerUnavailable,
    #[error("Shopify has rejected the query: {0}")]
    ShopifyRejection(String),
    #[error("cannot reach the conversation")]
    ConversationUnavailable,
    #[error("cannot write to the database")]
    DatabaseUnavailable,
    #[error("the batch was interrupted")]
    BatchInterrupted,
    #[error("the action is paused, because its tool has changed or is gone")]
    PausedTool,
    #[error(transparent)]
    Url(#[from] Problem),
    #[error(transparent)]
    Secret(#[from] UnreadableSecret),
}

/// Each token with the secret that has obtained it. It is used until Shopify rejects it.
type ShopifyTokens = Mutex<HashMap<(SiteId, WebhookId), (WebhookSecrets, String)>>;

impl DeliveryError {
    pub(crate) fn into_problem(self) -> Problem {
        match self {
            Self::Outbound(error) => error.to_problem(),
            Self::Url(problem) => problem,
            Self::ShopifyRejection(code) if code == "ACCESS_DENIED" => {
                problem::shopify_access_denied()
            }
            other => Problem::without_code(other),
        }
    }
}

pub(crate) struct WebhookSender {
    pub(crate) client: OutboundClient,
    pub(crate) database: DeskDatabase,
    pub(crate) shopify_tokens: ShopifyTokens,
    clock: Arc<dyn Clock>,
}

impl WebhookSender {
    pub(crate) fn new(
        client: OutboundClient,
        database: DeskDatabase,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { client, database, shopify_tokens: ShopifyTokens::default(), clock }
    }

    pub(crate) fn read_issued_secret(
        &self,
        webhook: &WebhookConfig,
    ) -> Result<String, UnreadableSecret> {
        let key = webhook.secrets.newest_key().ok_or(UnreadableSecret)?;
        let secret = self.database.decrypt_secret(&webhook.encryption_context(), &key.0)?;
        String::from_utf8(secret).or(Err(UnreadableSecret))
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    pub(crate) fn client_of_site(&self, site: &SiteId) -> OutboundClient {
        self.client.for_site(site, OutboundPurpose::Webhooks)
    }

    pub(crate) async fn send(
        &self,
        site: &SiteId,
        webhook: &WebhookConfig,
        WebhookRequest { id, payload }: WebhookRequest,
    ) -> Result<(), DeliveryError> {
        let url = parse_webhook_url(&webhook.url)?;
        let request = self.start_signed_request(site, webhook, url, id, &payload)?;
        send_for_status(&self.client_of_site(site), request).await
    }

    pub(crate) fn start_signed_request(
        &self,
        site: &SiteId,
        webhook: &WebhookConfig,
        url: Url,
        id: String,
        payload: &impl serde::Serialize,
    ) -> Result<RequestBuilder, DeliveryError> {
        let request = self.client_of_site(site).start_request(Method::POST, url)?;
        let body =
            serde_json::to_vec(payload).map_err(|e| DeliveryError::Encoding(e.to_string()))?;
        let now = self.now();
        let unix_seconds = now.as_millis() / 1_000;
        let context = webhook.encryption_context();
        let signatures: Vec<String> = (webhook.secrets.valid_at(now))
            .filter_map(|secret| self.database.decrypt_secret(&context, &secret.key.0).ok())
            .map(|key| sign_request(&key, &id, unix_seconds, &body))
            .collect();
        if signatures.is_empty() {
            return Err(UnreadableSecret.into());
        }

        let mut request = request
            .header("content-type", "application/json")
            .header("webhook-id", id)
            .header("webhook-timestamp", unix_seconds)
            .header("webhook-signature", signatures.join(" "));
        for (name, value) in &webhook.headers {
            let context = webhook.header_encryption_context();
            request = request.header(name, self.database.decrypt_secret(&context, &value.0)?);
        }
        Ok(request.body(body))
    }

    pub(crate) async fn read_json_answer(
        &self,
        site: &SiteId,
        request: RequestBuilder,
        max_bytes: usize,
    ) -> Result<Value, DeliveryError> {
        let answer = self.client_of_site(site).read_answer(request, max_bytes).await?;
        Ok(serde_json::from_slice(&answer).map_err(|_| OutboundError::UnusableAnswer)?)
    }
}

pub(crate) async fn send_for_status(
    client: &OutboundClient,
    request: RequestBuilder,
) -> Result<(), DeliveryError> {
    let answer = client.fetch_response(request).await?;
    let status = answer.status();
    discard_body(answer).await;
    if status.is_success() { Ok(()) } else { Err(OutboundError::Status(status.as_u16()).into()) }
}

pub(crate) fn with_json_body(request: RequestBuilder, body: &Value) -> RequestBuilder {
    request.header("content-type", "application/json").body(body.to_string())
}

/// Only the status counts. A short body is read, so that the connection can be used again.
async fn discard_body(mut answer: Response) {
    let mut bytes = 0;
    while bytes <= MAX_ANSWER_BYTES
        && let Ok(Some(chunk)) = answer.chunk().await
    {
        bytes += chunk.len();
    }
}
