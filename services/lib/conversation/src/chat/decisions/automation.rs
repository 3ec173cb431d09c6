//! Decides the commands of macros, delayed rules, the assistant and its actions. Only the command's
//! own event is decided here, and the `reactions` add what follows from it.
//!
//! The courier proposes these steps from a summary that may be old. So each command names its turn,
//! action or rule, and a late or repeated one never concerns the next.

use super::rule_lookup::{find_delayed_rule, find_macro};
use crate::automation::actions::{
    ActionEnd, ActionOutcome, ActionReport, ActionStage, EndedAction, PendingAction,
};
use crate::automation::assistant::AssistantReply;
use crate::automation::fired_rules::FiredRule;
use crate::automation::rules::{
    DelayState, MAX_COUNTED_CHATS, Rule, RuleAction, RuleCause, RuleEngine,
};
use crate::chat::command::AutomationCommand;
use crate::chat::event::{Decision, EventBody};
use crate::chat::state::Conversation;
use crate::chat::summary::fields::ConversationSummary;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_core::rejection;
use frontdesk_core::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

const NOT_WAITING: CommandError = CommandError::InvalidState(rejection::ACTION_NOT_WAITING);

pub(crate) fn decide_automation_command(
    conversation: &Conversation,
    command: AutomationCommand<'_>,
    rules: Option<&RuleEngine>,
    now: Timestamp,
) -> Decision {
    Ok(match command {
        AutomationCommand::RunMacro { client_msg_id, name, .. } => {
            events_for_macro(rules, client_msg_id, name)?
        }
        AutomationCommand::FireResolveRules => {
            conversation.automation.events_for_resolve_rules(&conversation.lifecycle, now)?
        }
        AutomationCommand::FireDelayedRule { name, chat_count } => {
            events_for_delayed_rule(conversation, rules, name, *chat_count, now)?
        }
        AutomationCommand::ReplyAsAssistant { turn, reply } => {
            events_for_assistant_reply(conversation, *turn, reply, now)
        }
        AutomationCommand::RecordModelStep(step) => vec![EventBody::ModelStepTaken(step.clone())],
        AutomationCommand::RecordReadAction(read) => vec![EventBody::ActionEnded(read.clone())],
        AutomationCommand::ConfirmActionByLink { ask_seq, form } => {
            events_for_action_link(conversation, *ask_seq, form, now)?
        }
        AutomationCommand::DecideAction { ask_seq, is_approved } => {
            events_for_action_decision(conversation, *ask_seq, *is_approved, now)?
        }
        AutomationCommand::FinishAction(report) => events_for_action_report(conversation, report),
    })
}

pub(crate) fn events_for_macro(
    engine: Option<&RuleEngine>,
    client_msg_id: &ClientMsgId,
    name: &str,
) -> Decision {
    let rule = find_macro(engine, name);
    let rule = rule.ok_or(CommandError::InvalidState(rejection::UNKNOWN_MACRO))?;
    let client_msg_id = Some(client_msg_id.clone());
    Ok(vec![FiredRule { client_msg_id, ..FiredRule::from_rule(rule) }.into_event()])
}

/// An error asks the courier to try again: it may have newer rules or a faster clock.
/// `RuleReaction` adds the events of the actions.
pub(crate) fn events_for_delayed_rule(
    conversation: &Conversation,
    engine: Option<&RuleEngine>,
    name: &str,
    chat_count: u32,
    now: Timestamp,
) -> Decision {
    let end = conversation.end_by_person().filter(|_| !conversation.links.is_side_conversation());
    let Some((resolved_at, side)) = end else { return Ok(vec![]) };
    let Some((engine, rule)) = engine.zip(find_delayed_rule(engine, name)) else {
        return Err(CommandError::InvalidState(rejection::UNKNOWN_DELAYED_RULE));
    };

    let due_at = match rule.delay_state(resolved_at, now) {
        DelayState::Due(due_at) => due_at,
        DelayState::Never => return Ok(vec![]),
        DelayState::Waiting(_) => {
            return Err(CommandError::InvalidState(rejection::RULE_NOT_DUE));
        }
    };

    // A later rating or answer must not fulfil conditions that failed when the rule was due.
    let has_visitor_returned = conversation.alarms.tracker().last_visitor_action_at > due_at;
    let is_present_tag = |action: &RuleAction| matches!(action, RuleAction::Tag(t) if conversation.labels.has_tag(t));
    if rule.all_names().any(|name| conversation.automation.has_fired_delayed_rule(name))
        || has_visitor_returned
        || rule.actions.iter().any(|action| repeats_sent_survey(conversation, action))
        || rule.actions.iter().all(is_present_tag)
    {
        return Ok(vec![]);
    }

    let cause = RuleCause::DelayEnded { side, chat_count };
    let facts = conversation.rule_facts();
    let rules = cause.select_rules(std::iter::once(rule), &facts, engine.calendars(), due_at);
    let to_event = |rule: &Rule| {
        FiredRule { resolved_at: Some(resolved_at), ..FiredRule::from_rule(rule) }.into_event()
    };
    Ok(rules.into_iter().map(to_event).collect())
}

