//! The settings of a webhook, and the events that they select.

use super::secrets::WebhookSecrets;
use crate::ids::WebhookId;
use crate::principal::Audience;
use serde::{Deserialize, Serialize};
use url::Url;

pub const MAX_WEBHOOKS: usize = 32;
const MAX_URL_BYTES: usize = 2_048;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookConfig {
    pub id: WebhookId,
    /// Accepted by `parse_webhook_url`.
    pub url: String,
    /// `Internal` also gets the events that only staff can see.
    pub audience: Audience,
    pub events: WebhookEvents,
    /// Not part of the site's document.
    pub secrets: WebhookSecrets,
}

/// The events that a webhook gets, besides those of the rules that name it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookEvents {
    All,
    /// Names of the fields of `Event.body`; never empty.
    OfTypes(Vec<String>),
    OnlyFromRules,
}

impl WebhookConfig {
    /// `named_by_rule` is the webhook that the event names, if it reports a fired rule.
    pub fn selects_event(
        &self,
        event_type: &str,
        audience: Audience,
        named_by_rule: Option<&str>,
    ) -> bool {
        let has_type = match &self.events {
            WebhookEvents::All => true,
            WebhookEvents::OfTypes(types) => types.iter().any(|wanted| wanted == event_type),
            WebhookEvents::OnlyFromRules => false,
        };
        named_by_rule == Some(self.id.as_str())
            || (has_type && self.audience.may_see_event(audience))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WebhookUrlError {
    #[error("url must look like https://example.com/webhook")]
    Malformed,
    #[error("url must not contain a user name or a password")]
    Credentials,
    #[error("url has more than {MAX_URL_BYTES} bytes")]
    TooLong,
}

/// The result has its host in the standard form: `http://0x7f.1` becomes `http://127.0.0.1`.
pub fn parse_webhook_url(text: &str) -> Result<Url, WebhookUrlError> {
    if text.len() > MAX_URL_BYTES {
        return Err(WebhookUrlError::TooLong);
    }
    let url = Url::parse(text).map_err(|_| WebhookUrlError::Malformed)?;
    let has_blanks = text.chars().any(|c| c.is_whitespace() || c.is_control());
    if has_blanks || !matches!(url.scheme(), "http" | "https") || url.fragment().is_some() {
        return Err(WebhookUrlError::Malformed);
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err(WebhookUrlError::Credentials);
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;
    use Audience::{Internal, Public};

    fn webhook(audience: Audience, events: WebhookEvents) -> WebhookConfig {
        let (id, secrets) = ("crm".parse().unwrap(), WebhookSecrets::default());
        WebhookConfig { id, url: String::new(), audience, events, secrets }
    }

    #[test]
    fn public_webhook_gets_no_internal_event() {
        let notes = || WebhookEvents::OfTypes(vec!["note".into()]);
        assert!(webhook(Public, WebhookEvents::All).selects_event("message", Public, None));
        assert!(!webhook(Public, WebhookEvents::All).selects_event("note", Internal, None));
        assert!(!webhook(Public, notes()).selects_event("note", Internal, None));
        assert!(webhook(Internal, notes()).selects_event("note", Internal, None));
        assert!(!webhook(Internal, notes()).selects_event("message", Public, None));
    }

    #[test]
    fn rule_reaches_only_the_webhook_that_it_names() {
        let webhook = webhook(Public, WebhookEvents::OnlyFromRules);
        assert!(webhook.selects_event("rule_fired", Internal, Some("crm")));
        assert!(!webhook.selects_event("rule_fired", Internal, Some("shop")));
        assert!(!webhook.selects_event("message", Public, None));
    }

    #[test]
    fn url_is_http_without_credentials() {
        assert!(parse_webhook_url("https://example.com:8443/a?b=c").is_ok());
        for text in ["", "example.com", "ftp://a", "https://", "https://a/#b", "https://a/b\n"] {
            assert_eq!(parse_webhook_url(text), Err(WebhookUrlError::Malformed), "{text}");
        }
        assert_eq!(parse_webhook_url("https://u:p@a"), Err(WebhookUrlError::Credentials));
        let long = format!("https://a/{}", "b".repeat(MAX_URL_BYTES));
        assert_eq!(parse_webhook_url(&long), Err(WebhookUrlError::TooLong));
    }
}
