//! The reaction to one command, and the steps that rules, the assistant and its actions share: a
//! message in the assistant's name, a question with buttons, and the hand-over to the team.

use crate::automation::assistant_texts;
use crate::automation::questions::{AskedQuestion, OfferedChoice, QuestionPart};
use crate::automation::rules::{
    AssistantSettings, BuiltInText, PERSON_CHOICE, QuestionKind, RuleEngine, RuleTrigger,
    TALK_TO_A_PERSON, built_in_text,
};
use crate::chat::event::{Event, EventBody};
use crate::chat::state::Conversation;
use crate::chat::values::{WakeReason, WakesOn};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;
use std::sync::Arc;

pub(crate) const HELPED_CHOICE: &str = "helped";

/// The reaction to one command.
pub(crate) struct RuleReaction<'a> {
    pub(crate) conversation: &'a mut Conversation,
    pub(crate) engine: Option<&'a RuleEngine>,
    pub(crate) now: Timestamp,
    pub(crate) events: Vec<Event>,
}

impl<'a> RuleReaction<'a> {
    pub(crate) fn new(
        conversation: &'a mut Conversation,
        engine: Option<&'a RuleEngine>,
        now: Timestamp,
    ) -> Self {
        Self { conversation, engine, now, events: Vec::new() }
    }

    pub(crate) fn append_event(&mut self, source: ActionSource<'_>, body: EventBody) {
        let author = match source {
            ActionSource::Macro(agent) => agent.clone(),
            _ => Participant::system_participant(),
        };
        self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
    }

    pub(crate) fn append_as_system(&mut self, bodies: impl IntoIterator<Item = EventBody>) {
        for body in bodies {
            let author = Participant::system_participant();
            self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
        }
    }

    pub(crate) fn record_step(&mut self, step: EventBody) {
        self.append_as_system([step]);
    }

    pub(crate) fn leave_quick_replies(&mut self) {
        if self.conversation.lifecycle.is_in_quick_replies() {
            let queued = self.conversation.lifecycle.event_for_joining_queue();
            self.append_event(ActionSource::Answer, queued);
        }
    }

    /// A chat joins its queue as a new arrival, so the opening hours and limits of the queue hold.
    pub(crate) fn hand_over_to_team(&mut self, tells_customer: bool) {
        if !self.conversation.is_with_assistant() {
            return;
        }
        if tells_customer {
            self.write_as_assistant(self.built_in(&assistant_texts::HANDING_OVER), None);
        }

        let conversation = &*self.conversation;
        let is_waiting_for_customer =
            conversation.phase().snooze().is_some_and(|snooze| snooze.wakes_on == WakesOn::Reply);
        let arrival = if conversation.lifecycle.is_in_quick_replies() {
            Some(conversation.lifecycle.event_for_joining_queue())
        } else {
            conversation
                .lifecycle
                .event_for_waking(WakeReason::Time)
                .filter(|_| is_waiting_for_customer)
        };
        self.record_step(EventBody::AssistantHandedOver);
        self.append_as_system(arrival);
    }

    pub(crate) fn wait_in_messenger(&mut self) {
        if !self.conversation.phase().is_live() {
            self.append_as_system([self.conversation.lifecycle.event_for_assistant_wait(self.now)]);
        }
    }

    pub(crate) fn ask_if_solved(&mut self) {
        let helped = self.built_in_choice(HELPED_CHOICE, &assistant_texts::IT_HELPED);
        self.ask_as_assistant(self.built_in(&assistant_texts::DID_IT_HELP), vec![helped]);
    }

    pub(crate) fn ask_as_assistant(&mut self, prompt: Arc<str>, mut choices: Vec<OfferedChoice>) {
        choices.push(self.built_in_choice(PERSON_CHOICE, &TALK_TO_A_PERSON));
        let ask = AskedQuestion {
            question: "assistant".parse().expect("the constant is a valid name"),
            kind: QuestionKind::Choice,
            prompt,
            choices,
            before_queue: self.conversation.phase().is_live(),
        };
        self.write_as_assistant(ask.plain_text(), Some(QuestionPart::Ask(ask)));
    }

    pub(crate) fn write_as_assistant(&mut self, text: Arc<str>, part: Option<QuestionPart>) {
        let name = self.assistant_settings().and_then(|settings| settings.name.as_deref());
        let name = name.map_or_else(|| self.built_in(&assistant_texts::NAME), Arc::from);
        let body = self.conversation.head.event_for_rule_message(text, part);
        let author = Participant::assistant_participant(name);
        self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
    }

    pub(crate) fn assistant_settings(&self) -> Option<&AssistantSettings> {
        Some(&self.engine?.site_rules().assistant)
    }

    pub(crate) fn built_in(&self, text: &BuiltInText) -> Arc<str> {
        built_in_text(text, self.conversation.start.language())
    }

    pub(crate) fn built_in_choice(&self, value: &str, label: &BuiltInText) -> OfferedChoice {
        OfferedChoice { value: value.into(), label: self.built_in(label) }
    }
}

/// The origin of an action.
#[derive(Clone, Copy)]
pub(crate) enum ActionSource<'a> {
    Rule(RuleTrigger),
    /// The choice or question that the visitor has answered.
    Answer,
    /// The agent who runs the macro is the author of its events.
    Macro(&'a Participant),
}

impl<'a> ActionSource<'a> {
    pub(crate) fn agent_name(self) -> Option<&'a str> {
        match self {
            Self::Macro(agent) => Some(&*agent.name),
            Self::Rule(_) | Self::Answer => None,
        }
    }
}
