//! Signs a site's customers in with a JWT. Only an anonymous visitor's conversations may move to a
//! customer, never those of another customer.

use super::state::IdentityState;
use super::token_issuing::{issue_token_with_lifetime, visitor_principal};
use crate::admission::call_rejection::CallRejection;
use crate::admission::peer_address::PeerAddress;
use crate::identity::identity_secrets::derive_valid_secrets;
use crate::identity::identity_token::{
    BuyerReach, IdentityKeys, IdentityTokenError, VerifiedIdentity, verify_buyer_token,
    verify_identity_token,
};
use crate::identity::page_origins::{CallingPage, check_page_origin};
use crate::identity::session_basis::SessionBasis;
use crate::identity::tokens::TokenContent;
use frontdesk_conversation::SignedCustomer;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Command, CommandEnvelope, ConversationPhase, CustomerSignIn};
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::{Origin, Principal};
use frontdesk_core::visitor_ids::customer_visitor_id;
use frontdesk_core::visitor_ids::{BUYER_ID_PREFIX, buyer_visitor_id};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::desk::find_platform;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// The open conversations of an anonymous visitor are searched among this many newest ones.
const MAX_SEARCHED_CONVERSATIONS: u32 = 100;

pub(crate) fn check_anonymous_visitors_allowed(site: &SiteConfig) -> Result<(), ApiError> {
    if site.identity.allow_anonymous && !site.id.is_platform() {
        return Ok(());
    }
    Err(ApiError::Forbidden("only signed-in customers may chat on this site".into()))
}

/// A JWT, with the page that has sent it.
#[derive(Clone, Copy)]
pub(crate) struct SentJwt<'a> {
    pub(crate) text: &'a str,
    pub(crate) page: Option<&'a CallingPage>,
}

fn with_identity_keys<T>(
    shared: &IdentityState,
    signer: &SiteConfig,
    verify: impl FnOnce(&IdentityKeys<'_>) -> T,
) -> T {
    let secrets = &derive_valid_secrets(&shared.token_issuer, signer, shared.now());
    let public_keys = &Vec::from_iter(signer.identity.public_keys.iter().map(|key| key.0));
    verify(&IdentityKeys { site: &signer.id, secrets, public_keys })
}

/// Accepts the signature of the platform, or else that of the site.
pub(crate) async fn verify_customer(
    shared: &IdentityState,
    site: &SiteConfig,
    jwt: SentJwt<'_>,
) -> Result<VerifiedIdentity, CallRejection> {
    let now = shared.now();
    let platform = find_platform(&*shared.deps.desk).await;
    if let Ok(Some(platform)) = &platform {
        let verify = |keys: &IdentityKeys<'_>| verify_buyer_token(jwt.text, keys, &site.id, now);
        if let Some((identity, reach)) = with_identity_keys(shared, platform, verify)? {
            // A page has its JWT, so one for all sites must not work on the page of a seller.
            if reach == BuyerReach::AllSites {
                check_page_origin(shared, platform, jwt.page)?;
            }
            return Ok(identity);
        }
    }

    let verified =
        with_identity_keys(shared, site, |keys| verify_identity_token(jwt.text, keys, now));
    let is_of_other_signer = matches!(
        verified,
        Err(IdentityTokenError::NoSecret
            | IdentityTokenError::NoPublicKey
            | IdentityTokenError::Signature)
    );
    // A site's own customers go on while the platform cannot be read.
    if is_of_other_signer && platform?.is_some() && site.belongs_to_seller() {
        return Err(IdentityTokenError::Signature.into());
    }
    Ok(verified?)
}

/// Her id on the platform, if the platform has signed the customer in.
pub(crate) fn find_buyer(customer: &SignedCustomer) -> Option<VisitorId> {
    customer.id.strip_prefix(BUYER_ID_PREFIX).map(buyer_visitor_id)
}

/// Verifies the JWT, and counts one request of its customer.
pub(crate) async fn admit_customer(
    shared: &IdentityState,
    peer: PeerAddress,
    site: &SiteConfig,
    jwt: SentJwt<'_>,
) -> Result<(Principal, VerifiedIdentity), CallRejection> {
    let identity = verify_customer(shared, site, jwt).await?;
    let customer = &identity.customer;
    let visitor = customer_visitor_id(&site.id, &customer.id);
    let principal = visitor_principal(&site.id, visitor.as_uuid(), customer.name.clone());
    // A customer does not depend on the budget that a flood of new visitors uses up.
    shared.limiter.spend(Resource::Requests, &peer.signed_in_requester(&principal), 1)?;
    Ok((principal, identity))
}

/// Issues a token that expires with the JWT. The caller must have verified `anonymous_visitor`.
pub(crate) async fn issue_customer_token(
    shared: &IdentityState,
    peer: PeerAddress,
    site: &SiteConfig,
    jwt: SentJwt<'_>,
    anonymous_visitor: Option<VisitorId>,
) -> Result<v1::Token, CallRejection> {
    let now = shared.now();
    let (principal, identity) = admit_customer(shared, peer, site, jwt).await?;
    let visitor = VisitorId::from_uuid(principal.id);
    let customer = Arc::new(identity.customer);
    if let Some(anonymous_visitor) = anonymous_visitor {
        let sign_in = CustomerSignIn { anonymous_visitor, visitor, customer: customer.clone() };
        move_devices(shared, site, &sign_in).await;
        move_open_conversations(shared, &site.id, &sign_in).await?;
    }
    let basis = SessionBasis::Customer(customer);
    let content = TokenContent { principal: &principal, basis: &basis, generation: 0 };
    Ok(issue_token_with_lifetime(shared, content, now, identity.expires_at.since(now))?)
}

/// A sign-in must work without the courier. The app's next `RegisterDevice` then moves the device.
async fn move_devices(shared: &IdentityState, site: &SiteConfig, sign_in: &CustomerSignIn) {
    if site.app_push.connected_since().is_none() {
        return;
    }

    let pushes = &shared.deps.courier.app_pushes;
    let moving = pushes.move_devices(&site.id, sign_in.anonymous_visitor, sign_in.visitor);
    if let Err(error) = moving.await {
        tracing::debug!(%error, "failed to move devices to a customer, they wait for the app");
    }
}

/// After an error, the client's next request moves the remaining conversations.
async fn move_open_conversations(
    shared: &IdentityState,
    site: &SiteId,
    sign_in: &CustomerSignIn,
) -> Result<(), ApiError> {
    let sessions = &shared.deps.sessions;
    let filter = ConversationFilter::OfVisitor(sign_in.anonymous_visitor);
    let mut summaries = sessions
        .list_conversation_summaries(
            site.clone(),
            filter,
            MAX_SEARCHED_CONVERSATIONS,
            SystemRight::CustomerRecords,
        )
        .await?;
    summaries.retain(|summary| !matches!(summary.phase, ConversationPhase::Resolved { .. }));

    if let Some(buyer) = find_buyer(&sign_in.customer)
        && !summaries.is_empty()
    {
        shared.deps.desk.add_buyer_to_site(buyer, site).await?;
    }
    for summary in summaries {
        let command = Command::IdentifyCustomer(sign_in.clone());
        let envelope =
            CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
        match sessions.submit_command(envelope).await {
            // It was resolved meanwhile, or another customer was first.
            Ok(_) | Err(ApiError::InvalidState(_) | ApiError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
