//! Decides whether a request may leave the team's lists, by a resolve or by a snooze. Callers say
//! who acts, and never choose the outcome. Only imports bring a state of their own.

use super::{AutomationStep, Exchange, Outcome, Request, Turn};
use crate::conversation::automation::rule_reaction::find_macro;
use crate::conversation::{
    Command, CommandError, Conversation, EventBody, UNSEEN_MESSAGE, WakeReason, WakesOn,
};
use crate::principal::{Participant, ParticipantKind};
use crate::rules::{RuleAction, RuleEngine};
use crate::time::{Millis, Timestamp};

/// The length of a snooze that names no time although a question is open.
const OPEN_QUESTION_SNOOZE_TIME: Millis = Millis::from_mins(24 * 60);
/// How long the assistant waits in a messenger if silence would end the request.
const MESSENGER_SILENCE: Millis = Millis::from_mins(24 * 60);

/// The person or the cause that wants to end a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Closer {
    /// An agent or a bot, also through a macro.
    Staff,
    Customer,
    /// The customer's click or thanks after an automatic answer.
    Confirmation,
    /// The action `resolve`.
    Rule,
    /// The action `discard`.
    Discard,
    /// The customer has left, or no longer writes.
    Silence,
    /// The question of an anonymous visitor can be kept no longer.
    Neglect,
    Spam,
    Block,
    Erasure,
    /// The staff has changed the customer.
    Move,
}

impl Request {
    /// `None` if the request has ended already, or if this closer must leave it open.
    fn outcome_for(&self, closer: Closer) -> Option<Outcome> {
        let has_reply =
            matches!(self.0.exchange, Exchange::Sending { .. } | Exchange::Replied { .. });
        let is_settled = self.0.hold.is_some_and(|hold| hold.step == AutomationStep::Settled);
        Some(match closer {
            _ if self.0.outcome.is_some() => return None,
            Closer::Staff if has_reply => Outcome::Answered,
            Closer::Staff => Outcome::ClosedWithoutReply,
            Closer::Customer => Outcome::Withdrawn,
            Closer::Confirmation if self.0.hold.is_some_and(|hold| hold.has_skipped_question) => {
                return None;
            }
            Closer::Confirmation => Outcome::Confirmed,
            Closer::Silence if is_settled => Outcome::Unconfirmed,
            Closer::Rule | Closer::Silence if self.has_open_question() => return None,
            Closer::Rule => Outcome::ByRule,
            Closer::Neglect if self.has_open_question() => Outcome::Missed,
            Closer::Silence | Closer::Neglect => Outcome::Expired,
            Closer::Discard => Outcome::Discarded,
            Closer::Spam => Outcome::Spam,
            Closer::Block => Outcome::Blocked,
            Closer::Erasure => Outcome::Erased,
            Closer::Move => Outcome::Moved,
        })
    }
}

impl Conversation {
    /// Empty if the request has ended already, or if this closer must leave it open.
    pub(in crate::l2_engine::conversation) fn events_for_close(
        &self,
        closer: Closer,
    ) -> Vec<EventBody> {
        match self.request.outcome_for(closer) {
            _ if closer == Closer::Rule && self.ticket.next_reply_at.is_some() => vec![],
            Some(outcome) => self.withdraw_offer_before(EventBody::Resolved { outcome }),
            None => vec![],
        }
    }

    /// An earlier outcome stays, because reports have counted it.
    pub(in crate::l2_engine::conversation) fn events_for_spam(
        &self,
    ) -> Result<Vec<EventBody>, CommandError> {
        if self.request.outcome() != Some(Outcome::Spam) {
            self.check_not_resolved()?;
        }
        Ok(self.events_for_close(Closer::Spam))
    }

