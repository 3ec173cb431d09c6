//! Webhooks: their configuration, and the decisions about what they get and when.

mod config;
pub mod mailing_list;
mod retries;
mod secrets;

pub use config::{MAX_WEBHOOKS, WebhookConfig, WebhookFormat, parse_webhook_url};
pub use retries::{FailurePacer, MAX_WEBHOOK_CONCURRENCY, next_webhook_attempt};
pub use secrets::{EncryptedWebhookKey, WebhookSecret, WebhookSecrets};
