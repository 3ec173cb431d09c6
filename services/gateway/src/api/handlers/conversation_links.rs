//! Exchanges the secret of a mail's link for a token. A mail may be forwarded, so the token opens
//! none of the visitor's other conversations.

use super::Handlers;
use crate::api::calls::PublicCall;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::auth::issue_token_with_lifetime;
use crate::identity::conversation_links::current_link_basis;
use crate::identity::tokens::TokenContent;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::time::Millis;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, is_link_for_address};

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
    let (desk, now, secret) = (&call.deps.desk, call.now(), &request.secret);
    let link =
        with_deadline(CALL_DEADLINE, "desk", desk.read_conversation_link(secret, now)).await?;
    let site = call.deps.find_site(&link.site).await?;
    let asked = call.deps.sessions.read_conversation_summary(link.conversation, None);
    let summary = with_deadline(CALL_DEADLINE, "sessions", asked).await?;
    let basis = current_link_basis(&summary);
    let is_valid = summary.mail_address.is_some_and(|to| is_link_for_address(secret, &to));
    let found = site.zip(basis).filter(|_| is_valid);
    let (site, basis) = found.ok_or_else(|| ApiError::NotFound("link".into()))?;
    let principal = Principal {
        site: link.site,
        role: UserRole::Visitor,
        id: summary.visitor.id,
        name: summary.visitor.name,
        is_bot: false,
    };
    let content = TokenContent { principal: &principal, basis: &basis, generation: 0 };
    Ok(v1::OpenConversationLinkResponse {
        token: Some(issue_token_with_lifetime(&call, content, now, LINK_TOKEN_LIFETIME)?),
        conversation_id: link.conversation.to_string(),
        site_key: site.widget_key.clone(),
        site_title: site.title.clone(),
        language: summary.language.to_string(),
        is_address_claimed: !summary.is_address_proven,
    })
}
