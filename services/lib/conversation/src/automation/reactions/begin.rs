//! Begins a request, in the same way on every channel and for new and returning customers. It is
//! responsible for guarantee P12 in the handbook. A start and each received message bring the
//! customer's company along, so a conversation never waits for the desk.

use super::hours::{leave_closed_queue, tell_if_closed};
use super::reaction::RuleReaction;
use super::routes::route_request;
use crate::automation::rules::RuleEngine;
use crate::chat::command::Command;
use crate::chat::decisions::timers::{update_due_times, update_scheduled_alarm};
use crate::chat::event::{Event, EventBody};
use crate::chat::state::Conversation;
use crate::chat::values::QueuedReason;
use frontdesk_core::time::Timestamp;

/// Adds the queue, and the reactions of rules, assistant, hours and SLA targets to `events`.
/// These have started or reopened the conversation, and are applied already.
pub(crate) fn begin_request(
    conversation: &mut Conversation,
    reason: QueuedReason,
    events: &mut Vec<Event>,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) {
    let message = conversation.find_customer_message(events).cloned();
    let words = message.as_ref().map(|message| conversation.words_of_first_message(message));
    // An email that continues another conversation brings that one's queue along. Only this
    // request keeps it, so a later one about a refund is routed as any other.
    let router = engine.filter(|_| !message.as_ref().is_some_and(continues_other_conversation));
    let (queue, priority) =
        route_request(conversation, words.as_deref().unwrap_or_default(), router, now);
    let is_received =
        |event: &Event| matches!(event.body, EventBody::Message { origin: Some(_), .. });
    let arrival = if events.iter().any(is_received) {
        EventBody::MovedToInbox { queue, reason }
    } else {
        EventBody::Queued { queue, reason }
    };
    conversation.append_system_events(priority, events, now);
    events.push(conversation.create_and_apply_event(conversation.visitor().clone(), arrival, now));

    let is_old = message.as_ref().is_some_and(|message| message.body.is_old_email());
    let reaction = RuleReaction::new(conversation, engine.filter(|_| !is_old), now);
    events.extend(reaction.react_to_start(words.as_deref(), message.as_ref()));

    leave_closed_queue(conversation, events, engine, now);
    tell_if_closed(conversation, events, engine, now);
    events.extend(update_due_times(conversation, None, engine, now));
    events.extend(update_scheduled_alarm(conversation, engine.filter(|_| !is_old), now));
}

fn continues_other_conversation(message: &Event) -> bool {
    matches!(
        &message.body,
        EventBody::Message { origin: Some(origin), .. } if origin.continues_conversation
    )
}

/// Adds to the command's `events` if it brings another company than the known one.
pub(crate) fn update_company(
    conversation: &mut Conversation,
    command: &Command,
    events: &mut Vec<Event>,
    now: Timestamp,
) {
    let company = match command {
        Command::Start(start) => &start.company,
        Command::ReceiveMessage(received) => &received.company,
        _ => return,
    };
    if events.is_empty()
        || company.as_deref() == conversation.labels.company()
        || conversation.links.is_side_conversation()
    {
        return;
    }

    // A priority that a person, a route or a rule has set stays.
    let old = conversation.labels.priority_with_company(0);
    let new = company.as_ref().map_or(0, |company| company.priority_minutes);
    let mut bodies = vec![EventBody::CompanyChanged { company: company.clone() }];
    if new != old && conversation.labels.extra_priority_minutes() == old {
        bodies.push(EventBody::PriorityChanged { extra_priority_minutes: new });
    }
    conversation.append_system_events(bodies, events, now);
}

/// The rules for a received message must already know its customer's corrected name.
pub(crate) fn update_customer_name(
    conversation: &mut Conversation,
    command: &Command,
    events: &mut Vec<Event>,
    now: Timestamp,
) {
    let Command::ReceiveMessage(received) = command else { return };
    let Some(name) = &received.customer_name else { return };
    let is_own_name =
        conversation.labels.corrected_name().is_none() && *name == conversation.visitor().name;
    if !events.is_empty() && !is_own_name {
        let renamed = conversation.labels.event_for_name(name);
        conversation.append_system_events(Vec::from_iter(renamed), events, now);
    }
}
