//! Brings a renamed choice of a field into the conversations that have its old name.
//!
//! The site's settings remember each former name, and a conversation corrects itself whenever it
//! checks its timers. No index leads from a choice to its conversations, so a task reads the summaries
//! of the whole site, and asks those with a former name to check. It needs no stored progress, because
//! a second run finds only the conversations that are left.

use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::task_queue::{QueuedTaskKind, TaskLease, TaskOutcome, create_task_worker};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::tickets::TicketSettings;
use frontdesk_conversation::{Command, CommandEnvelope};
use frontdesk_conversation_rpc::api::sessions::ConversationPageStart;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::Origin;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_rpc::ApiError;
use futures::future::try_join_all;
use std::sync::Arc;
use std::time::Duration;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables::NONE,
    handlers: &[],
    jobs: &[|deps, state| create_task_worker(CHOICE_RENAMES, deps, state, correct_conversations)],
};

/// A site has one such task, whose name is empty.
pub(crate) const CHOICE_RENAMES: QueuedTaskKind = QueuedTaskKind {
    name: "desk.choice_rename",
    lease: Millis::from_secs(15),
    poll_interval: Duration::from_secs(5),
    runs_per_desk: 1,
    runs_per_site: 1,
    outlasts_site: false,
    health: None,
};

const SUMMARIES_PER_PAGE: u32 = 500;
const CHANGES_AT_ONCE: usize = 16;
/// The owner of a conversation may lack the new settings for a moment, or be of the previous version.
const PAUSE_BEFORE_NEXT_RUN: Millis = Millis::from_secs(10);

async fn correct_conversations(
    deps: FeatureDeps,
    _: Arc<()>,
    lease: TaskLease,
) -> Result<TaskOutcome, DeskError> {
    // The cached settings may be older than the task.
    let Some(site) = deps.desk.store.find_site(&lease.site).await? else {
        return Ok(TaskOutcome::default());
    };
    let tickets = &site.value.tickets;

    let mut is_complete = true;
    let mut next_page =
        Some(ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None });
    while let Some(from) = next_page {
        let page = deps.sessions.list_changed_conversation_summaries(
            Some(lease.site.clone()),
            from,
            SUMMARIES_PER_PAGE,
            SystemRight::Maintenance,
        );
        let mut page = page.await?;
        page.summaries.retain(|one| !tickets.correct_choices(&one.ticket.fields).is_empty());

        for some in page.summaries.chunks(CHANGES_AT_ONCE) {
            let changes = some.iter().map(|one| correct_conversation(&deps, tickets, one.id));
            is_complete &= try_join_all(changes).await?.into_iter().all(|is_correct| is_correct);
        }
        next_page = page.next_page;
    }

    let next_run_at = (!is_complete).then(|| deps.clock.now() + PAUSE_BEFORE_NEXT_RUN);
    Ok(TaskOutcome { last_writes: Vec::new(), next_run_at })
}

/// Returns whether the conversation has no former name any more.
async fn correct_conversation(
    deps: &FeatureDeps,
    tickets: &TicketSettings,
    conversation: ConversationId,
) -> Result<bool, ApiError> {
    let envelope =
        CommandEnvelope { conversation, origin: Origin::System, command: Command::CheckTimers };
    match deps.sessions.submit_command(envelope).await {
        Err(error) if error.is_retryable() => return Err(error),
        // It was erased or deleted meanwhile.
        Err(_) => return Ok(true),
        Ok(_) => {}
    }

    let right = SystemRight::Maintenance.into();
    let summary = deps.sessions.read_conversation_summary(conversation, right).await?;
    Ok(tickets.correct_choices(&summary.ticket.fields).is_empty())
}
