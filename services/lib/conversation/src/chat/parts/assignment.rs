//! The agent who is responsible for a conversation, and the wishes for the next one. Only events
//! change them.

use crate::chat::event::{Event, EventBody};
use crate::chat::values::{OfferOutcome, QueuedReason, ReleasedReason};
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::protocol_limits::{MAX_EXCLUDED_AGENTS, TRANSFER_RESERVATION_TIME};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::skills::Skills;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// `ConversationSummary` explains the fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AssignmentState {
    last_agent: Option<Participant>,
    is_last_agent_assignee: bool,
    excluded_agents: Vec<AgentId>,
    reserved_for: Option<Box<(Participant, Timestamp)>>,
    transfer_note: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    transfer_skills: Option<Box<Skills>>,
    worked_on_at: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    assigned_at: Option<Timestamp>,
}

impl AssignmentState {
    pub(crate) fn assignee(&self) -> Option<&Participant> {
        self.last_agent().filter(|_| self.is_last_agent_assignee)
    }

    pub(crate) fn last_agent(&self) -> Option<&Participant> {
        self.last_agent.as_ref()
    }

    pub(crate) fn forget_former_assignee(&mut self) {
        if !self.is_last_agent_assignee {
            self.last_agent = None;
        }
    }

    pub(crate) fn excluded_agents(&self) -> &[AgentId] {
        &self.excluded_agents
    }

    pub(crate) fn reserved_for(&self) -> Option<&(Participant, Timestamp)> {
        self.reserved_for.as_deref()
    }

    pub(crate) fn transfer_note(&self) -> Option<&Arc<str>> {
        self.transfer_note.as_ref()
    }

    pub(crate) fn transfer_skills(&self) -> Option<&Skills> {
        self.transfer_skills.as_deref()
    }

    pub(crate) fn worked_on_at(&self) -> Option<Timestamp> {
        self.worked_on_at
    }

    pub(crate) fn assigned_at(&self) -> Option<Timestamp> {
        self.assigned_at.filter(|_| self.is_last_agent_assignee)
    }

    /// Nobody has chosen the assignee for the queue that follows.
    pub(crate) fn leave_queue(&mut self) {
        self.assigned_at = None;
    }

    fn remember_work(&mut self, event: &Event) {
        self.worked_on_at = match (&event.body, event.by.kind) {
            (EventBody::MovedToInbox { .. }, _)
            | (EventBody::Message { .. }, ParticipantKind::Visitor) => None,
            (EventBody::AssigneeChanged { .. }, _) => Some(event.at),
            (_, ParticipantKind::Visitor | ParticipantKind::System) => self.worked_on_at,
            _ => Some(event.at),
        };
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        self.remember_work(event);

        let reserve =
            |agent: &Participant| Box::new((agent.clone(), event.at + TRANSFER_RESERVATION_TIME));
        match &event.body {
            EventBody::Queued { reason, .. } => self.enter_queue(*reason),
            EventBody::MovedToInbox { reason, .. } => {
                self.enter_queue(*reason);
                self.reserved_for = None;
                // An agent who has missed the live chat may still get it in turn.
                if *reason == QueuedReason::VisitorLeft {
                    self.excluded_agents.clear();
                }
            }
            EventBody::Assigned { agent }
            | EventBody::AssigneeChanged { assignee: Some(agent), .. } => {
                self.last_agent = Some(agent.clone());
                self.is_last_agent_assignee = true;
                self.assigned_at = Some(event.at);
                self.forget_wishes();
            }
            EventBody::Released { reason: ReleasedReason::AgentLost, .. }
            | EventBody::OfferEnded { outcome: OfferOutcome::Withdrawn, .. } => {}
            EventBody::Released { .. } | EventBody::AssigneeChanged { assignee: None, .. } => {
                // Otherwise the conversation would return to this agent at once.
                self.exclude_agent(self.assignee().and_then(Participant::agent_id));
                self.is_last_agent_assignee = false;
            }
            EventBody::OfferEnded { agent, .. } => {
                self.reserved_for.take_if(|reserved| reserved.0.id == agent.id);
                self.exclude_agent(agent.agent_id());
            }
            EventBody::Transferred { to_agent, note, to_skills, .. } => {
                self.reserved_for = to_agent.as_ref().map(reserve);
                self.transfer_note = (!note.is_empty()).then(|| note.clone());
                self.transfer_skills = (!to_skills.is_empty()).then(|| Box::new(to_skills.clone()));
                self.excluded_agents.clear();
            }
            EventBody::TransferReturned { to_agent } => {
                self.reserved_for = Some(reserve(to_agent));
                self.excluded_agents.retain(|agent| Some(*agent) != to_agent.agent_id());
            }
            EventBody::Resolved { .. } => self.transfer_skills = None,
            EventBody::Reopened { .. } => self.begin_new_wait(),
            EventBody::Erased { .. } => self.transfer_note = None,
            _ => {}
        }
    }

    pub(crate) fn set_time_back(&mut self, by: Millis) {
        self.worked_on_at = self.worked_on_at.map(|at| at - by);
        self.assigned_at = self.assigned_at.map(|at| at - by);
        if let Some((_, until)) = self.reserved_for.as_deref_mut() {
            *until = *until - by;
        }
    }

    pub(crate) fn enter_queue(&mut self, reason: QueuedReason) {
        match reason {
            _ if reason.restarts_wait() => self.begin_new_wait(),
            QueuedReason::Transferred | QueuedReason::VisitorLeft => {}
            _ => self.transfer_skills = None,
        }
    }

    fn begin_new_wait(&mut self) {
        self.forget_wishes();
        self.transfer_note = None;
    }

    fn forget_wishes(&mut self) {
        self.excluded_agents.clear();
        self.reserved_for = None;
        self.transfer_skills = None;
    }

    fn exclude_agent(&mut self, agent: Option<AgentId>) {
        let Some(agent) = agent else { return };
        self.excluded_agents.retain(|excluded| *excluded != agent);
        if self.excluded_agents.len() == MAX_EXCLUDED_AGENTS {
            self.excluded_agents.remove(0);
        }
        self.excluded_agents.push(agent);
    }
}
