//! Requests that both visitors and agents may send.

use super::conversation_editor::ConversationEditor;
use super::execution::{
    RequestAnswer, RequestExecution, RequestResult, StartedRequest, finished_with_frame,
};
use super::guest_conversations::add_guest_conversations;
use super::message_files::MessageFiles;
use super::pending_message::PendingMessage;
use crate::live::client::{ConnectedClient, audit};
use crate::live::delivery::following;
use crate::live::delivery::history_budget::read_page_within_budget;
use crate::live::frames::codec::history_event_to_push;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{
    Attachment, Command, ConversationPhase, MessageExtras, MessageSource,
};
use frontdesk_conversation_rpc::api::sessions::{ConversationFilter, EventPageQuery};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ClientMsgId, ConversationId, Seq, VisitorId};
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::traces;
use std::sync::Arc;

pub(crate) const DEFAULT_HISTORY_EVENTS: u32 = 50;
pub(crate) const MAX_HISTORY_EVENTS: u32 = 200;
const DEFAULT_LISTED_CONVERSATIONS: u32 = 50;
const MAX_LISTED_CONVERSATIONS: u32 = 100;

/// The facts that the gateway has looked up for a message that is not plain.
#[derive(Default)]
pub(crate) struct CheckedParts {
    attachments: Vec<Attachment>,
    seen_seq: Option<Seq>,
    extras: Option<Box<MessageExtras>>,
}

/// Such a message needs no look-up, so it is submitted at once.
pub(crate) fn is_plain_message(send: &v1::SendMessage) -> bool {
    send.attachment_ids.is_empty()
        && send.answer.is_none()
        && send.seen_seq == 0
        && send.data.is_none()
        && send.quoted_seq == 0
        && send.choices.is_empty()
}

pub(super) fn send_message_after_checks(
    client: &Arc<ConnectedClient>,
    r: v1::SendMessage,
) -> RequestResult {
    let id: ConversationId = r.conversation_id.parse()?;
    let client = client.clone();
    // Files are looked up first, and later requests of the client must not overtake the message.
    Ok(RequestExecution::Ordered(Box::pin(async move {
        let editor = ConversationEditor::of_client(&client);
        let checks = async {
            let seen_seq = editor.check_reply(id, r.seen_seq, r.seen_merged_until).await?;
            let extras =
                editor.admit_extras(id, &r.text, r.data.as_deref(), r.quoted_seq, &r.choices);
            Ok((seen_seq, extras.await?))
        };
        let (seen_seq, extras) = match checks.await {
            Ok(checked) => checked,
            Err(error) => return StartedRequest::Answered(Box::new(Err(error))),
        };

        let mut files = MessageFiles::default();
        let deps = &client.shared.deps;
        let attachments =
            files.mark_as_sending(deps, client.principal(), id, &r.attachment_ids).await;
        let trace = traces::current_trace_context();
        let message = attachments.and_then(|attachments| {
            submit_message(&client, id, &r, CheckedParts { attachments, seen_seq, extras }, trace)
        });
        match message {
            Ok(message) => StartedRequest::AnswerPending(Box::pin(async move {
                let answer = message.wait_for_answer().await;
                files.mark_by_answer(&client.shared.deps, answer.as_ref().err()).await;
                answer
            })),
            Err(error) => {
                files.mark_as_unsent(deps).await;
                StartedRequest::Answered(Box::new(Err(error)))
            }
        }
    })))
}

/// Submits a message now, in order. Its trace is recorded as part of `trace`.
pub(crate) fn submit_message(
    client: &Arc<ConnectedClient>,
    conversation: ConversationId,
    send: &v1::SendMessage,
    CheckedParts { attachments, seen_seq, extras }: CheckedParts,
    trace: Option<TraceContext>,
) -> Result<PendingMessage, ApiError> {
    let client_msg_id = ClientMsgId::from_client(&send.client_msg_id)?;
    let previous_message = Some(send.previous_client_msg_id.as_str()).filter(|id| !id.is_empty());
    let command = Command::Send {
        client_msg_id: client_msg_id.clone(),
        text: send.text.as_str().into(),
        attachments,
        seen_seq,
        previous_message: previous_message.map(str::parse).transpose()?,
        source: send.is_template.then_some(MessageSource::Template),
        resent_seq: None,
        extras,
        may_reopen: false,
    };
    let reopening = client.reader.is_visitor().then(|| (client.clone(), command.clone()));
    let message =
        PendingMessage::submit_message_command(client, conversation, client_msg_id, command, trace);
    Ok(PendingMessage { reopening, ..message })
}

/// Follows a conversation after a cursor.
pub(super) fn subscribe_to_conversation(
    client: &Arc<ConnectedClient>,
    r: v1::Subscribe,
) -> RequestResult {
    let cursor = r.cursor.ok_or_else(|| ApiError::InvalidArgument("cursor is missing".into()))?;
    let id: ConversationId = cursor.conversation_id.parse()?;
    let client = client.clone();
    Ok(RequestExecution::ordered(async move {
        let attached = following::watch_conversation(&client, id, (&cursor).into()).await?;
        Ok(Some(Frame::Conversation(client.visible_conversation_state(&attached.summary).await)))
    }))
}

