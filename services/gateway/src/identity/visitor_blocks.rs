//! Blocks visitors. A block ends the visitor's open conversations, and a closed conversation takes
//! no message. Only requests that concern no open conversation must therefore ask the desk.

use crate::admission::peer_address::PeerAddress;
use crate::deps::{CALL_DEADLINE, COMMAND_DEADLINE, with_deadline};
use crate::identity::IdentityState;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::conversation::{Command, ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::{
    BLOCK_DURATIONS, MAX_BLOCK_REASON_BYTES, VisitorBlockDetails, VisitorBlockRecord,
};
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_core::time::Millis;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, CommandEnvelope, ConversationFilter};
use std::time::Duration;

/// After this time the visitor counts as not blocked, because chats must start without a desk.
const BLOCK_CHECK_DEADLINE: Duration = Duration::from_secs(2);
/// The open conversations are searched among so many of the visitor's newest ones.
const MAX_SEARCHED_CONVERSATIONS: u32 = 1_000;

/// Refuses a blocked visitor.
pub(crate) async fn check_visitor_not_blocked(
    shared: &IdentityState,
    visitor: &Principal,
) -> Result<(), ApiError> {
    let id = VisitorId::from_uuid(visitor.id);
    let call = shared.deps.desk.is_visitor_blocked(&visitor.site, id, shared.now());
    match with_deadline(BLOCK_CHECK_DEADLINE, "desk", call).await {
        Ok(true) => return Err(ApiError::VisitorBlocked),
        Ok(false) => {}
        Err(error) => tracing::debug!(%error, "failed to look for a block, admitting the visitor"),
    }
    Ok(())
}

pub(crate) async fn block_visitor(
    shared: &IdentityState,
    (caller, peer): (&Principal, PeerAddress),
    request: &v1::BlockVisitorRequest,
) -> Result<v1::VisitorBlock, ApiError> {
    let conversation: ConversationId = request.conversation_id.parse()?;
    let call = shared.deps.sessions.read_conversation_summary(conversation, Some(caller.clone()));
    let summary = with_deadline(CALL_DEADLINE, "sessions", call).await?;
    let author = AuditAuthor::from_principal(caller, shared.now(), peer.0.to_string())
        .filter(|_| may_block_visitor(caller, &summary))
        .ok_or_else(|| {
            ApiError::Forbidden("only the chat's agent or a supervisor may do this".into())
        })?;
    let (reason, duration) = check_reason_and_duration(request)?;
    if summary.erased {
        return Err(ApiError::InvalidState("the conversation was erased".into()));
    }
    let block = VisitorBlockRecord {
        site: summary.site.clone(),
        visitor: VisitorId::from_uuid(summary.visitor.id),
        created_at: author.at,
        ends_at: author.at + duration,
        details: VisitorBlockDetails {
            conversation,
            visitor_name: summary.visitor.name.to_string(),
            reason: reason.to_owned(),
            blocked_by_name: author.name.to_string(),
        },
    };
    let call = shared.deps.desk.block_visitor(block.clone(), author);
    with_deadline(CALL_DEADLINE, "desk", call).await?;
    close_open_conversations(shared, &block).await?;
    Ok(block_to_proto(block))
}

fn may_block_visitor(caller: &Principal, summary: &ConversationSummary) -> bool {
    let agent = match &summary.phase {
        ConversationPhase::Assigned { agent, .. } => Some(agent),
        ConversationPhase::Parked(_) | ConversationPhase::Closed { .. } => {
            summary.last_agent.as_ref()
        }
        ConversationPhase::Waiting | ConversationPhase::Offered(_) => None,
    };
    caller.role == UserRole::Supervisor || agent.is_some_and(|agent| agent.id == caller.id)
}

fn check_reason_and_duration(
    request: &v1::BlockVisitorRequest,
) -> Result<(&str, Millis), ApiError> {
    let reason = request.reason.trim();
    if !(1..=MAX_BLOCK_REASON_BYTES).contains(&reason.len()) {
        let problem = format!("reason must have 1 to {MAX_BLOCK_REASON_BYTES} bytes");
        return Err(ApiError::InvalidArgument(problem));
    }
    let seconds = request.duration.and_then(|duration| u32::try_from(duration.seconds).ok());
    let duration = Millis::from_secs(seconds.unwrap_or(0).into());
    if !BLOCK_DURATIONS.contains(&duration) {
        return Err(ApiError::InvalidArgument("duration must be a minute to 365 days".into()));
    }
    Ok((reason, duration))
}

async fn close_open_conversations(
    shared: &IdentityState,
    block: &VisitorBlockRecord,
) -> Result<(), ApiError> {
    let (sessions, filter) = (&shared.deps.sessions, ConversationFilter::OfVisitor(block.visitor));
    let site = Some(block.site.clone());
    let call = sessions.list_conversation_summaries(site, filter, MAX_SEARCHED_CONVERSATIONS);
    for summary in with_deadline(CALL_DEADLINE, "sessions", call).await? {
        if !matches!(summary.phase, ConversationPhase::Closed { .. }) {
            let (origin, command) = (Origin::System, Command::CloseBlocked);
            let call = sessions.submit_command(CommandEnvelope {
                conversation: summary.id,
                origin,
                command,
            });
            with_deadline(COMMAND_DEADLINE, "sessions", call).await?;
        }
    }
    Ok(())
}

pub(crate) async fn list_visitor_blocks(
    shared: &IdentityState,
    site: &SiteId,
) -> Result<v1::ListVisitorBlocksResponse, ApiError> {
    let call = shared.deps.desk.list_visitor_blocks(site, shared.now());
    let blocks = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::ListVisitorBlocksResponse { blocks: blocks.into_iter().map(block_to_proto).collect() })
}

pub(crate) async fn lift_visitor_block(
    shared: &IdentityState,
    (site, author): (SiteId, AuditAuthor),
    visitor: &str,
) -> Result<v1::VisitorBlock, ApiError> {
    let call = shared.deps.desk.lift_visitor_block(&site, visitor.parse()?, author);
    with_deadline(CALL_DEADLINE, "desk", call).await.map(block_to_proto)
}

fn block_to_proto(block: VisitorBlockRecord) -> v1::VisitorBlock {
    let VisitorBlockDetails { conversation, visitor_name, reason, blocked_by_name } = block.details;
    let kind = v1::ParticipantKind::Visitor.into();
    v1::VisitorBlock {
        visitor: Some(v1::Participant { kind, id: block.visitor.to_string(), name: visitor_name }),
        conversation_id: conversation.to_string(),
        reason,
        blocked_by_name,
        created_at: Some(timestamp_to_proto(block.created_at)),
        ends_at: Some(timestamp_to_proto(block.ends_at)),
    }
}
