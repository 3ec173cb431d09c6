//! The API key behind a relay's stream, and the tokens that it stands for.
//!
//! The key vouches for a customer as the site's JWT does, so it reaches the same conversations and
//! no others. It names only an id of the site's own. The role and the site of the token never come
//! from the request, so the key can neither pass for the staff nor reach another site.

use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::{PeerAddress, SocketIdentity};
use crate::identity::audit;
use crate::identity::auth::{check_not_revoked, parse_bearer_token};
use crate::identity::http_callers::authenticate_request;
use crate::identity::identity_token::read_customer;
use crate::identity::session_basis::{RelayGrant, SessionBasis};
use crate::identity::token_issuing::visitor_principal;
use crate::identity::token_lifetimes::token_lifetime;
use crate::identity::tokens::{TokenContent, VerifiedToken};
use crate::live::state::LiveState;
use axum::http::{Extensions, HeaderMap, header};
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::UserRole;
use frontdesk_core::visitor_ids::customer_visitor_id;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyScope;
use frontdesk_desk_rpc::api_keys::API_KEY_PREFIX;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::{Map, json};
use std::sync::Arc;
use std::time::Duration;

const REVOCATION_CHECK_INTERVAL: Duration = Duration::from_secs(2);

pub(super) struct RelayKey {
    token: VerifiedToken,
    grant: RelayGrant,
    /// Draws on the budgets of the relay.
    peer: PeerAddress,
    /// The stream counts as one connection of the key's bot.
    _place: LimitPermit,
}

impl RelayKey {
    pub(super) async fn admit_stream(
        shared: &LiveState,
        extensions: &Extensions,
        headers: &HeaderMap,
    ) -> Result<Self, ApiError> {
        let peer = extensions.get::<PeerAddress>().copied().unwrap_or_default();
        let token = authenticate_request(shared, peer, headers).await?;
        let caller = &token.principal;
        let grant = find_relay_grant(&token, headers).inspect_err(|error| {
            shared.security_log.log_rejection(peer.ip, Some(caller), "relay", error);
        })?;
        shared.relay_addresses.remember_address(peer.ip);
        let requester = peer.signed_in_requester(caller);
        let place = shared.limiter.hold(Resource::SignedInConnections, &requester, 1)?;

        let author = audit::audit_author(shared, caller, peer).ok_or_else(missing_key_error)?;
        let subject = caller.site.to_string();
        let details = json!({ "key_id": grant.key.to_string() });
        audit::record_action(
            shared,
            &caller.site,
            author,
            AuditAction::OPEN_RELAY,
            subject,
            details,
        )
        .await?;

        if let Some(socket) = extensions.get::<Arc<SocketIdentity>>() {
            // Only the first relay of a socket pays for it.
            let _ = socket.relay.set(grant.bot.as_uuid());
        }
        let peer = peer.with_relay(Some(grant.bot.as_uuid()));
        Ok(Self { token, grant, peer, _place: place })
    }

    pub(super) fn peer(&self) -> PeerAddress {
        self.peer
    }

    /// While `desk` does not answer, the stream continues as chat connections do.
    pub(super) async fn wait_for_revocation(&self, shared: &LiveState) -> ApiError {
        loop {
            tokio::time::sleep(REVOCATION_CHECK_INTERVAL).await;
            if let Err(error @ ApiError::Unauthenticated(_)) =
                check_not_revoked(shared, &self.token).await
            {
                return error;
            }
        }
    }

    /// The customer passes the checks of a JWT's claims, so that both ways have the same rules.
    pub(super) fn issue_customer_token(
        &self,
        shared: &LiveState,
        customer: &v1::RelayedCustomer,
    ) -> Result<String, ApiError> {
        let claims = [
            ("sub", json!(customer.id)),
            ("name", json!(customer.name)),
            ("email", json!(customer.email)),
            ("email_verified", json!(customer.email_verified)),
            ("attributes", json!(customer.attributes)),
        ];
        let claims = Map::from_iter(claims.map(|(name, value)| (name.to_owned(), value)));
        let customer = read_customer(&claims).map_err(|problem| {
            ApiError::invalid_field("customer", problem.replace("`sub`", "`id`"))
        })?;

        let site = &self.token.principal.site;
        let visitor = customer_visitor_id(site, &customer.id);
        let principal = visitor_principal(site, visitor.as_uuid(), customer.name.clone());
        let basis = SessionBasis::Relayed { customer: Arc::new(customer), grant: self.grant };
        let content = TokenContent { principal: &principal, basis: &basis, generation: 0 };
        let lifetime = token_lifetime(&shared.settings, UserRole::Visitor);
        Ok(shared.token_issuer.issue(content, shared.now(), lifetime)?.token)
    }
}

/// A token from a sign-in with the key is not enough, because the stream would outlive it.
fn find_relay_grant(token: &VerifiedToken, headers: &HeaderMap) -> Result<RelayGrant, ApiError> {
    let authorization = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let is_key = parse_bearer_token(authorization)?.starts_with(API_KEY_PREFIX);
    let key = token.basis.api_key_id().filter(|_| is_key).ok_or_else(missing_key_error)?;
    let bot = token.principal.agent_id().ok_or_else(missing_key_error)?;
    token.basis.check_scope(ApiKeyScope::Relay)?;
    Ok(RelayGrant { key, bot })
}

fn missing_key_error() -> ApiError {
    ApiError::Forbidden("a relay must send an API key with the scope `relay`, not a token".into())
}
