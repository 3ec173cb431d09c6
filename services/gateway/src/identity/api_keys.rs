//! The API keys of bots: `fdk_SITE_ID_SECRET`. Only the hash of the secret leaves this module, except
//! in the answer that creates the key.

use crate::admission::token_refusal::TokenRefusal;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::IdentityState;
use crate::identity::auth::issue_account_token;
use crate::identity::session_basis::SessionBasis;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::identity::sign_in_settings::{ApiKeyId, ApiKeyScope};
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::presence::limits::MAX_CAPACITY;
use frontdesk_core::principal::Participant;
use frontdesk_proto::convert::{participant_to_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, ApiKeySignIn, ApiKeyWithAccount, NewApiKey, SignInTimeAndAddress};
use metrics::counter;
use ring::digest::{SHA256, digest};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Lets scanners recognise a leaked key.
const KEY_PREFIX: &str = "fdk_";
const KEY_SECRET_BYTES: usize = 24;

pub(crate) fn encode_hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}

pub(crate) fn random_hex<const BYTES: usize>() -> String {
    encode_hex(&std::array::from_fn::<u8, BYTES, _>(|_| rand::random()))
}

fn hash_key_secret(secret: &str) -> [u8; 32] {
    let mut hash = [0; 32];
    hash.copy_from_slice(digest(&SHA256, secret.as_bytes()).as_ref());
    hash
}

fn parse_api_key(key: &str, origin: SignInTimeAndAddress) -> Option<ApiKeySignIn> {
    let (site, rest) = key.trim().strip_prefix(KEY_PREFIX)?.split_once('_')?;
    let (id, secret) = rest.split_once('_')?;
    let (site, key_id) = (site.parse().ok()?, ApiKeyId(id.parse().ok()?));
    Some(ApiKeySignIn { site, key_id, key_hash: hash_key_secret(secret), origin })
}

/// The site that a key names. Empty if the key is malformed.
pub(crate) fn site_of_api_key(key: &str) -> &str {
    let parts = key.trim().strip_prefix(KEY_PREFIX).and_then(|rest| rest.split_once('_'));
    parts.map_or("", |(site, _)| site)
}

/// Counts among the network's sign-in attempts. Nobody can guess a key, so wrong keys neither block
/// the account nor delay sign-ins with a password.
pub(crate) async fn sign_in_with_api_key(
    shared: &IdentityState,
    address: IpAddr,
    key: &str,
) -> Result<v1::Token, TokenRefusal> {
    let requester = Requester::from_address(address);
    shared.limiter.spend(Resource::SignInAttempts, &requester, 1).inspect_err(|_| {
        counter!("frontdesk_gateway_sign_ins_total", "outcome" => "limited").increment(1);
    })?;
    let origin = SignInTimeAndAddress { at: shared.now(), client_address: address.to_string() };
    let result = match parse_api_key(key, origin) {
        Some(attempt) => {
            with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.sign_in_with_api_key(attempt))
                .await
        }
        None => Err(ApiError::Unauthenticated("an API key has the form fdk_SITE_ID_SECRET".into())),
    };
    if let Ok(_) | Err(ApiError::Unauthenticated(_)) = result {
        let label = if result.is_ok() { "ok" } else { "refused" };
        counter!("frontdesk_gateway_sign_ins_total", "outcome" => label).increment(1);
    }
    if let Err(error @ ApiError::Unauthenticated(_)) = result {
        return Err(TokenRefusal::with_reason("api_key_refused", error));
    }
    let ApiKeyWithAccount { key, account } = result?;
    let scopes = scopes_to_proto(&key.scopes);
    let basis = SessionBasis::ApiKey { id: key.id, scopes: key.scopes };
    Ok(v1::Token { scopes, ..issue_account_token(shared, &account, &basis)? })
}

