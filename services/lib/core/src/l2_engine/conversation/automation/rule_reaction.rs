//! Carries out the actions of rules, macros and answers, in the same append as their cause.
//!
//! Only the events of the command itself are causes, and those of a macro, which a person runs. The
//! events of all other actions never are, so rules cannot form a loop.

use super::assistant_texts::HANDING_OVER;
use super::delayed_rules::find_delayed_rule;
use super::questions::QuestionPart;
use super::rule_actions::ActionSource;
use super::rule_state::FiredRule;
use crate::conversation::command::{AcceptedInvitation, Command, CommandError};
use crate::conversation::event::{Event, EventBody};
use crate::conversation::request::Closer;
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::ids::{ClientMsgId, Seq};
use crate::localized_text::LocalizedText;
use crate::messages::escape_markdown;
use crate::principal::Participant;
use crate::rules::{
    ANYTHING_ELSE, GivenAnswer, PERSON_CHOICE, PriorityChange, Question, QuestionKind,
    ResolvingSide, Rule, RuleAction, RuleActionKind, RuleCause, RuleEngine, RuleTrigger,
    built_in_text, fill_in_name,
};
use crate::time::Timestamp;
use std::sync::Arc;

/// The id of a rule's message is this and the position of its event, so no other message has it.
const RULE_MESSAGE_PREFIX: &str = "rule-";

/// The reaction to one command.
pub(in crate::l2_engine::conversation) struct RuleReaction<'a> {
    pub(in crate::l2_engine::conversation) conversation: &'a mut Conversation,
    pub(in crate::l2_engine::conversation) engine: Option<&'a RuleEngine>,
    pub(in crate::l2_engine::conversation) now: Timestamp,
    pub(in crate::l2_engine::conversation) events: Vec<Event>,
}

pub(in crate::l2_engine::conversation) fn is_rule_message_id(id: &ClientMsgId, seq: Seq) -> bool {
    let rest = id.as_str().strip_prefix(RULE_MESSAGE_PREFIX);
    rest.and_then(|rest| rest.split(':').next())
        .is_some_and(|number| number.parse() == Ok(seq.get()))
}

pub(in crate::l2_engine::conversation) fn find_macro<'r>(
    engine: Option<&'r RuleEngine>,
    name: &str,
) -> Option<&'r Rule> {
    engine?.site_rules().macros().find(|rule| &*rule.name == name)
}

pub(in crate::l2_engine::conversation) fn events_for_macro(
    engine: Option<&RuleEngine>,
    client_msg_id: &ClientMsgId,
    name: &str,
) -> Result<Vec<EventBody>, CommandError> {
    let rule = find_macro(engine, name);
    let rule = rule.ok_or(CommandError::InvalidState("the site has no such macro"))?;
    let client_msg_id = Some(client_msg_id.clone());
    Ok(vec![FiredRule { client_msg_id, ..FiredRule::from_rule(rule) }.into_event()])
}

impl<'a> RuleReaction<'a> {
    pub(in crate::l2_engine::conversation) fn new(
        conversation: &'a mut Conversation,
        engine: Option<&'a RuleEngine>,
        now: Timestamp,
    ) -> Self {
        Self { conversation, engine, now, events: Vec::new() }
    }

    /// Repeats the invitation as the first line of the conversation.
    pub(in crate::l2_engine::conversation) fn greet_with_invitation(
        mut self,
        accepted: &AcceptedInvitation,
    ) -> Vec<Event> {
        let rule = self.engine.and_then(|engine| engine.site_rules().find_rule(&accepted.rule));
        let texts = rule.and_then(|rule| rule.invitation()?.variant_text(&accepted.variant));
        if let (Some(rule), Some(texts)) = (rule, texts) {
            let source = ActionSource::Rule(rule.trigger);
            let fired = FiredRule {
                actions: vec![RuleActionKind::Invite],
                variant: Some(accepted.variant.clone()),
                ..FiredRule::from_rule(rule)
            };
            self.append_event(source, fired.into_event());
            self.run_actions(source, &[RuleAction::Message(texts.clone())]);
        }
        self.events
    }

    pub(in crate::l2_engine::conversation) fn react_to_start(
        mut self,
        first_message: Option<&str>,
        message: Option<&Event>,
    ) -> Vec<Event> {
        let started = RuleCause::Started { first_message: first_message.unwrap_or_default() };
        let mut rules = self.select_rules(started);
        if let Some(text) = first_message {
            rules.extend(self.select_rules(RuleCause::Message(text)));
        }
        self.fire_rules(&rules);
        self.pass_start_to_assistant(message);
        self.events
    }

