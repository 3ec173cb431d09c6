//! Lists snoozed, waiting and due conversations.

use crate::postgres::connection_pool::PostgresPool;
use crate::postgres::error::StatementError;
use crate::sql_common::{ticket_page_start, time_to_column};
use frontdesk_core::ids::QueueId;
use frontdesk_core::tickets::{TicketFilter, TicketPosition};
use tokio_postgres::Row;

const SELECT_TIMERS: &str = "SELECT summary FROM conversations
    WHERE phase = 4 AND (timer_at, id) > ($1, $2) AND timer_at < $4 ORDER BY timer_at, id LIMIT $3";
const SELECT_SNOOZED: &str = "SELECT summary FROM conversations
    WHERE phase = 4 AND site = $4 AND (timer_at, id) > ($1, $2) ORDER BY timer_at, id LIMIT $3";
const SELECT_SNOOZED_BY_ASSIGNEE: &str = "SELECT summary FROM conversations
    WHERE phase = 4 AND site = $4 AND last_agent = $5 AND (timer_at, id) > ($1, $2)
    ORDER BY timer_at, id LIMIT $3";
const SELECT_DUE: &str = "SELECT summary FROM conversations
    WHERE due_at IS NOT NULL AND site = $4 AND (due_at, id) > ($1, $2)
    ORDER BY due_at, id LIMIT $3";
const SELECT_DUE_FOR_AGENT: &str = "SELECT summary FROM conversations
    WHERE due_at IS NOT NULL AND site = $4 AND last_agent = $5 AND phase IN (2, 4)
        AND (due_at, id) > ($1, $2)
    ORDER BY due_at, id LIMIT $3";
const SELECT_WAITING: &str = "SELECT summary FROM conversations
    WHERE phase < 2 AND site = $4 AND queue = ANY($5) AND (waiting_since, id) > ($1, $2)
    ORDER BY waiting_since, id LIMIT $3";

pub(super) async fn list_ticket_rows(
    pool: &PostgresPool,
    filter: &TicketFilter,
    after: Option<TicketPosition>,
    limit: i64,
) -> Result<Vec<Row>, StatementError> {
    let (time, id) = ticket_page_start(after);
    match filter {
        TicketFilter::TimerBefore(end) => {
            pool.query_rows(SELECT_TIMERS, &[&time, &id, &limit, &time_to_column(*end)]).await
        }
        TicketFilter::Snoozed { site, assignee: None } => {
            pool.query_rows(SELECT_SNOOZED, &[&time, &id, &limit, &site.as_str()]).await
        }
        TicketFilter::Snoozed { site, assignee: Some(assignee) } => {
            let (site, assignee) = (site.as_str(), assignee.as_uuid());
            pool.query_rows(SELECT_SNOOZED_BY_ASSIGNEE, &[&time, &id, &limit, &site, &assignee])
                .await
        }
        TicketFilter::Due { site, agent: None } => {
            pool.query_rows(SELECT_DUE, &[&time, &id, &limit, &site.as_str()]).await
        }
        TicketFilter::Due { site, agent: Some(agent) } => {
            let (site, agent) = (site.as_str(), agent.as_uuid());
            pool.query_rows(SELECT_DUE_FOR_AGENT, &[&time, &id, &limit, &site, &agent]).await
        }
        TicketFilter::Waiting { site, queues } => {
            let queues: Vec<&str> = queues.iter().map(QueueId::as_str).collect();
            pool.query_rows(SELECT_WAITING, &[&time, &id, &limit, &site.as_str(), &queues]).await
        }
    }
}
