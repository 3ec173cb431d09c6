//! Commands of supervisors for conversations of other agents. Routing checks whether a supervisor
//! has enough free slots to take over a conversation.

use super::command::CommandError;
use super::command_rules::offer_ended_event;
use super::event::{EventBody, OfferOutcome, QueuedReason, ReleasedReason};
use super::input_checks::check_message_content;
use super::limits::MAX_EXTRA_PRIORITY_MINUTES;
use super::state::{Conversation, ConversationPhase};
use crate::ids::{AgentId, ClientMsgId};
use crate::principal::Participant;
use std::sync::Arc;

impl Conversation {
    pub(super) fn events_for_whisper(
        &self,
        id: &ClientMsgId,
        text: &Arc<str>,
    ) -> Result<Vec<EventBody>, CommandError> {
        self.check_not_resolved()?;
        check_message_content(text, &[])?;
        Ok(vec![EventBody::Whisper { client_msg_id: id.clone(), text: text.clone() }])
    }

    pub(super) fn events_for_takeover(
        &self,
        supervisor: &Participant,
    ) -> Result<Vec<EventBody>, CommandError> {
        self.check_not_resolved()?;
        if supervisor.agent_id().is_none() {
            return Err(CommandError::Invalid("only a supervisor can take over"));
        }
        let mut bodies = match &self.phase {
            ConversationPhase::Assigned { agent, .. } if agent.id == supervisor.id => {
                return Ok(vec![]);
            }
            ConversationPhase::Assigned { agent, .. } => {
                vec![EventBody::Released {
                    agent: agent.clone(),
                    reason: ReleasedReason::TakenOver,
                    next_agent_name: None,
                }]
            }
            ConversationPhase::Offered(offer) => {
                vec![offer_ended_event(offer, OfferOutcome::Withdrawn, "")]
            }
            ConversationPhase::Waiting
            | ConversationPhase::Snoozed(_)
            | ConversationPhase::Resolved { .. } => vec![],
        };
        bodies.extend(self.events_for_assignment(supervisor));
        Ok(bodies)
    }

    /// Affects only a conversation that an agent has. A waiting conversation stays where it is.
    pub(super) fn events_for_forced_release(
        &self,
        from: Option<AgentId>,
    ) -> Result<Vec<EventBody>, CommandError> {
        self.check_not_resolved()?;
        let ConversationPhase::Assigned { agent, .. } = &self.phase else { return Ok(vec![]) };
        if from.is_some_and(|from| agent.agent_id() != Some(from)) {
            return Ok(vec![]);
        }
        Ok(vec![
            EventBody::Released {
                agent: agent.clone(),
                reason: ReleasedReason::Forced,
                next_agent_name: None,
            },
            EventBody::Queued { queue: self.queue.clone(), reason: QueuedReason::Released },
        ])
    }

    pub(super) fn events_for_priority(
        &self,
        extra_priority_minutes: i32,
    ) -> Result<Vec<EventBody>, CommandError> {
        self.check_not_resolved()?;
        if !(-MAX_EXTRA_PRIORITY_MINUTES..=MAX_EXTRA_PRIORITY_MINUTES)
            .contains(&extra_priority_minutes)
        {
            return Err(CommandError::Invalid(
                "the additional priority is not within -1440 to 1440 minutes",
            ));
        }
        let is_unchanged = extra_priority_minutes == self.extra_priority_minutes;
        Ok(if is_unchanged {
            vec![]
        } else {
            vec![EventBody::PriorityChanged { extra_priority_minutes }]
        })
    }
}
