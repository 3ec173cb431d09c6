//! Reads missed events from history for the followers of a connection. It reads one page at a time,
//! and only while the outbox is nearly empty, so that memory stays bounded.

use super::running_requests::RequestReply;
use crate::live::client::ConnectedClient;
use crate::live::client::detaching::detach_or_report_visitor_left;
use crate::live::delivery::following;
use crate::live::delivery::history_budget::{read_page_within_budget, spend_budget_on_page};
use crate::live::registry::HistoryReadStep;
use frontdesk_conversation_rpc::api::sessions::{EventPage, EventPageQuery};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_rpc::ApiError;
use futures::future::BoxFuture;
use std::collections::VecDeque;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

/// Maximum number of events per page. A page also ends at about 256 KiB.
const MAX_PAGE_EVENTS: u32 = 200;
/// Pause before a failed read of a page is retried.
const HISTORY_RETRY_PAUSE: Duration = Duration::from_millis(200);

/// The result of one step.
pub(super) enum CatchUpStepResult {
    PageRead {
        id: ConversationId,
        read_number: u32,
        page: Result<EventPage, ApiError>,
    },
    /// The pause before a retry is over.
    RetryDue(ConversationId),
    AheadOfJournal(ConversationId),
}

/// The conversations of one connection that need events from history.
#[derive(Default)]
pub(super) struct CatchUpQueue {
    waiting: VecDeque<ConversationId>,
    current_step: Option<BoxFuture<'static, CatchUpStepResult>>,
}

impl CatchUpQueue {
    pub(super) fn add_conversation(&mut self, id: ConversationId) {
        if !self.waiting.contains(&id) {
            self.waiting.push_back(id);
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.current_step.is_none()
    }

    /// Starts the next step if there is room, and polls the current one.
    pub(super) fn poll_next_catch_up_step(
        &mut self,
        client: &Arc<ConnectedClient>,
        cx: &mut Context<'_>,
    ) -> Poll<CatchUpStepResult> {
        while self.current_step.is_none() && client.reader.outbox.has_room_for_history() {
            let Some(id) = self.waiting.pop_front() else {
                break;
            };
            match client.shared.registry.next_history_step(id, &client.reader) {
                Some(HistoryReadStep::ReadPage { after, read_number }) => {
                    self.current_step = Some(read_missed_events(client, id, after, read_number));
                }
                Some(HistoryReadStep::RetryLater) => {
                    self.current_step = Some(pause_before_retry(id))
                }
                Some(HistoryReadStep::AccessEnded) => {
                    detach_or_report_visitor_left(&client.shared, id)
                }
                Some(HistoryReadStep::AheadOfJournal) => {
                    return Poll::Ready(CatchUpStepResult::AheadOfJournal(id));
                }
                Some(HistoryReadStep::UpToDate) | None => {}
            }
        }

        let Some(current_step) = &mut self.current_step else {
            return Poll::Pending;
        };
        let step_result = std::task::ready!(current_step.as_mut().poll(cx));
        self.current_step = None;
        Poll::Ready(step_result)
    }

    /// Handles the result of a step. Returns what must be sent to the client.
    pub(super) fn deliver_page_or_retry(
        &mut self,
        client: &Arc<ConnectedClient>,
        step_result: CatchUpStepResult,
    ) -> Option<(ConversationId, ApiError)> {
        let registry = &client.shared.registry;
        match step_result {
            CatchUpStepResult::RetryDue(id) => self.add_conversation(id),
            CatchUpStepResult::PageRead { id, read_number, page: Ok(page) } => {
                client.shared.metrics.catch_up_pages.increment(1);
                match registry.deliver_history_page(id, &client.reader, read_number, &page) {
                    Some(HistoryReadStep::ReadPage { .. } | HistoryReadStep::AheadOfJournal) => {
                        self.add_conversation(id)
                    }
                    Some(HistoryReadStep::RetryLater) => {
                        self.current_step = Some(pause_before_retry(id))
                    }
                    Some(HistoryReadStep::AccessEnded) => {
                        detach_or_report_visitor_left(&client.shared, id)
                    }
                    Some(HistoryReadStep::UpToDate) | None => {}
                }
            }
            CatchUpStepResult::AheadOfJournal(id)
            | CatchUpStepResult::PageRead { id, page: Err(ApiError::InvalidArgument(_)), .. } => {
                let shared = &client.shared;
                let reader = &client.reader;
                let error = following::end_subscription_ahead_of_journal(shared, reader, id);
                return Some((id, error));
            }
            CatchUpStepResult::PageRead { id, page: Err(error), .. } if error.is_retryable() => {
                tracing::debug!(
                    conversation = %id,
                    %error,
                    "failed to read a page of history, retrying"
                );
                self.current_step = Some(pause_before_retry(id));
            }
            CatchUpStepResult::PageRead { id, page: Err(error), .. } => {
                following::unfollow_conversation(&client.shared, &client.reader, id);
                return Some((id, error));
            }
        }
        None
    }
}

fn read_missed_events(
    client: &Arc<ConnectedClient>,
    id: ConversationId,
    after: Seq,
    read_number: u32,
) -> BoxFuture<'static, CatchUpStepResult> {
    let client = client.clone();
    Box::pin(async move {
        if let Some(page) = client.shared.registry.take_first_page(id, &client.reader)
            && spend_budget_on_page(&client.shared, &client.requester, &page)
        {
            return CatchUpStepResult::PageRead { id, read_number, page: Ok(page) };
        }

        let query = EventPageQuery::forwards(id, client.principal(), after, MAX_PAGE_EVENTS);
        let page = read_page_within_budget(&client.shared, &client.requester, query).await;
        CatchUpStepResult::PageRead { id, read_number, page }
    })
}

fn pause_before_retry(id: ConversationId) -> BoxFuture<'static, CatchUpStepResult> {
    Box::pin(async move {
        tokio::time::sleep(HISTORY_RETRY_PAUSE).await;
        CatchUpStepResult::RetryDue(id)
    })
}

/// Follows a conversation because it was assigned to this agent. Does nothing when the connection
/// follows it already. The notice may be a repeat, so the client may have named a cursor.
pub(super) fn follow_assigned_conversation(
    client: &Arc<ConnectedClient>,
    id: ConversationId,
) -> BoxFuture<'static, RequestReply> {
    let client = client.clone();
    Box::pin(async move {
        let mut answer = Ok(None);
        while !client.shared.registry.is_following(id, &client.reader) {
            let cursor = client.reader.unresumed_cursor_or_start(id);
            match following::follow_conversation(&client.shared, &client.reader, id, cursor).await {
                Err(error) if error.is_retryable() => tokio::time::sleep(HISTORY_RETRY_PAUSE).await,
                Err(error) => {
                    answer = Err(error);
                    break;
                }
                Ok(_) => break,
            }
        }
        RequestReply {
            id: 0,
            answer,
            conversation: Some(id.to_string()),
            untraced_request: Some("catch_up"),
        }
    })
}
