//! The checks that every command passes, and its way to the part that decides it. A decision reads
//! the state and never changes it.

use super::assignment::decide_assignment_command;
use super::automation::decide_automation_command;
use super::messages::{decide_message_command, event_after_reply, find_resend_by_colleague};
use super::recipients::decide_recipients_command;
use super::request::decide_request_command;
use super::staff_checks::{
    check_closing_command, check_seen_seq_exists, check_ticket_policy, check_translated_message,
};
use crate::automation::rules::RuleEngine;
use crate::chat::append::CommandDecision;
use crate::chat::command::{Command, CommandOutcome, DeliveryCommand, OpeningCommand, PartCommand};
use crate::chat::event::Decision;
use crate::chat::state::Conversation;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::principal::{Origin, Participant, UserRole};
use frontdesk_core::protocol_limits::MAX_CONVERSATION_EVENTS;
use frontdesk_core::rejection;
use frontdesk_core::time::Timestamp;

pub(crate) fn decide_command(
    conversation: &Conversation,
    origin: &Origin,
    command: &Command,
    rules: Option<&RuleEngine>,
    now: Timestamp,
) -> Result<CommandDecision, CommandError> {
    let by = match origin {
        // The visitor keeps the name from the start of the conversation, even if the token
        // contains another one.
        Origin::Client(principal) if principal.role == UserRole::Visitor => {
            conversation.visitor().clone()
        }
        Origin::Client(principal) => principal.to_participant(),
        Origin::System => match command {
            // Routing sends this command, but the staff acts.
            Command::Assign { request, .. } => request.by.to_participant(),
            Command::SendScheduledReply { seq } => {
                conversation.scheduled.author_of_scheduled_reply(*seq)
            }
            Command::IdentifyCustomer(sign_in) => {
                conversation.readers.visitor_after_sign_in(sign_in)
            }
            _ => Participant::system_participant(),
        },
    };

    // Checked before the permissions. A stored message is acknowledged even if its sender no
    // longer has the conversation.
    if let Some(stored_outcome) = find_stored_outcome(conversation, origin, command) {
        return Ok(CommandDecision { by, event_bodies: vec![], outcome: Some(stored_outcome) });
    }

    if let Origin::Client(principal) = origin {
        conversation.authorize_command(principal, command)?;
    }
    if let outcome @ Some(_) = find_resend_by_colleague(conversation, &by, command) {
        return Ok(CommandDecision { by, event_bodies: vec![], outcome });
    }
    check_ticket_policy(conversation, origin, &by, command, rules)?;
    check_seen_seq_exists(conversation, &by, command)?;
    check_translated_message(conversation, command)?;
    check_closing_command(conversation, &by, command, rules)?;
    if let Command::ScheduleReply { seen_seq, .. } = command {
        conversation.thread.latest_messages().check_all_seen(&by, *seen_seq)?;
    }

    let mut event_bodies = events_for_command(conversation, &by, command, rules, now)?;
    conversation.last_edits.check_overwrites_nothing_unseen(command, &event_bodies)?;
    if matches!(origin, Origin::Client(_)) {
        conversation.links.check_side_keeps_queue(&conversation.lifecycle, &event_bodies)?;
    }
    if let (Origin::Client(sender), Some(first)) = (origin, event_bodies.first())
        && let Some(consequence) = event_after_reply(conversation, sender, first)
    {
        event_bodies.push(consequence);
    }
    if !event_bodies.is_empty() && conversation.is_erased() {
        return Err(CommandError::InvalidState(rejection::CONVERSATION_ERASED));
    }
    if !event_bodies.is_empty() && length_limit_forbids_command(conversation, origin, command) {
        return Err(CommandError::InvalidState(rejection::MAXIMUM_LENGTH));
    }
    let outcome = event_bodies.is_empty().then_some(CommandOutcome::Done);
    Ok(CommandDecision { by, event_bodies, outcome })
}

/// Passes the command to the part that decides it. A part gets only the parts that it needs.
fn events_for_command(
    conversation: &Conversation,
    by: &Participant,
    command: &Command,
    rules: Option<&RuleEngine>,
    now: Timestamp,
) -> Decision {
    match command.for_its_part() {
        // A retried start: the conversation exists and belongs to the caller. A later run of an
        // import never comes here, because its events have many authors.
        PartCommand::Opening(
            OpeningCommand::Start(_)
            | OpeningCommand::WriteFirst(_)
            | OpeningCommand::StartLinked(_)
            | OpeningCommand::Import(_),
        ) => Ok(vec![]),
        PartCommand::Thread(command) => {
            conversation.thread.decide(&conversation.head, &conversation.lifecycle, command, by)
        }
        PartCommand::Labels(command) => {
            conversation.labels.decide(&conversation.thread, command, rules)
        }
        PartCommand::Colleagues(command) => {
            conversation.colleagues.decide(&conversation.lifecycle, command, by)
        }
        PartCommand::Readers(command) => {
            conversation.readers.decide(&conversation.lifecycle, command)
        }
        PartCommand::Delivery(DeliveryCommand::RecordDelivery(report)) => {
            Ok(conversation.delivery.events_for_delivery_report(&conversation.lifecycle, report))
        }
        PartCommand::ScheduledReplies(command) => conversation.scheduled.decide(
            &conversation.head,
            &conversation.lifecycle,
            &conversation.readers,
            &conversation.delivery,
            command,
            now,
        ),
        PartCommand::Links(command) => conversation.links.decide(
            &conversation.head,
            &conversation.lifecycle,
            &conversation.thread,
            &conversation.scheduled,
            command,
            now,
        ),
        PartCommand::Messages(command) => decide_message_command(conversation, command, by, now),
        PartCommand::Assignment(command) => {
            decide_assignment_command(conversation, command, by, rules, now)
        }
        PartCommand::Request(command) => {
            decide_request_command(conversation, command, by, rules, now)
        }
        PartCommand::Recipients(command) => decide_recipients_command(conversation, command),
        PartCommand::Automation(command) => {
            decide_automation_command(conversation, command, rules, now)
        }
    }
}

/// Finds the outcome of a repeated command. Only the original sender gets it. The caller is not
/// authorised yet, so the caller's own id is compared.
fn find_stored_outcome(
    conversation: &Conversation,
    origin: &Origin,
    command: &Command,
) -> Option<CommandOutcome> {
    let client_msg_id = command.client_msg_id()?;
    let sender = match origin {
        Origin::Client(principal) if principal.site != *conversation.site() => return None,
        Origin::Client(principal) => principal.id,
        Origin::System => Participant::system_participant().id,
    };
    let (seq, at) = conversation.head.recent_messages().find_seq_and_time(sender, client_msg_id)?;
    Some(CommandOutcome::Sent { seq, at, duplicate: true })
}

/// A conversation of the maximum length accepts no more events, except its end and its release
/// by an agent who goes offline.
fn length_limit_forbids_command(
    conversation: &Conversation,
    origin: &Origin,
    command: &Command,
) -> bool {
    conversation.head_seq().get() >= MAX_CONVERSATION_EVENTS
        && matches!(origin, Origin::Client(_))
        && !matches!(command, Command::Resolve { .. } | Command::MarkSpam { .. })
}