/// Follows a conversation from its beginning. If the connection follows it already, only returns
/// its state.
pub(super) async fn ensure_following_and_return_state(
    client: &Arc<ConnectedClient>,
    id: ConversationId,
) -> RequestAnswer {
    let (shared, reader) = (&client.shared, &client.reader);
    if shared.registry.is_following(id, reader) {
        let summary = client.load_conversation_summary(id).await?;
        if shared.registry.confirm_access(id, reader, summary.head_seq) {
            return Ok(Some(Frame::Conversation(
                client.visible_conversation_state(&summary).await,
            )));
        }
    }

    let summary = following::follow_conversation(shared, reader, id, Seq::ZERO).await?.summary;
    Ok(Some(Frame::Conversation(client.visible_conversation_state(&summary).await)))
}

pub(super) fn unsubscribe_from_conversation(
    client: &Arc<ConnectedClient>,
    id: &str,
) -> RequestResult {
    let id = id.parse()?;
    following::unfollow_conversation(&client.shared, &client.reader, id);
    client.reader.forget_unresumed_cursor(id);
    client.shared.inbox_watches.touch_row(&client.reader, id);
    Ok(finished_with_frame(Some(Frame::Done(v1::Done {}))))
}

/// Reads one page of events without following the conversation.
pub(super) fn read_history(client: &Arc<ConnectedClient>, r: &v1::GetHistory) -> RequestResult {
    let query = EventPageQuery {
        conversation: r.conversation_id.parse()?,
        authority: client.principal().into(),
        exclusive_start: Seq::new(r.after_seq),
        limit: resolve_page_limit(r.limit, DEFAULT_HISTORY_EVENTS, MAX_HISTORY_EVENTS)?,
        backwards: r.backwards,
    };

    let client = client.clone();
    let conversation_id = r.conversation_id.clone();
    // In order, because pages are large: only one is read at a time.
    Ok(RequestExecution::ordered(async move {
        if client.principal().agent_id().is_some() {
            let summary = client.load_conversation_summary(query.conversation).await?;
            audit::record_access_once_unless_own(&client, AuditAction::READ_CONVERSATION, &summary)
                .await?;
        }
        let page = read_page_within_budget(&client.shared, &client.requester, query).await?;
        let events = page.events.iter().map(history_event_to_push).collect::<Result<_, _>>()?;
        Ok(Some(Frame::History(v1::History { conversation_id, events, has_more: page.has_more })))
    }))
}

/// The caller's own conversations, including those in which an agent is a guest.
pub(super) fn list_conversations(
    client: &Arc<ConnectedClient>,
    r: v1::ListConversations,
) -> RequestResult {
    let limit =
        resolve_page_limit(r.limit, DEFAULT_LISTED_CONVERSATIONS, MAX_LISTED_CONVERSATIONS)?;
    let filter = match client.principal().agent_id() {
        Some(agent) => ConversationFilter::OfAgent { agent, include_resolved: r.include_resolved },
        None => ConversationFilter::OfVisitor(VisitorId::from_uuid(client.principal().id)),
    };

    let client = client.clone();
    Ok(RequestExecution::Concurrent(Box::pin(async move {
        let site = &client.principal().site;
        let turn = match client.principal().agent_id() {
            Some(_) => Some(client.shared.read_turns.admit_read("own conversations", site).await?),
            None => None,
        };

        // Resolved conversations of a visitor are removed below, so more are requested here.
        let sessions = &client.shared.deps.sessions;
        let mut summaries = sessions
            .list_conversation_summaries(
                site.clone(),
                filter,
                MAX_LISTED_CONVERSATIONS,
                SystemRight::CheckedCaller,
            )
            .await?;
        drop(turn);
        add_guest_conversations(&client, &mut summaries).await;
        if client.principal().role == UserRole::RestrictedAgent {
            let own_id = client.principal().id;
            summaries.retain(|one| one.current_agents().any(|agent| agent.as_uuid() == own_id));
        }

        let listed = summaries
            .iter()
            .filter(|s| {
                r.include_resolved || !matches!(s.phase, ConversationPhase::Resolved { .. })
            })
            .take(limit as usize);

        let mut conversations = Vec::new();
        for summary in listed {
            let state = client.visible_conversation_state(summary).await;
            conversations
                .push(v1::ConversationState { preview: summary.preview.to_string(), ..state });
        }
        fit_list_into_one_reply(&mut conversations);
        Ok(Some(Frame::ConversationList(v1::ConversationList { conversations })))
    })))
}

/// Visitors choose the size of attributes, and a reply that overfills the outbox ends the
/// connection. Sizes are those of JSON, the largest format.
fn fit_list_into_one_reply(conversations: &mut Vec<v1::ConversationState>) {
    const MAX_BYTES_WITH_ATTRIBUTES: usize = 512 * 1024;
    const MAX_REPLY_BYTES: usize = 1024 * 1024;
    let json_bytes =
        |state: &v1::ConversationState| serde_json::to_vec(state).map_or(0, |json| json.len());
    let mut used_bytes = 0;
    conversations.retain_mut(|state| {
        if used_bytes > MAX_BYTES_WITH_ATTRIBUTES {
            state.attributes.clear();
            state.customer = None;
        }
        used_bytes += json_bytes(state);
        used_bytes <= MAX_REPLY_BYTES
    });
}
