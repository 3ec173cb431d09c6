//! Decides the events of the actions that tag, prioritise, snooze or move a conversation.

use crate::conversation::command::TransferTarget;
use crate::conversation::event::{EventBody, QueuedReason};
use crate::conversation::inbox::UnassignedReason;
use crate::conversation::snooze::WakesOn;
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::ids::QueueId;
use crate::principal::Participant;
use crate::protocol_limits::{ABSENT_VISITOR_SNOOZE_TIME, MAX_EXTRA_PRIORITY_MINUTES, MAX_TAGS};
use crate::rules::RuleTrigger;
use crate::time::{Millis, Timestamp};
use std::sync::Arc;

/// The origin of an action.
#[derive(Clone, Copy)]
pub(in crate::l2_engine::conversation) enum ActionSource<'a> {
    Rule(RuleTrigger),
    /// The choice or question that the visitor has answered.
    Answer,
    /// The agent who runs the macro is the author of its events.
    Macro(&'a Participant),
}

impl Conversation {
    pub(in crate::l2_engine::conversation) fn event_for_added_tag(
        &self,
        tag: &Arc<str>,
    ) -> Option<EventBody> {
        let position = self
            .labels
            .tags()
            .binary_search(tag)
            .err()
            .filter(|_| self.labels.tags().len() < MAX_TAGS)?;
        let mut tags = self.labels.tags().to_vec();
        tags.insert(position, tag.clone());
        Some(EventBody::TagsChanged { tags })
    }

    pub(in crate::l2_engine::conversation) fn event_for_raised_priority(
        &self,
        minutes: u32,
        source: ActionSource<'_>,
    ) -> Option<EventBody> {
        let minutes = i32::try_from(minutes).unwrap_or(i32::MAX);
        let raised_minutes = match source {
            // A visitor can repeat these causes, and would overtake everybody if they added up.
            ActionSource::Answer
            | ActionSource::Rule(RuleTrigger::Message | RuleTrigger::Answered) => {
                self.labels.extra_priority_minutes().max(minutes)
            }
            _ => self.labels.extra_priority_minutes().saturating_add(minutes),
        };
        let extra_priority_minutes = raised_minutes.min(MAX_EXTRA_PRIORITY_MINUTES);
        (extra_priority_minutes != self.labels.extra_priority_minutes() && !self.is_resolved())
            .then_some(EventBody::PriorityChanged { extra_priority_minutes })
    }

    /// Only an agent may snooze a conversation without an end.
    pub(in crate::l2_engine::conversation) fn events_for_snooze_action(
        &self,
        time: Option<Millis>,
        source: ActionSource<'_>,
        now: Timestamp,
    ) -> Vec<EventBody> {
        match (time, source) {
            (Some(time), _) => self.events_for_snooze(WakesOn::Time, Some(now + time), now),
            (None, ActionSource::Macro(_)) => self.events_for_snooze(WakesOn::Reply, None, now),
            (None, _) if self.request.unanswered_since().is_some() => vec![],
            (None, _) => {
                self.events_for_snooze(WakesOn::Reply, Some(now + ABSENT_VISITOR_SNOOZE_TIME), now)
            }
        }
    }

    /// Only a macro takes a live chat from its agent. Other conversations also leave their
    /// assignee when they are late.
    pub(in crate::l2_engine::conversation) fn events_for_move(
        &self,
        queue: &QueueId,
        source: ActionSource<'_>,
    ) -> Vec<EventBody> {
        let queued = |reason| EventBody::Queued { queue: queue.clone(), reason };
        let in_inbox = EventBody::MovedToInbox { queue: queue.clone(), reason: QueuedReason::Rule };
        match (&self.phase, source) {
            (ConversationPhase::Assigned { .. }, ActionSource::Macro(_)) => {
                let target = TransferTarget::Queue(queue.clone());
                self.events_for_transfer(&target, &Arc::from(""), false).unwrap_or_default()
            }
            (_, ActionSource::Answer) if self.is_in_quick_replies() => {
                vec![queued(QueuedReason::QuickReplies)]
            }
            _ if *queue == self.queue => vec![],
            (
                ConversationPhase::Inbox | ConversationPhase::Snoozed(_),
                ActionSource::Macro(_) | ActionSource::Rule(RuleTrigger::Due | RuleTrigger::Late),
            ) => [vec![in_inbox], self.events_for_lost_assignee(UnassignedReason::Rule)].concat(),
            (ConversationPhase::Inbox, _) if self.assignee().is_none() => vec![in_inbox],
            (ConversationPhase::Waiting, _) => vec![queued(QueuedReason::Rule)],
            (ConversationPhase::Offered(_), ActionSource::Rule(_) | ActionSource::Answer) => {
                self.withdraw_offer_before(queued(QueuedReason::Rule))
            }
            _ => vec![],
        }
    }
}
