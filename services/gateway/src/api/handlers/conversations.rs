//! Reads and follows a site's conversations.

use super::table::GatewayHandlers;
use crate::api::calls::Call;
use crate::api::streams::AnswerStream;
use crate::deps::with_deadline;
use crate::identity::audit::{conversation_audit_details, is_audited_access};
use crate::identity::queue_limit::load_readable_summary;
use crate::identity::session_basis::ConnectionCredentials;
use crate::live::delivery::conversation_follower::start_conversation_follower;
use crate::live::delivery::history_budget::read_page_within_budget;
use crate::live::frames::codec::history_event_to_push;
use crate::live::requests::common::{DEFAULT_HISTORY_EVENTS, MAX_HISTORY_EVENTS};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_proto::summary_to_conversation_state;
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::{ConversationId, Seq, VisitorId};
use frontdesk_core::principal::Audience;
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use tokio::sync::mpsc;

/// Events that may wait for a caller who follows a conversation.
const MAX_QUEUED_EVENTS: usize = 64;
const NAME_DEADLINE: Duration = Duration::from_secs(1);
/// Covers the wait for the caller's budget and then the read of a page.
const PAGE_DEADLINE: Duration = Duration::from_secs(10);

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.signed_in.add(list_events);
    handlers.signed_in.add(get_conversation);
    handlers.add_stream(follow_conversation);
}

async fn get_conversation(
    call: Call,
    request: v1::GetConversationRequest,
) -> Result<v1::GetConversationResponse, ApiError> {
    let summary = load_and_audit_conversation(&call, &request.conversation_id).await?;
    let events = read_events(&call, summary.id, 0, MAX_HISTORY_EVENTS).await?;
    let conversation = Some(state_with_customer_name(&call, summary).await);
    Ok(v1::GetConversationResponse { conversation, events })
}

/// While no desk answers, the visitor has the name from the conversation.
pub(super) async fn state_with_customer_name(
    call: &Call,
    mut summary: ConversationSummary,
) -> v1::ConversationState {
    let name = with_deadline(NAME_DEADLINE, "desk", find_visible_name(call, &summary)).await;
    if !summary.erased
        && let Ok(Some(name)) = name
    {
        summary.visitor.name = name.into();
    }
    summary_to_conversation_state(&summary, Audience::Internal)
}

/// An agent who is limited to queues gets the name that lists show.
async fn find_visible_name(
    call: &Call,
    summary: &ConversationSummary,
) -> Result<Option<String>, ApiError> {
    let site = call.site();
    if !call.caller().is_limited() {
        let visitor = VisitorId::from_uuid(summary.visitor.id);
        return call.deps.desk.find_customer_name(site, visitor).await;
    }

    let mut entries = call.deps.desk_api.load_list_entries(site, vec![summary.id]).await?;
    Ok(entries.pop().and_then(|entry| entry.state.visitor).map(|visitor| visitor.name))
}

async fn list_events(
    call: Call,
    request: v1::ListEventsRequest,
) -> Result<v1::ListEventsResponse, ApiError> {
    let limit = resolve_page_limit(request.page_size, DEFAULT_HISTORY_EVENTS, MAX_HISTORY_EVENTS)?;
    let summary = load_and_audit_conversation(&call, &request.conversation_id).await?;
    let prefix = format!("{}_", summary.id);
    let after = match request.page_token.as_str() {
        "" => Some(0),
        token => token.strip_prefix(&prefix).and_then(|seq| seq.parse().ok()),
    };
    let after = after.ok_or_else(|| ApiError::invalid_field("page_token", "is not from this list"));
    let pushes = read_events(&call, summary.id, after?, limit).await?;
    let events: Vec<_> = pushes.into_iter().filter_map(|push| push.event).collect();
    let last = events.last().filter(|last| last.seq < summary.head_seq.get());
    let next_page_token = last.map(|last| format!("{prefix}{}", last.seq)).unwrap_or_default();
    Ok(v1::ListEventsResponse { events, next_page_token })
}

pub(super) async fn read_events(
    call: &Call,
    id: ConversationId,
    after: u32,
    limit: u32,
) -> Result<Vec<v1::EventPush>, ApiError> {
    let query = EventPageQuery::forwards(id, call.caller(), Seq::new(after), limit);
    let requester = call.peer.signed_in_requester(call.caller());
    let page = read_page_within_budget(call, &requester, query);
    let page = with_deadline(PAGE_DEADLINE, "sessions", page).await?;
    page.events.iter().map(history_event_to_push).collect()
}

async fn follow_conversation(
    call: Call,
    request: v1::FollowConversationRequest,
) -> Result<AnswerStream<v1::EventPush>, ApiError> {
    let v1::FollowConversationRequest { conversation_id, seq, event_at } = request;
    let id = load_and_audit_conversation(&call, &conversation_id).await?.id;
    let cursor = (&v1::Cursor { conversation_id, seq, event_at }).into();
    let caller = call.caller().clone();
    let token = &call.token;
    let credentials =
        ConnectionCredentials::new(&caller, token.generation, token.kid.clone(), &token.basis);
    let (events, stream) = mpsc::channel(MAX_QUEUED_EVENTS);
    start_conversation_follower(&call.live, caller, credentials, id, cursor, events).await?;
    Ok(AnswerStream::new(stream))
}

/// The audit log gets each read of somebody else's conversation.
async fn load_and_audit_conversation(
    call: &Call,
    id: &str,
) -> Result<ConversationSummary, ApiError> {
    let summary = load_readable_summary(&call.deps, call.caller(), id.parse()?).await?;
    if is_audited_access(call.caller(), &summary) {
        call.audit(summary.id.to_string(), conversation_audit_details(&summary)).await?;
    }
    Ok(summary)
}
