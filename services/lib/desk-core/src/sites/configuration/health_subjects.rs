//! Tells Health what a site's settings contain: its connections, and the keys and secrets that have
//! a last day.

use super::SiteConfig;
use crate::access::identity::sign_in_settings::ApiKeyRecord;
use crate::integrations::webhooks::WebhookFormat;
use crate::team::expiry::Expiry;
use crate::team::health::HealthSubject;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::Timestamp;

impl SiteConfig {
    /// Whether the site's staff should hear of it. False after its channel, webhook or card was removed.
    pub fn has_health_subject(&self, subject: &HealthSubject) -> bool {
        let name = subject.name.as_str();
        let webhook = self.webhooks.iter().find(|webhook| webhook.id.as_str() == name);
        match subject.kind {
            _ if subject.site.as_ref().is_some_and(|site| *site != self.id) => false,
            _ if subject.site.is_none() && self.belongs_to_seller() => false,
            // Only the operator can place an email that points to no site.
            HealthKind::UnplacedEmail => subject.site.is_some(),
            HealthKind::Mailbox | HealthKind::MailServer if name.contains('@') => {
                self.mailboxes.iter().any(|mailbox| mailbox.has_health_subject(&self.id, subject))
            }
            HealthKind::MailServer => !self.sends_only_through_own_servers(),
            HealthKind::Messenger | HealthKind::Signature | HealthKind::ChannelToken => {
                self.channels.iter().any(|channel| channel.name == name)
            }
            HealthKind::MailboxSignIn => self
                .mailboxes
                .iter()
                .any(|mailbox| mailbox.oauth.is_some() && mailbox.address.as_str() == name),
            HealthKind::ApiKey
            | HealthKind::IdentitySecret
            | HealthKind::WebhookSecret
            | HealthKind::ClientSecret => {
                self.list_expiries().iter().any(|(own, _)| own == subject)
            }
            HealthKind::Webhook => webhook.is_some_and(|webhook| webhook.format.gets_events()),
            HealthKind::AppPush => name.parse().is_ok_and(|one| self.app_push.reaches(one)),
            HealthKind::BeforeSend => {
                webhook.is_some_and(|webhook| webhook.format == WebhookFormat::BeforeSend)
            }
            HealthKind::Action => self.find_action(name).is_some(),
            HealthKind::Card => webhook.is_some_and(|webhook| webhook.format.is_card()),
            _ => true,
        }
    }

    /// Also lists the dates that are far away, and those that have passed.
    pub fn list_expiries(&self) -> Vec<(HealthSubject, Expiry)> {
        let mut expiries = Vec::new();
        let mut add = |kind, name: &str, from: Timestamp, until: Option<Timestamp>| {
            let subject = HealthSubject::of_site(&self.id, kind, name);
            expiries.extend(until.map(|until| (subject, Expiry::of_lifetime(from, until))));
        };

        let keys = &self.sign_in.api_keys;
        for key in keys.iter().filter(|key| !keys.iter().any(|other| is_replaced_by(key, other))) {
            add(HealthKind::ApiKey, &key.id.to_string(), key.created_at, key.expires_at);
        }

        // An old secret gets its date when the newest one is created, so its time runs from then.
        let secrets = &self.sign_in.identity_secrets;
        let replaced_at = secrets.last().map(|newest| newest.created_at).unwrap_or_default();
        for secret in secrets {
            add(HealthKind::IdentitySecret, &secret.id, replaced_at, secret.expires_at);
        }
        for webhook in &self.webhooks {
            if let Some((from, until)) = webhook.secrets.rotation_period() {
                add(HealthKind::WebhookSecret, webhook.id.as_str(), from, Some(until));
            }
        }

        for mailbox in &self.mailboxes {
            let until = mailbox.oauth.as_ref().and_then(|client| client.secret_expires_at);
            add(HealthKind::ClientSecret, mailbox.address.as_str(), Timestamp::ZERO, until);
        }
        expiries
    }
}

fn is_replaced_by(key: &ApiKeyRecord, other: &ApiKeyRecord) -> bool {
    let lasts_longer = other.expires_at.is_none() || other.expires_at > key.expires_at;
    other.bot == key.bot
        && other.id > key.id
        && other.scopes.is_superset(&key.scopes)
        && lasts_longer
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::identity::sign_in_settings::{ApiKeyId, ApiKeyScope};
    use frontdesk_core::ids::AgentId;

    fn api_key(id: u32, scope: ApiKeyScope, expires_at: Option<u64>) -> ApiKeyRecord {
        ApiKeyRecord {
            id: ApiKeyId(id),
            bot: AgentId::from_uuid(uuid::Uuid::nil()),
            scopes: [scope].into(),
            key_hash: [0; 32],
            created_by: None,
            created_at: Timestamp::ZERO,
            expires_at: expires_at.map(Timestamp::from_millis),
        }
    }

    #[test]
    fn key_needs_no_warning_once_a_newer_one_does_its_work() {
        let mut site = SiteConfig::default();
        site.sign_in.api_keys = vec![
            api_key(1, ApiKeyScope::Read, Some(100)),
            api_key(2, ApiKeyScope::Send, Some(100)),
            api_key(3, ApiKeyScope::Read, None),
        ];

        let expiries = site.list_expiries();

        assert_eq!(Vec::from_iter(expiries.into_iter().map(|(subject, _)| subject.name)), ["2"]);
    }
}
