//! Removes the secrets of webhooks after the encryption key was lost.

use crate::audit::site_change_audit_entry;
use crate::{DeskError, DeskService};
use frontdesk_core::audit::{AuditAction, AuditAuthor};
use frontdesk_core::ids::{SiteId, WebhookId};
use serde_json::json;

impl DeskService {
    /// Returns the webhooks that have lost their newest secret. Readable secrets stay.
    pub async fn reset_unreadable_webhook_secrets(
        &self,
        site: &SiteId,
        operator: &AuditAuthor,
    ) -> Result<Vec<WebhookId>, DeskError> {
        let change = self.change_site_outside_document(site, |config| {
            let mut reset = Vec::new();
            for webhook in &mut config.webhooks {
                let context = webhook.header_encryption_context();
                webhook.headers.retain(|_, v| self.store.decrypt_secret(&context, &v.0).is_ok());
                let context = webhook.encryption_context();
                if let Some(key) = webhook.secrets.newest_key()
                    && self.store.decrypt_secret(&context, &key.0).is_err()
                {
                    webhook.secrets = Default::default();
                    reset.push(webhook.id.clone());
                }
            }
            let (action, details) = (AuditAction::RESET_WEBHOOK_SECRETS, json!({ "names": reset }));
            Ok((reset, site_change_audit_entry(site, action, operator.clone(), &details)))
        });
        change.await
    }
}