    /// Adds the reaction to `events`, which the command has caused and which are applied already.
    pub(in crate::l2_engine::conversation) fn react_to_command(
        mut self,
        command: &Command,
        events: &mut Vec<Event>,
    ) {
        if matches!(command, Command::CheckTimers) {
            self.end_overdue_automation();
            events.append(&mut self.events);
        }

        if matches!(command, Command::FireResolveRules) {
            events.extend(self.fire_held_resolve_rules());
            return;
        }

        let Some(first_event) = events.first() else { return };
        if self.react_for_action(command, first_event).is_break() {
            return events.append(&mut self.events);
        }
        if let Command::RunMacro { name, .. } = command
            && let Some(rule) = find_macro(self.engine, name)
        {
            self.run_actions(ActionSource::Macro(&first_event.by), &rule.actions);
            events.append(&mut self.events);
        }
        if let Command::FireDelayedRule { name, .. } = command
            && let Some(rule) = find_delayed_rule(self.engine, name)
        {
            rule.actions.iter().for_each(|action| self.run_action_of_rule(rule, action));
        }

        // All rules are selected before any action, so that none depends on what another does.
        let causes =
            events.iter().filter(|e| !e.body.is_old_email()).filter_map(RuleCause::from_event);
        let mut rules: Vec<&Rule> = causes.flat_map(|cause| self.select_rules(cause)).collect();
        // A macro has no Undo.
        if matches!(command, Command::Resolve { .. })
            && self.conversation.resolve_rules_due_at().is_some()
        {
            rules.retain(|rule| rule.trigger != RuleTrigger::Resolved);
        }

        let main_cause = match command {
            // A wish in a survey's comment reopens the conversation first, and the survey goes on.
            Command::Answer { .. } => events.iter().find_map(RuleCause::from_event),
            _ => events.first().and_then(RuleCause::from_event),
        };
        match main_cause {
            Some(RuleCause::Answered(_)) if self.conversation.is_with_assistant() => {
                self.pass_message_to_assistant(&events[0], &[])
            }
            Some(RuleCause::Answered(answer)) => self.react_to_answer(answer, &rules),
            Some(RuleCause::Message(_)) => {
                self.pass_message_to_assistant(&events[0], &rules);
                self.fire_rules(&rules);
            }
            _ => self.fire_rules(&rules),
        }
        self.react_for_assistant(command, events);
        self.withdraw_outdated_action(events);
        if let Some(woken) = self.conversation.event_for_question_in_snooze() {
            self.append_event(ActionSource::Answer, woken);
        }
        events.append(&mut self.events);
    }

    fn fire_held_resolve_rules(mut self) -> Vec<Event> {
        if self.conversation.are_resolve_rules_due(self.now) {
            let rules = self.select_rules(RuleCause::Resolved(ResolvingSide::Agent));
            self.fire_rules(&rules);
        }
        self.events
    }

    fn react_to_answer(&mut self, answer: &GivenAnswer, rules: &[&Rule]) {
        if answer.choice() == Some(PERSON_CHOICE) {
            self.leave_quick_replies();
            // Only the widget shows a place in the queue.
            if self.conversation.is_in_messenger() {
                let text = built_in_text(&HANDING_OVER, &self.conversation.language);
                let notice = self.conversation.event_for_rule_message(text, None);
                self.append_event(ActionSource::Answer, notice);
            }
        }

        let question = self.engine.and_then(|e| e.site_rules().find_question(&answer.question));
        let actions = question.map_or(&[][..], |q| q.actions_for_answer(&answer.input.value));
        self.record_courier_actions(answer.question.as_str(), actions);
        self.run_answer_actions(actions);
        self.fire_rules(rules);
        if !self.conversation.is_in_quick_replies() || self.conversation.open_question().is_some() {
            return;
        }

        let gave_text = actions.iter().any(|action| matches!(action, RuleAction::Message(_)));
        match question.filter(|question| question.kind == QuestionKind::Choice && gave_text) {
            Some(question) => {
                let prompt = built_in_text(&ANYTHING_ELSE, &self.conversation.language);
                let ask = self.conversation.event_for_question(question, prompt, true);
                self.append_event(ActionSource::Answer, ask);
            }
            None => self.leave_quick_replies(),
        }
    }

    /// The courier reads only `RuleFired`, so an answer appends one when it needs it.
    /// A discard needs one too, because it must name its origin.
    fn record_courier_actions(&mut self, name: &str, all: &[RuleAction]) {
        let actions: Vec<_> = all
            .iter()
            .filter(|a| a.is_for_courier() || **a == RuleAction::Discard)
            .cloned()
            .collect();
        if !actions.is_empty() {
            let trigger = RuleTrigger::Answered;
            let fired = FiredRule::new(name.into(), trigger, &actions);
            self.append_event(ActionSource::Rule(trigger), fired.into_event());
        }
    }

