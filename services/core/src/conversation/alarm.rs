//! Alarms: what a queue's configuration does when a conversation stays in some state for too long.
//! An alarm is raised at most once for each such period, in one append with all its effects. Only
//! `Abandoned` is raised on a conversation that has ended.

use super::alarm_tracker::{AlarmInputs, ConversationPhaseKind};
use super::command::CommandError;
use super::command_rules::offer_ended_event;
use super::event::{ClosedReason, EventBody, OfferOutcome, QueuedReason};
use super::limits::MAX_EXTRA_PRIORITY_MINUTES;
use super::state::{Conversation, ConversationPhase};
use super::unserved::ContactStatus;
use crate::ids::{ClientMsgId, QueueId};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The state that triggers an alarm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlarmKind {
    /// The visitor has waited longer than the queue's `answer_within`.
    AnswerOverdue,
    /// The conversation has waited in its queue for the configured time.
    LongWait,
    /// The agent has not answered the visitor for the configured time.
    Unanswered,
    /// The visitor ended the conversation, or was lost, before an agent had it.
    Abandoned,
    /// The visitor has had no connection for the configured time.
    VisitorLost,
}

impl AlarmKind {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::AnswerOverdue => "answer_overdue",
            Self::LongWait => "long_wait",
            Self::Unanswered => "unanswered",
            Self::Abandoned => "abandoned",
            Self::VisitorLost => "visitor_lost",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlarmAction {
    /// Adds this number of minutes to the conversation's priority.
    RaisePriority(u32),
    /// Moves the conversation to another queue. Its waiting time is kept.
    MoveToQueue(QueueId),
    /// Marks the conversation on the supervisor board.
    Notify,
    /// Sends the visitor a message.
    Message(LocalizedText),
    /// Closes the conversation.
    Close,
}

/// An `AlarmAction` without its values, as events store it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlarmActionKind {
    RaisePriority,
    MoveToQueue,
    Notify,
    Message,
    Close,
}

impl AlarmActionKind {
    pub const ALL: [Self; 5] =
        [Self::RaisePriority, Self::MoveToQueue, Self::Notify, Self::Message, Self::Close];

    /// The name in the client protocol.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::RaisePriority => "priority",
            Self::MoveToQueue => "queue",
            Self::Notify => "notify",
            Self::Message => "message",
            Self::Close => "close",
        }
    }
}

impl AlarmAction {
    pub const fn action_kind(&self) -> AlarmActionKind {
        match self {
            Self::RaisePriority(_) => AlarmActionKind::RaisePriority,
            Self::MoveToQueue(_) => AlarmActionKind::MoveToQueue,
            Self::Notify => AlarmActionKind::Notify,
            Self::Message(_) => AlarmActionKind::Message,
            Self::Close => AlarmActionKind::Close,
        }
    }
}

/// One text in several languages, by BCP 47 tag. Never empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct LocalizedText(BTreeMap<Arc<str>, Arc<str>>);

impl LocalizedText {
    /// `None` if the map is empty.
    pub fn new(texts: BTreeMap<Arc<str>, Arc<str>>) -> Option<Self> {
        (!texts.is_empty()).then_some(Self(texts))
    }

    pub fn iter_translations(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(tag, text)| (&**tag, &**text))
    }

    /// The text for a reader of this language. If there is none with the same tag, the text in the
    /// same language is used, then the English one, then the first one.
    pub fn text_for_language(&self, language: &str) -> Arc<str> {
        let primary = language.split('-').next().unwrap_or_default();
        let in_language = |wanted: &str| {
            self.0.iter().find(|(tag, _)| tag.eq_ignore_ascii_case(wanted)).map(|(_, text)| text)
        };
        let found = [language, primary, "en"].into_iter().find_map(in_language);
        found.or_else(|| self.0.values().next()).cloned().unwrap_or_default()
    }
}

/// An alarm that is due, reported by the role `queueing`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DueQueueAlarm {
    pub kind: AlarmKind,
    /// The queue that has the rule. Nothing happens if the conversation has left it.
    pub queue: QueueId,
    /// The configured time. It distinguishes several rules of one kind.
    pub after: Millis,
    /// When the state began. An alarm is raised only once for each state.
    pub since: Timestamp,
    /// Carried out in this order.
    pub actions: Vec<AlarmAction>,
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
    pub actions: Vec<AlarmActionKind>,
}

