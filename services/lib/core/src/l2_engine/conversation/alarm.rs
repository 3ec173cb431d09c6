//! Alarms: what a queue's configuration does when a conversation stays in some state for too long.
//! An alarm is raised at most once for each such period, in one append with all its effects. Only
//! `Abandoned` is raised on a conversation that has ended.

use super::alarm_tracker::{AlarmInputs, ConversationPhaseKind};
use super::event::{EventBody, QueuedReason};
use super::state::{Conversation, ConversationPhase};
use crate::ids::QueueId;
use crate::rules::{AlarmKind, RuleAction, RuleActionKind};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

/// An alarm that is due, reported by the role `queueing`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DueQueueAlarm {
    pub kind: AlarmKind,
    /// The queue that has the rule. Nothing happens if the conversation has left it.
    pub queue: QueueId,
    /// The configured time. It distinguishes several rules of one kind.
    pub after: Millis,
    /// When the state began. An alarm is raised only once for each state.
    pub since: Timestamp,
    /// Carried out in this order. Empty if the alarm only makes rules fire.
    pub actions: Vec<RuleAction>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaisedAlarm {
    pub kind: AlarmKind,
    pub queue: QueueId,
    /// The configured time.
    pub after: Millis,
    /// When the state began.
    pub since: Timestamp,
    /// The actions that were carried out.
    pub actions: Vec<RuleActionKind>,
}

impl AlarmInputs {
    /// Whether the alarm must be raised now.
    pub fn should_raise_alarm(&self, alarm: &DueQueueAlarm, now: Timestamp) -> bool {
        let is_cause_present = match alarm.kind {
            // Only the owner knows whether the visitor is connected. This checks only that the
            // visitor has done nothing since.
            AlarmKind::VisitorLost => {
                self.phase.is_live() && alarm.since >= self.alarm_tracker.last_visitor_action_at
            }
            kind => self.alarm_cause_since(kind) == Some(alarm.since),
        };
        is_cause_present
            && self.queue == alarm.queue
            && now >= alarm.since
            && now.since(alarm.since) >= alarm.after
            && !self.was_alarm_raised(alarm.kind, alarm.after, alarm.since)
            && self.state_allows_actions(&alarm.actions)
    }

    /// Whether the current state allows an alarm to carry out these actions.
    pub fn state_allows_actions(&self, actions: &[RuleAction]) -> bool {
        let has_action = |action_kind: RuleActionKind| {
            actions.iter().any(|action| action.action_kind() == action_kind)
        };
        // A visitor who has left contact details does not have to stay connected, so the
        // conversation is not resolved. An open offer is not taken away from its agent.
        !(has_action(RuleActionKind::Resolve) && self.outlasts_visitor()
            || has_action(RuleActionKind::MoveToQueue)
                && self.phase == ConversationPhaseKind::Offered)
    }
}

impl Conversation {
    /// `RuleReaction` adds the events of the actions.
    pub(super) fn events_for_alarm(
        &self,
        due_alarm: &DueQueueAlarm,
        now: Timestamp,
    ) -> Vec<EventBody> {
        if !AlarmInputs::inputs_from_summary(&self.summary()).should_raise_alarm(due_alarm, now) {
            return vec![];
        }
        let actions = due_alarm.actions.iter().map(RuleAction::action_kind).collect();
        let DueQueueAlarm { kind, queue, after, since, .. } = due_alarm.clone();
        vec![EventBody::AlarmRaised(RaisedAlarm { kind, queue, after, since, actions })]
    }

    /// Returns a transfer that no agent took in time. The conversation waits in its old queue for
    /// the agent who transferred it.
    pub(super) fn events_for_returned_transfer(&self, transferred_at: Timestamp) -> Vec<EventBody> {
        let pending_transfer = self.alarm_tracker.pending_transfer.as_ref();
        match (
            &self.phase,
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
}
