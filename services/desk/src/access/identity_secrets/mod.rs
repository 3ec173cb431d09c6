//! Adds and removes the records of a site's identity secrets. The desk never sees a secret.

use crate::shared::error::DeskError;
use crate::shared::site_records::{SiteRecords, site_change_audit_entry};
use frontdesk_core::ids::SiteId;
use frontdesk_core::problem;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::access::identity::sign_in_settings::{
    IdentitySecretRecord, MAX_IDENTITY_SECRETS,
};
use serde_json::json;

pub(crate) async fn store_identity_secret(
    desk: &SiteRecords,
    site: &SiteId,
    secret: &IdentitySecretRecord,
    others_expire_at: Option<Timestamp>,
    author: &AuditAuthor,
) -> Result<(), DeskError> {
    desk.change_sign_in_settings(site, |settings| {
        let secrets = &mut settings.identity_secrets;
        secrets.retain(|other| other.id != secret.id);
        for other in secrets.iter_mut() {
            other.expires_at = other.expires_at.into_iter().chain(others_expire_at).min();
        }
        secrets.retain(|other| other.is_valid_at(secret.created_at));
        if secrets.len() >= MAX_IDENTITY_SECRETS {
            return Err(DeskError::InvalidValue(problem::too_many_secrets(MAX_IDENTITY_SECRETS)));
        }
        secrets.push(secret.clone());
        let details = json!({ "secret_id": secret.id, "others_expire_at": others_expire_at });
        let action = AuditAction::CREATE_IDENTITY_SECRET;
        Ok(((), site_change_audit_entry(site, action, author.clone(), &details)))
    })
    .await
}

pub(crate) async fn delete_identity_secret(
    desk: &SiteRecords,
    site: &SiteId,
    id: &str,
    author: &AuditAuthor,
) -> Result<IdentitySecretRecord, DeskError> {
    // This comes first, because a repeated call would no longer find the secret.
    end_pushes_under_secret(desk, site, id, author.at).await?;

    desk.change_sign_in_settings(site, |settings| {
        let secrets = &mut settings.identity_secrets;
        let position = secrets.iter().position(|secret| *secret.id == *id);
        let removed = secrets.remove(position.ok_or(DeskError::NotFound("identity secret"))?);
        let action = AuditAction::REMOVE_IDENTITY_SECRET;
        let details = json!({ "secret_id": id });
        Ok((removed, site_change_audit_entry(site, action, author.clone(), &details)))
    })
    .await
}

/// A secret that is removed before its end may have leaked. Its thief could have registered a phone
/// as any customer, and would go on reading their replies. Real apps register again when they start.
async fn end_pushes_under_secret(
    desk: &SiteRecords,
    site: &SiteId,
    id: &str,
    now: Timestamp,
) -> Result<(), DeskError> {
    let config = desk.load_site_config(site).await?;
    let mut secrets = config.sign_in.identity_secrets.iter();
    let Some(secret) = secrets.find(|secret| *secret.id == *id && secret.is_valid_at(now)) else {
        return Ok(());
    };

    Ok(desk.store.sign_out_devices_since(site, secret.created_at, now).await?)
}