    /// Empty if the conversation cannot be snoozed, or is already snoozed like this.
    pub(in crate::l2_engine::conversation) fn events_for_snooze(
        &self,
        wakes_on: WakesOn,
        until: Option<Timestamp>,
        now: Timestamp,
    ) -> Vec<EventBody> {
        if self.is_in_quick_replies() || self.is_resolved() {
            return vec![];
        }
        let snoozed = self.event_for_snooze(wakes_on, until, now);
        snoozed.map(|snoozed| self.withdraw_offer_before(snoozed)).unwrap_or_default()
    }

    /// A snooze never changes whose turn it is. With an unanswered question it therefore has a
    /// deadline, and the clocks run on. `None` if nothing changes.
    pub(in crate::l2_engine::conversation) fn event_for_snooze(
        &self,
        mut wakes_on: WakesOn,
        mut until: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<EventBody> {
        let current = self.phase.snooze();
        // The assistant hands over, which makes a question of a greeting.
        if matches!(self.request.0.exchange, Exchange::Asked { .. }) || self.is_with_assistant() {
            wakes_on = WakesOn::Time;
            until = until.or_else(|| current?.until).or(Some(now + OPEN_QUESTION_SNOOZE_TIME));
        }

        let is_new =
            current.is_none_or(|snooze| (snooze.wakes_on, snooze.until) != (wakes_on, until));
        is_new.then(|| EventBody::Snoozed { assignee: self.assignee().cloned(), until, wakes_on })
    }

    /// Ends the wait for the customer when it has become the team's turn, by whatever event.
    pub(in crate::l2_engine::conversation) fn event_for_question_in_snooze(
        &self,
    ) -> Option<EventBody> {
        match (self.phase.snooze()?.wakes_on, self.request.turn()) {
            (WakesOn::Reply, Turn::Team { .. }) => {
                self.event_for_waking(WakeReason::VisitorReplied)
            }
            _ => None,
        }
    }

    /// Keeps a messenger's conversation out of the inbox while the assistant waits for the customer.
    pub(in crate::l2_engine::conversation) fn event_for_assistant_wait(
        &self,
        now: Timestamp,
    ) -> EventBody {
        let until = match self.request.outcome_for(Closer::Silence) {
            Some(_) => Some(now + MESSENGER_SILENCE),
            None => self.request.automation_deadline(),
        };
        EventBody::Snoozed { assignee: self.assignee().cloned(), until, wakes_on: WakesOn::Reply }
    }

    /// Stops the staff from resolving or snoozing over a message that they have not seen.
    pub(in crate::l2_engine::conversation) fn check_closing_command(
        &self,
        by: &Participant,
        command: &Command,
        rules: Option<&RuleEngine>,
    ) -> Result<(), CommandError> {
        let hides = |action: &RuleAction| {
            matches!(action, RuleAction::Resolve | RuleAction::Discard | RuleAction::Snooze(_))
        };
        match command {
            Command::Resolve { .. } if self.is_bot_that_owes_reply(by) => {
                return Err(CommandError::InvalidState(
                    "a bot must reply or transfer before it resolves",
                ));
            }
            Command::MarkSpam { .. } | Command::Resolve { .. } | Command::Snooze(_) => {}
            Command::RunMacro { name, .. }
                if find_macro(rules, name).is_some_and(|rule| rule.actions.iter().any(hides)) => {}
            _ => return Ok(()),
        }

        let last_message = self.latest_messages.of_customer.as_ref().map(|message| message.seq);
        let question = match self.request.0.exchange {
            Exchange::Asked { seq, .. } => Some(seq),
            _ => None,
        };
        let has_unseen =
            command.seen_seq().is_some_and(|seen| Some(seen) < last_message.max(question));
        match has_unseen && by.id != self.visitor.id && !self.is_resolved() {
            true => Err(CommandError::InvalidState(UNSEEN_MESSAGE)),
            false => Ok(()),
        }
    }

    fn is_bot_that_owes_reply(&self, by: &Participant) -> bool {
        by.kind == ParticipantKind::Bot
            && self.assignee().is_some_and(|assignee| assignee.id == by.id)
            && self.request.has_open_question()
    }
}
