//! Exchanges the secret of an email's link for a token. An email may be forwarded, so the token
//! opens none of the visitor's other conversations.

use super::table::GatewayHandlers;
use crate::api::calls::PublicCall;
use crate::api::state::ApiState;
use crate::identity::audit::{ConversationAccess, record_conversation_access};
use crate::identity::auth::EXPIRED_VISITOR_TOKEN_GRACE;
use crate::identity::conversation_links::current_link_basis;
use crate::identity::page_origins::is_origin_allowed;
use crate::identity::session_basis::ConversationScope;
use crate::identity::token_issuing::{issue_token_with_lifetime, visitor_principal};
use crate::identity::tokens::TokenContent;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress};
use frontdesk_core::conversation::{Command, CommandEnvelope, ConversationSummary, MAX_TEXT_BYTES};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::{Audience, Origin};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::audit::AuditAction;
use frontdesk_desk_core::customers::CustomerFacts;
use frontdesk_desk_core::identity::page_origins::PageOrigin;
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_desk_rpc::incoming_email::LinkReply;
use frontdesk_desk_rpc::link_secret::is_link_for_address;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use ring::digest::{SHA256, digest};

/// An open page loses its access at most this long after its link has expired.
const LINK_TOKEN_LIFETIME: Millis = Millis::from_mins(60);

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(open_conversation_link);
    handlers.public.add(reply_through_link);
}

fn no_link() -> ApiError {
    ApiError::NotFound("link".into())
}

async fn load_summary(
    call: &PublicCall,
    id: ConversationId,
) -> Result<ConversationSummary, ApiError> {
    call.deps.sessions.read_conversation_summary(id, None).await
}

async fn load_summary_of_link(
    call: &PublicCall,
    secret: &str,
) -> Result<ConversationSummary, ApiError> {
    call.limiter.spend(Resource::VisitorTokens, &call.peer.anonymous_requester(), 1)?;
    let link = call.deps.desk.read_conversation_link(secret, call.now()).await?;
    load_summary_for_secret(call, link.conversation, secret).await
}

async fn load_summary_for_secret(
    call: &PublicCall,
    id: ConversationId,
    secret: &str,
) -> Result<ConversationSummary, ApiError> {
    let summary = load_summary(call, id).await?;
    let is_valid = summary.link_binding().is_some_and(|bound| is_link_for_address(secret, &bound));
    is_valid.then_some(summary).ok_or_else(no_link)
}

async fn open_conversation_link(
    call: PublicCall,
    request: v1::OpenConversationLinkRequest,
) -> Result<v1::OpenConversationLinkResponse, ApiError> {
    let secret = &request.secret;
    let mut summary = load_summary_of_link(&call, secret).await?;
    let site = call.deps.find_site(&summary.site).await?.ok_or_else(no_link)?;

    let principal = visitor_principal(&site.id, summary.visitor.id, summary.visitor.name.clone());
    record_conversation_access(&call, &principal, call.peer, access_by_link(summary.id, secret))
        .await?;
    if try_verifying_address(&call, &summary, &request.visitor_token).await? {
        summary = load_summary_for_secret(&call, summary.id, secret).await?;
    }

    let basis = current_link_basis(&summary).ok_or_else(no_link)?;
    let is_address_claimed = basis.is_link_of_claim();
    let widget_page = match is_address_claimed {
        true => find_widget_page(&call, &site, summary.id).await?,
        false => None,
    };

    let content = TokenContent { principal: &principal, basis: &basis, generation: 0 };
    Ok(v1::OpenConversationLinkResponse {
        token: Some(issue_token_with_lifetime(&call, content, call.now(), LINK_TOKEN_LIFETIME)?),
        conversation_id: summary.id.to_string(),
        site_key: site.widget_key.clone(),
        site_title: site.title.clone(),
        language: summary.language.to_string(),
        is_address_claimed,
        widget_page: widget_page.unwrap_or_default(),
    })
}

async fn reply_through_link(
    call: PublicCall,
    request: v1::ReplyThroughLinkRequest,
) -> Result<v1::ReplyThroughLinkResponse, ApiError> {
    let claimed = load_summary_of_link(&call, &request.secret).await?;
    if claimed.verified_email().is_some() {
        return Err(ApiError::InvalidState("the address is verified; open the link again".into()));
    }
    if request.text.trim().is_empty() || request.text.len() > MAX_TEXT_BYTES {
        let problem = format!("text must have 1 to {MAX_TEXT_BYTES} bytes");
        return Err(ApiError::InvalidArgument(problem));
    }
    call.limiter.spend(Resource::HourlyChatStarts, &call.peer.anonymous_requester(), 1)?;

    let from = claimed.email_address.as_deref().and_then(|address| address.parse().ok());
    let reply = LinkReply {
        claimed: claimed.id,
        from: from.ok_or_else(no_link)?,
        client_msg_id: request.client_msg_id.parse()?,
        text: request.text,
    };
    let asked = call.deps.courier.incoming_email.receive_link_reply(&claimed.site, reply);
    let id = asked.await?;

    let linked = load_summary(&call, id).await?;
    let binding = linked.link_binding().filter(|_| linked.reader_history.address_changes == 0);
    let binding = binding.ok_or_else(no_link)?;
    let asked = call.deps.desk.create_conversation_link(&linked.site, id, &binding, call.now());
    Ok(v1::ReplyThroughLinkResponse { secret: asked.await? })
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
    let Some(address) = summary.address_claimed_by_browser().filter(|_| is_claimant) else {
        return Ok(false);
    };

    // The record comes first, because a second attempt ends early in a verified conversation.
    let verified = CustomerAddress::Verified(ClaimedAddress::email(address).verify_by_link());
    let mut facts = CustomerFacts::of_conversation(summary, &[]);
    facts.addresses.push(verified.clone());
    call.deps.visitor_data.learn_customer_facts(&summary.site, facts).await?;

    let command = Command::SetVerification(Box::new(verified));
    let envelope = CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
    call.deps.sessions.submit_command(envelope).await?;
    Ok(true)
}

/// The claimant chooses the page, and a page of their own could hand their token to any browser.
pub(super) async fn find_widget_page(
    gateway: &ApiState,
    site: &SiteConfig,
    conversation: ConversationId,
) -> Result<Option<String>, ApiError> {
    let asked = gateway.deps.sessions.scan_event_page(conversation, Audience::Public, Seq::ZERO);
    let events = asked.await?.events;
    let first = events.into_iter().next().and_then(|event| event.body);
    let Some(v1::event::Body::Started(started)) = first else { return Ok(None) };
    let origin = PageOrigin::of_page(&started.page).filter(|origin| !origin.is_opaque());
    Ok(origin.filter(|origin| is_origin_allowed(gateway, site, origin)).map(|_| started.page))
}
