//! Decides the events of the rule actions that ask, prioritise, snooze or move a conversation.

use super::reaction::ActionSource;
use crate::automation::questions::{AskedQuestion, OfferedChoice, QuestionPart};
use crate::automation::rules::{
    PERSON_CHOICE, Question, QuestionKind, RuleTrigger, TALK_TO_A_PERSON, built_in_text,
};
use crate::chat::decisions::transfer::events_for_transfer;
use crate::chat::event::EventBody;
use crate::chat::parts::phase::ConversationPhase;
use crate::chat::state::Conversation;
use crate::chat::values::{QueuedReason, TransferTarget, UnassignedReason, WakesOn};
use frontdesk_core::ids::QueueId;
use frontdesk_core::protocol_limits::{ABSENT_VISITOR_SNOOZE_TIME, MAX_EXTRA_PRIORITY_MINUTES};
use frontdesk_core::time::{Millis, Timestamp};
use std::sync::Arc;

pub(crate) fn event_for_ask(
    conversation: &Conversation,
    question: &Question,
    source: ActionSource<'_>,
) -> EventBody {
    // An earlier rule may have snoozed the conversation. Then there is no queue to hold it
    // from.
    let begins_quick_replies = matches!(source, ActionSource::Rule(RuleTrigger::Started))
        && *conversation.phase() == ConversationPhase::Waiting
        && conversation.request().unanswered_since().is_none()
        && question.kind == QuestionKind::Choice;
    let prompt = question.text.text_for_language(conversation.start.language());
    let prompt = conversation.summary().fill_placeholders(&prompt, source.agent_name());
    event_for_question(
        conversation,
        question,
        prompt,
        begins_quick_replies || conversation.lifecycle.is_in_quick_replies(),
    )
}

pub(crate) fn event_for_question(
    conversation: &Conversation,
    question: &Question,
    prompt: Arc<str>,
    before_queue: bool,
) -> EventBody {
    let ask = localize_question(conversation, question, prompt, before_queue);
    conversation.head.event_for_rule_message(ask.plain_text(), Some(QuestionPart::Ask(ask)))
}

pub(crate) fn localize_question(
    conversation: &Conversation,
    question: &Question,
    prompt: Arc<str>,
    before_queue: bool,
) -> AskedQuestion {
    let own_choices = question.choices.iter().map(|choice| OfferedChoice {
        value: choice.name.clone(),
        label: choice.label.text_for_language(conversation.start.language()),
    });
    let offers_person =
        question.kind == QuestionKind::Choice && conversation.lifecycle.has_no_agent_yet();
    let person = offers_person.then(|| OfferedChoice {
        value: PERSON_CHOICE.into(),
        label: built_in_text(&TALK_TO_A_PERSON, conversation.start.language()),
    });
    let choices = own_choices.chain(person).collect();
    let kind = question.kind;
    let question = question.name.clone();
    AskedQuestion { question, kind, prompt, choices, before_queue }
}

pub(crate) fn event_for_raised_priority(
    conversation: &Conversation,
    minutes: u32,
    source: ActionSource<'_>,
) -> Option<EventBody> {
    let minutes = i32::try_from(minutes).unwrap_or(i32::MAX);
    let raised_minutes = match source {
        // A visitor can repeat these causes, and would overtake everybody if they added up.
        ActionSource::Answer | ActionSource::Rule(RuleTrigger::Message | RuleTrigger::Answered) => {
            conversation.labels.extra_priority_minutes().max(minutes)
        }
        _ => conversation.labels.extra_priority_minutes().saturating_add(minutes),
    };
    let extra_priority_minutes = raised_minutes.min(MAX_EXTRA_PRIORITY_MINUTES);
    (extra_priority_minutes != conversation.labels.extra_priority_minutes()
        && !conversation.is_resolved())
    .then_some(EventBody::PriorityChanged { extra_priority_minutes })
}

/// Only an agent may snooze a conversation without an end.
pub(crate) fn events_for_snooze_action(
    conversation: &Conversation,
    time: Option<Millis>,
    source: ActionSource<'_>,
    now: Timestamp,
) -> Vec<EventBody> {
    match (time, source) {
        (Some(time), _) => {
            conversation.lifecycle.events_for_snooze(WakesOn::Time, Some(now + time), now)
        }
        (None, ActionSource::Macro(_)) => {
            conversation.lifecycle.events_for_snooze(WakesOn::Reply, None, now)
        }
        (None, _) if conversation.request().unanswered_since().is_some() => vec![],
        (None, _) => conversation.lifecycle.events_for_snooze(
            WakesOn::Reply,
            Some(now + ABSENT_VISITOR_SNOOZE_TIME),
            now,
        ),
    }
}

/// Only a macro takes a live chat from its agent. Other conversations also leave their
/// assignee when they are late.
pub(crate) fn events_for_move(
    conversation: &Conversation,
    queue: &QueueId,
    source: ActionSource<'_>,
) -> Vec<EventBody> {
    let queued = |reason| EventBody::Queued { queue: queue.clone(), reason };
    let in_inbox = EventBody::MovedToInbox { queue: queue.clone(), reason: QueuedReason::Rule };
    match (conversation.phase(), source) {
        (ConversationPhase::Assigned { .. }, ActionSource::Macro(_)) => {
            let target = TransferTarget::Queue(queue.clone());
            events_for_transfer(conversation, &target, &Arc::from(""), false).unwrap_or_default()
        }
        (_, ActionSource::Answer) if conversation.lifecycle.is_in_quick_replies() => {
            vec![queued(QueuedReason::QuickReplies)]
        }
        _ if *queue == *conversation.queue() => vec![],
        (
            ConversationPhase::Inbox | ConversationPhase::Snoozed(_),
            ActionSource::Macro(_) | ActionSource::Rule(RuleTrigger::Due | RuleTrigger::Late),
        ) => [
            vec![in_inbox],
            conversation.lifecycle.events_for_lost_assignee(UnassignedReason::Rule),
        ]
        .concat(),
        (ConversationPhase::Inbox, _) if conversation.assignee().is_none() => vec![in_inbox],
        (ConversationPhase::Waiting, _) => vec![queued(QueuedReason::Rule)],
        (ConversationPhase::Offered(_), ActionSource::Rule(_) | ActionSource::Answer) => {
            conversation.lifecycle.withdraw_offer_before(queued(QueuedReason::Rule))
        }
        _ => vec![],
    }
}
