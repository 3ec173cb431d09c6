//! The settings of a webhook, and the events that they select.

use super::secrets::{EncryptedWebhookKey, WebhookSecrets};
use frontdesk_conversation::message_check::CheckedSenders;
use frontdesk_core::ids::{QuestionId, WebhookId};
use frontdesk_core::principal::Audience;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use frontdesk_core::setting_schema::Format;
use frontdesk_core::setting_schema::text_forms::OptionalDuration;
use frontdesk_core::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use url::Url;

pub const MAX_WEBHOOKS: usize = 32;
const MAX_URL_BYTES: usize = 2_048;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum WebhookFormat {
    /// The address gets signed events.
    #[default]
    Events,
    /// The address answers a signed request with a card about the customer.
    Card,
    /// The address is a Shopify shop. A card shows the customer's orders.
    Shopify,
    /// The address is a Mailchimp audience. It gets the customers who have agreed.
    Mailchimp,
    /// The address is an MCP server, whose tools can be actions. It gets no events.
    Mcp,
    /// The address allows, rewrites or rejects each message before its delivery.
    BeforeSend,
}

impl WebhookFormat {
    pub const fn is_card(self) -> bool {
        matches!(self, Self::Card | Self::Shopify)
    }

    pub const fn gets_events(self) -> bool {
        matches!(self, Self::Events | Self::Mailchimp)
    }

    /// The service issues the secret, and Frontdesk sends it instead of a signature.
    pub const fn has_issued_secret(self) -> bool {
        matches!(self, Self::Shopify | Self::Mailchimp | Self::Mcp)
    }
}

/// A service that gets the events of conversations, or that answers for a card or an action.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Webhook", extend("x-key" = "name"))]
pub struct WebhookConfig {
    /// The name by which rules refer to the webhook.
    #[serde(rename = "name")]
    pub id: WebhookId,
    /// The address to which Frontdesk posts the events.
    #[schemars(transform = Format::WebhookUrl)]
    pub url: String,
    /// The kind of service at the address.
    #[serde(default)]
    pub format: WebhookFormat,
    /// The name that staff see, and the heading of a card. `name` if absent.
    #[serde(default)]
    #[schemars(transform = Format::DisplayName)]
    pub title: Option<String>,
    /// Required for Mailchimp: the question that the customer must answer with the choice `yes`.
    #[serde(default)]
    pub agreed: Option<QuestionId>,
    /// The webhook gets the events that this audience sees.
    #[serde(default = "public_audience")]
    pub audience: Audience,
    /// The types of events that the webhook gets, such as `message`. All types if absent.
    #[serde(default)]
    #[schemars(extend("uniqueItems" = true))]
    pub events: Vec<String>,
    /// The webhook gets only the events of the rules that name it.
    #[serde(default)]
    pub only_from_rules: bool,
    /// The webhook gets only `reply_unread`, when a reply in the chat is unread for this time.
    #[serde(default, with = "OptionalDuration")]
    #[schemars(extend("x-range" = ["1s", "1day"]))]
    pub only_unread_after: Option<Millis>,
    /// One request brings up to 100 events. They wait up to a tenth of a second for each other.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("default" = false))]
    pub in_batches: bool,
    /// For `before_send`: the side whose messages it checks.
    #[serde(default, skip_serializing_if = "CheckedSenders::is_both")]
    #[schemars(extend("default" = "both"))]
    pub from: CheckedSenders,
    /// For `before_send`: messages pass unchecked while the receiver fails. Otherwise their senders
    /// must try again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("default" = false))]
    pub allow_when_down: bool,
    #[serde(default)]
    #[schemars(skip)]
    pub secrets: WebhookSecrets,
    /// Encrypted values by lower-case name.
    #[serde(default)]
    #[schemars(skip)]
    pub headers: BTreeMap<String, EncryptedWebhookKey>,
}

const fn public_audience() -> Audience {
    Audience::Public
}

