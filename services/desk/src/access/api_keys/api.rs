//! Creates, lists and revokes API keys. Only the answer that creates a key contains its secret.

use super::key_check::ApiKeys;
use crate::access::accounts::NewAgent;
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::validate;
use frontdesk_conversation_proto::participant_to_proto;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::problem;
use frontdesk_desk_core::access::audit::{AuditAction, AuditEntry};
use frontdesk_desk_core::access::identity::sign_in_settings::{
    ApiKeyId, ApiKeyRecord, ApiKeyScope, MAX_API_KEYS, SignInSettings,
};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::api_keys::{API_KEY_PREFIX, OPERATOR_KEY_PREFIX, encode_hex, hash_secret};
use frontdesk_desk_rpc::convert::{enums::scope_from_proto, enums::scope_to_proto};
use frontdesk_presence_core::AgentProfile;
use frontdesk_presence_core::limits::MAX_CAPACITY;
use frontdesk_proto::convert::{timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::collections::BTreeSet;

/// No email reaches this domain (RFC 2606), so no OpenID provider verifies such an address.
pub(super) const BOT_EMAIL_DOMAIN: &str = "bots.invalid";
const KEY_SECRET_BYTES: usize = 24;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers<ApiKeys>) {
    handlers.add(create_api_key);
    handlers.add(list_api_keys);
    handlers.add(revoke_api_key);
}

async fn create_api_key(
    call: CallTo<ApiKeys>,
    request: v1::CreateApiKeyRequest,
) -> Result<v1::CreateApiKeyResponse, DeskError> {
    let is_for_operator = call.site().is_platform();
    if is_for_operator && !request.scopes.is_empty() {
        let reason = "must be empty, because an operator's key may do all that the operator may";
        return Err(ApiError::invalid_field("scopes", reason).into());
    }
    let scopes = if is_for_operator { BTreeSet::new() } else { parse_scopes(&request)? };
    let expires_at =
        request.expires_at.as_ref().map(|at| timestamp_from_proto(at).unwrap_or_default());
    if expires_at.is_some_and(|at| at <= call.author.at) {
        return Err(ApiError::invalid_field("expires_at", "must be in the future").into());
    }
    let bot = find_or_create_bot(&call, &request).await?;
    if !bot.profile.bot {
        let email = &bot.email;
        return Err(DeskError::InvalidValue(problem::not_a_bot(email)));
    }

    let secret = encode_hex(&call.random_bytes[..KEY_SECRET_BYTES]);
    let key_hash = hash_secret(&secret);
    let created_at = call.author.at;
    let key = call.desk.change_sign_in_settings(call.site(), |settings| {
        let new_key = |id| ApiKeyRecord {
            id,
            bot: bot.id,
            scopes: scopes.clone(),
            key_hash,
            created_by: Some(call.author.id),
            created_at,
            expires_at,
        };
        let key = add_key(settings, new_key)?;
        let details = json!({
            "email": bot.email,
            "key_id": key.id,
            "scopes": key.scopes,
            "expires_at": request.expires_at,
        });
        Ok((key, call.audit_entry(bot.id, details)?))
    });

    let key = key.await?;
    let api_key = if is_for_operator {
        format!("{OPERATOR_KEY_PREFIX}{secret}")
    } else {
        format!("{API_KEY_PREFIX}{}_{}_{secret}", call.site(), key.id)
    };
    Ok(v1::CreateApiKeyResponse { api_key, key: Some(api_key_to_proto(&key, &bot)) })
}

async fn list_api_keys(
    call: ApiCall,
    _: v1::ListApiKeysRequest,
) -> Result<v1::ListApiKeysResponse, DeskError> {
    let keys = call.desk.load_sign_in_settings(call.site()).await?.api_keys;
    let accounts = call.desk.store.list_accounts(call.site()).await?;
    let uses = call.desk.store.list_key_uses(call.site()).await?;
    let with_bot = |key: &ApiKeyRecord| {
        let bot = accounts.iter().find(|account| account.id == key.bot)?;
        let last_used_at = uses.get(&key.id).copied().map(timestamp_to_proto);
        let creator = accounts.iter().find(|account| Some(account.id) == key.created_by);
        Some(v1::ApiKey {
            last_used_at,
            creator_email: creator.map(|account| account.email.clone()).unwrap_or_default(),
            creator_lost_access: creator
                .is_some_and(|account| account.disabled || account.role != UserRole::Administrator),
            ..api_key_to_proto(key, bot)
        })
    };
    Ok(v1::ListApiKeysResponse { keys: keys.iter().filter_map(with_bot).collect() })
}

