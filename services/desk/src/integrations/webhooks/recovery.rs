//! Removes the secrets of webhooks after the encryption key was lost.

use crate::shared::error::DeskError;
use crate::shared::site_records::{SiteRecords, site_change_audit_entry};
use frontdesk_core::ids::{SiteId, WebhookId};
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use serde_json::json;

/// Returns the webhooks that have lost their newest secret. Readable secrets stay.
pub async fn reset_unreadable_webhook_secrets(
    desk: &SiteRecords,
    site: &SiteId,
    operator: &AuditAuthor,
) -> Result<Vec<WebhookId>, DeskError> {
    let change = desk.change_site_outside_document(site, |config| {
        let mut reset = Vec::new();
        for webhook in &mut config.webhooks {
            let context = webhook.header_encryption_context();
            webhook.headers.retain(|_, v| desk.store.decrypt_secret(&context, &v.0).is_ok());
            let context = webhook.encryption_context();
            if let Some(key) = webhook.secrets.newest_key()
                && desk.store.decrypt_secret(&context, &key.0).is_err()
            {
                webhook.secrets = Default::default();
                reset.push(webhook.id.clone());
            }
        }

        let action = AuditAction::RESET_WEBHOOK_SECRETS;
        let details = json!({ "names": reset });
        Ok((reset, site_change_audit_entry(site, action, operator.clone(), &details)))
    });
    change.await
}
