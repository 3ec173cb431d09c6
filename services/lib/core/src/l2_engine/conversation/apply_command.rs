//! Turns a command into the events of one append: first its own, then those of the site's rules.

use super::automation::rule_reaction::RuleReaction;
use super::command::{Command, CommandError, CommandOutcome};
use super::command_rules::events_for_start;
use super::event::{Event, EventBody, QueuedReason};
use super::state::Conversation;
use super::{MAX_NAME_CHARS, is_messenger};
use crate::ids::{ConversationId, Seq};
use crate::principal::{Audience, Origin, Participant};
use crate::rules::{RuleActionKind, RuleEngine};
use crate::text::cut_to_bytes;
use crate::tickets::ConversationReference;
use crate::time::Timestamp;

/// The result of a command. `outcome` may be sent only after `events` are durable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppliedCommand {
    /// To append, in this order. May be empty.
    pub events: Vec<Event>,
    /// For the sender.
    pub outcome: CommandOutcome,
}

impl Conversation {
    /// `start_with_rules` for tests: without rules, and always with the same reference.
    pub fn start_conversation(
        id: ConversationId,
        origin: &Origin,
        command: &Command,
        now: Timestamp,
    ) -> Result<(Self, AppliedCommand), CommandError> {
        Self::start_with_rules(id, ConversationReference::default(), origin, command, None, now)
    }