impl WebhookConfig {
    /// An issued secret is bound to its address, so that no change can send it elsewhere.
    pub fn encryption_context(&self) -> String {
        match self.format.has_issued_secret() {
            true => format!("webhook {} at {}", self.id, self.url),
            false => format!("webhook {}", self.id),
        }
    }

    /// A header is sent as it is, so it must never reach another scheme, host or port.
    pub fn may_keep_headers_of(&self, old: &Self) -> bool {
        let [origin, old_origin] =
            [self, old].map(|webhook| Url::parse(&webhook.url).map(|url| url.origin()));
        self.encryption_context() == old.encryption_context() && origin == old_origin
    }

    pub fn card_title(&self) -> &str {
        self.title.as_deref().unwrap_or(self.id.as_str())
    }

    pub fn header_encryption_context(&self) -> String {
        format!("headers of webhook {}", self.id)
    }

    /// `named_by_rule` is the webhook that the event names, if it reports a fired rule.
    pub fn selects_event(
        &self,
        event_type: &str,
        audience: Audience,
        named_by_rule: Option<&str>,
    ) -> bool {
        let has_type = !self.only_from_rules
            && (self.events.is_empty() || self.events.iter().any(|wanted| wanted == event_type));
        named_by_rule == Some(self.id.as_str())
            || (has_type && self.audience.may_see_event(audience))
    }
}

/// The result has its host in the standard form: `http://0x7f.1` becomes `http://127.0.0.1`.
pub fn parse_webhook_url(text: &str) -> Result<Url, Problem> {
    if text.len() > MAX_URL_BYTES {
        return Err(problem::long_url(MAX_URL_BYTES));
    }
    let url = Url::parse(text).map_err(|_| problem::invalid_webhook_url())?;
    let has_blanks = text.chars().any(|c| c.is_whitespace() || c.is_control());
    if has_blanks || !matches!(url.scheme(), "http" | "https") || url.fragment().is_some() {
        return Err(problem::invalid_webhook_url());
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err(problem::credentials_in_url());
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;
    use Audience::{Internal, Public};
    use serde_json::json;

    fn webhook(audience: Audience, events: &[&str]) -> WebhookConfig {
        let fields = json!({ "name": "crm", "url": "", "audience": audience, "events": events });
        serde_json::from_value(fields).unwrap()
    }

    #[test]
    fn public_webhook_gets_no_internal_event() {
        assert!(webhook(Public, &[]).selects_event("message", Public, None));
        assert!(!webhook(Public, &[]).selects_event("note", Internal, None));
        assert!(!webhook(Public, &["note"]).selects_event("note", Internal, None));
        assert!(webhook(Internal, &["note"]).selects_event("note", Internal, None));
        assert!(!webhook(Internal, &["note"]).selects_event("message", Public, None));
    }

    #[test]
    fn rule_reaches_only_the_webhook_that_it_names() {
        let webhook = WebhookConfig { only_from_rules: true, ..webhook(Public, &[]) };
        assert!(webhook.selects_event("rule_fired", Internal, Some("crm")));
        assert!(!webhook.selects_event("rule_fired", Internal, Some("shop")));
        assert!(!webhook.selects_event("message", Public, None));
    }

    #[test]
    fn url_is_http_without_credentials() {
        assert!(parse_webhook_url("https://example.com:8443/a?b=c").is_ok());
        for text in ["", "example.com", "ftp://a", "https://", "https://a/#b", "https://a/b\n"] {
            assert_eq!(parse_webhook_url(text), Err(problem::invalid_webhook_url()), "{text}");
        }
        assert_eq!(parse_webhook_url("https://u:p@a"), Err(problem::credentials_in_url()));
        let long = format!("https://a/{}", "b".repeat(MAX_URL_BYTES));
        assert_eq!(parse_webhook_url(&long), Err(problem::long_url(MAX_URL_BYTES)));
    }
}
