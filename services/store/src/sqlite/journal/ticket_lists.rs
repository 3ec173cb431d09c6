//! Lists snoozed, waiting and due conversations. Each statement reads only its page from the table.

use super::read_queries::query_summaries;
use crate::sql_common::{ticket_page_start, time_to_column};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::tickets::{TicketFilter, TicketPosition};
use rusqlite::{Connection, ToSql};
use std::sync::Arc;

const SELECT_TIMERS: &str = "SELECT summary FROM conversations INDEXED BY conversations_timers
    WHERE phase = 4 AND (timer_at, id) > (?1, ?2) AND timer_at < ?4 ORDER BY timer_at, id LIMIT ?3";
const SELECT_SNOOZED: &str = "SELECT summary FROM conversations INDEXED BY conversations_snoozed
    WHERE phase = 4 AND site = ?4 AND (timer_at, id) > (?1, ?2) ORDER BY timer_at, id LIMIT ?3";
const SELECT_SNOOZED_BY_ASSIGNEE: &str =
    "SELECT summary FROM conversations INDEXED BY conversations_snoozed_by
    WHERE phase = 4 AND site = ?4 AND last_agent = ?5 AND (timer_at, id) > (?1, ?2)
    ORDER BY timer_at, id LIMIT ?3";
const SELECT_DUE: &str = "SELECT summary FROM conversations INDEXED BY conversations_due
    WHERE due_at IS NOT NULL AND site = ?4 AND (due_at, id) > (?1, ?2)
    ORDER BY due_at, id LIMIT ?3";
const SELECT_DUE_FOR_AGENT: &str =
    "SELECT summary FROM conversations INDEXED BY conversations_due_for
    WHERE due_at IS NOT NULL AND site = ?4 AND last_agent = ?5 AND phase IN (2, 4)
        AND (due_at, id) > (?1, ?2)
    ORDER BY due_at, id LIMIT ?3";
const SELECT_WAITING: &str = "SELECT summary FROM conversations WHERE id IN
        (SELECT id FROM conversations INDEXED BY conversations_waiting
            WHERE phase < 2 AND site = ?4 AND queue IN (SELECT value FROM json_each(?5))
                AND (waiting_since, id) > (?1, ?2)
            ORDER BY waiting_since, id LIMIT ?3)
    ORDER BY waiting_since, id";

pub(super) fn list_tickets(
    connection: &Connection,
    filter: &TicketFilter,
    after: Option<TicketPosition>,
    limit: u32,
) -> rusqlite::Result<Vec<Arc<ConversationSummary>>> {
    let (time, id) = ticket_page_start(after);
    let list = |sql: &str, selection: &[&dyn ToSql]| {
        let mut params: Vec<&dyn ToSql> = vec![&time, id.as_bytes(), &limit];
        params.extend_from_slice(selection);
        query_summaries(connection.prepare_cached(sql)?, params.as_slice())
    };
    match filter {
        TicketFilter::TimerBefore(end) => list(SELECT_TIMERS, &[&time_to_column(*end)]),
        TicketFilter::Snoozed { site, assignee: None } => list(SELECT_SNOOZED, &[&site.as_str()]),
        TicketFilter::Snoozed { site, assignee: Some(assignee) } => {
            list(SELECT_SNOOZED_BY_ASSIGNEE, &[&site.as_str(), assignee.as_bytes()])
        }
        TicketFilter::Due { site, agent: None } => list(SELECT_DUE, &[&site.as_str()]),
        TicketFilter::Due { site, agent: Some(agent) } => {
            list(SELECT_DUE_FOR_AGENT, &[&site.as_str(), agent.as_bytes()])
        }
        TicketFilter::Waiting { site, queues } => {
            list(SELECT_WAITING, &[&site.as_str(), &serde_json::json!(queues).to_string()])
        }
    }
}
