//! Creates, lists, revokes and checks the API keys of bots. A key must never sign in to the account
//! of a person.

use crate::accounts::NewAgent;
use crate::audit::{self, SignInMethod};
use crate::error::DeskError;
use crate::metrics::{self, SignInOutcome};
use crate::service::DeskService;
use crate::validate;
use frontdesk_core::audit::{AuditAction, AuditAuthor};
use frontdesk_core::identity::sign_in_settings::{
    ApiKeyId, ApiKeyRecord, MAX_API_KEYS, SignInSettings,
};
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_rpc::{AgentAccount, ApiError, ApiKeySignIn, ApiKeyWithAccount, NewApiKey};
use serde_json::json;

/// No mail reaches this domain (RFC 2606), so no OpenID provider verifies such an address.
const BOT_EMAIL_DOMAIN: &str = "bots.invalid";

impl DeskService {
    pub(crate) async fn check_api_key_and_sign_in(
        &self,
        attempt: ApiKeySignIn,
    ) -> Result<ApiKeyWithAccount, ApiError> {
        let Some(found) = self.find_usable_api_key(&attempt).await? else {
            metrics::count_sign_in(SignInOutcome::Refused);
            return Err(ApiError::Unauthenticated("the API key is unknown or revoked".into()));
        };
        let method = SignInMethod::ApiKey(found.key.id);
        self.record_successful_sign_in(&found.account, &method, &attempt.origin).await?;
        Ok(found)
    }

    async fn find_usable_api_key(
        &self,
        attempt: &ApiKeySignIn,
    ) -> Result<Option<ApiKeyWithAccount>, DeskError> {
        let Some(site) = self.store.find_site(&attempt.site).await? else { return Ok(None) };
        // Hashes need no comparison in constant time: a caller cannot choose their bytes.
        let is_sent_key =
            |key: &ApiKeyRecord| key.id == attempt.key_id && key.key_hash == attempt.key_hash;
        let Some(key) = site.value.sign_in.api_keys.into_iter().find(is_sent_key) else {
            return Ok(None);
        };
        let account = self.store.find_account(&attempt.site, key.bot).await?;
        let account = account.filter(|account| account.profile.bot && !account.disabled);
        Ok(account.map(|account| ApiKeyWithAccount { key, account }))
    }

    pub(crate) async fn store_api_key(
        &self,
        site: &SiteId,
        new_key: &NewApiKey,
        author: &AuditAuthor,
    ) -> Result<ApiKeyWithAccount, DeskError> {
        let account = self.find_or_create_bot(site, new_key, author).await?;
        if !account.profile.bot {
            let email = &account.email;
            return Err(DeskError::Invalid(format!(
                "{email} is not a bot; only an account with `bot: true` can have an API key"
            )));
        }
        let add_key = |settings: &mut SignInSettings| -> Result<_, DeskError> {
            let key = add_api_key(settings, new_key, account.id, author)?;
            let details = json!({ "email": account.email, "key_id": key.id, "scopes": key.scopes });
            let (action, author) = (AuditAction::CREATE_API_KEY, author.clone());
            Ok((key, audit::account_change_audit_entry(&account, action, author, details)))
        };
        let key = self.change_sign_in_settings(site, add_key).await?;
        Ok(ApiKeyWithAccount { key, account })
    }

    async fn find_or_create_bot(
        &self,
        site: &SiteId,
        new_key: &NewApiKey,
        author: &AuditAuthor,
    ) -> Result<AgentAccount, DeskError> {
        if new_key.bot.contains('@') || new_key.bot.parse::<AgentId>().is_ok() {
            return self.find_account_by_id_or_email(site, &new_key.bot).await;
        }
        let name = validate::normalize_name(&new_key.bot)?;
        let email = format!("{}@{BOT_EMAIL_DOMAIN}", name.replace(char::is_whitespace, "-"));
        let email = validate::normalize_email(&email)?;
        if let Some(account) = self.store.find_account_by_email(site, &email).await? {
            return Ok(account);
        }
        let (action, details) = (AuditAction::CREATE_ACCOUNT, json!({ "bot": true }));
        let mut entry = audit::site_change_audit_entry(site, action, author.clone(), &details);
        entry.subject = email.clone();
        self.write_audit_entry(entry).await?;
        let profile = AgentProfile {
            name: name.into(),
            capacity: new_key.capacity,
            queues: new_key.queues.clone(),
            bot: true,
            ..AgentProfile::default()
        };
        // Nobody learns the random password.
        let bot =
            NewAgent { site: site.clone(), email, role: UserRole::Agent, profile, password: None };
        let account = self.create_agent(bot).await?.account;
        self.record_config_version(site, author.into()).await;
        Ok(account)
    }

    pub(crate) async fn load_api_keys(
        &self,
        site: &SiteId,
    ) -> Result<Vec<ApiKeyWithAccount>, DeskError> {
        let keys = self.load_sign_in_settings(site).await?.api_keys;
        let accounts = self.store.list_accounts(site).await?;
        let with_account = |key: ApiKeyRecord| {
            let account = accounts.iter().find(|account| account.id == key.bot)?.clone();
            Some(ApiKeyWithAccount { key, account })
        };
        Ok(keys.into_iter().filter_map(with_account).collect())
    }

    pub(crate) async fn delete_api_key(
        &self,
        site: &SiteId,
        id: ApiKeyId,
        author: &AuditAuthor,
    ) -> Result<ApiKeyWithAccount, DeskError> {
        let found = self.load_api_keys(site).await?.into_iter().find(|found| found.key.id == id);
        let found = found.ok_or(DeskError::NotFound("API key"))?;
        let account = &found.account;
        self.change_sign_in_settings(site, |settings| {
            settings.api_keys.retain(|key| key.id != id);
            let details = json!({ "email": account.email, "key_id": id });
            let (action, author) = (AuditAction::REVOKE_API_KEY, author.clone());
            Ok(((), audit::account_change_audit_entry(account, action, author, details)))
        })
        .await?;
        Ok(found)
    }
}

fn add_api_key(
    settings: &mut SignInSettings,
    new_key: &NewApiKey,
    bot: AgentId,
    author: &AuditAuthor,
) -> Result<ApiKeyRecord, DeskError> {
    if let Some(key) = settings.api_keys.iter().find(|key| key.key_hash == new_key.key_hash) {
        return Ok(key.clone());
    }
    if settings.api_keys.len() >= MAX_API_KEYS {
        let reason = format!("a site has at most {MAX_API_KEYS} API keys; revoke one first");
        return Err(DeskError::Invalid(reason));
    }
    settings.last_api_key_id = ApiKeyId(settings.last_api_key_id.0 + 1);
    let key = ApiKeyRecord {
        id: settings.last_api_key_id,
        bot,
        scopes: new_key.scopes.clone(),
        key_hash: new_key.key_hash,
        created_at: author.at,
    };
    settings.api_keys.push(key.clone());
    Ok(key)
}
