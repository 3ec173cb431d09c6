//! Sends due alarms to conversations, which decide whether to raise them, and reads the state of
//! conversations. Repeating either is harmless.

use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::queue::DueAction;
use frontdesk_conversation::{Command, CommandEnvelope, ConversationSummary};
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::limits::fair_slots::FairSlots;
use frontdesk_core::principal::Origin;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
use std::sync::Arc;

/// Conversations handled at the same time, without the reserve for quiet sites.
const MAX_CONVERSATIONS_IN_PROGRESS: usize = 128;

pub(crate) struct DueActionResult {
    pub(crate) site: SiteId,
    pub(crate) conversation: ConversationId,
    pub(crate) owner_answer: ConversationOwnerAnswer,
}

pub(crate) enum ConversationOwnerAnswer {
    CurrentState(Box<ConversationSummary>),
    /// The conversation no longer exists.
    NotFound,
    /// The alarm was sent, or the owner did not answer. The conversation is checked again.
    CheckAgain,
}

pub(crate) struct DueActionRunner {
    sessions: Arc<dyn Sessions>,
    slots: FairSlots,
    running_actions: FuturesUnordered<BoxFuture<'static, DueActionResult>>,
}

impl DueActionRunner {
    pub(crate) fn new(sessions: Arc<dyn Sessions>) -> Self {
        Self { sessions, slots: FairSlots::default(), running_actions: FuturesUnordered::new() }
    }

    /// How many more conversations of the site can be handled now.
    pub(crate) fn free_capacity(&self, site: &SiteId) -> usize {
        self.slots.free_slots(site, MAX_CONVERSATIONS_IN_PROGRESS)
    }

    /// Carries out the due actions of a conversation, in order.
    pub(crate) fn start_due_actions(
        &mut self,
        site: &SiteId,
        conversation: ConversationId,
        due_actions: Vec<DueAction>,
    ) {
        self.slots.take_slot(site);
        let sessions = self.sessions.clone();
        let site = site.clone();
        self.running_actions.push(Box::pin(async move {
            let mut owner_answer = ConversationOwnerAnswer::CheckAgain;
            for action in due_actions {
                owner_answer = match execute_due_action(&*sessions, conversation, action).await {
                    Ok(Some(summary)) => ConversationOwnerAnswer::CurrentState(Box::new(summary)),
                    Ok(None) => owner_answer,
                    Err(ApiError::NotFound(_)) => ConversationOwnerAnswer::NotFound,
                    Err(e) => {
                        tracing::debug!(
                            %conversation,
                            error = %e,
                            "failed to carry out alarm action, retrying"
                        );
                        break;
                    }
                };
            }
            DueActionResult { site, conversation, owner_answer }
        }));
    }

    /// Waits for the next result; `None` if nothing is in progress. Cancel-safe.
    pub(crate) async fn next_result(&mut self) -> Option<DueActionResult> {
        self.running_actions.next().await.inspect(|result| self.slots.release_slot(&result.site))
    }
}

async fn execute_due_action(
    sessions: &dyn Sessions,
    conversation: ConversationId,
    action: DueAction,
) -> Result<Option<ConversationSummary>, ApiError> {
    let submit = |command| {
        let envelope = CommandEnvelope { conversation, origin: Origin::System, command };
        sessions.submit_command(envelope)
    };
    match action {
        DueAction::CheckTimers => {
            submit(Command::CheckTimers).await?;
        }
        DueAction::HandleAbsentVisitor { quiet_since } => {
            submit(Command::HandleAbsentVisitor { quiet_since }).await?;
        }
        DueAction::ReturnTransfer { transferred_at } => {
            submit(Command::ReturnTransfer { transferred_at }).await?;
            metric_catalog::QUEUEING_TRANSFERS_RETURNED.increment(1);
        }
        DueAction::AskOwner => {
            return sessions
                .read_conversation_summary(conversation, SystemRight::Routing.into())
                .await
                .map(Some);
        }
    }
    Ok(None)
}
