//! Carries a corrected name from a customer's record into the conversations whose rules may still
//! write to the customer. Any other conversation learns it with its next received message.

use super::lookup::{MAX_CHECKED_CONVERSATIONS, list_latest_conversations};
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_conversation::CommandEnvelope;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::customers::records::CustomerRecord;

/// `shown_conversation` is the id of the one that the caller works on, or empty. Safe to repeat.
pub(crate) async fn pass_on_name(
    deps: &FeatureDeps,
    site: &SiteId,
    record: &CustomerRecord,
    shown_conversation: &str,
) -> Result<(), DeskError> {
    if record.corrected_name().is_none() || !frontdesk_rpc::is_format_active(DataFormat::SECOND) {
        return Ok(());
    }

    let config = deps.desk.load_site_config(site).await?;
    for visitor in &record.visitors {
        let latest =
            list_latest_conversations(&*deps.sessions, site, *visitor, MAX_CHECKED_CONVERSATIONS);
        for summary in latest.await? {
            // An event would move an old conversation to the top of its lists.
            let is_in_use = summary.request.outcome().is_none()
                || summary.resolve_rules_due_at.is_some()
                || summary.id.to_string() == shown_conversation;
            if is_in_use && let Some(command) = record.command_for_name(&config, &summary) {
                let envelope =
                    CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
                match deps.sessions.submit_command(envelope).await {
                    Err(error) if error.is_retryable() => return Err(error.into()),
                    // An erased conversation accepts no more events.
                    Ok(_) | Err(_) => {}
                }
            }
        }
    }
    Ok(())
}
