//! Exchanges the secret of an email's link for a token. An email may be forwarded, so the token
//! opens none of the visitor's other conversations. The link in an email to a claimed address gets
//! no token at all, and only gives a rating.

use super::table::GatewayHandlers;
use crate::api::calls::PublicCall;
use crate::identity::audit::{ConversationAccess, record_conversation_access};
use crate::identity::conversation_links::current_link_basis;
use crate::identity::token_issuing::{issue_token_with_lifetime, visitor_principal};
use crate::identity::tokens::TokenContent;
use crate::identity::visitor_blocks::check_visitor_not_blocked;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::automation::rules::QuestionKind;
use frontdesk_conversation::{Command, CommandEnvelope, ConversationSummary};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::Origin;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_desk_rpc::link_secret::is_link_for_address;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use ring::digest::{SHA256, digest};

/// An open page loses its access at most this long after its link has expired.
const LINK_TOKEN_LIFETIME: Millis = Millis::from_mins(60);

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(open_conversation_link);
    handlers.public.add(rate_through_link);
}

fn no_link() -> ApiError {
    ApiError::NotFound("link".into())
}

/// The caller must still check that the secret has the right binding.
async fn load_summary_of_link(
    call: &PublicCall,
    secret: &str,
) -> Result<ConversationSummary, ApiError> {
    call.limiter.spend(Resource::VisitorTokens, &call.peer.anonymous_requester(), 1)?;
    let link = call.deps.desk.read_conversation_link(secret, call.now()).await?;
    call.deps
        .sessions
        .read_conversation_summary(link.conversation, SystemRight::LinkCheck.into())
        .await
}

fn has_binding(secret: &str, binding: Option<String>) -> bool {
    binding.is_some_and(|binding| is_link_for_address(secret, &binding))
}

async fn open_conversation_link(
    call: PublicCall,
    request: v1::OpenConversationLinkRequest,
) -> Result<v1::OpenConversationLinkResponse, ApiError> {
    let secret = &request.secret;
    let summary = load_summary_of_link(&call, secret).await?;
    if !has_binding(secret, summary.link_binding()) {
        return Err(no_link());
    }
    let site = call.deps.find_site(&summary.site).await?.ok_or_else(no_link)?;

    let principal = visitor_principal(&site.id, summary.visitor.id, summary.visitor.name.clone());
    record_conversation_access(&call, &principal, call.peer, access_by_link(summary.id, secret))
        .await?;

    let basis = current_link_basis(&summary).ok_or_else(no_link)?;
    let content = TokenContent { principal: &principal, basis: &basis, generation: 0 };
    Ok(v1::OpenConversationLinkResponse {
        token: Some(issue_token_with_lifetime(&call, content, call.now(), LINK_TOKEN_LIFETIME)?),
        conversation_id: summary.id.to_string(),
        site_key: site.widget_key.clone(),
        site_title: site.title.clone(),
        language: summary.language.to_string(),
    })
}

async fn rate_through_link(
    call: PublicCall,
    request: v1::RateThroughLinkRequest,
) -> Result<v1::RateThroughLinkResponse, ApiError> {
    let summary = load_summary_of_link(&call, &request.secret).await?;
    let scale = [QuestionKind::Stars, QuestionKind::Score]
        .into_iter()
        .find(|scale| has_binding(&request.secret, summary.rating_binding(*scale)))
        .ok_or_else(no_link)?;
    let name = summary.visitor.name.clone();
    let visitor = visitor_principal(&summary.site, summary.visitor.id, name);
    check_visitor_not_blocked(&call, &visitor, summary.id).await?;

    // The chat's visitor may be another person, so the system is the author of a staff-only event.
    let score = u8::try_from(request.score).unwrap_or(u8::MAX);
    let command = Command::for_private_answer(scale, score, summary.public_head_seq)?;
    let envelope = CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
    call.deps.sessions.submit_command(envelope).await?;
    Ok(v1::RateThroughLinkResponse {})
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
