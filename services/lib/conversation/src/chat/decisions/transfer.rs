//! Transfers a conversation to a queue, to an agent, or to any agent with certain skills.

use crate::chat::event::{Decision, EventBody};
use crate::chat::parts::phase::ConversationPhase;
use crate::chat::state::Conversation;
use crate::chat::values::{QueuedReason, ReleasedReason, TransferTarget};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::principal::Principal;
use frontdesk_core::time::Timestamp;
use frontdesk_core::{rejection, size_limits};
use frontdesk_presence_core::skills::Skills;
use std::sync::Arc;

pub(crate) fn events_for_transfer(
    conversation: &Conversation,
    target: &TransferTarget,
    note: &Arc<str>,
    warm: bool,
) -> Decision {
    conversation.lifecycle.check_not_resolved()?;
    // Without an assignee, this repeats a transfer that was already carried out.
    let Some(agent) = conversation.assignee() else { return Ok(vec![]) };
    if matches!(*conversation.phase(), ConversationPhase::Waiting | ConversationPhase::Offered(_)) {
        return Err(CommandError::InvalidState(rejection::NOT_ACCEPTED));
    }
    size_limits::TRANSFER_NOTE.check_text("note", note)?;

    let current_queue = || conversation.queue().clone();
    let (to_queue, to_agent, to_skills) = match target {
        TransferTarget::Queue(queue) => (queue.clone(), None, Skills::default()),
        TransferTarget::Agent(to) if to.id == agent.id && !conversation.phase().is_live() => {
            return Ok(vec![]);
        }
        TransferTarget::Agent(to) if to.id == agent.id => {
            return Err(CommandError::Invalid("the agent already has the conversation"));
        }
        TransferTarget::Agent(to) if to.agent_id().is_none() => {
            return Err(CommandError::Invalid("the target is not an agent"));
        }
        TransferTarget::Agent(to) => (current_queue(), Some(to.clone()), Skills::default()),
        TransferTarget::Skill(skills) if skills.is_empty() => {
            return Err(CommandError::Invalid("the transfer names no skill"));
        }
        TransferTarget::Skill(skills) => {
            size_limits::TRANSFER_SKILLS.check_size("skills", skills.len())?;
            (current_queue(), None, skills.clone())
        }
    };

    let note = note.clone();
    if !conversation.phase().is_live() {
        let queue = to_queue.clone();
        let assignee = to_agent.clone();
        return Ok(vec![
            EventBody::Transferred { to_queue, to_agent, note, to_skills, warm },
            EventBody::MovedToInbox { queue, reason: QueuedReason::Transferred },
            EventBody::AssigneeChanged { assignee, reason: None, chosen_at: None },
        ]);
    }

    let next_agent_name = to_agent.as_ref().map(|to| to.name.clone());
    Ok(vec![
        EventBody::Transferred { to_queue: to_queue.clone(), to_agent, note, to_skills, warm },
        EventBody::Released {
            agent: agent.clone(),
            reason: ReleasedReason::Transferred,
            next_agent_name,
        },
        EventBody::Queued { queue: to_queue, reason: QueuedReason::Transferred },
    ])
}

/// Whether this transfer was already carried out and the conversation is still waiting.
pub(crate) fn is_repeated_transfer(
    conversation: &Conversation,
    principal: &Principal,
    target: &TransferTarget,
    note: &str,
    warm: bool,
) -> bool {
    if *conversation.phase() == ConversationPhase::Inbox {
        let expected = match target {
            TransferTarget::Agent(to) => Some(to.id),
            _ => None,
        };
        let is_same_queue =
            !matches!(target, TransferTarget::Queue(to) if *to != *conversation.queue());
        return conversation.lifecycle.arrival().reason == QueuedReason::Transferred
            && is_same_queue
            && conversation.assignee().map(|assignee| assignee.id) == expected;
    }

    let is_waiting = conversation.assignee().is_none() && conversation.phase().is_live();
    let was_last_agent =
        conversation.lifecycle.assignment().last_agent().is_some_and(|a| a.id == principal.id);
    let has_same_target = match (
        target,
        conversation.lifecycle.assignment().reserved_for(),
        conversation.lifecycle.assignment().transfer_skills(),
    ) {
        (TransferTarget::Queue(queue), None, None) => *queue == *conversation.queue(),
        (TransferTarget::Agent(to), Some((reserved_agent, _)), None) => to.id == reserved_agent.id,
        (TransferTarget::Skill(skills), None, Some(required_skills)) => skills == required_skills,
        _ => false,
    };

    let has_same_note =
        conversation.lifecycle.assignment().transfer_note().map_or("", |note| note) == note;
    let stays_as_guest = conversation
        .colleagues
        .involved_staff()
        .warm_transfer_sender()
        .is_some_and(|a| a.id == principal.id);
    is_waiting && was_last_agent && has_same_target && has_same_note && stays_as_guest == warm
}

/// Returns a transfer that no agent took in time. The conversation waits in its old queue for
/// the agent who transferred it.
pub(crate) fn events_for_returned_transfer(
    conversation: &Conversation,
    transferred_at: Timestamp,
) -> Vec<EventBody> {
    let pending_transfer = conversation.alarms.tracker().pending_transfer.as_ref();
    match (
        conversation.phase(),
        pending_transfer.filter(|pending_transfer| pending_transfer.at == transferred_at),
    ) {
        (ConversationPhase::Waiting, Some(pending_transfer)) => vec![
            EventBody::TransferReturned { to_agent: pending_transfer.from_agent.clone() },
            EventBody::Queued {
                queue: pending_transfer.from_queue.clone(),
                reason: QueuedReason::TransferReturned,
            },
        ],
        _ => vec![],
    }
}
