//! The assistant's turns. It holds a chat before its queue as the quick replies do, so it needs no
//! capacity, and their timer calls a person if it stays silent. It gets a conversation only at the
//! beginning, and must never speak after a hand-over.

use super::activity::Activity;
use super::command::Command;
use super::event::{Event, EventBody, ResolvedReason};
use super::questions::{AskedQuestion, OfferedChoice, QuestionPart};
use super::rule_reaction::RuleReaction;
use super::rule_state::QuickReplyHold;
use super::snooze::{WakeReason, WakesOn};
use super::state::{Conversation, ConversationPhase};
use super::{
    ASSISTANT_ASKED, ASSISTANT_CONFIRMED, ASSISTANT_HANDED_OVER, ASSISTANT_REPLIED, AssistantReply,
    CitedArticle, assistant_texts,
};
use crate::ids::Seq;
use crate::principal::{Audience, Participant};
use crate::rules::{
    AssistantSettings, BuiltInText, PERSON_CHOICE, QuestionKind, Rule, RuleActionKind,
    TALK_TO_A_PERSON, built_in_text,
};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Leaves time to ring a person within 20 s.
const REPLY_PATIENCE: Millis = Millis::from_secs(17);
/// An answered mail or messenger chat is resolved after this time without a reply.
const EMAIL_SILENCE: Millis = Millis::from_mins(3 * 24 * 60);
/// A customer who needs more turns needs a person.
const MAX_TURNS: u8 = 6;
const HELPED_CHOICE: &str = "helped";
/// In `MessageOrigin::data`: the first message of this conversation replies to another conversation.
pub const CONTINUES_CONVERSATION: &str = "continues_conversation";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssistantState {
    /// The event that has asked for a reply. `None` while it is the customer's turn.
    pub open_turn: Option<Seq>,
    pub asked_at: Timestamp,
    pub turns: u8,
}

impl Conversation {
    pub(super) fn is_with_assistant(&self) -> bool {
        self.alarm_tracker.assistant.is_some()
    }

    pub(super) fn waits_for_assistant(&self, now: Timestamp) -> bool {
        let state = self.alarm_tracker.assistant.as_ref();
        state
            .is_some_and(|state| state.open_turn.is_some() && now < state.asked_at + REPLY_PATIENCE)
    }

    /// The messages follow in `react_for_assistant`. A repeated or outdated reply changes nothing.
    pub(super) fn events_for_assistant_reply(&self, turn: Seq, now: Timestamp) -> Vec<EventBody> {
        if self.alarm_tracker.assistant.as_ref().and_then(|state| state.open_turn) != Some(turn) {
            return vec![];
        }
        // An agent may already be writing the answer to such a mail.
        let is_late = !self.phase.is_live() && !self.waits_for_assistant(now);
        vec![self.assistant_step(if is_late { ASSISTANT_HANDED_OVER } else { ASSISTANT_REPLIED })]
    }

    /// Public, because the widget shows whose turn it is.
    fn assistant_step(&self, kind: &str) -> EventBody {
        let step =
            Activity::for_staff(self.next_rule_message_id(), kind, &[], &kind.replace('_', " "));
        EventBody::Activity(Box::new(Activity { audience: Audience::Public, ..step }))
    }

    pub(super) fn update_assistant_state(&mut self, event: &Event) {
        let tracker = &mut *self.alarm_tracker;
        let kind = match &event.body {
            EventBody::Activity(activity) => &*activity.kind,
            EventBody::Resolved { .. } => return tracker.assistant = None,
            _ => return,
        };
        match kind {
            ASSISTANT_ASKED => {
                let state = tracker.assistant.get_or_insert_default();
                // A second line does not put off the person.
                if state.open_turn.replace(event.seq).is_none() {
                    state.asked_at = event.at;
                }
                state.turns = state.turns.saturating_add(1);
                let hold = QuickReplyHold::Until(state.asked_at + REPLY_PATIENCE);
                tracker.quick_replies = self.phase.is_live().then_some(hold);
                self.close_open_question();
            }
            ASSISTANT_REPLIED => {
                tracker.assistant.iter_mut().for_each(|state| state.open_turn = None);
                tracker.unanswered_since = None;
            }
            ASSISTANT_HANDED_OVER => {
                // The team's SLA targets leave out the time in which the customer had an answer.
                if tracker.assistant.take().is_some_and(|state| state.open_turn.is_none()) {
                    self.ticket.opened_at = event.at;
                }
                if tracker.answered_at.is_none() {
                    tracker.unanswered_since.get_or_insert(event.at);
                }
            }
            _ => {}
        }
    }
}

/// Whether the staff, a rule or a timer has taken the conversation from the assistant.
fn ends_assistance(event: &Event) -> bool {
    match &event.body {
        EventBody::Message { .. } => event.by.agent_id().is_some(),
        EventBody::Assigned { .. }
        | EventBody::AssigneeChanged { .. }
        | EventBody::GuestJoined { .. }
        | EventBody::Queued { .. }
        | EventBody::MovedToInbox { .. }
        | EventBody::Snoozed { .. } => true,
        _ => false,
    }
}

