//! The state that rules, questions and the assistant's actions add: the open question, the rules that
//! have fired, the flag on the live view, and the pending action.
//!
//! The rules on resolve are held back while an agent can still undo it, because nobody can take an
//! email back. A live chat never waits, because its visitor sees the end at once, and leaves.

use super::delivery::Delivery;
use super::import_mark::ImportState;
use super::lifecycle::Lifecycle;
use super::phase::ConversationPhase;
use super::readers::Readers;
use crate::automation::actions::PendingAction;
use crate::automation::questions::{AskedQuestion, QuestionPart};
use crate::automation::rules::{
    AGREEING_CHOICE, GivenAnswer, QuestionKind, ResolvingSide, RuleActionKind, RuleCause,
    RuleTrigger,
};
use crate::chat::event::{Decision, Event, EventBody};
use crate::chat::values::QueuedReason;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::{QuestionId, Seq};
use frontdesk_core::principal::ParticipantKind;
use frontdesk_core::rejection;
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The workspace offers Undo for 7 s. The rest is for the network.
pub const UNDO_TIME: Millis = Millis::from_secs(10);

/// A proposal that fires no rule leaves no event. After this time it has usually been made, so a
/// later tag or rating must not fulfil a condition.
const USUAL_LATENESS: Millis = Millis::from_secs(60);

/// A survey after a long outage would be out of place.
const MAX_LATENESS: Millis = Millis::from_mins(24 * 60);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AutomationState {
    #[serde(skip_serializing_if = "Option::is_none")]
    rule_state: Option<Box<RuleState>>,
    /// The rule that has flagged the conversation, until the staff writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    flag: Option<Arc<str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    action: Option<Box<PendingAction>>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RuleState {
    open_question: Option<(Seq, AskedQuestion)>,
    /// Each fires once in a wait. Otherwise two rules could pass a conversation back and forth.
    fired_late_rules: Vec<Arc<str>>,
    /// Set while the conversation is resolved, if a person has ended it.
    resolved_by: Option<ResolvingSide>,
    /// The rules on resolve have not fired yet, because of a possible Undo.
    #[serde(default)]
    holds_resolve_rules: bool,
    /// The mark that the resolve has removed. Undo brings it back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    flag_before_resolve: Option<Arc<str>>,
    /// Each fires once in a conversation, even if it ends again.
    fired_delayed_rules: Vec<Arc<str>>,
    /// Questions whose last answer is the choice `yes`.
    agreed_questions: Vec<QuestionId>,
}

impl RuleState {
    fn remember_agreement(&mut self, answer: &GivenAnswer) {
        self.agreed_questions.retain(|question| *question != answer.question);
        if answer.choice() == Some(AGREEING_CHOICE) {
            self.agreed_questions.push(answer.question.clone());
        }
    }
}

impl AutomationState {
    pub(crate) fn flag(&self) -> Option<&Arc<str>> {
        self.flag.as_ref()
    }

    pub(crate) fn pending_action(&self) -> Option<PendingAction> {
        self.action.as_deref().cloned()
    }

    pub(crate) fn open_question(&self) -> Option<(Seq, &AskedQuestion)> {
        let (seq, ask) = self.rule_state.as_ref()?.open_question.as_ref()?;
        Some((*seq, ask))
    }

    pub(crate) fn agreed_questions(&self) -> &[QuestionId] {
        self.rule_state.as_ref().map_or(&[], |state| &state.agreed_questions)
    }

    pub(crate) fn has_fired_late_rule(&self, name: &Arc<str>) -> bool {
        self.rule_state.as_ref().is_some_and(|state| state.fired_late_rules.contains(name))
    }

    pub(crate) fn has_fired_delayed_rule(&self, name: &Arc<str>) -> bool {
        self.rule_state.as_ref().is_some_and(|state| state.fired_delayed_rules.contains(name))
    }

    /// When and by which person the conversation was ended. `None` if it is open or erased, or if a
    /// rule, a bot or a timer has ended it.
    pub(crate) fn end_by_person(
        &self,
        lifecycle: &Lifecycle,
    ) -> Option<(Timestamp, ResolvingSide)> {
        let ConversationPhase::Resolved { at } = *lifecycle.phase() else { return None };
        Some((at, self.rule_state.as_ref()?.resolved_by?))
    }

