//! The assignee of a conversation, and its moves between live and the inbox. A live conversation
//! must never get an agent whose capacity was not reserved.

mod latest_messages;

pub(super) use latest_messages::LatestMessages;
pub use latest_messages::{MessagePreview, UNSEEN_MESSAGE};

use super::command::CommandError;
use super::command_rules::offer_ended_event;
use super::event::{EventBody, OfferOutcome, QueuedReason, ReleasedReason};
use super::request::Closer;
use super::snooze::{WakeReason, WakesOn};
use super::state::{Conversation, ConversationPhase};
use super::summary::ConversationSummary;
use crate::ids::{AgentId, QueueId};
use crate::principal::{Participant, ParticipantKind, Principal, UserRole};
use crate::protocol_limits::ABSENT_VISITOR_SNOOZE_TIME;
use crate::rules::RuleActionKind;
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

/// How long a bot may add to its answer, or transfer the conversation.
const BOT_FOLLOW_UP_TIME: Millis = Millis::from_mins(5);

/// Why Frontdesk has taken a conversation from its assignee.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnassignedReason {
    Away,
    AccountDisabled,
    NewRequest,
    Rule,
}

/// A request of the staff to make an agent responsible for a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignRequest {
    pub by: Principal,
    pub assignee: Participant,
    /// Set for a pick, so that the second of two picks fails.
    pub only_if_unassigned: bool,
}

impl AssignRequest {
    /// Checks the request, and returns whether it changes anything.
    pub fn check_against(
        &self,
        phase: &ConversationPhase,
        assignee: Option<&Participant>,
    ) -> Result<bool, CommandError> {
        if !self.by.role.may_reply() {
            return Err(CommandError::Forbidden("only an agent may do this"));
        }
        if self.assignee.agent_id().is_none() {
            return Err(CommandError::Invalid("the assignee is not an agent"));
        }

        let is_served_live = matches!(phase, ConversationPhase::Assigned { .. });
        let is_protected = (is_served_live || self.by.is_bot || !self.by.role.may_pick())
            && !self.by.role.may_supervise();
        match assignee.map(|assignee| assignee.id) {
            Some(id) if id == self.assignee.id => Ok(phase.is_live() && !is_served_live),
            Some(_) if self.only_if_unassigned => {
                Err(CommandError::InvalidState("the conversation already has an assignee"))
            }
            id if is_protected && id != Some(self.by.id) => {
                Err(CommandError::Forbidden("only the assignee or a supervisor may do this"))
            }
            _ => Ok(true),
        }
    }
}

impl ConversationSummary {
    /// When a conversation that a bot has answered leaves the inbox. A bot does not tidy its list,
    /// and gets nothing new while the list is full.
    pub(super) fn bot_done_at(&self) -> Option<Timestamp> {
        let is_done = self.phase == ConversationPhase::Inbox
            && self.assignee.as_ref()?.kind == ParticipantKind::Bot
            && self.request.last_reply_at().is_some()
            && self.ticket.next_reply_at.is_none()
            && self.request.unanswered_since().is_none();
        is_done.then(|| self.last_event_at + BOT_FOLLOW_UP_TIME)
    }
}

impl Conversation {
    pub fn assignee(&self) -> Option<&Participant> {
        self.assignment.assignee()
    }

    pub(super) fn events_for_assign_request(
        &self,
        request: &AssignRequest,
        has_reservation: bool,
    ) -> Result<Vec<EventBody>, CommandError> {
        if !request.check_against(&self.phase, self.assignee())? {
            return Ok(vec![]);
        }
        if !self.phase.is_live() {
            return Ok(self.events_for_assignee(Some(&request.assignee)));
        }
        if !has_reservation {
            return Err(CommandError::InvalidState("the conversation has turned live, try again"));
        }
        let mut bodies = self.events_for_release(ReleasedReason::TakenOver);
        bodies.extend(self.events_for_assignment(&request.assignee));
        Ok(bodies)
    }

    pub(super) fn events_for_assignment_in_turn(&self, assignee: &Participant) -> Vec<EventBody> {
        match (&self.phase, self.assignee(), assignee.agent_id()) {
            (ConversationPhase::Inbox, None, Some(_)) => self.events_for_assignee(Some(assignee)),
            _ => vec![],
        }
    }

    /// Empty if nothing changes.
    pub(super) fn events_for_assignee(&self, assignee: Option<&Participant>) -> Vec<EventBody> {
        match self.assignee().map(|agent| agent.id) == assignee.map(|agent| agent.id) {
            true => vec![],
            false => vec![EventBody::AssigneeChanged { assignee: assignee.cloned(), reason: None }],
        }
    }

    pub(super) fn events_for_lost_assignee(&self, reason: UnassignedReason) -> Vec<EventBody> {
        let lost = EventBody::AssigneeChanged { assignee: None, reason: Some(reason) };
        Vec::from_iter(self.assignee().is_some().then_some(lost))
    }

    pub(super) fn events_for_absent_assignee(
        &self,
        agent: AgentId,
        reason: UnassignedReason,
    ) -> Vec<EventBody> {
        let is_assignee = self.assignee().and_then(Participant::agent_id) == Some(agent);
        match is_assignee && !self.phase.is_live() {
            true => self.events_for_lost_assignee(reason),
            false => vec![],
        }
    }

