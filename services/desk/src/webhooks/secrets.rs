//! Stores the secrets of webhooks with the site's configuration, outside of its document.

use crate::audit::site_change_audit_entry;
use crate::error::DeskError;
use crate::service::DeskService;
use frontdesk_core::audit::{AuditAction, AuditAuthor, AuditEntry};
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::NewWebhookSecret;
use serde_json::json;

impl DeskService {
    pub(crate) async fn store_webhook_secret(
        &self,
        site: &SiteId,
        secret: &NewWebhookSecret,
        author: &AuditAuthor,
    ) -> Result<(), DeskError> {
        self.change_site_outside_document(site, |config| {
            let webhook = config.webhooks.iter_mut().find(|webhook| webhook.id == secret.webhook);
            let secrets = &mut webhook.ok_or(DeskError::NotFound("webhook"))?.secrets;
            secrets.rotate(secret.key.clone(), author.at, secret.previous_expires_at);
            let details = json!({ "previous_expires_at": secret.previous_expires_at });
            let action = AuditAction::CREATE_WEBHOOK_SECRET;
            let entry = site_change_audit_entry(site, action, author.clone(), &details);
            Ok(((), AuditEntry { subject: secret.webhook.to_string(), ..entry }))
        })
        .await
    }
}
