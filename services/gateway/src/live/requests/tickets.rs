//! Snoozing, fields, and the lists of snoozed, waiting and due conversations.

use super::supervisor::submit_with_audit_unless_own;
use super::{RequestAnswer, RequestExecution, agent_lookup};
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::live::connection::ConnectedClient;
use frontdesk_core::audit::AuditAction;
use frontdesk_core::conversation::{Command, ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::principal::Audience;
use frontdesk_core::tickets::{TicketFilter, TicketPosition};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::{
    ConvertError, field_values_from_proto, snooze_request_from_proto,
    summary_to_conversation_state, timestamp_to_proto,
};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::resolve_page_limit;
use std::sync::Arc;

const DEFAULT_LISTED_TICKETS: u32 = 50;
const MAX_LISTED_TICKETS: u32 = 100;

pub(super) fn snooze_conversation(
    client: &Arc<ConnectedClient>,
    r: &v1::SnoozeConversation,
) -> Result<RequestExecution, ApiError> {
    client.require_agent_or_supervisor()?;
    let command = Command::Snooze(snooze_request_from_proto(r).map_err(invalid_argument)?);
    submit_with_audit_unless_own(client, &r.conversation_id, AuditAction::SNOOZE, command)
}

pub(super) fn wake_conversation(
    client: &Arc<ConnectedClient>,
    id: &str,
) -> Result<RequestExecution, ApiError> {
    client.require_agent_or_supervisor()?;
    submit_with_audit_unless_own(client, id, AuditAction::WAKE, Command::Wake)
}

pub(super) fn set_fields(
    client: &Arc<ConnectedClient>,
    r: v1::SetFields,
) -> Result<RequestExecution, ApiError> {
    client.require_agent_or_supervisor()?;
    let values = field_values_from_proto(r.values).map_err(invalid_argument)?;
    let command = Command::SetFields { values };
    submit_with_audit_unless_own(client, &r.conversation_id, AuditAction::SET_FIELDS, command)
}

fn invalid_argument(error: ConvertError) -> ApiError {
    ApiError::InvalidArgument(error.to_string())
}

pub(super) fn list_tickets(
    client: &Arc<ConnectedClient>,
    r: v1::ListTickets,
) -> Result<RequestExecution, ApiError> {
    let (client, agent) = (client.clone(), client.require_agent_or_supervisor()?);
    // In order, so that a connection reads only one list at a time.
    Ok(RequestExecution::ordered(async move { read_ticket_list(&client, agent, &r).await }))
}

async fn read_ticket_list(
    client: &ConnectedClient,
    caller: AgentId,
    r: &v1::ListTickets,
) -> RequestAnswer {
    let limit = resolve_page_limit(r.limit, DEFAULT_LISTED_TICKETS, MAX_LISTED_TICKETS)?;
    let after = (!r.page_token.is_empty()).then(|| parse_page_token(&r.page_token)).transpose()?;
    let agent = (r.only_mine || client.require_supervisor().is_err()).then_some(caller);
    let site = client.principal().site.clone();
    let filter = match r.view() {
        v1::TicketView::Snoozed => TicketFilter::Snoozed { site, assignee: agent },
        v1::TicketView::Due => TicketFilter::Due { site, agent },
        v1::TicketView::Queue => {
            TicketFilter::Waiting { site, queues: load_served_queues(client, agent).await? }
        }
        v1::TicketView::Unspecified => {
            return Err(ApiError::InvalidArgument("view is missing or unknown".into()));
        }
    };
    let call = client.shared.deps.sessions.list_tickets(&filter, after, limit);
    let page = with_deadline(CALL_DEADLINE, "sessions", call).await?;
    Ok(Some(Frame::TicketList(v1::TicketList {
        conversations: page.summaries.iter().map(ticket_list_entry).collect(),
        next_page_token: page.next_page.map(format_page_token).unwrap_or_default(),
    })))
}

/// All queues of the site if `agent` is `None` or has no list of queues.
async fn load_served_queues(
    client: &ConnectedClient,
    agent: Option<AgentId>,
) -> Result<Vec<QueueId>, ApiError> {
    if let Some(agent) = agent {
        let account = client.shared.deps.find_account(&client.principal().site, agent).await?;
        let account = account.ok_or_else(|| ApiError::NotFound(format!("agent {agent}")))?;
        if !account.profile.queues.is_empty() {
            return Ok(account.profile.queues.clone());
        }
    }
    let site = agent_lookup::load_own_site(client).await?;
    Ok(site.queues.iter().map(|queue| queue.id.clone()).collect())
}

fn ticket_list_entry(summary: &ConversationSummary) -> v1::ConversationState {
    let waits = matches!(summary.phase, ConversationPhase::Waiting | ConversationPhase::Offered(_));
    v1::ConversationState {
        preview: summary.preview.to_string(),
        waiting_since: waits.then(|| timestamp_to_proto(summary.waiting_since)),
        ..summary_to_conversation_state(summary, Audience::Internal)
    }
}

fn format_page_token(position: TicketPosition) -> String {
    format!("{}_{}", position.time.as_millis(), position.conversation)
}

fn parse_page_token(token: &str) -> Result<TicketPosition, ApiError> {
    let position = token.split_once('_').and_then(|(time, id)| {
        let time = Timestamp::from_millis(time.parse().ok()?);
        Some(TicketPosition { time, conversation: id.parse().ok()? })
    });
    position.ok_or_else(|| ApiError::InvalidArgument("page_token is malformed".into()))
}