    pub(super) fn events_for_unassignment(
        &self,
        by: &Participant,
        from: Option<AgentId>,
    ) -> Vec<EventBody> {
        if from.is_some() && self.assignee().and_then(Participant::agent_id) != from {
            return vec![];
        }
        match self.phase {
            // Only routing knows whether the agent of a live chat is still there.
            ConversationPhase::Assigned { .. } if by.kind == ParticipantKind::System => vec![],
            ConversationPhase::Assigned { .. } => {
                let mut bodies = self.events_for_release(ReleasedReason::Forced);
                let queue = self.queue.clone();
                bodies.push(EventBody::Queued { queue, reason: QueuedReason::Released });
                bodies
            }
            _ => self.events_for_assignee(None),
        }
    }

    /// Takes a live conversation from the agent who has it or is offered it.
    fn events_for_release(&self, reason: ReleasedReason) -> Vec<EventBody> {
        match &self.phase {
            ConversationPhase::Assigned { agent, .. } => {
                vec![EventBody::Released { agent: agent.clone(), reason, next_agent_name: None }]
            }
            ConversationPhase::Offered(offer) => {
                vec![offer_ended_event(offer, OfferOutcome::Withdrawn, "")]
            }
            _ => vec![],
        }
    }

    /// `body`, after the end of the open offer if there is one.
    pub(super) fn withdraw_offer_before(&self, body: EventBody) -> Vec<EventBody> {
        match &self.phase {
            ConversationPhase::Offered(offer) => {
                vec![offer_ended_event(offer, OfferOutcome::Withdrawn, ""), body]
            }
            _ => vec![body],
        }
    }

    pub(super) fn events_for_queue_change(&self, queue: QueueId) -> Vec<EventBody> {
        match self.phase {
            _ if queue == self.queue => vec![],
            ConversationPhase::Waiting | ConversationPhase::Offered(_) => {
                self.withdraw_offer_before(EventBody::Queued { queue, reason: QueuedReason::Moved })
            }
            _ if self.is_side_conversation() && !self.phase.is_live() => {
                [self.events_for_assignee(None), vec![EventBody::QueueChanged { queue }]].concat()
            }
            _ => vec![EventBody::QueueChanged { queue }],
        }
    }

    pub(super) fn event_for_inbox(&self, reason: QueuedReason) -> EventBody {
        EventBody::MovedToInbox { queue: self.queue.clone(), reason }
    }

    /// Opens a resolved or snoozed conversation without making it live.
    pub(super) fn events_for_reopen_in_inbox(&self) -> Vec<EventBody> {
        match self.is_resolved() {
            true => vec![
                EventBody::Reopened { continues: true },
                self.event_for_inbox(QueuedReason::Reopened),
            ],
            false => self.event_for_waking(WakeReason::Staff).into_iter().collect(),
        }
    }

    /// Waits once for the customer's reply, and resolves the conversation if none has come.
    pub(super) fn events_for_done_bot(&self, now: Timestamp) -> Vec<EventBody> {
        let has_waited = self.arrival.reason == QueuedReason::Woken(WakeReason::Time)
            && self.request.last_reply_at() < Some(self.arrival.at);
        match self.summary().bot_done_at().filter(|at| *at <= now) {
            None => vec![],
            Some(_) if has_waited => self.events_for_close(Closer::Silence),
            Some(_) => {
                self.events_for_snooze(WakesOn::Reply, Some(now + ABSENT_VISITOR_SNOOZE_TIME), now)
            }
        }
    }

    /// The consequence of a reply in a conversation that is open and not live. The customer's reply
    /// wakes it, and makes it live if it comes from the widget. An agent's reply picks it.
    pub(super) fn event_after_reply(
        &self,
        sender: &Principal,
        reply: &EventBody,
    ) -> Option<EventBody> {
        if !self.phase.is_open_and_not_live() {
            return None;
        }

        let is_from_widget = match reply {
            EventBody::Message { intent, .. } if intent.is_aside() => {
                return None;
            }
            // The survey goes on after a wish in its comment, and must not ring an agent.
            EventBody::Message { question: Some(_), .. }
                if self.arrival.reason == QueuedReason::Reopened =>
            {
                false
            }
            EventBody::Message { origin, .. } => origin.is_none(),
            EventBody::ReplyScheduled(_) => false,
            EventBody::RuleFired(run) if run.actions.contains(&RuleActionKind::Message) => false,
            _ => return None,
        };

        match sender.role {
            UserRole::Visitor if is_from_widget => {
                let reason = QueuedReason::Woken(WakeReason::VisitorReplied);
                Some(EventBody::Queued { queue: self.queue.clone(), reason })
            }
            UserRole::Visitor => self.event_for_waking(WakeReason::VisitorReplied),
            _ if sender.is_bot || self.assignee().is_some() => None,
            _ => Some(EventBody::AssigneeChanged {
                assignee: Some(sender.to_participant()),
                reason: None,
            }),
        }
    }
}