/// Whether the action would ask a survey that still waits in the customer's email or messenger.
pub(crate) fn repeats_sent_survey(conversation: &Conversation, action: &RuleAction) -> bool {
    conversation.delivery_for_answer().is_some()
        && conversation.automation.open_question().is_some_and(|(_, ask)| {
            ask.kind.is_survey() && action.asked_question() == Some(&ask.question)
        })
}

/// The messages follow in `react_for_assistant`. A repeated or outdated reply changes nothing.
fn events_for_assistant_reply(
    conversation: &Conversation,
    turn: Seq,
    reply: &AssistantReply,
    now: Timestamp,
) -> Vec<EventBody> {
    if conversation.request().assistant_turn() != Some(turn) {
        return vec![];
    }

    // An agent may already be writing the answer to such an email.
    if !conversation.phase().is_live() && !conversation.lifecycle.waits_for_assistant(now) {
        return vec![EventBody::AssistantHandedOver];
    }
    vec![EventBody::AssistantReplied(Box::new(reply.to_facts()))]
}

fn find_action(conversation: &Conversation, ask_seq: Seq) -> Option<PendingAction> {
    conversation.automation.pending_action().filter(|pending| pending.ask_seq == ask_seq)
}

pub(crate) fn events_for_action_link(
    conversation: &Conversation,
    ask_seq: Seq,
    form: &BTreeMap<Arc<str>, Arc<str>>,
    now: Timestamp,
) -> Decision {
    let pending =
        find_action(conversation, ask_seq).filter(|pending| pending.may_be_confirmed(now));
    let mut pending = pending.ok_or(NOT_WAITING)?;

    for field in pending.proposal.fields.iter_mut().filter(|field| field.is_missing()) {
        let text = form.get(field.name.as_str()).map_or("", |text| text);
        if !field.set_typed_text(text) {
            return Err(CommandError::Invalid("a value does not fit its argument"));
        }
    }
    Ok(vec![event_for_action_stage(pending.after_confirmation(now))])
}

pub(crate) fn events_for_action_decision(
    conversation: &Conversation,
    ask_seq: Seq,
    is_approved: bool,
    now: Timestamp,
) -> Decision {
    let pending = find_action(conversation, ask_seq).ok_or(NOT_WAITING)?;
    match (pending.stage, is_approved) {
        (ActionStage::AwaitsApproval, true) => {
            let approved = PendingAction { stage: ActionStage::Confirmed { at: now }, ..pending };
            Ok(vec![event_for_action_stage(approved)])
        }
        (ActionStage::AwaitsApproval, false) => {
            Ok(vec![event_for_action_end(&pending, ActionEnd::Denied, String::new())])
        }
        (ActionStage::Confirmed { .. }, true) => Ok(vec![]),
        _ => Err(NOT_WAITING),
    }
}

pub(crate) fn events_for_action_report(
    conversation: &Conversation,
    report: &ActionReport,
) -> Vec<EventBody> {
    let confirmed =
        find_action(conversation, report.ask_seq).filter(|one| one.confirmed_at().is_some());
    let Some(pending) = confirmed else { return vec![] };

    let mut bodies = match report.outcome {
        ActionOutcome::Failed(_) | ActionOutcome::NotSent(_)
            if !conversation.is_with_assistant() =>
        {
            conversation.lifecycle.events_for_reopen_in_inbox()
        }
        _ => Vec::new(),
    };
    let (end, result) = report.outcome.to_end();
    bodies.push(event_for_action_end(&pending, end, result));
    bodies
}

pub(crate) fn event_for_action_stage(pending: PendingAction) -> EventBody {
    EventBody::ActionAdvanced { action: Some(Box::new(pending)) }
}

pub(crate) fn event_for_action_end(
    pending: &PendingAction,
    end: ActionEnd,
    result: String,
) -> EventBody {
    EventBody::ActionEnded(Box::new(EndedAction::for_proposal(pending.proposal(), end, result)))
}

/// The value of the condition `chats`: this conversation and the visitor's earlier ones.
pub fn count_chats_up_to(
    conversation: &ConversationSummary,
    of_visitor: &[ConversationSummary],
) -> u32 {
    let is_earlier = |other: &&ConversationSummary| {
        !other.erased && (other.started_at, other.id) < (conversation.started_at, conversation.id)
    };
    let earlier_count = of_visitor.iter().filter(is_earlier).count();
    u32::try_from(earlier_count + 1).unwrap_or(u32::MAX).min(MAX_COUNTED_CHATS)
}
