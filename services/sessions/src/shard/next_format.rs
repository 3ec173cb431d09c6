//! Writes the made-up event of the upgrade test after each message, once its format is active.

use frontdesk_conversation::{AppliedCommand, Command, CommandOutcome, Conversation};
use frontdesk_conversation_proto::next_format::made_up_activity;
use frontdesk_core::format::DataFormat;
use frontdesk_core::principal::Origin;
use frontdesk_core::time::Timestamp;

pub(super) fn add_made_up_event(
    mut step: AppliedCommand,
    conversation: Option<&mut Conversation>,
    now: Timestamp,
) -> AppliedCommand {
    if frontdesk_rpc::is_format_active(DataFormat::NEWEST)
        && matches!(step.outcome, CommandOutcome::Sent { .. })
        && let (Some(conversation), Some(last)) = (conversation, step.events.last())
    {
        let command = Command::RecordActivity(Box::new(made_up_activity(last.seq.next())));
        let recorded = conversation.apply_command(&Origin::System, &command, now);
        step.events.extend(recorded.into_iter().flat_map(|applied| applied.events));
    }
    step
}