    pub(crate) fn resolve_rules_due_at(&self, lifecycle: &Lifecycle) -> Option<Timestamp> {
        let is_held = self.rule_state.as_ref()?.holds_resolve_rules;
        self.end_by_person(lifecycle)
            .filter(|_| is_held)
            .map(|(resolved_at, _)| resolved_at + UNDO_TIME)
    }

    pub(crate) fn are_resolve_rules_due(&self, lifecycle: &Lifecycle, now: Timestamp) -> bool {
        self.resolve_rules_due_at(lifecycle)
            .is_some_and(|at| (at..at + MAX_LATENESS).contains(&now))
    }

    /// The error asks a courier with a faster clock to try again. `RuleReaction` adds all events.
    pub(crate) fn events_for_resolve_rules(
        &self,
        lifecycle: &Lifecycle,
        now: Timestamp,
    ) -> Decision {
        match self.resolve_rules_due_at(lifecycle) {
            Some(at) if now < at => Err(CommandError::InvalidState(rejection::RULES_NOT_DUE)),
            _ => Ok(vec![]),
        }
    }

    pub(crate) fn apply_event(
        &mut self,
        import: &ImportState,
        lifecycle: &Lifecycle,
        readers: &Readers,
        delivery: &Delivery,
        event: &Event,
    ) {
        self.update_rule_state(lifecycle, readers, delivery, event);
        self.update_held_resolve_rules(lifecycle, event);
        match &event.body {
            EventBody::ActionAdvanced { action } => self.action.clone_from(action),
            EventBody::ActionEnded(ended) if ended.was_pending() => self.action = None,
            EventBody::Erased { .. } => self.action = None,
            // No delayed rule follows an end in the other system.
            EventBody::Imported(_) if import.is_untouched_import() => self.rule_state = None,
            _ => {}
        }
    }

    pub(crate) fn update_rule_state(
        &mut self,
        lifecycle: &Lifecycle,
        readers: &Readers,
        delivery: &Delivery,
        event: &Event,
    ) {
        if event.by.agent_id().is_some() && removes_flag(event) {
            self.flag = None;
        }
        if let Some(state) = &mut self.rule_state
            && ends_wait(event)
        {
            state.fired_late_rules.clear();
        }

        match &event.body {
            EventBody::Message { question: Some(part), .. } => {
                self.apply_question_part(part, event)
            }
            EventBody::RuleFired(fired) => {
                if fired.actions.contains(&RuleActionKind::Notify) {
                    self.flag = Some(fired.rule.clone());
                }
                if fired.trigger == RuleTrigger::Late {
                    let state = self.rule_state.get_or_insert_default();
                    state.fired_late_rules.push(fired.rule.clone());
                }
                if fired.resolved_at.is_some() {
                    let state = self.rule_state.get_or_insert_default();
                    state.fired_delayed_rules.push(fired.rule.clone());
                }
            }
            EventBody::MessageRemoved { seq, .. } => {
                if let Some(state) = &mut self.rule_state {
                    state.open_question.take_if(|(ask_seq, _)| *ask_seq == *seq);
                }
            }
            EventBody::AssistantAsked => self.close_open_question(),
            EventBody::Queued { reason: QueuedReason::QuickReplies, .. }
            | EventBody::MovedToInbox { reason: QueuedReason::VisitorLeft, .. }
            | EventBody::Assigned { .. } => {
                if let Some(state) = &mut self.rule_state {
                    state.open_question.take_if(|(_, ask)| ask.kind == QuestionKind::Choice);
                }
            }
            EventBody::Resolved { .. } | EventBody::Reopened { .. } | EventBody::Erased { .. } => {
                let undone = self.rule_state.as_ref().filter(|_| lifecycle.is_undo(event));
                let flag = undone.and_then(|state| state.flag_before_resolve.clone());
                self.rule_state =
                    self.rule_state_for_next_phase(lifecycle, readers, delivery, event);
                self.flag = flag;
            }
            _ => {}
        }
    }

