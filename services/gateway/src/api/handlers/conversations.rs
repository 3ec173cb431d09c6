//! Lists, reads and follows a site's conversations.

use super::Handlers;
use crate::api::ApiState;
use crate::api::calls::Call;
use crate::api::streams::AnswerStream;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::audit::{conversation_audit_details, is_own_conversation};
use crate::identity::session_basis::ConnectionCredentials;
use crate::live::delivery::conversation_follower::{
    load_history_page, start_conversation_follower,
};
use crate::live::requests::common::history_event_to_push;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::principal::Audience;
use frontdesk_core::tickets::TicketFilter;
use frontdesk_proto::convert::{phase_to_client_phase, summary_to_conversation_state};
use frontdesk_proto::v1;
use frontdesk_proto::v1::ConversationPhase;
use frontdesk_rpc::{ApiError, ConversationFilter, resolve_page_limit};
use std::cmp::Reverse;
use std::collections::HashSet;
use tokio::sync::mpsc;

const DEFAULT_LIST_LIMIT: u32 = 100;
const MAX_LIST_LIMIT: u32 = 500;
/// Events that may wait for a caller who follows a conversation.
const MAX_QUEUED_EVENTS: usize = 64;

pub(super) fn add_handlers(handlers: &mut Handlers) {
    handlers.signed_in.add(list_conversations);
    handlers.signed_in.add(get_conversation);
    handlers.add_stream(follow_conversation);
}

async fn list_conversations(
    call: Call,
    request: v1::ListConversationsRequest,
) -> Result<v1::ConversationList, ApiError> {
    let limit = resolve_page_limit(request.limit, DEFAULT_LIST_LIMIT, MAX_LIST_LIMIT)?;
    let selected = list_conversations_in_phases(&call, call.site(), &request.phases).await?;
    let listed = selected.iter().take(limit as usize);
    let conversations = listed.map(|s| summary_to_conversation_state(s, Audience::Internal));
    Ok(v1::ConversationList { conversations: conversations.collect() })
}

async fn get_conversation(
    call: Call,
    request: v1::GetConversationRequest,
) -> Result<v1::GetConversationResponse, ApiError> {
    let summary = load_and_audit_conversation(&call, &request.conversation_id).await?;
    let page = load_history_page(&call, call.caller(), summary.id, Seq::ZERO).await?;
    Ok(v1::GetConversationResponse {
        conversation: Some(summary_to_conversation_state(&summary, Audience::Internal)),
        events: page.events.iter().map(history_event_to_push).collect::<Result<_, _>>()?,
    })
}

async fn follow_conversation(
    call: Call,
    request: v1::FollowConversationRequest,
) -> Result<AnswerStream<v1::EventPush>, ApiError> {
    let v1::FollowConversationRequest { conversation_id, seq, event_at } = request;
    let id = load_and_audit_conversation(&call, &conversation_id).await?.id;
    let cursor = (&v1::Cursor { conversation_id, seq, event_at }).into();
    let (caller, token) = (call.caller().clone(), &call.token);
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
    let summary =
        call.deps.sessions.read_conversation_summary(id.parse()?, Some(call.caller().clone()));
    let summary = with_deadline(CALL_DEADLINE, "sessions", summary).await?;
    if !is_own_conversation(call.caller(), &summary) {
        call.audit(summary.id.to_string(), conversation_audit_details(&summary)).await?;
    }
    Ok(summary)
}

/// Conversations of a site in these phases, newest first. No phases select all.
async fn list_conversations_in_phases(
    shared: &ApiState,
    site: &SiteId,
    phases: &[i32],
) -> Result<Vec<ConversationSummary>, ApiError> {
    let list = |filter| {
        let sessions = &shared.deps.sessions;
        let call = sessions.list_conversation_summaries(Some(site.clone()), filter, MAX_LIST_LIMIT);
        with_deadline(CALL_DEADLINE, "sessions", call)
    };
    let mut summaries = list(ConversationFilter::AllOfSite).await?;
    // Older open conversations are missing from a full list if many newer ones are resolved.
    if !phases.is_empty() && summaries.len() >= MAX_LIST_LIMIT as usize {
        let mut listed: HashSet<ConversationId> = summaries.iter().map(|s| s.id).collect();
        for filter in [ConversationFilter::InAnyQueue, ConversationFilter::AllAssigned] {
            let open = list(filter).await?;
            summaries.extend(open.into_iter().filter(|s| listed.insert(s.id)));
        }
        let snoozed = TicketFilter::Snoozed { site: site.clone(), assignee: None };
        if phases.contains(&ConversationPhase::Snoozed.into()) {
            let call = shared.deps.sessions.list_tickets(&snoozed, None, MAX_LIST_LIMIT);
            let page = with_deadline(CALL_DEADLINE, "sessions", call).await?;
            summaries.extend(page.summaries.into_iter().filter(|s| listed.insert(s.id)));
        }
        summaries.sort_by_key(|s| Reverse(s.last_event_at));
    }
    let is_selected = |s: &ConversationSummary| {
        phases.is_empty() || phases.contains(&i32::from(phase_to_client_phase(&s.phase)))
    };
    summaries.retain(is_selected);
    Ok(summaries)
}
