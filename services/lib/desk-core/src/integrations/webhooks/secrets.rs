//! The secrets that sign a webhook's requests. No document, log line or list may show them.

use frontdesk_core::time::{TimeRange, Timestamp};
use serde::{Deserialize, Serialize};

/// A key for HMAC-SHA256, or the value of a header. Only `desk` and `courier` can decrypt it.
#[derive(Clone, PartialEq, Eq)]
#[derive(Serialize, Deserialize, derive_more::Debug, schemars::JsonSchema)]
#[serde(transparent)]
#[debug("EncryptedWebhookKey(..)")]
pub struct EncryptedWebhookKey(pub Vec<u8>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct WebhookSecret {
    pub key: EncryptedWebhookKey,
    pub created_at: Timestamp,
    /// `None` for the newest secret.
    pub expires_at: Option<Timestamp>,
}

/// The newest secret, after the previous one during a rotation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(transparent)]
pub struct WebhookSecrets(Vec<WebhookSecret>);

impl WebhookSecrets {
    /// Adds a secret. Only the previous one stays, until `previous_expires_at`.
    pub fn rotate(
        &mut self,
        key: EncryptedWebhookKey,
        now: Timestamp,
        previous_expires_at: Timestamp,
    ) {
        let expires_at = Some(previous_expires_at);
        let previous = self.0.pop().filter(|_| now < previous_expires_at);
        let previous = previous.map(|secret| WebhookSecret { expires_at, ..secret });
        let newest = WebhookSecret { key, created_at: now, expires_at: None };
        self.0 = previous.into_iter().chain([newest]).collect();
    }

    pub fn newest_key(&self) -> Option<&EncryptedWebhookKey> {
        self.0.last().map(|secret| &secret.key)
    }

    /// The time in which both secrets are valid. `None` if there is only one.
    pub fn rotation_period(&self) -> Option<TimeRange> {
        Some((self.0.last()?.created_at, self.0.first()?.expires_at?))
    }

    /// Oldest first.
    pub fn valid_at(&self, now: Timestamp) -> impl Iterator<Item = &WebhookSecret> {
        self.0.iter().filter(move |secret| secret.expires_at.is_none_or(|end| now < end))
    }

    /// `None` if there is no secret. The webhook then sends nothing.
    pub fn oldest_created_at(&self) -> Option<Timestamp> {
        self.0.first().map(|secret| secret.created_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rotation_keeps_only_the_previous_secret_until_it_expires() {
        let at = Timestamp::from_millis;
        let valid = |secrets: &WebhookSecrets, now| -> Vec<u8> {
            secrets.valid_at(at(now)).map(|secret| secret.key.0[0]).collect()
        };
        let mut secrets = WebhookSecrets::default();
        for number in [1, 2, 3] {
            secrets.rotate(EncryptedWebhookKey(vec![number; 32]), at(10), at(20));
        }
        assert_eq!((valid(&secrets, 19), valid(&secrets, 20)), (vec![2, 3], vec![3]));
        secrets.rotate(EncryptedWebhookKey(vec![77; 32]), at(15), at(15));
        assert_eq!(valid(&secrets, 14), [77]);
        assert!(!format!("{secrets:?}").contains("77"));
    }
}