impl AlarmInputs {
    /// Whether the alarm must be raised now.
    pub fn should_raise_alarm(&self, alarm: &DueQueueAlarm, now: Timestamp) -> bool {
        let is_cause_present = match alarm.kind {
            // Only the owner knows whether the visitor is connected. This checks only that the
            // visitor has done nothing since.
            AlarmKind::VisitorLost => {
                self.phase != ConversationPhaseKind::Closed
                    && alarm.since >= self.alarm_tracker.last_visitor_action_at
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
    pub fn state_allows_actions(&self, actions: &[AlarmAction]) -> bool {
        let has_action = |action_kind: AlarmActionKind| {
            actions.iter().any(|action| action.action_kind() == action_kind)
        };
        // A visitor who has left contact details does not have to stay connected, so the
        // conversation is not closed. An open offer is not taken away from its agent.
        !(has_action(AlarmActionKind::Close) && self.contact_status == ContactStatus::Provided
            || has_action(AlarmActionKind::MoveToQueue)
                && self.phase == ConversationPhaseKind::Offered)
    }
}

impl Conversation {
    pub(super) fn events_for_alarm(
        &self,
        due_alarm: &DueQueueAlarm,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        if !AlarmInputs::inputs_from_summary(&self.summary()).should_raise_alarm(due_alarm, now) {
            return Ok(vec![]);
        }
        let actions = due_alarm.actions.iter().map(AlarmAction::action_kind).collect();
        let DueQueueAlarm { kind, queue, after, since, .. } = due_alarm.clone();
        let mut bodies =
            vec![EventBody::AlarmRaised(RaisedAlarm { kind, queue, after, since, actions })];
        let is_open = !self.is_closed();
        for (action_index, action) in due_alarm.actions.iter().enumerate() {
            match action {
                AlarmAction::Notify => {}
                AlarmAction::RaisePriority(minutes) if is_open => {
                    bodies.extend(self.event_for_raised_priority(*minutes));
                }
                AlarmAction::MoveToQueue(to)
                    if *to != self.queue && self.phase == ConversationPhase::Waiting =>
                {
                    bodies
                        .push(EventBody::Queued { queue: to.clone(), reason: QueuedReason::Alarm });
                }
                AlarmAction::Message(texts) if is_open => {
                    bodies.push(self.event_for_alarm_message(action_index, texts)?)
                }
                // No event may follow the end of a conversation.
                AlarmAction::Close => {
                    bodies.extend(self.events_for_lost_visitor());
                    break;
                }
                AlarmAction::RaisePriority(_)
                | AlarmAction::MoveToQueue(_)
                | AlarmAction::Message(_) => {}
            }
        }
        Ok(bodies)
    }

    fn event_for_raised_priority(&self, minutes: u32) -> Option<EventBody> {
        let added_minutes = i32::try_from(minutes).unwrap_or(i32::MAX);
        let extra_priority_minutes = self
            .extra_priority_minutes
            .saturating_add(added_minutes)
            .min(MAX_EXTRA_PRIORITY_MINUTES);
        (extra_priority_minutes != self.extra_priority_minutes)
            .then_some(EventBody::PriorityChanged { extra_priority_minutes })
    }

    /// The message id contains the position of the alarm, so no other message can have it.
    fn event_for_alarm_message(
        &self,
        action_index: usize,
        texts: &LocalizedText,
    ) -> Result<EventBody, CommandError> {
        let id = format!("alarm-{}-{action_index}", self.head_seq.next());
        let client_msg_id: ClientMsgId = id
            .parse()
            .map_err(|_| CommandError::Invalid("cannot create an id for the alarm's message"))?;
        let text = texts.text_for_language(&self.language);
        Ok(EventBody::Message { client_msg_id, text, attachments: Vec::new() })
    }

    fn events_for_lost_visitor(&self) -> Vec<EventBody> {
        let closed = EventBody::Closed { reason: ClosedReason::VisitorLost };
        match &self.phase {
            ConversationPhase::Closed { .. } => vec![],
            ConversationPhase::Offered(offer) => {
                vec![offer_ended_event(offer, OfferOutcome::Withdrawn, ""), closed]
            }
            ConversationPhase::Waiting | ConversationPhase::Assigned { .. } => vec![closed],
        }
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
