//! Supervisors' operations on accounts of their site. `desk` records them first. Then the account's
//! connections to this gateway end at once, and those to other gateways within seconds.

use crate::admission::peer_address::PeerAddress;
use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::api_keys::api_key_to_proto;
use crate::identity::audit;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::identity::sign_in_settings::ApiKeyId;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::Principal;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, TokenRevocationResult, UnbindIdentitiesResult};

/// Signs an account of the caller's site out everywhere. Its connections here end at once.
pub(crate) async fn sign_out_account(
    shared: &ApiState,
    principal: &Principal,
    peer: PeerAddress,
    account: &str,
) -> Result<TokenRevocationResult, ApiError> {
    let author = audit::audit_author(shared, principal, peer)
        .ok_or_else(|| ApiError::Forbidden("only a supervisor may do this".into()))?;
    let call = shared.deps.desk.revoke_account_tokens(&principal.site, account, author);
    let ended = with_deadline(CALL_DEADLINE, "desk", call).await?;
    shared.connection_table.close_signed_out_accounts(
        &principal.site,
        &[(ended.agent, ended.token_generation)].into(),
    );
    Ok(ended)
}

/// Removes the link between an account of the caller's site and its login at the identity provider.
/// Its connections here end at once.
pub(crate) async fn unlink_provider_identity(
    shared: &ApiState,
    principal: &Principal,
    peer: PeerAddress,
    account: &str,
) -> Result<UnbindIdentitiesResult, ApiError> {
    let author = audit::audit_author(shared, principal, peer)
        .ok_or_else(|| ApiError::Forbidden("only a supervisor may do this".into()))?;
    let call = shared.deps.desk.unbind_provider_identities(&principal.site, account, author);
    let unlinked = with_deadline(CALL_DEADLINE, "desk", call).await?;
    shared.connection_table.close_signed_out_accounts(
        &principal.site,
        &[(unlinked.agent, unlinked.token_generation)].into(),
    );
    Ok(unlinked)
}

/// The key's connections to this gateway end at once, and those to others within seconds.
pub(crate) async fn revoke_api_key(
    shared: &ApiState,
    (site, author): (SiteId, AuditAuthor),
    key_id: &str,
) -> Result<v1::ApiKey, ApiError> {
    let id = ApiKeyId(key_id.parse().map_err(|_| ApiError::NotFound("API key".into()))?);
    let call = shared.deps.desk.revoke_api_key(&site, id, author);
    let revoked = with_deadline(CALL_DEADLINE, "desk", call).await?;
    shared.connection_table.close_revoked_api_keys(&site, |key| key == id);
    Ok(api_key_to_proto(&revoked))
}
