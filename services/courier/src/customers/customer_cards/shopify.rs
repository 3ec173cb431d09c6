//! Calls Shopify's Admin API with a token for the client id and secret of the shop's own app.

use crate::shared::signed_requests::{DeliveryError, WebhookSender, with_json_body};
use frontdesk_core::ids::SiteId;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::customers::customer_cards::shopify::SHOPIFY_QUERY_PATH;
use frontdesk_desk_core::integrations::webhooks::{WebhookConfig, parse_webhook_url};
use frontdesk_runtime::outbound::OutboundError;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use std::time::Duration;

const MAX_ANSWER_BYTES: usize = 128 * 1024;
const MAX_TOKEN_ANSWER_BYTES: usize = 8 * 1024;

pub(crate) struct ShopifyShop<'s> {
    pub(crate) sender: &'s WebhookSender,
    pub(crate) site: &'s SiteId,
    pub(crate) webhook: &'s WebhookConfig,
}

impl ShopifyShop<'_> {
    /// The member `data` of the answer.
    pub(crate) async fn find_orders(
        &self,
        query: &Value,
        time_limit: Duration,
    ) -> Result<Value, DeliveryError> {
        let answer = tokio::time::timeout(time_limit, self.query_with_token(query)).await;
        answer.map_err(|_| OutboundError::TimedOut)?
    }

    async fn query_with_token(&self, query: &Value) -> Result<Value, DeliveryError> {
        let key = (self.site.clone(), self.webhook.id.clone());
        let known = self.sender.shopify_tokens.lock().get(&key).cloned();
        if let Some((_, token)) = known.filter(|(secrets, _)| *secrets == self.webhook.secrets) {
            match self.send_query(&token, query).await {
                // A token lasts a day, and may lack a scope that the app got later.
                Err(DeliveryError::Outbound(OutboundError::Status(401 | 403))) => {}
                Err(DeliveryError::ShopifyRejection(code)) if code == "ACCESS_DENIED" => {}
                answer => return answer,
            }
        }
        let token = self.request_token().await?;
        let entry = (self.webhook.secrets.clone(), token.clone());
        self.sender.shopify_tokens.lock().insert(key, entry);
        self.send_query(&token, query).await
    }

    async fn request_token(&self) -> Result<String, DeliveryError> {
        let secret = self.sender.read_issued_secret(self.webhook)?;
        let (id, secret) = secret.split_once(':').unwrap_or_default();
        let grant =
            json!({ "grant_type": "client_credentials", "client_id": id, "client_secret": secret });
        let request = self.start_request("/admin/oauth/access_token", &grant)?;
        let answer =
            self.sender.read_json_answer(self.site, request, MAX_TOKEN_ANSWER_BYTES).await?;
        Ok(answer["access_token"].as_str().ok_or(OutboundError::UnusableAnswer)?.into())
    }

    /// Errors come with the status 200. Only their code is kept, because a text may name the customer.
    async fn send_query(&self, token: &str, query: &Value) -> Result<Value, DeliveryError> {
        let request = self.start_request(SHOPIFY_QUERY_PATH, query)?;
        let request = request.header("x-shopify-access-token", token);
        let answer = self.sender.read_json_answer(self.site, request, MAX_ANSWER_BYTES).await?;
        if answer["errors"].is_null() && answer["data"].is_object() {
            return Ok(answer["data"].clone());
        }
        let code = answer["errors"][0]["extensions"]["code"].as_str().unwrap_or("UNKNOWN");
        Err(DeliveryError::ShopifyRejection(Shortened::to_bytes(code, 40).with_ellipsis().into()))
    }

    fn start_request(&self, path: &str, body: &Value) -> Result<RequestBuilder, DeliveryError> {
        let mut url = parse_webhook_url(&self.webhook.url)?;
        url.set_path(path);
        let request = self.sender.client_of_site(self.site).start_request(Method::POST, url)?;
        Ok(with_json_body(request.header("accept", "application/json"), body))
    }
}