    /// The state after the conversation has ended or opened again. An erasure keeps nothing.
    fn rule_state_for_next_phase(
        &mut self,
        lifecycle: &Lifecycle,
        readers: &Readers,
        delivery: &Delivery,
        event: &Event,
    ) -> Option<Box<RuleState>> {
        let is_erasure = matches!(event.body, EventBody::Erased { .. });
        let previous = self.rule_state.take().filter(|_| !is_erasure);
        let RuleState {
            open_question,
            fired_late_rules,
            fired_delayed_rules,
            agreed_questions,
            ..
        } = previous.map(|state| *state).unwrap_or_default();
        let resolved_by = match find_rule_cause(event) {
            Some(RuleCause::Resolved(side)) => Some(side),
            _ => None,
        };
        // The buttons of a survey stay in the customer's messenger or email.
        let keeps_survey = matches!(event.body, EventBody::Reopened { continues: true })
            && delivery.delivery_for_answer(readers).is_some();
        let is_resolve = matches!(event.body, EventBody::Resolved { .. });
        let keeps_wait = is_resolve || lifecycle.is_undo(event);

        let next = RuleState {
            fired_late_rules: if keeps_wait { fired_late_rules } else { Vec::new() },
            flag_before_resolve: self.flag.clone().filter(|_| is_resolve),
            open_question: open_question.filter(|(_, ask)| keeps_survey && ask.kind.is_survey()),
            resolved_by,
            fired_delayed_rules,
            agreed_questions,
            ..RuleState::default()
        };
        (next != RuleState::default()).then(|| Box::new(next))
    }

    fn apply_question_part(&mut self, part: &QuestionPart, event: &Event) {
        let open_question = match part {
            QuestionPart::Ask(ask) => Some((event.seq, ask.clone())),
            QuestionPart::Answer(answer) => {
                self.rule_state.get_or_insert_default().remember_agreement(answer);
                None
            }
        };
        self.rule_state.get_or_insert_default().open_question = open_question;
    }

    pub(crate) fn close_open_question(&mut self) {
        self.rule_state.iter_mut().for_each(|state| state.open_question = None);
    }

    /// Must be called after `update_rule_state`, and before the event changes the phase.
    pub(crate) fn update_held_resolve_rules(&mut self, lifecycle: &Lifecycle, event: &Event) {
        let is_late =
            self.resolve_rules_due_at(lifecycle).is_some_and(|at| event.at > at + USUAL_LATENESS);
        let Some(state) = &mut self.rule_state else { return };
        state.holds_resolve_rules = match (&event.body, find_rule_cause(event)) {
            (_, Some(RuleCause::Resolved(ResolvingSide::Agent))) => !lifecycle.phase().is_live(),
            (EventBody::RuleFired(fired), _) if fired.trigger == RuleTrigger::Resolved => false,
            _ if is_late && event.by.kind != ParticipantKind::System => false,
            _ => return,
        };
    }
}

/// A macro counts as written when it fires. Otherwise its messages would undo its own `notify`.
fn removes_flag(event: &Event) -> bool {
    match &event.body {
        EventBody::Message { .. } => !event.body.is_automatic_message(),
        EventBody::RuleFired(fired) => fired
            .actions
            .iter()
            .any(|kind| matches!(kind, RuleActionKind::Message | RuleActionKind::Ask)),
        _ => false,
    }
}

fn ends_wait(event: &Event) -> bool {
    match event.body {
        EventBody::Message { .. } => event.by.agent_id().is_some(),
        EventBody::Assigned { .. } => true,
        _ => false,
    }
}

/// `None` for everything that rules and bots do. A start takes several events, so it is no
/// cause here.
pub fn find_rule_cause(event: &Event) -> Option<RuleCause<'_>> {
    use ParticipantKind::{Agent, Supervisor, Visitor};
    match (&event.body, event.by.kind) {
        (EventBody::Message { text, question, intent, .. }, Visitor) => match question.as_deref() {
            Some(QuestionPart::Answer(answer)) => Some(RuleCause::Answered(answer)),
            Some(QuestionPart::Ask(_)) | None => {
                (!intent.is_aside()).then_some(RuleCause::Message(text))
            }
        },
        (EventBody::Resolved { .. }, Visitor) => Some(RuleCause::Resolved(ResolvingSide::Visitor)),
        (EventBody::Resolved { outcome }, Agent | Supervisor) if outcome.is_by_staff() => {
            Some(RuleCause::Resolved(ResolvingSide::Agent))
        }
        (EventBody::Rated { .. }, Visitor) => Some(RuleCause::Rated),
        (EventBody::TargetMissed { target }, _) => Some(RuleCause::Due(*target)),
        (EventBody::AlarmRaised(alarm), _) => {
            Some(RuleCause::Overdue { kind: alarm.kind, after: alarm.after })
        }
        _ => None,
    }
}