    /// Opens a conversation. Checks the command, `Start` or a received message, and returns the new
    /// state.
    pub fn start_with_rules(
        id: ConversationId,
        reference: ConversationReference,
        origin: &Origin,
        command: &Command,
        rules: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Result<(Self, AppliedCommand), CommandError> {
        let (start, received) = match command {
            Command::WriteFirst(first) => {
                return first.open_conversation(id, reference, origin, rules, now);
            }
            Command::StartLinked(linked) => {
                return linked.open_conversation(id, reference, origin, rules, now);
            }
            Command::Start(start) => (&**start, None),
            Command::ReceiveMessage(received) => {
                (received.start.as_ref().ok_or(CommandError::NotFound)?, Some(&**received))
            }
            Command::Import(history) => return history.to_conversation(id, reference, origin, now),
            _ => return Err(CommandError::NotFound),
        };

        let (mut by, mut event_bodies) = events_for_start(origin, start, reference, now)?;
        if let Some(received) = received {
            event_bodies.splice(1..1, received.events_for_opening()?);
            if by.name.is_empty() && !is_messenger(&received.origin.channel) {
                by.name = cut_to_bytes(&received.origin.sender, MAX_NAME_CHARS).into();
            }
        }

        let mut event_bodies = event_bodies.into_iter().peekable();
        let started = event_bodies.next().ok_or(CommandError::NotFound)?;
        let (mut state, mut events) = Self::begin_journal(id, &by, started, now)?;
        let sign_in = event_bodies.next_if(|body| matches!(body, EventBody::CustomerIdentified(_)));
        events.extend(sign_in.map(|body| state.create_and_apply_event(by.clone(), body, now)));
        if let Some(accepted) = &start.invitation {
            events
                .extend(RuleReaction::new(&mut state, rules, now).greet_with_invitation(accepted));
        }
        for body in event_bodies {
            // The visitor is never the author of an event that the visitor may not see.
            let is_public = body.audience() == Audience::Public;
            let author = if is_public { by.clone() } else { Participant::system_participant() };
            events.push(state.create_and_apply_event(author, body, now));
        }

        state.queue = start.queue.clone();
        state.update_company(command, &mut events, now);
        state.begin_request(QueuedReason::Started, &mut events, rules, now);
        Ok((state, AppliedCommand { events, outcome: CommandOutcome::Done }))
    }

    /// The state after `Started`, and a list with that event.
    pub(super) fn begin_journal(
        conversation: ConversationId,
        visitor: &Participant,
        body: EventBody,
        at: Timestamp,
    ) -> Result<(Self, Vec<Event>), CommandError> {
        let seq = Seq::ZERO.next();
        let by = visitor.clone();
        let first = Event { conversation, seq, previous_public_seq: Seq::ZERO, at, by, body };
        let state = Self::from_started_event(&first).ok_or(CommandError::NotFound)?;
        Ok((state, vec![first]))
    }

    /// `apply_with_rules` for a site without rules.
    pub fn apply_command(
        &mut self,
        origin: &Origin,
        command: &Command,
        now: Timestamp,
    ) -> Result<AppliedCommand, CommandError> {
        self.apply_with_rules(origin, command, None, now)
    }

    /// Checks a command and applies the resulting events. After an `Err`, nothing has changed.
    pub fn apply_with_rules(
        &mut self,
        origin: &Origin,
        command: &Command,
        rules: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Result<AppliedCommand, CommandError> {
        if let Command::Import(history) = command {
            if let Origin::Client(principal) = origin {
                self.authorize_command(principal, command)?;
            }
            return self.append_history(history, now);
        }

        let rules = rules
            .filter(|_| !self.is_side_conversation() && !self.is_upkeep_of_import(origin, command));
        if self.ticket.next_reply_at.is_none() && !matches!(command, Command::ScheduleReply { .. })
        {
            return self.apply_single_command(origin, command, rules, now);
        }

        let mut changed = self.clone();
        let applied = changed.apply_with_scheduled_replies(origin, command, rules, now)?;
        *self = changed;
        Ok(applied)
    }

    pub(super) fn apply_single_command(
        &mut self,
        origin: &Origin,
        command: &Command,
        rules: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Result<AppliedCommand, CommandError> {
        let decision = self.decide_command(origin, command, rules, now)?;
        let clocks = self.target_clocks(rules);
        let was_before_question = self.request.is_before_first_question();
        let was_with_automation = self.request.is_with_automation();
        let mut events: Vec<Event> = decision
            .event_bodies
            .into_iter()
            .map(|body| self.create_and_apply_event(decision.by.clone(), body, now))
            .collect();
        let message = events.iter().find(|event| event.body.client_msg_id().is_some());
        let sent = message.map(|e| CommandOutcome::Sent { seq: e.seq, at: e.at, duplicate: false });
        let outcome = decision.outcome.or(sent).unwrap_or(CommandOutcome::Done);
        if let Command::MarkRead { seq } = command {
            self.advance_read_cursor(&decision.by, *seq);
        }
        self.update_company(command, &mut events, now);

        if events.iter().any(|e| matches!(e.body, EventBody::Reopened { continues: false })) {
            self.begin_request(QueuedReason::Reopened, &mut events, rules, now);
            return Ok(AppliedCommand { events, outcome });
        }
        if was_before_question && self.request.has_open_question() {
            self.route_first_question(&mut events, rules, now);
        }
        RuleReaction::new(self, rules, now).react_to_command(command, &mut events);

        let is_handed_over = was_with_automation && !self.request.is_with_automation();
        let has_returned = decision.by.id == self.visitor.id
            && events.first().is_some_and(|first| matches!(first.body, EventBody::Reopened { .. }));
        if is_handed_over || has_returned {
            self.leave_closed_queue(&mut events, rules, now);
        }
        if is_handed_over || self.find_customer_message(&events).is_some() {
            self.tell_if_closed(&mut events, rules, now);
        }
        if let Some(clocks) = clocks {
            let before = (!self.has_first_touch_in(&events)).then_some(&clocks);
            events.extend(self.update_due_times(before, rules, now));
        }
        // A timer whose rule was deleted must end too.
        if !events.is_empty() || matches!(command, Command::CheckTimers) {
            events.extend(self.update_scheduled_alarm(rules, now));
        }
        Ok(AppliedCommand { events, outcome })
    }

    pub(super) fn create_and_apply_event(
        &mut self,
        mut by: Participant,
        mut body: EventBody,
        now: Timestamp,
    ) -> Event {
        if by.id == self.visitor.id {
            let verdict = self.read_intent(&body);
            match &mut body {
                EventBody::Message { intent, .. } => *intent = verdict,
                // A new request leaves its assignee, which is not the customer's choice.
                EventBody::AssigneeChanged { .. } => by = Participant::system_participant(),
                _ => {}
            }
        }
        if let EventBody::Message { delivery: delivery @ None, .. } = &mut body
            && by.id != self.visitor.id
        {
            *delivery = self.delivery_for_answer();
        }
        if let EventBody::RuleFired(fired) = &mut body
            && by.agent_id().is_none()
            && self.may_be_with_robot()
        {
            fired.email_template = None;
            fired
                .actions
                .retain(|a| !matches!(a, RuleActionKind::Email | RuleActionKind::Transcript));
        }
        self.apply_next_event(by, body, now)
    }

    /// Takes the body as it is, so a reply gets no delivery.
    pub(super) fn apply_next_event(
        &mut self,
        by: Participant,
        body: EventBody,
        now: Timestamp,
    ) -> Event {
        let event = Event {
            conversation: self.id,
            seq: self.head_seq.next(),
            previous_public_seq: self.public_head_seq,
            at: self.next_event_time(now),
            by,
            body,
        };
        self.apply_event(&event);
        event
    }
}
