//! Checks the API keys of bots. Only the hash of a key's secret leaves this module.

use super::state::IdentityState;
use super::token_issuing::{issue_account_token, principal_of_account};
use crate::admission::call_rejection::CallRejection;
use crate::identity::session_basis::SessionBasis;
use crate::identity::token_lifetimes::token_lifetime;
use crate::identity::tokens::VerifiedToken;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_desk_rpc::api_keys::{ApiKeyWithAccount, OPERATOR_KEY_PREFIX, SentApiKey};
use frontdesk_desk_rpc::convert::enums::scope_to_proto;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use std::net::IpAddr;

fn parse_api_key(key: &str) -> Result<SentApiKey, ApiError> {
    let problem = "an API key has the form fdk_SITE_ID_SECRET";
    SentApiKey::parse(key).ok_or_else(|| ApiError::Unauthenticated(problem.into()))
}

/// Treats a key that is sent as the bearer token like the token of a sign-in with it. A wrong key
/// counts among the network's sign-in attempts, because no cache spares the database its lookup.
pub(crate) async fn verify_api_key(
    shared: &IdentityState,
    address: IpAddr,
    key: &str,
) -> Result<VerifiedToken, ApiError> {
    let key = parse_api_key(key)?;
    if key.site.is_platform() {
        frontdesk_rpc::check_format_is_active(DataFormat::SECOND)?;
    }
    let requester = Requester::from_address(address);
    shared.limiter.spend(Resource::SignInAttempts, &requester, 1)?;
    let found = shared.deps.desk.find_api_key(key).await;
    if !matches!(found, Err(ApiError::Unauthenticated(_))) {
        shared.limiter.correct_spending(Resource::SignInAttempts, &requester, 1, 0);
    }

    let ApiKeyWithAccount { key, account } = found?;
    Ok(VerifiedToken {
        principal: principal_of_account(&account),
        expires_at: shared.now() + token_lifetime(&shared.settings, account.role),
        signed_in_at: shared.now(),
        basis: SessionBasis::ApiKey { id: key.id, scopes: key.scopes },
        // A sign-out ends a bot's tokens, but not its keys.
        generation: u32::MAX,
        kid: shared.token_issuer.signing_key_name().unwrap_or_default(),
    })
}

/// Counts among the network's sign-in attempts. Nobody can guess a key, so wrong keys neither block
/// the account nor delay sign-ins with a password.
pub(crate) async fn sign_in_with_api_key(
    shared: &IdentityState,
    address: IpAddr,
    key: &str,
) -> Result<v1::Token, CallRejection> {
    let requester = Requester::from_address(address);
    shared.limiter.spend(Resource::SignInAttempts, &requester, 1).inspect_err(|_| {
        metric_catalog::GATEWAY_SIGN_INS.with_labels(["limited"]).increment(1);
    })?;

    let origin = SignInTimeAndAddress { at: shared.now(), client_address: address.to_string() };
    let sign_in =
        async { shared.deps.desk.sign_in_with_api_key(parse_api_key(key)?, origin).await };
    if key.trim().starts_with(OPERATOR_KEY_PREFIX) {
        let problem =
            "an operator's key opens no connection; send it as the bearer token of a call";
        return Err(ApiError::Forbidden(problem.into()).into());
    }
    let result = sign_in.await;
    if let Ok(_) | Err(ApiError::Unauthenticated(_)) = result {
        let label = if result.is_ok() { "ok" } else { "rejected" };
        metric_catalog::GATEWAY_SIGN_INS.with_labels([label]).increment(1);
    }
    if let Err(error @ ApiError::Unauthenticated(_)) = result {
        shared.security_log.log_failed_sign_in(address, "api_key", "wrong_key");
        return Err(CallRejection::with_reason("api_key_rejected", error));
    }

    let ApiKeyWithAccount { key, account } = result?;
    shared.find_open_site(&account.site).await?;
    let scopes = key.scopes.iter().map(|scope| scope_to_proto(*scope).into()).collect();
    let basis = SessionBasis::ApiKey { id: key.id, scopes: key.scopes };
    Ok(v1::Token { scopes, ..issue_account_token(shared, &account, &basis)? })
}

/// Whether the token rests on a revoked or expired key. While `desk` does not answer, the cached
/// configuration decides, so that bots can reconnect as people can.
pub(crate) async fn is_api_key_revoked(
    shared: &IdentityState,
    site: &SiteId,
    basis: &SessionBasis,
) -> Result<bool, ApiError> {
    let key = basis.api_key_id().or(basis.relay_grant().map(|grant| grant.key));
    let Some(id) = key else { return Ok(false) };
    let config = shared.deps.find_site(site).await?;
    Ok(config
        .is_none_or(|config| config.sign_in.api_key_revocations().is_revoked(id, shared.now())))
}

/// The token of a relayed customer ends with the relay's key and with its bot.
pub(crate) async fn check_relay_not_revoked(
    shared: &IdentityState,
    site: &SiteId,
    basis: &SessionBasis,
) -> Result<(), ApiError> {
    let Some(grant) = basis.relay_grant() else { return Ok(()) };
    let account = shared.deps.find_account(site, grant.bot).await?;
    let has_bot = account.is_some_and(|account| !account.disabled && account.profile.bot);
    if !has_bot || is_api_key_revoked(shared, site, basis).await? {
        return Err(ApiError::Unauthenticated("the relay's API key is revoked or expired".into()));
    }
    Ok(())
}