/// Whether the token rests on a revoked key. While `desk` does not answer, the cached configuration
/// decides, so that bots can reconnect as people can.
pub(crate) async fn is_api_key_revoked(
    shared: &IdentityState,
    site: &SiteId,
    basis: &SessionBasis,
) -> Result<bool, ApiError> {
    let Some(id) = basis.api_key_id() else { return Ok(false) };
    let desk = &shared.deps.desk;
    match with_deadline(CALL_DEADLINE, "desk", desk.list_api_key_revocations(site)).await {
        Ok(revocations) => Ok(revocations.is_revoked(id)),
        Err(error) if error.is_retryable() => {
            let config = with_deadline(CALL_DEADLINE, "desk", desk.find_site_config(site)).await?;
            Ok(config.is_none_or(|config| config.sign_in.api_key_revocations().is_revoked(id)))
        }
        Err(error) => Err(error),
    }
}

pub(crate) async fn create_api_key(
    shared: &IdentityState,
    (site, author): (SiteId, AuditAuthor),
    request: v1::CreateApiKeyRequest,
) -> Result<v1::CreateApiKeyResponse, ApiError> {
    let secret = random_hex::<KEY_SECRET_BYTES>();
    let new_key = NewApiKey {
        queues: request.queues.iter().map(|queue| queue.parse()).collect::<Result<_, _>>()?,
        capacity: if request.capacity == 0 { MAX_CAPACITY } else { request.capacity },
        scopes: scopes_from_proto(&request.scopes)?,
        key_hash: hash_key_secret(&secret),
        bot: request.bot,
    };
    let call = shared.deps.desk.create_api_key(&site, new_key, author);
    let created = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::CreateApiKeyResponse {
        api_key: format!("{KEY_PREFIX}{site}_{}_{secret}", created.key.id),
        key: Some(api_key_to_proto(&created)),
    })
}

pub(crate) async fn list_api_keys(
    shared: &IdentityState,
    site: &SiteId,
) -> Result<v1::ListApiKeysResponse, ApiError> {
    let keys = with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.list_api_keys(site)).await?;
    Ok(v1::ListApiKeysResponse { keys: keys.iter().map(api_key_to_proto).collect() })
}

pub(crate) fn api_key_to_proto(
    ApiKeyWithAccount { key, account }: &ApiKeyWithAccount,
) -> v1::ApiKey {
    let bot = Participant::from_agent_profile(account.id, &account.profile);
    v1::ApiKey {
        id: key.id.to_string(),
        bot: Some(participant_to_proto(&bot)),
        email: account.email.clone(),
        scopes: scopes_to_proto(&key.scopes),
        created_at: Some(timestamp_to_proto(key.created_at)),
    }
}

fn scopes_to_proto(scopes: &BTreeSet<ApiKeyScope>) -> Vec<i32> {
    let to_proto = |scope: &ApiKeyScope| match scope {
        ApiKeyScope::Read => v1::ApiKeyScope::Read,
        ApiKeyScope::Send => v1::ApiKeyScope::Send,
        ApiKeyScope::Configure => v1::ApiKeyScope::Configure,
        ApiKeyScope::Mail => v1::ApiKeyScope::Mail,
    };
    scopes.iter().map(to_proto).map(i32::from).collect()
}

fn scopes_from_proto(requested: &[i32]) -> Result<BTreeSet<ApiKeyScope>, ApiError> {
    let from_proto = |scope: &i32| match v1::ApiKeyScope::try_from(*scope) {
        Ok(v1::ApiKeyScope::Read) => Ok(ApiKeyScope::Read),
        Ok(v1::ApiKeyScope::Send) => Ok(ApiKeyScope::Send),
        Ok(v1::ApiKeyScope::Configure) => Ok(ApiKeyScope::Configure),
        Ok(v1::ApiKeyScope::Mail) => Ok(ApiKeyScope::Mail),
        Ok(v1::ApiKeyScope::Unspecified) | Err(_) => {
            Err(ApiError::InvalidArgument(format!("there is no scope {scope}")))
        }
    };
    let mut scopes = requested.iter().map(from_proto).collect::<Result<BTreeSet<_>, _>>()?;
    // Accepting an offer delivers the conversation, so `send` cannot exist without `read`.
    if scopes.is_empty() || scopes.contains(&ApiKeyScope::Send) {
        scopes.extend([ApiKeyScope::Read, ApiKeyScope::Send]);
    }
    Ok(scopes)
}
