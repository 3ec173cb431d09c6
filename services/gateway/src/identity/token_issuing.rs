//! Issues the token for a caller who is already verified, and describes it for the client.

use super::session_basis::SessionBasis;
use super::state::IdentityState;
use super::token_lifetimes::token_lifetime;
use super::tokens::{IssuedToken, TokenContent};
use frontdesk_conversation_proto::participant_to_proto;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_proto::wire::Wire;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use uuid::Uuid;

pub(crate) fn issue_account_token(
    shared: &IdentityState,
    account: &AgentAccount,
    basis: &SessionBasis,
) -> Result<v1::Token, ApiError> {
    let principal = principal_of_account(account);
    let grant = TokenContent { principal: &principal, basis, generation: account.token_generation };
    issue_token(shared, grant)
}

pub(crate) fn visitor_principal(site: &SiteId, id: Uuid, name: Arc<str>) -> Principal {
    Principal {
        site: site.clone(),
        role: UserRole::Visitor,
        id,
        name,
        is_bot: false,
        queues: ReadableQueues::All,
    }
}

/// Enough for a token. Reading the conversations of others also needs `load_readable_queues`.
pub(crate) fn principal_of_account(account: &AgentAccount) -> Principal {
    Principal {
        site: account.site.clone(),
        role: account.role,
        id: account.id.as_uuid(),
        name: account.profile.name.clone(),
        is_bot: account.profile.bot,
        queues: ReadableQueues::narrowest_for(account.role),
    }
}

pub(super) fn issue_token(
    shared: &IdentityState,
    grant: TokenContent<'_>,
) -> Result<v1::Token, ApiError> {
    let lifetime = token_lifetime(&shared.settings, grant.principal.role);
    issue_token_with_lifetime(shared, grant, shared.now(), lifetime)
}

pub(crate) fn issue_token_with_lifetime(
    shared: &IdentityState,
    grant: TokenContent<'_>,
    now: Timestamp,
    lifetime: Millis,
) -> Result<v1::Token, ApiError> {
    let issued = shared.token_issuer.issue(grant, now, lifetime)?;
    Ok(describe_token(issued, grant, now))
}

pub(super) fn describe_token(
    issued: IssuedToken,
    grant: TokenContent<'_>,
    now: Timestamp,
) -> v1::Token {
    let principal = grant.principal;
    v1::Token {
        token: issued.token,
        expires_at: Some(timestamp_to_proto(issued.expires_at)),
        issued_at: Some(timestamp_to_proto(now)),
        subject: Some(participant_to_proto(&principal.to_participant())),
        site: principal.site.to_string(),
        customer: grant.basis.customer().map(Wire::to_wire),
        ..Default::default()
    }
}
