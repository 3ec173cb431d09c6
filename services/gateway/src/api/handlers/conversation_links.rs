//! Exchanges the secret of a mail's link for a token. A mail may be forwarded, so the token opens
//! none of the visitor's other conversations.

use super::Handlers;
use crate::api::ApiState;
use crate::api::calls::PublicCall;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::audit::{ConversationAccess, record_conversation_access};
use crate::identity::auth::{
    EXPIRED_VISITOR_TOKEN_GRACE, issue_token_with_lifetime, visitor_principal,
};
use crate::identity::conversation_links::current_link_basis;
use crate::identity::page_origins::is_origin_allowed;
use crate::identity::session_basis::ConversationScope;
use crate::identity::tokens::TokenContent;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress};
use frontdesk_core::audit::AuditAction;
use frontdesk_core::conversation::{Command, CommandEnvelope, ConversationSummary};
use frontdesk_core::customers::CustomerFacts;
use frontdesk_core::identity::page_origins::PageOrigin;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::{Audience, Origin};
use frontdesk_core::time::Millis;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SiteConfig, encode_hex, is_link_for_address};
use ring::digest::{SHA256, digest};

/// An open page loses its access at most this long after its link has expired.
const LINK_TOKEN_LIFETIME: Millis = Millis::from_mins(60);

pub(super) fn add_handlers(handlers: &mut Handlers) {
    handlers.public.add(open_conversation_link);
}

async fn open_conversation_link(
    call: PublicCall,
    request: v1::OpenConversationLinkRequest,
) -> Result<v1::OpenConversationLinkResponse, ApiError> {
    call.limiter.spend(Resource::VisitorTokens, &call.peer.anonymous_requester(), 1)?;
    let desk = &call.deps.desk;
    let now = call.now();
    let secret = &request.secret;
    let link =
        with_deadline(CALL_DEADLINE, "desk", desk.read_conversation_link(secret, now)).await?;
    let site = call.deps.find_site(&link.site).await?;
    let asked = call.deps.sessions.read_conversation_summary(link.conversation, None);
    let summary = with_deadline(CALL_DEADLINE, "sessions", asked).await?;
    let basis = current_link_basis(&summary);
    let is_valid = summary.email_address.as_ref().is_some_and(|to| is_link_for_address(secret, to));
    let found = site.zip(basis).filter(|_| is_valid);
    let (site, basis) = found.ok_or_else(|| ApiError::NotFound("link".into()))?;

    let principal = visitor_principal(&link.site, summary.visitor.id, summary.visitor.name.clone());
    record_conversation_access(&call, &principal, call.peer, access_by_link(summary.id, secret))
        .await?;

    let is_address_claimed = !summary.is_private_to_address()
        && !try_verifying_address(&call, &summary, &request.visitor_token).await?;
    let widget_page = match is_address_claimed {
        true => find_widget_page(&call, &site, summary.id).await?,
        false => None,
    };

    let content = TokenContent { principal: &principal, basis: &basis, generation: 0 };
    Ok(v1::OpenConversationLinkResponse {
        token: Some(issue_token_with_lifetime(&call, content, now, LINK_TOKEN_LIFETIME)?),
        conversation_id: link.conversation.to_string(),
        site_key: site.widget_key.clone(),
        site_title: site.title.clone(),
        language: summary.language.to_string(),
        is_address_claimed,
        widget_page: widget_page.unwrap_or_default(),
    })
}

/// Each link gets one entry, so the limits on emails bound them. The hash only tells links apart.
fn access_by_link(conversation: ConversationId, secret: &str) -> ConversationAccess {
    let hash = digest(&SHA256, secret.as_bytes());
    let details = serde_json::json!({ "link": encode_hex(&hash.as_ref()[..4]) });
    ConversationAccess {
        action: AuditAction::OPEN_LINK,
        conversation,
        details,
        is_uninvolved: false,
    }
}

/// A browser with both the link and the claimant's own token verifies the address. Returns
/// whether it has.
async fn try_verifying_address(
    call: &PublicCall,
    summary: &ConversationSummary,
    visitor_token: &str,
) -> Result<bool, ApiError> {
    let token =
        call.token_issuer.verify_with_grace(visitor_token, call.now(), EXPIRED_VISITOR_TOKEN_GRACE);
    // A link's token names the claimant too, but only shows that somebody has the link.
    let is_claimant = token.is_ok_and(|token| {
        (&token.principal.site, token.principal.id) == (&summary.site, summary.visitor.id)
            && token.basis.conversation_scope() == ConversationScope::Any
    });
    let Some(address) = summary.email_address.as_deref().filter(|_| is_claimant) else {
        return Ok(false);
    };

    // The record comes first, because a second attempt ends early in a verified conversation.
    let verified = CustomerAddress::Verified(ClaimedAddress::email(address).verify_by_link());
    let mut facts = CustomerFacts::of_conversation(summary, &[]);
    facts.addresses.push(verified.clone());
    let learning = call.deps.visitor_data.learn_customer_facts(&summary.site, facts);
    with_deadline(CALL_DEADLINE, "desk", learning).await?;

    let command = Command::SetVerification(Box::new(verified));
    let envelope = CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
    with_deadline(CALL_DEADLINE, "sessions", call.deps.sessions.submit_command(envelope)).await?;
    Ok(true)
}

/// The claimant chooses the page, and a page of their own could hand their token to any browser.
pub(super) async fn find_widget_page(
    gateway: &ApiState,
    site: &SiteConfig,
    conversation: ConversationId,
) -> Result<Option<String>, ApiError> {
    let asked = gateway.deps.sessions.scan_event_page(conversation, Audience::Public, Seq::ZERO);
    let events = with_deadline(CALL_DEADLINE, "sessions", asked).await?.events;
    let first = events.into_iter().next().and_then(|event| event.body);
    let Some(v1::event::Body::Started(started)) = first else { return Ok(None) };
    let origin = PageOrigin::of_page(&started.page).filter(|origin| !origin.is_opaque());
    Ok(origin.filter(|origin| is_origin_allowed(gateway, site, origin)).map(|_| started.page))
}
