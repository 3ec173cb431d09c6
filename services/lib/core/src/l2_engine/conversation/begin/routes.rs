//! Applies the site's routes to a request. They never take it from an assignee, or from a queue
//! that a person or a rule has chosen.

use crate::conversation::{Conversation, ConversationPhase, Event, EventBody, QueuedReason};
use crate::ids::QueueId;
use crate::queue_routes::{VisitContext, choose_route};
use crate::rules::RuleEngine;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Where the customer has started the conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EntryPoint {
    pub(crate) page: Arc<str>,
    /// As in the event `Started`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) named_queue: Option<QueueId>,
}

impl Conversation {
    /// The queue of a new request, and the change of its priority.
    pub(in crate::l2_engine::conversation) fn route_request(
        &self,
        words: &str,
        engine: Option<&RuleEngine>,
        now: Timestamp,
    ) -> (QueueId, Option<EventBody>) {
        let routed = engine.and_then(|engine| self.choose_queue(words, engine, now));
        let (queue, minutes) = routed.unwrap_or_else(|| (self.queue.clone(), 0));
        let minutes = self.priority_with_company(minutes);
        let priority = EventBody::PriorityChanged { extra_priority_minutes: minutes };
        (queue, (minutes != self.labels.extra_priority_minutes()).then_some(priority))
    }

    /// Routes a request again that has begun with a greeting or without a message.
    pub(in crate::l2_engine::conversation) fn route_first_question(
        &mut self,
        events: &mut Vec<Event>,
        engine: Option<&RuleEngine>,
        now: Timestamp,
    ) {
        let routed = engine.and_then(|engine| self.choose_queue_again(events, engine, now));
        let Some((queue, minutes)) = routed else { return };

        let minutes = self.priority_with_company(minutes);
        let priority = EventBody::PriorityChanged { extra_priority_minutes: minutes };
        let priority = (minutes > self.labels.extra_priority_minutes()).then_some(priority);
        let moved = match self.phase {
            _ if queue == self.queue => vec![],
            ConversationPhase::Waiting | ConversationPhase::Offered(_)
                if !self.is_in_quick_replies() =>
            {
                self.withdraw_offer_before(EventBody::Queued { queue, reason: QueuedReason::Rule })
            }
            _ => vec![EventBody::QueueChanged { queue }],
        };
        self.append_system_events(priority.into_iter().chain(moved), events, now);
        self.leave_closed_queue(events, engine, now);
    }

    fn choose_queue_again(
        &self,
        events: &[Event],
        engine: &RuleEngine,
        now: Timestamp,
    ) -> Option<(QueueId, i32)> {
        let message = self.find_customer_message(events).filter(|_| self.assignee().is_none())?;
        let EventBody::Message { text, question: None, .. } = &message.body else { return None };

        let opened_at = self.request.opened_at();
        let first = self.choose_queue("", engine, opened_at)?;
        let is_untouched =
            self.queue == first.0 || self.queue == *engine.find_open_queue(&first.0, opened_at);
        self.choose_queue(text, engine, now).filter(|chosen| is_untouched && *chosen != first)
    }

    /// The queue, and the minutes of priority that the route adds.
    fn choose_queue(
        &self,
        text: &str,
        engine: &RuleEngine,
        now: Timestamp,
    ) -> Option<(QueueId, i32)> {
        let policy = engine.reception()?;
        // The queue may have been removed before the customer returns.
        if let Some(named) = &self.entry_point.named_queue
            && (*named == self.queue || policy.queues.contains_key(named))
        {
            return Some((named.clone(), 0));
        }

        let facts = self.rule_facts();
        let visit = VisitContext {
            page: facts.page,
            language: facts.language,
            attributes: &facts.attributes,
            text,
            channel: facts.channel,
            now,
            calendars: engine.calendars(),
        };
        Some(match choose_route(&policy.routes, &visit).route {
            // A route adds at most a day.
            Some(route) => (route.queue.clone(), route.priority_minutes.cast_signed()),
            None => (policy.default_queue.clone(), 0),
        })
    }
}
