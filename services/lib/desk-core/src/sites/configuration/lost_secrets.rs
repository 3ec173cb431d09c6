//! Finds the secrets that a change of the settings would lose, and lets a restore keep them for an undo.

use super::SiteConfig;
use crate::channels::email::mailbox::MailboxConnection;
use crate::integrations::webhooks::{WebhookConfig, WebhookSecrets};
use frontdesk_core::time::Timestamp;

impl SiteConfig {
    /// The webhooks whose secret or headers `next` does not inherit.
    pub fn webhooks_losing_secrets(&self, next: &Self) -> Vec<&WebhookConfig> {
        let mut losing = Vec::new();
        for old in &self.webhooks {
            let loses_secret = old.secrets.newest_key().is_some() && !next.inherits_secret_of(old);
            let loses_headers = !old.headers.is_empty()
                && next.webhooks.iter().all(|new| !new.may_keep_headers_of(old));
            if loses_secret || loses_headers {
                losing.push(old);
            }
        }
        losing
    }

    pub fn inherits_secret_of(&self, old: &WebhookConfig) -> bool {
        self.webhooks.iter().any(|new| new.encryption_context() == old.encryption_context())
    }

    /// The connected mailboxes whose address `next` does not list.
    pub fn mailboxes_losing_connection(&self, next: &Self) -> Vec<&MailboxConnection> {
        let is_dropped =
            |old: &&MailboxConnection| next.email.find_incoming_address(&old.address).is_none();
        self.mailboxes.iter().filter(is_dropped).collect()
    }

    /// For a restored site, after `inherit_hidden_fields`: takes up the secrets that it needs again,
    /// and sets aside those that it would lose.
    pub fn exchange_secrets_for_undo(&mut self, current: &Self, now: Timestamp) {
        let mut aside = std::mem::take(&mut self.secrets_for_undo);
        for webhook in &mut self.webhooks {
            // A secret returns only to the address that has known it.
            let is_same = |(_, old): &(Timestamp, WebhookConfig)| {
                old.url == webhook.url && old.encryption_context() == webhook.encryption_context()
            };
            let Some(index) = aside.webhooks.iter().position(is_same) else { continue };
            let (_, old) = aside.webhooks.remove(index);
            if webhook.secrets.newest_key().is_none() {
                webhook.secrets = old.secrets;
            }
            if webhook.headers.is_empty() {
                webhook.headers = old.headers;
            }
        }
        for listed in &self.email.addresses {
            let found = aside.mailboxes.iter().position(|(_, old)| old.address == listed.address);
            let Some(index) = found else { continue };
            let (_, old) = aside.mailboxes.remove(index);
            if self.mailboxes.iter().all(|connected| connected.address != old.address) {
                self.mailboxes.push(old);
            }
        }

        for lost in current.webhooks_losing_secrets(self) {
            aside.webhooks.retain(|(_, old)| old.encryption_context() != lost.encryption_context());
            let mut lost = lost.clone();
            // Only the headers are lost. The secret stays in use, and may be replaced on purpose.
            if self.inherits_secret_of(&lost) {
                lost.secrets = WebhookSecrets::default();
            }
            aside.webhooks.push((now, lost));
        }
        for lost in current.mailboxes_losing_connection(self) {
            aside.mailboxes.retain(|(_, old)| old.address != lost.address);
            aside.mailboxes.push((now, lost.clone()));
        }
        self.secrets_for_undo = aside;
    }
}
