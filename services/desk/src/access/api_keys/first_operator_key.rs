//! Stores the key of the setting `desk.operator_key`, and with the first one the platform's record.
//!
//! A new value replaces the previous one. An old value never comes back, because during a rolling
//! restart some desks still have it, and because the operator may have revoked it through the API.

use super::api::{BOT_EMAIL_DOMAIN, add_key};
use super::key_check::ApiKeys;
use crate::access::account_store::add_accounts_statement;
use crate::access::audit::settings_author;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::site_records::site_change_audit_entry;
use crate::sites::configuration::new_site::new_site_config;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::access::identity::sign_in_settings::{ApiKeyRecord, SignInSettings};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_presence_core::AgentProfile;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_runtime::{Job, with_clone};
use serde_json::json;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

const RETRY_INTERVAL: Duration = Duration::from_secs(1);
const BOT_NAME: &str = "settings";

/// Until the job has stored the key, a caller who sends it waits.
pub(super) fn first_key_job(_: FeatureDeps, keys: Arc<ApiKeys>) -> Job {
    let store = with_clone(&keys, |keys| async move {
        if frontdesk_rpc::is_format_active(DataFormat::SECOND)
            && let Err(error) = keys.ensure_first_operator_key().await
        {
            tracing::warn!(
                event = "desk.operator_key_not_stored",
                %error,
                "failed to store desk.operator_key, retrying"
            );
        }
    });
    Job::every("desk.operator_key", RETRY_INTERVAL, store)
}

impl ApiKeys {
    /// Does nothing after its first success.
    async fn ensure_first_operator_key(&self) -> Result<(), DeskError> {
        if let Some(key) =
            self.first_operator_key.as_ref().filter(|key| !key.is_stored.initialized())
        {
            self.store_first_operator_key(key.hash).await?;
            let _no_other_task_sets_it = key.is_stored.set(());
        }
        Ok(())
    }

    async fn store_first_operator_key(&self, hash: [u8; 32]) -> Result<(), DeskError> {
        let platform = SiteId::platform();
        let bot = self.find_or_create_platform().await?;

        let now = SystemClock.now();
        let storing = self.change_sign_in_settings(&platform, |settings| {
            replace_key_of_settings(settings, bot, hash, now)?;
            let details = json!({ "key_id": settings.last_api_key_id });
            let action = AuditAction::CREATE_API_KEY;
            Ok(((), site_change_audit_entry(&platform, action, settings_author(now), &details)))
        });
        storing.await
    }

    /// Returns the bot that has the keys from the settings.
    async fn find_or_create_platform(&self) -> Result<AgentId, DeskError> {
        let platform = SiteId::platform();
        let email = format!("{BOT_NAME}@{BOT_EMAIL_DOMAIN}");
        if let Some(bot) = self.store.find_account_by_email(&platform, &email).await? {
            return Ok(bot.id);
        }

        let bot = AgentAccount {
            id: AgentId::from_uuid(uuid::Uuid::now_v7()),
            site: platform.clone(),
            email,
            role: UserRole::Agent,
            profile: AgentProfile {
                name: BOT_NAME.into(),
                capacity: 1,
                bot: true,
                ..AgentProfile::default()
            },
            disabled: false,
            token_generation: 0,
            sign_ins: Default::default(),
        };
        let record = SiteConfig { title: "Platform".into(), ..new_site_config(platform)? };
        let accounts = [(bot.clone(), self.password_checker.hash_of_no_password())];
        let added = vec![add_accounts_statement(&accounts)];
        let stored = self.store.put_site_together_with(&record, 0, added).await;

        // All desks of a new cluster start at once.
        match self.store.find_account_by_email(&bot.site, &bot.email).await? {
            Some(winner) => Ok(winner.id),
            None => Err(stored.err().map_or(DeskError::NotFound("platform"), DeskError::from)),
        }
    }
}

fn replace_key_of_settings(
    settings: &mut SignInSettings,
    bot: AgentId,
    key_hash: [u8; 32],
    created_at: Timestamp,
) -> Result<(), DeskError> {
    if settings.keys_from_settings.contains(&key_hash) {
        return Ok(());
    }

    for earlier in settings.api_keys.clone() {
        if settings.keys_from_settings.contains(&earlier.key_hash) {
            settings.revoke_api_key(earlier.id);
        }
    }
    settings.keys_from_settings.push(key_hash);
    let new_key = |id| ApiKeyRecord {
        id,
        bot,
        scopes: BTreeSet::new(),
        key_hash,
        created_by: None,
        created_at,
        expires_at: None,
    };
    add_key(settings, new_key).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::api_keys::FirstOperatorKey;

    #[test]
    fn new_value_replaces_the_key_and_an_old_one_never_returns() {
        let bot = AgentId::from_uuid(uuid::Uuid::max());
        let mut settings = SignInSettings::default();

        for (value, in_force) in [(1, 1), (1, 1), (2, 2), (1, 2)] {
            replace_key_of_settings(&mut settings, bot, [value; 32], Timestamp::ZERO).unwrap();

            let hashes = Vec::from_iter(settings.api_keys.iter().map(|key| key.key_hash));
            assert_eq!(hashes, [[in_force; 32]]);
        }
    }

    #[test]
    fn key_that_could_be_guessed_is_rejected() {
        let secret = "a1".repeat(16);
        assert!(FirstOperatorKey::from_setting(&format!("fdo_{secret}\n")).is_ok());
        for wrong in [secret.clone(), "fdo_secret".into(), format!("fdo_{secret}@shop")] {
            assert!(FirstOperatorKey::from_setting(&wrong).is_err(), "{wrong}");
        }
    }
}
