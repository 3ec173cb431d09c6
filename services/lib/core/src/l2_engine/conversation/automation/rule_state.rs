//! The part of a conversation's state that rules and questions add: the open question, the mark
//! on the board and the facts for delayed rules. It is computed from the events.

use super::questions::{AskedQuestion, QuestionPart};
use super::rule_reaction::is_rule_message_id;
use crate::addresses::CustomerAddress;
use crate::conversation::ASSISTANT_ASKED;
use crate::conversation::email_facts::sender_attributes;
use crate::conversation::event::{Event, EventBody, QueuedReason};
use crate::conversation::state::Conversation;
use crate::ids::{ClientMsgId, QuestionId, Seq};
use crate::rules::{
    AGREEING_CHOICE, GivenAnswer, QuestionKind, ResolvingSide, Rule, RuleAction, RuleActionKind,
    RuleCause, RuleFacts, RuleTrigger,
};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

/// A rule has fired. The events of its actions follow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FiredRule {
    pub rule: Arc<str>,
    pub trigger: RuleTrigger,
    pub actions: Vec<RuleActionKind>,
    /// Set for an invitation.
    pub variant: Option<Arc<str>>,
    /// Set for a macro, so that a repeated request runs it only once.
    pub client_msg_id: Option<ClientMsgId>,
    /// The argument of the action `email`.
    pub email_template: Option<Arc<str>>,
    /// The argument of the action `webhook`.
    pub webhook: Option<Arc<str>>,
    /// Set for a delayed rule: the end of the conversation that it follows up.
    pub resolved_at: Option<Timestamp>,
}

impl FiredRule {
    pub fn new(rule: Arc<str>, trigger: RuleTrigger, actions: &[RuleAction]) -> Self {
        Self {
            rule,
            trigger,
            actions: actions.iter().map(RuleAction::action_kind).collect(),
            variant: None,
            client_msg_id: None,
            email_template: actions.iter().find_map(|action| match action {
                RuleAction::Email(template) => Some(template.clone()),
                _ => None,
            }),
            webhook: actions.iter().find_map(|action| match action {
                RuleAction::Webhook(name) => Some(name.clone()),
                _ => None,
            }),
            resolved_at: None,
        }
    }

    pub(in crate::l2_engine::conversation) fn from_rule(rule: &Rule) -> Self {
        Self::new(rule.name.clone(), rule.trigger, &rule.actions)
    }

    pub(in crate::l2_engine::conversation) fn into_event(self) -> EventBody {
        EventBody::RuleFired(Box::new(self))
    }

