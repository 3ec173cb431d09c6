//! Sends commands to conversations that their queue does not serve. The conversation decides what
//! happens. Repeating a command is harmless.

use crate::metrics;
use frontdesk_conversation::{Command, CommandEnvelope, UnservedAction, UnservedReason};
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{ConversationId, QueueId, SiteId};
use frontdesk_core::limits::fair_slots::FairSlots;
use frontdesk_core::principal::Origin;
use frontdesk_core::time::Timestamp;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
use std::collections::HashSet;
use std::sync::Arc;

/// Commands in progress at the same time, without the reserve for quiet sites.
const MAX_COMMANDS_IN_PROGRESS: usize = 128;

/// A conversation that its queue does not serve.
pub(crate) struct UnservedConversation {
    pub(crate) conversation: ConversationId,
    pub(crate) reason: UnservedReason,
    pub(crate) action: UnservedAction,
    /// The next opening of the queue.
    pub(crate) opens_at: Option<Timestamp>,
}

/// A finished command, whether it succeeded or not.
type FinishedUnservedCommand = (SiteId, ConversationId);

pub(crate) struct UnservedCommandSender {
    sessions: Arc<dyn Sessions>,
    slots: FairSlots,
    conversations_in_progress: HashSet<ConversationId>,
    commands_in_progress: FuturesUnordered<BoxFuture<'static, FinishedUnservedCommand>>,
}

impl UnservedCommandSender {
    pub(crate) fn new(sessions: Arc<dyn Sessions>) -> Self {
        Self {
            sessions,
            slots: FairSlots::default(),
            conversations_in_progress: HashSet::new(),
            commands_in_progress: FuturesUnordered::new(),
        }
    }

    /// Sends the command, unless one is in progress for this conversation. Returns false if it must
    /// be sent later, because too many commands are in progress.
    pub(crate) fn send_unserved_command(
        &mut self,
        site: &SiteId,
        queue: &QueueId,
        unserved: UnservedConversation,
    ) -> bool {
        let UnservedConversation { conversation, reason, action, opens_at } = unserved;
        if self.slots.free_slots(site, MAX_COMMANDS_IN_PROGRESS) == 0 {
            return false;
        }
        if !self.conversations_in_progress.insert(conversation) {
            return true;
        }

        self.slots.take_slot(site);
        let command = Command::HandleUnserved {
            queue: queue.clone(),
            reason,
            action: action.clone(),
            opens_at,
        };
        let reply = self.sessions.submit_command(CommandEnvelope {
            conversation,
            origin: Origin::System,
            command,
        });

        let site = site.clone();
        self.commands_in_progress.push(Box::pin(async move {
            match reply.await {
                Ok(_) => metrics::count_unserved_conversation(reason, &action),
                Err(e) => {
                    tracing::debug!(
                        %conversation,
                        error = %e,
                        "failed to redirect unserved conversation, retrying"
                    );
                }
            }
            (site, conversation)
        }));
        true
    }

    /// Waits for the next command to finish; `None` if there is none. Cancel-safe.
    pub(crate) async fn next_finished_command(&mut self) -> Option<SiteId> {
        let (site, conversation) = self.commands_in_progress.next().await?;
        self.conversations_in_progress.remove(&conversation);
        self.slots.release_slot(&site);
        Some(site)
    }
}
