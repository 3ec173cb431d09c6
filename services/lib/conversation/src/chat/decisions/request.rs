//! Decides the commands that end a request, put it aside or bring it back. A lost connection ends
//! the live chat, but must never end a question: only that of an unverified visitor may later end as
//! missed.

use super::timers::events_for_ended_timers;
use super::unseen_reply::events_for_close_or_unreachable;
use crate::automation::rules::RuleEngine;
use crate::chat::command::RequestCommand;
use crate::chat::event::{Decision, EventBody};
use crate::chat::parts::phase::ConversationPhase;
use crate::chat::parts::request::{Closer, Turn};
use crate::chat::state::Conversation;
use crate::chat::values::{
    ErasedReason, Outcome, QueuedReason, SnoozeRequest, WakeReason, WakesOn,
};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::principal::Participant;
use frontdesk_core::protocol_limits::{ABSENT_VISITOR_SNOOZE_TIME, MAX_SNOOZE_TIME};
use frontdesk_core::rejection;
use frontdesk_core::time::Timestamp;

pub(crate) fn decide_request_command(
    conversation: &Conversation,
    command: RequestCommand<'_>,
    by: &Participant,
    rules: Option<&RuleEngine>,
    now: Timestamp,
) -> Decision {
    let is_by_visitor = by.id == conversation.visitor().id;
    Ok(match command {
        RequestCommand::Resolve { .. } if is_by_visitor => events_for_end_by_visitor(conversation),
        RequestCommand::Resolve { .. } => {
            events_for_close_or_unreachable(conversation, Closer::Staff, now)
        }
        RequestCommand::ResolveBlocked => conversation.lifecycle.events_for_close(Closer::Block),
        RequestCommand::ResolveAsMissed => events_for_missed_request(conversation, now),
        RequestCommand::MarkSpam { .. } => events_for_spam(conversation)?,
        RequestCommand::Reopen if is_by_visitor => {
            let queue = conversation.queue().clone();
            conversation
                .lifecycle
                .events_for_return(EventBody::Queued { queue, reason: QueuedReason::Reopened }, now)
        }
        RequestCommand::Reopen => conversation.lifecycle.events_for_reopen_in_inbox(),
        RequestCommand::Snooze(request) => events_for_snooze_request(conversation, request, now)?,
        RequestCommand::Wake => {
            Vec::from_iter(conversation.lifecycle.event_for_waking(WakeReason::Staff))
        }
        RequestCommand::CheckTimers if is_kept_no_longer(conversation, now) => {
            events_for_close_or_unreachable(conversation, Closer::Neglect, now)
        }
        RequestCommand::CheckTimers => events_for_ended_timers(conversation, rules, now),
        RequestCommand::HandleAbsentVisitor { quiet_since } => {
            events_for_absent_visitor(conversation, *quiet_since, now)
        }
        RequestCommand::Erase { reason } => events_for_erasure(conversation, *reason),
    })
}

/// A visitor who has left contact details has read "We will get back to you". Ending the chat then
/// only means that they no longer wait in it, so the question goes to the inbox.
fn events_for_end_by_visitor(conversation: &Conversation) -> Vec<EventBody> {
    let lifecycle = &conversation.lifecycle;
    let request = conversation.request();
    // The last words to an agent who has replied are usually a goodbye.
    let is_served = matches!(
        conversation.phase(),
        ConversationPhase::Assigned { since, .. } if request.last_reply_at() >= Some(*since)
    );
    let is_answer_promised = conversation.readers.correspondents().contact().is_some()
        && matches!(request.turn(), Turn::Team { .. })
        && !is_served;

    if !is_answer_promised {
        lifecycle.events_for_close(Closer::Customer)
    } else if conversation.phase().is_live() {
        lifecycle.withdraw_offer_before(lifecycle.event_for_inbox(QueuedReason::VisitorLeft))
    } else {
        vec![]
    }
}

