//! Webhooks: their configuration, and the decisions about what they get and when.

mod config;

pub use config::{MAX_WEBHOOKS, WebhookConfig, WebhookEvents, WebhookUrlError, parse_webhook_url};
