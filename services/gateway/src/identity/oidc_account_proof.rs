//! Checks that a person owns the account which they want to link to the provider. A sign-in there
//! asks for no 2FA, so nothing that avoids 2FA may count.

use crate::admission::peer_address::PeerAddress;
use crate::identity::auth::authenticate_bearer;
use crate::identity::state::IdentityState;
use crate::identity::tokens::TokenUse;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::identity::oidc_identity::{AccountProof, AccountProofKind};
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_rpc::ApiError;

/// An unattended browser must not be enough to link an account for good.
const MAX_SIGN_IN_AGE: Millis = Millis::from_mins(10);

/// `bearer` is the token of an administrator's password link, or of a new sign-in.
pub(super) async fn verify_account_proof(
    shared: &IdentityState,
    peer: PeerAddress,
    bearer: &str,
) -> Result<(SiteId, AccountProof), ApiError> {
    // Only the token of a sign-in is a JWT.
    match bearer.contains('.') {
        true => verify_new_sign_in(shared, peer, bearer).await,
        false => verify_invitation(shared, bearer).await,
    }
}

async fn verify_invitation(
    shared: &IdentityState,
    token: &str,
) -> Result<(SiteId, AccountProof), ApiError> {
    let link = shared.deps.desk.read_password_link(hash_secret(token), shared.now()).await?.link;
    if link.creator.is_none() {
        return Err(ApiError::Forbidden("ask an administrator for an invitation".into()));
    }

    let kind = AccountProofKind::Invitation;
    let token_generation = link.token_generation;
    Ok((link.site, AccountProof { account: link.account, token_generation, kind }))
}

async fn verify_new_sign_in(
    shared: &IdentityState,
    peer: PeerAddress,
    bearer: &str,
) -> Result<(SiteId, AccountProof), ApiError> {
    let token = authenticate_bearer(shared, peer, bearer, TokenUse::Ordinary).await?;
    let is_new =
        token.basis.sign_in_id().is_some() && shared.now() < token.signed_in_at + MAX_SIGN_IN_AGE;

    let account = token.principal.agent_id().filter(|_| is_new);
    let account = account.ok_or_else(|| ApiError::Forbidden("sign in again first".into()))?;
    let kind = AccountProofKind::SignIn;
    Ok((token.principal.site, AccountProof { account, token_generation: token.generation, kind }))
}
