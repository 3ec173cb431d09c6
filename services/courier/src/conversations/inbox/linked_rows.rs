//! Completes links, keeps linked conversations in step, and writes their rows. A conversation
//! without links must cost nothing here.

use super::publishing::commit_and_publish_rows;
use crate::CourierContext;
use crate::follow::EventBatch;
use frontdesk_conversation::{ConversationSummary, LinkedSummaries};
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::conversations::inbox::InboxRow;
use frontdesk_rpc::ApiError;

/// Enough to link, assign, answer and resolve. Each change also causes another call.
const MAX_ROUNDS: usize = 5;

/// Returns the summaries after the changes.
pub(super) async fn bring_linked_in_step(
    context: &CourierContext,
    summary: &ConversationSummary,
) -> Result<LinkedSummaries, ApiError> {
    let mut linked = context.load_linked(summary).await?;
    for _ in 0..MAX_ROUNDS {
        let plans = Vec::from_iter(linked.summaries().map(|one| linked.plan_commands(one)));
        let mut has_changed = false;
        for plan in plans {
            for (id, command) in plan {
                match context.submit_command(id, Origin::System, command).await {
                    Ok(_) => has_changed = true,
                    Err(error) if error.is_retryable() => return Err(error),
                    // An erased or full conversation takes no link, so each keeps its own row.
                    Err(error) => {
                        tracing::info!(
                            event = "links.command_rejected",
                            conversation = %id,
                            %error,
                            "failed to keep a linked conversation in step, it keeps its own row"
                        );
                        break;
                    }
                }
            }
        }

        if !has_changed {
            break;
        }
        linked = context.load_linked(summary).await?;
    }
    Ok(linked)
}

pub(super) async fn share_labels_of_rules(
    context: &CourierContext,
    batch: &EventBatch,
    linked: &LinkedSummaries,
) -> Result<(), ApiError> {
    for (id, command) in linked.plan_labels_of_rules(batch.summary.id, &batch.events) {
        match context.submit_command(id, Origin::System, command).await {
            Err(error) if error.is_retryable() => return Err(error),
            // A member that has no room for more tags keeps its own.
            _ => {}
        }
    }
    Ok(())
}

/// The calls for two members may overlap. So each writer checks its rows afterwards, or an outdated
/// write could hide a question for good.
pub(super) async fn write_linked_rows(
    context: &CourierContext,
    summary: &ConversationSummary,
    mut linked: LinkedSummaries,
) -> Result<(), ApiError> {
    for _ in 0..MAX_ROUNDS {
        let rows = build_rows(context, &linked);
        if rows.is_empty() {
            return Ok(());
        }
        commit_and_publish_rows(context, &summary.site, &rows, &[]).await?;

        let current = context.load_linked(summary).await?;
        if current.has_same_rows_as(&linked) {
            return Ok(());
        }
        linked = current;
    }
    Err(ApiError::unavailable("the linked conversations keep changing"))
}

fn build_rows(context: &CourierContext, linked: &LinkedSummaries) -> Vec<InboxRow> {
    let listed = linked.summaries().filter(|one| !(one.erased || one.phase.is_live()));
    listed.map(|one| InboxRow::of_summary(one, context.clock.now()).among_linked(linked)).collect()
}
