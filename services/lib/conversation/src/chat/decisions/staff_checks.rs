//! Stops a command of the staff that would hide an unseen message, or that breaks the site's rules on
//! fields and priorities.

use super::rule_lookup::find_macro;
use crate::automation::rules::{RuleAction, RuleEngine};
use crate::chat::command::Command;
use crate::chat::parts::latest_messages::MISSED_IN_GROUP;
use crate::chat::parts::request::Exchange;
use crate::chat::state::Conversation;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::{Origin, Participant, ParticipantKind};
use frontdesk_core::rejection;

/// A number beyond the last event would pass every check for unseen messages.
pub(crate) fn check_seen_seq_exists(
    conversation: &Conversation,
    by: &Participant,
    command: &Command,
) -> Result<(), CommandError> {
    if command.seen_seq().copied() > Some(conversation.head_seq())
        && by.id != conversation.visitor().id
    {
        Err(CommandError::Invalid("seen_seq is beyond the last event"))
    } else {
        Ok(())
    }
}

/// A note with the original of a translated reply is removed with that reply. So it must not come
/// after the removal, because nothing would remove it then.
pub(crate) fn check_translated_message(
    conversation: &Conversation,
    command: &Command,
) -> Result<(), CommandError> {
    let Command::Note { translated_seq: Some(seq), .. } = command else { return Ok(()) };
    if *seq == Seq::ZERO || *seq > conversation.head_seq() {
        return Err(CommandError::Invalid("translated_seq names no event"));
    }
    if conversation.thread.removed_messages().contains(seq) {
        return Err(CommandError::InvalidState(rejection::TRANSLATED_MESSAGE_REMOVED));
    }
    Ok(())
}

/// Stops the staff from resolving or snoozing over a message that they have not seen.
pub(crate) fn check_closing_command(
    conversation: &Conversation,
    by: &Participant,
    command: &Command,
    rules: Option<&RuleEngine>,
) -> Result<(), CommandError> {
    let hides = |action: &RuleAction| {
        matches!(action, RuleAction::Resolve | RuleAction::Discard | RuleAction::Snooze(_))
    };
    match command {
        Command::Resolve { .. } if is_bot_that_owes_reply(conversation, by) => {
            return Err(CommandError::InvalidState(rejection::BOT_OWES_REPLY));
        }
        Command::MarkSpam { .. } | Command::Resolve { .. } | Command::Snooze(_) => {}
        Command::RunMacro { name, .. }
            if find_macro(rules, name).is_some_and(|rule| rule.actions.iter().any(hides)) => {}
        _ => return Ok(()),
    }

    let last_message =
        conversation.thread.latest_messages().of_customer.as_ref().map(|message| message.seq);
    let question = match conversation.request().as_parts().exchange {
        Exchange::Asked { seq, .. } => Some(seq),
        _ => None,
    };
    let has_unseen = command
        .seen_seq()
        .is_some_and(|seen| Some(*seen) < last_message.max(question) || *seen == MISSED_IN_GROUP);
    if has_unseen && by.id != conversation.visitor().id && !conversation.is_resolved() {
        Err(CommandError::InvalidState(rejection::UNSEEN_MESSAGE))
    } else {
        Ok(())
    }
}

fn is_bot_that_owes_reply(conversation: &Conversation, by: &Participant) -> bool {
    by.kind == ParticipantKind::Bot
        && conversation.assignee().is_some_and(|assignee| assignee.id == by.id)
        && conversation.request().has_open_question()
}

pub(crate) fn check_ticket_policy(
    conversation: &Conversation,
    origin: &Origin,
    by: &Participant,
    command: &Command,
    engine: Option<&RuleEngine>,
) -> Result<(), CommandError> {
    let settings = || engine.map(|engine| &engine.ticket_policy().settings).into_iter();
    let resolves = match command {
        Command::Resolve { .. } => true,
        Command::ScheduleReply { content, .. } => content.resolves,
        Command::RunMacro { name, .. } => {
            find_macro(engine, name).is_some_and(|rule| rule.actions.contains(&RuleAction::Resolve))
        }
        Command::SetPriority { extra_priority_minutes: minutes, .. } => {
            let is_named = settings().flat_map(|s| &s.priorities).any(|p| p.minutes == *minutes);
            let is_agent = matches!(origin, Origin::Client(who) if !who.role.may_supervise());
            if is_agent && *minutes != 0 && !is_named {
                return Err(CommandError::Forbidden(rejection::UNNAMED_PRIORITY));
            }
            false
        }
        _ => false,
    };

    // A bot cannot know what a new field means, and must be able to end its chats.
    if !resolves || !by.is_human_staff() || conversation.is_resolved() {
        return Ok(());
    }

    let mut fields = settings().flat_map(|settings| &settings.fields);
    if fields.any(|field| field.required && !conversation.labels.fields().contains_key(&field.name))
    {
        Err(CommandError::InvalidState(rejection::REQUIRED_FIELD_EMPTY))
    } else {
        Ok(())
    }
}
