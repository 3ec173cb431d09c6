//! Open offers, invitations and mentions of an agent, for a new connection. For invitations and
//! mentions, routing lists the conversations, their owners know the open requests, and the journal
//! has the text. Nothing waits for the result.

use crate::live::state::LiveState;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{AttentionRequest, ConversationSummary, EventBody};
use frontdesk_conversation_proto::{build_invitation_push, build_mention_push, decode_event};
use frontdesk_conversation_rpc::api::sessions::{ConversationFilter, EventPageQuery};
use frontdesk_core::ids::{AgentId, ConversationId, Seq, SiteId};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;

/// Maximum number of conversations that are checked for one agent. No page shows more cards.
const MAX_CHECKED_CONVERSATIONS: usize = 20;
/// Maximum number of conversations that an agent may have or be offered, at 100 slots.
const MAX_AGENT_CONVERSATIONS: u32 = 200;

/// The open conversations that an agent has or is offered.
pub(crate) async fn list_open_conversations(
    shared: &LiveState,
    site: &SiteId,
    agent: AgentId,
) -> Result<Vec<ConversationSummary>, ApiError> {
    let _turn = shared.read_turns.wait_for_turn("open offers", site).await?;
    let filter = ConversationFilter::OfAgent { agent, include_resolved: false };
    let sessions = &shared.deps.sessions;
    let site = site.clone();
    sessions
        .list_conversation_summaries(site, filter, MAX_AGENT_CONVERSATIONS, SystemRight::Delivery)
        .await
}

/// The open invitations and mentions of an agent, oldest conversation first. Those that cannot be
/// read now are left out; the next connection receives them.
pub(crate) async fn load_invitation_and_mention_frames(
    shared: &LiveState,
    site: &SiteId,
    agent: AgentId,
) -> Vec<Frame> {
    let conversations = match shared.deps.routing.list_invitations_and_mentions(site, agent).await {
        Ok(conversations) => conversations,
        Err(error) => {
            tracing::debug!(%agent, %error, "failed to list agent's open invitations and mentions");
            return Vec::new();
        }
    };

    let skipped = conversations.len().saturating_sub(MAX_CHECKED_CONVERSATIONS);
    let mut frames = Vec::new();
    for id in conversations.into_iter().skip(skipped) {
        match load_conversation_invitations_and_mentions(shared, site, agent, id).await {
            Ok(more) => frames.extend(more),
            Err(error) => {
                tracing::debug!(
                    %agent,
                    conversation = %id,
                    %error,
                    "failed to load agent's invitation or mention, skipping it"
                )
            }
        }
    }
    frames
}

async fn load_conversation_invitations_and_mentions(
    shared: &LiveState,
    site: &SiteId,
    agent: AgentId,
    id: ConversationId,
) -> Result<Vec<Frame>, ApiError> {
    let summary =
        shared.deps.sessions.read_conversation_summary(id, SystemRight::Delivery.into()).await?;
    let mut frames = Vec::new();
    // Only the conversation's owner has the current state, so it is asked again.
    for open_request in summary
        .attention_requests
        .iter()
        .filter(|request| request.agent == agent && summary.site == *site)
    {
        frames.extend(load_invitation_or_mention_frame(shared, &summary, open_request).await?);
    }
    Ok(frames)
}

/// Reads the event of the invitation or mention from the journal.
async fn load_invitation_or_mention_frame(
    shared: &LiveState,
    summary: &ConversationSummary,
    open_request: &AttentionRequest,
) -> Result<Option<Frame>, ApiError> {
    let query = EventPageQuery::single_event(summary.id, SystemRight::Delivery, open_request.seq);
    let page = shared.deps.sessions.read_event_page(query).await?;
    let Some(event) = page.events.first().filter(|event| event.seq == open_request.seq) else {
        return Ok(None);
    };

    let event = decode_event(&event.encoded_event, Seq::ZERO).map_err(|e| {
        ApiError::Internal(format!("cannot decode event {}: {e}", open_request.seq))
    })?;
    Ok(match &event.body {
        EventBody::AgentInvited { note, .. } => {
            let mut push = build_invitation_push(summary, &event.by, note, event.seq);
            push.is_repeat = true;
            Some(Frame::Invitation(push))
        }
        EventBody::Note { text, .. } => {
            let mut push = build_mention_push(&summary.id.to_string(), &event.by, text, event.seq);
            push.is_repeat = true;
            Some(Frame::Mention(push))
        }
        _ => None,
    })
}
