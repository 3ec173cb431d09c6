//! Transfers a conversation to a queue, to an agent, or to any agent with certain skills.

use super::command::{CommandError, TransferTarget};
use super::event::{EventBody, QueuedReason, ReleasedReason};
use super::state::{Conversation, ConversationPhase};
use crate::principal::{Participant, Principal};
use crate::protocol_limits::{MAX_GUESTS, MAX_TRANSFER_NOTE_BYTES, MAX_TRANSFER_SKILLS};
use crate::skills::Skills;
use std::sync::Arc;

impl Conversation {
    pub(super) fn events_for_transfer(
        &self,
        target: &TransferTarget,
        note: &Arc<str>,
        warm: bool,
    ) -> Result<Vec<EventBody>, CommandError> {
        self.check_not_resolved()?;
        // Without an assignee, this repeats a transfer that was already carried out.
        let Some(agent) = self.assignee() else { return Ok(vec![]) };
        if matches!(self.phase, ConversationPhase::Waiting | ConversationPhase::Offered(_)) {
            return Err(CommandError::InvalidState("accept or pick the conversation first"));
        }
        if note.len() > MAX_TRANSFER_NOTE_BYTES {
            return Err(CommandError::Invalid("the transfer note is too long"));
        }

        let current_queue = || self.queue.clone();
        let (to_queue, to_agent, to_skills) = match target {
            TransferTarget::Queue(queue) => (queue.clone(), None, Skills::default()),
            TransferTarget::Agent(to) if to.id == agent.id && !self.phase.is_live() => {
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
            TransferTarget::Skill(skills) if skills.len() > MAX_TRANSFER_SKILLS => {
                return Err(CommandError::Invalid("the transfer names more than 8 skills"));
            }
            TransferTarget::Skill(skills) => (current_queue(), None, skills.clone()),
        };

        let note = note.clone();
        if !self.phase.is_live() {
            let queue = to_queue.clone();
            let assignee = to_agent.clone();
            return Ok(vec![
                EventBody::Transferred { to_queue, to_agent, note, to_skills, warm },
                EventBody::MovedToInbox { queue, reason: QueuedReason::Transferred },
                EventBody::AssigneeChanged { assignee, reason: None },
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
    pub(super) fn is_repeated_transfer(
        &self,
        principal: &Principal,
        target: &TransferTarget,
        note: &str,
        warm: bool,
    ) -> bool {
        if self.phase == ConversationPhase::Inbox {
            let expected = match target {
                TransferTarget::Agent(to) => Some(to.id),
                _ => None,
            };
            let is_same_queue = !matches!(target, TransferTarget::Queue(to) if *to != self.queue);
            return self.arrival.reason == QueuedReason::Transferred
                && is_same_queue
                && self.assignee().map(|assignee| assignee.id) == expected;
        }

        let is_waiting = self.assignee().is_none() && self.phase.is_live();
        let was_last_agent = self.assignment.last_agent().is_some_and(|a| a.id == principal.id);
        let has_same_target =
            match (target, self.assignment.reserved_for(), self.assignment.transfer_skills()) {
                (TransferTarget::Queue(queue), None, None) => *queue == self.queue,
                (TransferTarget::Agent(to), Some((reserved_agent, _)), None) => {
                    to.id == reserved_agent.id
                }
                (TransferTarget::Skill(skills), None, Some(required_skills)) => {
                    skills == required_skills
                }
                _ => false,
            };

        let has_same_note = self.assignment.transfer_note().map_or("", |note| note) == note;
        let stays_as_guest =
            self.involved_staff().warm_transfer_sender().is_some_and(|a| a.id == principal.id);
        is_waiting && was_last_agent && has_same_target && has_same_note && stays_as_guest == warm
    }

    /// Assigns the conversation. The agent of a warm transfer joins as a guest, unless
    /// there are `MAX_GUESTS` already.
    pub(super) fn events_for_assignment(&self, agent: &Participant) -> Vec<EventBody> {
        let mut bodies = vec![EventBody::Assigned { agent: agent.clone() }];
        let involved_staff = self.involved_staff();
        let other_guests =
            involved_staff.guests().iter().filter(|guest| guest.id != agent.id).count();
        let can_join = |new_guest: &&Participant| {
            new_guest.id != agent.id
                && !involved_staff.is_guest(new_guest.id)
                && other_guests < MAX_GUESTS
        };
        let new_guest = involved_staff.warm_transfer_sender().filter(can_join);
        bodies.extend(new_guest.map(|guest| EventBody::GuestJoined { agent: guest.clone() }));
        bodies
    }
}
