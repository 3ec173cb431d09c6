//! Applies the site's routes to a request. They never take it from an assignee, or from a queue
//! that a person or a rule has chosen.

use super::hours::leave_closed_queue;
use crate::automation::queue_routes::{VisitContext, choose_route};
use crate::automation::rules::RuleEngine;
use crate::chat::event::{Event, EventBody};
use crate::chat::parts::phase::ConversationPhase;
use crate::chat::state::Conversation;
use crate::chat::values::QueuedReason;
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::Timestamp;

/// The queue of a new request, and the change of its priority.
pub(crate) fn route_request(
    conversation: &Conversation,
    words: &str,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) -> (QueueId, Option<EventBody>) {
    let routed = engine.and_then(|engine| choose_queue(conversation, words, engine, now));
    let (queue, minutes) = routed.unwrap_or_else(|| (conversation.queue().clone(), 0));
    let minutes = conversation.labels.priority_with_company(minutes);
    let priority = EventBody::PriorityChanged { extra_priority_minutes: minutes };
    (queue, (minutes != conversation.labels.extra_priority_minutes()).then_some(priority))
}

/// Routes a request again that has begun with a greeting or without a message.
pub(crate) fn route_first_question(
    conversation: &mut Conversation,
    events: &mut Vec<Event>,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) {
    let routed = engine.and_then(|engine| choose_queue_again(conversation, events, engine, now));
    let Some((queue, minutes)) = routed else { return };

    let minutes = conversation.labels.priority_with_company(minutes);
    let priority = EventBody::PriorityChanged { extra_priority_minutes: minutes };
    let priority = (minutes > conversation.labels.extra_priority_minutes()).then_some(priority);
    let moved = match *conversation.phase() {
        _ if queue == *conversation.queue() => vec![],
        ConversationPhase::Waiting | ConversationPhase::Offered(_)
            if !conversation.lifecycle.is_in_quick_replies() =>
        {
            conversation
                .lifecycle
                .withdraw_offer_before(EventBody::Queued { queue, reason: QueuedReason::Rule })
        }
        _ => vec![EventBody::QueueChanged { queue }],
    };
    conversation.append_system_events(priority.into_iter().chain(moved), events, now);
    leave_closed_queue(conversation, events, engine, now);
}

fn choose_queue_again(
    conversation: &Conversation,
    events: &[Event],
    engine: &RuleEngine,
    now: Timestamp,
) -> Option<(QueueId, i32)> {
    let message =
        conversation.find_customer_message(events).filter(|_| conversation.assignee().is_none())?;
    let EventBody::Message { text, question: None, .. } = &message.body else { return None };

    let opened_at = conversation.request().opened_at();
    let first = choose_queue(conversation, "", engine, opened_at)?;
    let is_untouched = *conversation.queue() == first.0
        || *conversation.queue() == *engine.find_open_queue(&first.0, opened_at);
    choose_queue(conversation, text, engine, now).filter(|chosen| is_untouched && *chosen != first)
}

/// The queue, and the minutes of priority that the route adds.
fn choose_queue(
    conversation: &Conversation,
    text: &str,
    engine: &RuleEngine,
    now: Timestamp,
) -> Option<(QueueId, i32)> {
    let policy = engine.reception()?;
    // The queue may have been removed before the customer returns.
    if let Some(named) = conversation.start.named_queue()
        && (*named == *conversation.queue() || policy.queues.contains_key(named))
    {
        return Some((named.clone(), 0));
    }

    let facts = conversation.rule_facts();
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