    /// Leaving the quick replies ends an open question with choices, so the move precedes the ask.
    fn run_answer_actions(&mut self, actions: &[RuleAction]) {
        let position_of =
            |kind: RuleActionKind| actions.iter().position(|action| action.action_kind() == kind);
        if position_of(RuleActionKind::Snooze).is_some() {
            self.leave_quick_replies();
        }
        let mut ordered = actions.to_vec();
        if let Some(ask_at) = position_of(RuleActionKind::Ask)
            && let Some(move_at) = position_of(RuleActionKind::MoveToQueue)
            && ask_at < move_at
            && self.conversation.is_in_quick_replies()
        {
            ordered[ask_at..=move_at].rotate_right(1);
        }
        self.run_actions(ActionSource::Answer, &ordered);
    }

    pub(in crate::l2_engine::conversation) fn leave_quick_replies(&mut self) {
        if self.conversation.is_in_quick_replies() {
            let queued = self.conversation.event_for_joining_queue();
            self.append_event(ActionSource::Answer, queued);
        }
    }

    fn select_rules(&self, cause: RuleCause<'_>) -> Vec<&'a Rule> {
        match self.engine {
            Some(engine) => engine.select_rules(cause, || self.conversation.rule_facts(), self.now),
            None => Vec::new(),
        }
    }

    /// A rule whose actions would change nothing leaves no trace.
    fn fire_rules(&mut self, rules: &[&Rule]) {
        for rule in rules {
            let source = ActionSource::Rule(rule.trigger);
            let mut actions = rule.actions.iter().collect::<Vec<_>>();
            actions.retain(|action| !self.is_needless_menu(rule, action));
            let has_effect = |action: &RuleAction| match action {
                RuleAction::Notify => !self.conversation.is_resolved(),
                action if action.is_for_courier() => !self.has_resolved(),
                action => !self.events_for_action(source, action).is_empty(),
            };

            if !self.conversation.has_fired_late_rule(&rule.name)
                && !self.would_resolve_question(rule)
                && actions.iter().copied().any(has_effect)
            {
                self.append_event(source, FiredRule::from_rule(rule).into_event());
                actions.into_iter().for_each(|action| self.run_action_of_rule(rule, action));
            }
        }
    }

    /// Such a rule does not fire at all, because its message would announce an end that never comes.
    fn would_resolve_question(&self, rule: &Rule) -> bool {
        rule.actions.contains(&RuleAction::Resolve) && self.conversation.request.has_open_question()
    }

    /// An email has no buttons. A visitor who starts with a question needs none, unless the rule is
    /// about its words.
    fn is_needless_menu(&self, rule: &Rule, action: &RuleAction) -> bool {
        let conversation = &*self.conversation;
        let is_needless = match rule.trigger {
            // Nobody can start in a messenger without writing.
            RuleTrigger::Started if conversation.is_in_messenger() => {
                conversation.request.has_open_question() && rule.conditions.visit.text.is_empty()
            }
            _ if conversation.is_in_messenger() => false,
            RuleTrigger::Started if !conversation.phase.is_live() => true,
            RuleTrigger::Started => {
                conversation.request.unanswered_since().is_some()
                    && rule.conditions.visit.text.is_empty()
            }
            RuleTrigger::Message => conversation.delivery_for_answer().is_some(),
            _ => false,
        };
        let asked =
            action.asked_question().and_then(|q| self.engine?.site_rules().find_question(q));
        is_needless && asked.is_some_and(|question| question.kind == QuestionKind::Choice)
    }

    fn run_action_of_rule(&mut self, rule: &Rule, action: &RuleAction) {
        match action {
            RuleAction::Message(text) if !rule.variants.is_empty() => self.send_variant(rule, text),
            _ => self.run_actions(ActionSource::Rule(rule.trigger), [action]),
        }
    }

    /// The message's id tells the widget for which group it must count goals.
    fn send_variant(&mut self, rule: &Rule, message: &LocalizedText) {
        let source = ActionSource::Rule(rule.trigger);
        let (variant, text) = rule.choose_wording(message, self.conversation.id);
        for mut body in self.events_for_action(source, &RuleAction::Message(text.clone())) {
            if let EventBody::Message { client_msg_id, .. } = &mut body {
                let id = format!("{}:{}:{variant}", client_msg_id.as_str(), rule.public_code());
                *client_msg_id = id.parse().expect("it has at most 40 bytes");
            }
            self.append_event(source, body);
            self.run_actions(source, &[RuleAction::Tag(rule.variant_tag(variant).into())]);
        }
    }

    fn run_actions<'r>(
        &mut self,
        source: ActionSource<'_>,
        actions: impl IntoIterator<Item = &'r RuleAction>,
    ) {
        for action in actions {
            for body in self.events_for_action(source, action) {
                self.append_event(source, body);
            }
        }
    }