async fn revoke_api_key(
    call: ApiCall,
    request: v1::RevokeApiKeyRequest,
) -> Result<v1::ApiKey, DeskError> {
    let mut keys = call.desk.load_sign_in_settings(call.site()).await?.api_keys.into_iter();
    let key = keys.find(|key| key.id.to_string() == request.key_id);
    let key = key.ok_or(DeskError::NotFound("API key"))?;
    let bot = call.desk.store.find_account(call.site(), key.bot).await?;
    let bot = bot.ok_or(DeskError::NotFound("API key"))?;
    let revocation = call.desk.change_sign_in_settings(call.site(), |settings| {
        settings.revoke_api_key(key.id);
        Ok(((), call.audit_entry(bot.id, json!({ "email": bot.email, "key_id": key.id }))?))
    });
    revocation.await?;
    call.desk.store.remove_key_use(call.site(), key.id).await?;
    Ok(api_key_to_proto(&key, &bot))
}

fn parse_scopes(request: &v1::CreateApiKeyRequest) -> Result<BTreeSet<ApiKeyScope>, ApiError> {
    let scopes: Option<BTreeSet<_>> = request.scopes().map(scope_from_proto).collect();
    let mut scopes =
        scopes.ok_or_else(|| ApiError::invalid_field("scopes", "one is unspecified"))?;
    if scopes.is_empty() {
        scopes.insert(ApiKeyScope::Send);
    }
    Ok(scopes
        .into_iter()
        .flat_map(|scope| std::iter::successors(Some(scope), |wider| wider.included_scope()))
        .collect())
}

async fn find_or_create_bot(
    call: &CallTo<ApiKeys>,
    request: &v1::CreateApiKeyRequest,
) -> Result<AgentAccount, DeskError> {
    let desk = &call.desk;
    let site = call.site();
    let queues = request.queues.iter().map(|queue| queue.parse()).collect::<Result<_, _>>()?;
    if request.bot.contains('@') || request.bot.parse::<AgentId>().is_ok() {
        return call.feature.accounts.find_account_by_id_or_email(site, &request.bot).await;
    }

    let name = validate::normalize_name(&request.bot)?;
    let email = format!("{}@{BOT_EMAIL_DOMAIN}", name.replace(char::is_whitespace, "-"));
    let email = validate::normalize_email(&email)?;
    if let Some(account) = desk.store.find_account_by_email(site, &email).await? {
        return Ok(account);
    }

    let entry = call.audit_entry(&email, json!({ "bot": true }))?;
    desk.write_audit_entry(AuditEntry { action: AuditAction::CREATE_ACCOUNT, ..entry }).await?;
    let capacity = if request.capacity == 0 { MAX_CAPACITY } else { request.capacity };
    let profile =
        AgentProfile { name: name.into(), capacity, queues, bot: true, ..AgentProfile::default() };
    // Nobody learns the random password.
    let bot =
        NewAgent { site: site.clone(), email, role: UserRole::Agent, profile, password: None };
    let account = call.feature.accounts.create_agent(bot).await?.account;
    call.feature.documents.record_config_version(site, (&call.author).into()).await;
    Ok(account)
}

/// A repeated call gets the key of its first attempt.
pub(super) fn add_key(
    settings: &mut SignInSettings,
    new_key: impl FnOnce(ApiKeyId) -> ApiKeyRecord,
) -> Result<ApiKeyRecord, DeskError> {
    let key = new_key(ApiKeyId(settings.last_api_key_id.0 + 1));
    if let Some(earlier) = settings.api_keys.iter().find(|other| other.key_hash == key.key_hash) {
        return Ok(earlier.clone());
    }
    if settings.api_keys.len() >= MAX_API_KEYS {
        let reason = problem::too_many_api_keys(MAX_API_KEYS);
        return Err(DeskError::InvalidValue(reason));
    }
    settings.last_api_key_id = key.id;
    settings.api_keys.push(key.clone());
    Ok(key)
}

fn api_key_to_proto(key: &ApiKeyRecord, bot: &AgentAccount) -> v1::ApiKey {
    v1::ApiKey {
        id: key.id.to_string(),
        bot: Some(participant_to_proto(&bot.profile.to_participant(bot.id))),
        email: bot.email.clone(),
        scopes: key.scopes.iter().map(|scope| scope_to_proto(*scope).into()).collect(),
        created_at: Some(timestamp_to_proto(key.created_at)),
        expires_at: key.expires_at.map(timestamp_to_proto),
        ..v1::ApiKey::default()
    }
}