/// An earlier outcome stays, because reports have counted it.
pub(crate) fn events_for_spam(conversation: &Conversation) -> Decision {
    if conversation.request().outcome() != Some(Outcome::Spam) {
        conversation.lifecycle.check_not_resolved()?;
    }
    Ok(conversation.lifecycle.events_for_close(Closer::Spam))
}

pub(crate) fn events_for_snooze_request(
    conversation: &Conversation,
    request: &SnoozeRequest,
    now: Timestamp,
) -> Decision {
    if conversation.lifecycle.is_in_quick_replies() {
        return Err(CommandError::InvalidState(rejection::IN_QUICK_REPLIES));
    }

    let mut bodies = conversation.lifecycle.events_for_snooze(request.wakes_on, request.until, now);
    if conversation.is_resolved() {
        bodies = conversation.lifecycle.events_for_reopen_in_inbox();
        bodies.extend(conversation.lifecycle.event_for_snooze(
            request.wakes_on,
            request.until,
            now,
        ));
    }

    match request.until {
        _ if bodies.is_empty() => Ok(bodies),
        None if request.wakes_on == WakesOn::Time => Err(CommandError::Invalid("until is missing")),
        Some(until) if until <= now || until > now + MAX_SNOOZE_TIME => {
            Err(CommandError::Invalid("until is not within the next 365 days"))
        }
        _ => Ok(bodies),
    }
}

/// Nothing happens if anybody has written after `quiet_since`, or before automation's deadline.
pub(crate) fn events_for_absent_visitor(
    conversation: &Conversation,
    quiet_since: Timestamp,
    now: Timestamp,
) -> Vec<EventBody> {
    let request = conversation.request();
    let last_action_at =
        request.last_reply_at().max(Some(conversation.alarms.tracker().last_visitor_action_at));
    if !conversation.phase().is_live()
        || last_action_at > Some(quiet_since)
        || request.automation_deadline().is_some()
    {
        return vec![];
    }

    // A visitor who has given an address and waited for a person wants something.
    let may_expire =
        request.is_with_automation() || conversation.readers.visitor_address().is_none();
    match (request.turn(), conversation.phase()) {
        (Turn::NothingAsked, _) if may_expire => {
            conversation.lifecycle.events_for_close(Closer::Silence)
        }
        (Turn::Customer | Turn::Sending { .. }, ConversationPhase::Assigned { since, .. })
            if request.last_reply_at() >= Some(*since) && !must_stay_open(conversation) =>
        {
            conversation.lifecycle.events_for_snooze(
                WakesOn::Reply,
                Some(now + ABSENT_VISITOR_SNOOZE_TIME),
                now,
            )
        }
        _ => conversation.lifecycle.withdraw_offer_before(
            conversation.lifecycle.event_for_inbox(QueuedReason::VisitorLeft),
        ),
    }
}

/// A snooze would end at once, because the visitor has named an address and not read the reply.
fn must_stay_open(conversation: &Conversation) -> bool {
    conversation.thread.find_unread_reply().is_some()
        && conversation.has_overlooked_address(&conversation.summary())
}

pub(crate) fn is_kept_no_longer(conversation: &Conversation, now: Timestamp) -> bool {
    conversation.alarms.tracker().left_at.is_some()
        && conversation.summary().kept_until(conversation.reachability).is_some_and(|at| at <= now)
}

/// Empty if the visitor has returned, or if somebody has taken the conversation.
pub(crate) fn events_for_missed_request(
    conversation: &Conversation,
    now: Timestamp,
) -> Vec<EventBody> {
    match conversation.summary().left_unassigned_since() {
        Some(_) => events_for_close_or_unreachable(conversation, Closer::Neglect, now),
        None => vec![],
    }
}

pub(crate) fn events_for_erasure(
    conversation: &Conversation,
    reason: ErasedReason,
) -> Vec<EventBody> {
    if conversation.is_erased()
        || reason == ErasedReason::ImportUndone && !conversation.import.is_untouched_import()
    {
        return vec![];
    }
    let mut bodies = conversation.lifecycle.events_for_close(Closer::Erasure);
    bodies.push(EventBody::Erased { reason });
    bodies
}