/// Whether the answer did not arrive, or the customer has replied in a linked conversation.
fn undoes_emailed_answer(activity: &Activity) -> bool {
    activity.linked_conversation().is_some()
        || matches!(activity.value("state"), "failed" | "bounced")
}

/// A rule that decides the next step comes before the assistant.
fn overrules_assistant(rule: &&Rule) -> bool {
    use RuleActionKind::{Ask, MoveToQueue, Notify, Resolve, Snooze};
    let mut kinds = rule.actions.iter().map(|action| action.action_kind());
    kinds.any(|kind| matches!(kind, Ask | MoveToQueue | Notify | Resolve | Snooze))
}

impl RuleReaction<'_> {
    /// Call it after the rules for the start.
    pub(super) fn pass_start_to_assistant(&mut self, events: &[Event]) {
        let conversation = &*self.conversation;
        let is_taken = conversation.open_question().is_some() || conversation.is_flagged_by_rule();
        let mut of_visitor = events.iter().filter(|event| event.by.id == conversation.visitor.id);
        if !is_taken && of_visitor.any(|event| self.suits_assistant(event)) {
            self.record_step(ASSISTANT_ASKED);
        }
    }

    /// A visitor's message that the assistant does not take ends the quick replies.
    pub(super) fn pass_message_to_assistant(&mut self, message: &Event, rules: &[&Rule]) {
        let EventBody::Message { text, question, .. } = &message.body else { return };
        let goes_on = self.conversation.is_with_assistant() && self.conversation.is_in_messenger()
            || self.conversation.has_skipped_menu();
        if !self.conversation.is_in_quick_replies() && !goes_on {
            return self.hand_over_to_team(false);
        }

        let ask = self.conversation.open_question().map(|(_, ask)| ask);
        let is_for_team = rules.iter().any(overrules_assistant)
            || ask.is_some_and(|ask| ask.kind != QuestionKind::Choice);
        let asks_if_helped = self.conversation.is_with_assistant()
            && ask.is_some_and(|ask| ask.choices.iter().any(|one| &*one.value == HELPED_CHOICE));
        let choice = match question.as_deref() {
            Some(QuestionPart::Answer(answer)) => answer.choice(),
            _ if asks_if_helped && assistant_texts::is_one_of(text, assistant_texts::THANKS) => {
                Some(HELPED_CHOICE)
            }
            _ => None,
        };

        if choice == Some(HELPED_CHOICE) {
            self.record_step(ASSISTANT_CONFIRMED);
            self.write_as_assistant(self.built_in(&assistant_texts::GLAD_TO_HELP), None);
            self.append_as_system([EventBody::Resolved { reason: ResolvedReason::ByRule }]);
        } else if choice != Some(PERSON_CHOICE) && !is_for_team && self.suits_assistant(message) {
            self.record_step(ASSISTANT_ASKED);
        } else {
            self.hand_over_to_team(true);
            self.leave_quick_replies();
        }
    }

    /// Call it after all other reactions. `events` are those of the command itself.
    pub(super) fn react_for_assistant(&mut self, command: &Command, events: &[Event]) {
        let is_in_messenger = self.conversation.is_in_messenger();
        // The customer's reply wakes the conversation, which takes it from nobody.
        let is_reply = is_in_messenger && matches!(command, Command::ReceiveMessage(_));
        let events = if is_reply { &[] } else { events };
        match command {
            _ if !self.conversation.is_with_assistant() => {}
            Command::ReplyAsAssistant { reply, .. } if self.conversation.phase.is_live() => {
                self.reply_in_chat(reply)
            }
            Command::ReplyAsAssistant { reply, .. } if is_in_messenger => {
                self.reply_in_chat(reply);
                if self.conversation.is_with_assistant() {
                    self.snooze_until_reply();
                }
            }
            Command::ReplyAsAssistant { reply, .. } => self.reply_by_email(reply),
            Command::RecordActivity(activity) if undoes_emailed_answer(activity) => {
                self.hand_over_to_team(false);
                self.append_as_system(self.conversation.event_for_waking(WakeReason::Time));
            }
            _ if events.iter().chain(&self.events).any(ends_assistance) => {
                self.hand_over_to_team(matches!(command, Command::EndQuickReplies))
            }
            _ => {}
        }
    }

    fn assistant_settings(&self) -> Option<&AssistantSettings> {
        Some(&self.engine?.site_rules().assistant)
    }

    fn suits_assistant(&self, message: &Event) -> bool {
        let Some(settings) = self.assistant_settings().filter(|s| s.enabled) else { return false };
        let EventBody::Message { text, attachments, origin, .. } = &message.body else {
            return false;
        };

        let conversation = &*self.conversation;
        let suits_channel = match (&conversation.phase, origin) {
            (ConversationPhase::Waiting, None) => true,
            (ConversationPhase::Inbox, Some(origin)) => {
                // A messenger's calls, reactions and unknown things begin with a bracket.
                let is_for_team = if conversation.is_in_messenger() {
                    text.starts_with('[')
                } else {
                    settings.chat_only
                };
                !is_for_team
                    && !conversation.may_be_with_robot()
                    && !origin.data.contains_key(CONTINUES_CONVERSATION)
            }
            _ => false,
        };

        suits_channel
            && attachments.is_empty()
            && !assistant_texts::asks_for_person(text)
            && settings.serves_queue(&conversation.queue)
            && conversation.involved_staff().guests().is_empty()
            && conversation.alarm_tracker.answered_at.is_none()
            && conversation.alarm_tracker.assistant.as_ref().is_none_or(|s| s.turns < MAX_TURNS)
    }

    fn reply_in_chat(&mut self, reply: &AssistantReply) {
        match reply {
            AssistantReply::Answer { text, source, needs_person } => {
                let text = format!("{text}\n\n{}", source.markdown_link());
                self.write_as_assistant(text.into(), None);
                if *needs_person {
                    return self.hand_over_to_team(true);
                }
                let helped = self.built_in_choice(HELPED_CHOICE, &assistant_texts::IT_HELPED);
                self.ask_as_assistant(&assistant_texts::DID_IT_HELP, vec![helped]);
            }
            AssistantReply::Offer(articles) => {
                let choices = articles.iter().map(|article| OfferedChoice {
                    value: article.id.to_string().into(),
                    label: article.title.as_str().into(),
                });
                self.ask_as_assistant(&assistant_texts::MAY_HELP, choices.collect());
            }
            AssistantReply::AskForQuestion => {
                self.ask_as_assistant(&assistant_texts::WHAT_QUESTION, vec![])
            }
            AssistantReply::HandOver => self.hand_over_to_team(true),
        }
    }

    /// A mail gets one reply at most, so no robot can keep the assistant writing.
    fn reply_by_email(&mut self, reply: &AssistantReply) {
        match reply {
            AssistantReply::Answer { text, source, needs_person } => {
                let end = if *needs_person {
                    assistant_texts::HANDING_OVER
                } else {
                    assistant_texts::REPLY_FOR_PERSON
                };
                let text =
                    format!("{text}\n\n{}\n\n{}", source.markdown_link(), self.built_in(&end));
                self.write_as_assistant(text.into(), None);
                if *needs_person {
                    return self.hand_over_to_team(false);
                }
                self.snooze_until_reply();
            }
            AssistantReply::Offer(articles) => {
                let links: Vec<_> = articles.iter().map(CitedArticle::markdown_link).collect();
                let text = format!(
                    "{}\n\n- {}",
                    self.built_in(&assistant_texts::MAY_HELP),
                    links.join("\n- ")
                );
                self.write_as_assistant(text.into(), None);
                self.hand_over_to_team(true);
            }
            AssistantReply::AskForQuestion | AssistantReply::HandOver => {
                self.hand_over_to_team(false)
            }
        }
    }

    fn snooze_until_reply(&mut self) {
        let until = Some(self.now + EMAIL_SILENCE);
        self.append_as_system(self.conversation.events_for_snooze(WakesOn::Reply, until));
    }

    /// A chat joins its queue as a new arrival, so the opening hours and limits of the queue hold.
    fn hand_over_to_team(&mut self, tells_customer: bool) {
        if !self.conversation.is_with_assistant() {
            return;
        }
        if tells_customer {
            self.write_as_assistant(self.built_in(&assistant_texts::HANDING_OVER), None);
        }
        self.record_step(ASSISTANT_HANDED_OVER);
        self.leave_quick_replies();
    }

    fn ask_as_assistant(&mut self, prompt: &BuiltInText, mut choices: Vec<OfferedChoice>) {
        choices.push(self.built_in_choice(PERSON_CHOICE, &TALK_TO_A_PERSON));
        let ask = AskedQuestion {
            question: "assistant".parse().expect("the constant is a valid name"),
            kind: QuestionKind::Choice,
            prompt: self.built_in(prompt),
            choices,
            before_queue: self.conversation.phase.is_live(),
        };
        self.write_as_assistant(ask.plain_text(), Some(QuestionPart::Ask(ask)));
    }

    fn write_as_assistant(&mut self, text: Arc<str>, part: Option<QuestionPart>) {
        let name = self.assistant_settings().and_then(|settings| settings.name.as_deref());
        let name = name.map_or_else(|| self.built_in(&assistant_texts::NAME), Arc::from);
        let body = self.conversation.event_for_rule_message(text, part);
        let author = Participant::assistant_participant(name);
        self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
    }

    fn record_step(&mut self, kind: &str) {
        self.append_as_system([self.conversation.assistant_step(kind)]);
    }

    fn append_as_system(&mut self, bodies: impl IntoIterator<Item = EventBody>) {
        for body in bodies {
            let author = Participant::system_participant();
            self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
        }
    }

    fn built_in(&self, text: &BuiltInText) -> Arc<str> {
        built_in_text(text, &self.conversation.language)
    }

    fn built_in_choice(&self, value: &str, label: &BuiltInText) -> OfferedChoice {
        OfferedChoice { value: value.into(), label: self.built_in(label) }
    }
}