    fn append_event(&mut self, source: ActionSource<'_>, body: EventBody) {
        let author = match source {
            ActionSource::Macro(agent) => agent.clone(),
            _ => Participant::system_participant(),
        };
        self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
    }

    /// Whether an earlier action has ended the conversation.
    fn has_resolved(&self) -> bool {
        self.events.iter().any(|event| matches!(event.body, EventBody::Resolved { .. }))
    }

    /// Whether an earlier action has asked a question. A second one would replace it unseen.
    fn has_asked(&self) -> bool {
        let first = self.events.first();
        let open_question = self.conversation.open_question();
        first.zip(open_question).is_some_and(|(first, (ask_seq, _))| ask_seq >= first.seq)
    }

    fn events_for_action(&self, source: ActionSource<'_>, action: &RuleAction) -> Vec<EventBody> {
        let conversation = &*self.conversation;
        if self.has_resolved() {
            return vec![];
        }
        let is_automatic = !matches!(source, ActionSource::Macro(_));
        if is_automatic && conversation.must_not_write_automatically(action) {
            return vec![];
        }

        let event = match action {
            // The event that names the rule has this effect.
            RuleAction::Notify
            | RuleAction::Invite(_)
            | RuleAction::Email(_)
            | RuleAction::Transcript
            | RuleAction::Webhook(_) => None,
            RuleAction::Message(texts) => {
                let text = texts.text_for_language(&conversation.language);
                let text = fill_in_name(&text, &escape_markdown(&conversation.visitor.name));
                Some(conversation.event_for_rule_message(text, None))
            }
            RuleAction::Ask(name) => {
                let question = self.engine.and_then(|e| e.site_rules().find_question(name));
                question
                    .filter(|_| !self.has_asked())
                    .filter(|q| !self.is_answer_known(q, source))
                    .map(|q| conversation.event_for_ask(q, source))
            }
            RuleAction::Tag(tag) => conversation.event_for_added_tag(tag),
            RuleAction::Priority(PriorityChange::AddMinutes(minutes)) => {
                conversation.event_for_raised_priority(*minutes, source)
            }
            RuleAction::Priority(PriorityChange::Named(name)) => {
                let named =
                    self.engine.and_then(|e| e.ticket_policy().settings.find_priority(name));
                let named = named.filter(|_| !conversation.is_resolved());
                named.and_then(|named| conversation.events_for_priority(named.minutes).ok()?.pop())
            }
            RuleAction::MoveToQueue(queue) => return conversation.events_for_move(queue, source),
            RuleAction::Snooze(time) => {
                return conversation.events_for_snooze_action(*time, source, self.now);
            }
            RuleAction::Resolve => {
                return conversation.events_for_close(match source {
                    ActionSource::Macro(_) => Closer::Staff,
                    ActionSource::Answer if !conversation.request.has_open_question() => {
                        Closer::Confirmation
                    }
                    _ => Closer::Rule,
                });
            }
            RuleAction::Discard => return conversation.events_for_close(Closer::Discard),
        };
        event.into_iter().collect()
    }
}

impl Conversation {
    pub(in crate::l2_engine::conversation) fn next_rule_message_id(&self) -> ClientMsgId {
        let id = format!("{RULE_MESSAGE_PREFIX}{}", self.head_seq.next());
        id.parse().expect("a word and a number are a valid id")
    }

    pub(in crate::l2_engine::conversation) fn event_for_rule_message(
        &self,
        text: Arc<str>,
        part: Option<QuestionPart>,
    ) -> EventBody {
        EventBody::text_message(self.next_rule_message_id(), text, part)
    }

    fn event_for_ask(&self, question: &Question, source: ActionSource<'_>) -> EventBody {
        // An earlier rule may have snoozed the conversation. Then there is no queue to hold it
        // from.
        let begins_quick_replies = matches!(source, ActionSource::Rule(RuleTrigger::Started))
            && self.phase == ConversationPhase::Waiting
            && self.request.unanswered_since().is_none()
            && question.kind == QuestionKind::Choice;
        let prompt = question.text.text_for_language(&self.language);
        let prompt = fill_in_name(&prompt, &escape_markdown(&self.visitor.name));
        self.event_for_question(
            question,
            prompt,
            begins_quick_replies || self.is_in_quick_replies(),
        )
    }

    fn event_for_question(
        &self,
        question: &Question,
        prompt: Arc<str>,
        before_queue: bool,
    ) -> EventBody {
        let ask = self.localize_question(question, prompt, before_queue);
        self.event_for_rule_message(ask.plain_text(), Some(QuestionPart::Ask(ask)))
    }
}