    pub fn sends_transcript(&self) -> bool {
        self.actions.contains(&RuleActionKind::Transcript)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::l2_engine::conversation) struct RuleState {
    open_question: Option<(Seq, AskedQuestion)>,
    /// Each fires once in a wait. Otherwise two rules could pass a conversation back and forth.
    fired_late_rules: Vec<Arc<str>>,
    /// Set while the conversation is resolved, if a person has ended it.
    pub(in crate::l2_engine::conversation) resolved_by: Option<ResolvingSide>,
    /// The rules on resolve have not fired yet, because of a possible Undo.
    #[serde(default)]
    pub(in crate::l2_engine::conversation) holds_resolve_rules: bool,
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

/// A macro counts as written when it fires. Otherwise its messages would undo its own `notify`.
fn removes_flag(event: &Event) -> bool {
    match &event.body {
        EventBody::Message { client_msg_id, .. } => !is_rule_message_id(client_msg_id, event.seq),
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

impl Conversation {
    pub(in crate::l2_engine::conversation) fn open_question(
        &self,
    ) -> Option<(Seq, &AskedQuestion)> {
        let (seq, ask) = self.rule_state.as_ref()?.open_question.as_ref()?;
        Some((*seq, ask))
    }

    pub(in crate::l2_engine::conversation) fn close_open_question(&mut self) {
        self.rule_state.iter_mut().for_each(|state| state.open_question = None);
    }

    pub(in crate::l2_engine::conversation) fn has_fired_late_rule(&self, name: &Arc<str>) -> bool {
        self.rule_state.as_ref().is_some_and(|state| state.fired_late_rules.contains(name))
    }

    pub(in crate::l2_engine::conversation) fn has_fired_delayed_rule(
        &self,
        name: &Arc<str>,
    ) -> bool {
        self.rule_state.as_ref().is_some_and(|state| state.fired_delayed_rules.contains(name))
    }

    pub fn is_flagged_by_rule(&self) -> bool {
        self.alarm_tracker.flagged_by_rule.is_some()
    }

    pub(crate) fn rule_facts(&self) -> RuleFacts<'_> {
        let mut attributes = Cow::Borrowed(&self.attributes);
        if let Some(customer) = self.correspondents.customer() {
            attributes.to_mut().extend(customer.attributes_for_rules());
        }
        if let Some(company) = self.labels.company() {
            attributes.to_mut().extend(company.attributes_for_rules());
        }
        let sender = self.correspondents.opening_email().and_then(CustomerAddress::verified);
        if let Some(of_sender) = sender.and_then(sender_attributes) {
            attributes.to_mut().extend(of_sender);
        }

        RuleFacts {
            page: &self.entry_point.page,
            language: &self.language,
            channel: self.channel.as_deref().unwrap_or_default(),
            attributes,
            queue: &self.queue,
            tags: self.labels.tags(),
            was_served: self.alarm_tracker.was_served,
            stars: self.labels.rating_score(),
            agreed_questions: self.rule_state.as_ref().map_or(&[][..], |s| &s.agreed_questions),
        }
    }

    pub(in crate::l2_engine::conversation) fn event_for_joining_queue(&self) -> EventBody {
        EventBody::Queued { queue: self.queue.clone(), reason: QueuedReason::QuickReplies }
    }

    /// Must be called after `update_alarm_tracker`.
    pub(in crate::l2_engine::conversation) fn update_rule_state(&mut self, event: &Event) {
        if event.by.agent_id().is_some() && removes_flag(event) {
            self.alarm_tracker.flagged_by_rule = None;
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
                    self.alarm_tracker.flagged_by_rule = Some(fired.rule.clone());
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
            EventBody::Activity(step) if &*step.kind == ASSISTANT_ASKED => {
                self.close_open_question()
            }
            EventBody::Queued { reason: QueuedReason::QuickReplies, .. }
            | EventBody::MovedToInbox { reason: QueuedReason::VisitorLeft, .. }
            | EventBody::Assigned { .. } => {
                if let Some(state) = &mut self.rule_state {
                    state.open_question.take_if(|(_, ask)| ask.kind == QuestionKind::Choice);
                }
            }
            EventBody::Resolved { .. } | EventBody::Reopened { .. } | EventBody::Erased { .. } => {
                let undone = self.rule_state.as_ref().filter(|_| self.is_undo(event));
                let flag = undone.and_then(|state| state.flag_before_resolve.clone());
                self.rule_state = self.rule_state_for_next_phase(event);
                self.alarm_tracker.flagged_by_rule = flag;
            }
            _ => {}
        }
    }

    /// The state after the conversation has ended or opened again. An erasure keeps nothing.
    fn rule_state_for_next_phase(&mut self, event: &Event) -> Option<Box<RuleState>> {
        let is_erasure = matches!(event.body, EventBody::Erased { .. });
        let previous = self.rule_state.take().filter(|_| !is_erasure);
        let RuleState {
            open_question,
            fired_late_rules,
            fired_delayed_rules,
            agreed_questions,
            ..
        } = previous.map(|state| *state).unwrap_or_default();
        let resolved_by = match RuleCause::from_event(event) {
            Some(RuleCause::Resolved(side)) => Some(side),
            _ => None,
        };
        // The buttons of a survey stay in the customer's messenger or email.
        let keeps_survey = matches!(event.body, EventBody::Reopened { continues: true })
            && self.delivery_for_answer().is_some();
        let is_resolve = matches!(event.body, EventBody::Resolved { .. });
        let keeps_wait = is_resolve || self.is_undo(event);

        let next = RuleState {
            fired_late_rules: if keeps_wait { fired_late_rules } else { Vec::new() },
            flag_before_resolve: self.alarm_tracker.flagged_by_rule.clone().filter(|_| is_resolve),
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
}
