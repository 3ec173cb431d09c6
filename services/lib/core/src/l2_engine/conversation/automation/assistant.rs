//! The assistant's turns. It holds a chat before its queue as the quick replies do, so it needs no
//! capacity, and their timer calls a person if it stays silent. It gets a conversation only at the
//! beginning, and must never speak after a hand-over, except about an action that it has proposed.

use super::assistant_reply::{
    ANSWERED_ARTICLES, ASKS_CUSTOMER, ASKS_FOR_DETAIL, NEEDS_NO_ACTION, OFFERED_ARTICLES,
    SAME_QUESTION,
};
use super::assistant_texts;
use super::questions::{AskedQuestion, OfferedChoice, QuestionPart};
use super::rule_reaction::RuleReaction;
use crate::conversation::activity::Activity;
use crate::conversation::command::Command;
use crate::conversation::event::{Event, EventBody, QueuedReason};
use crate::conversation::intent::{MessageIntent, classify_text};
use crate::conversation::request::{Closer, Exchange, Turn};
use crate::conversation::snooze::{WakeReason, WakesOn};
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::conversation::{
    ASSISTANT_ASKED, ASSISTANT_CONFIRMED, ASSISTANT_HANDED_OVER, ASSISTANT_REPLIED, AssistantReply,
};
use crate::ids::{ArticleId, Seq};
use crate::principal::{Audience, Participant};
use crate::protocol_limits::QUICK_REPLY_PATIENCE;
use crate::rules::{
    AssistantSettings, BuiltInText, PERSON_CHOICE, QuestionKind, Rule, RuleActionKind, RuleEngine,
    TALK_TO_A_PERSON, built_in_text,
};
use crate::time::Timestamp;
use std::sync::Arc;

/// A customer who needs more turns needs a person.
const MAX_TURNS: u8 = 10;
const HELPED_CHOICE: &str = "helped";
/// In `MessageOrigin::data`: the first message of this conversation replies to another conversation.
pub const CONTINUES_CONVERSATION: &str = "continues_conversation";

impl Conversation {
    pub(in crate::l2_engine::conversation) fn is_with_assistant(&self) -> bool {
        self.request.is_with_assistant()
    }

    pub(in crate::l2_engine::conversation) fn waits_for_assistant(&self, now: Timestamp) -> bool {
        self.request.assistant_turn().is_some() && self.request.automation_deadline() > Some(now)
    }

    /// A menu has answered a greeting in a messenger. An assignee would keep the question that
    /// follows from the assistant.
    pub(in crate::l2_engine::conversation) fn awaits_question_for_assistant(
        &self,
        rules: Option<&RuleEngine>,
        now: Timestamp,
    ) -> bool {
        let Exchange::Greeted { since } = self.request.as_parts().exchange else { return false };
        now < since + QUICK_REPLY_PATIENCE
            && self.is_in_messenger()
            && self.open_question().is_some()
            && rules.is_some_and(|rules| rules.site_rules().assistant.serves_queue(&self.queue))
    }

    /// The messages follow in `react_for_assistant`. A repeated or outdated reply changes nothing.
    pub(in crate::l2_engine::conversation) fn events_for_assistant_reply(
        &self,
        turn: Seq,
        reply: &AssistantReply,
        now: Timestamp,
    ) -> Vec<EventBody> {
        if self.request.assistant_turn() != Some(turn) {
            return vec![];
        }
        // An agent may already be writing the answer to such an email.
        let is_late = !self.phase.is_live() && !self.waits_for_assistant(now);
        if is_late {
            return vec![self.assistant_step(ASSISTANT_HANDED_OVER, &[])];
        }

        let join =
            |ids: Vec<ArticleId>| Vec::from_iter(ids.iter().map(ToString::to_string)).join(" ");
        let answered = join(reply.answered_articles());
        let offered = join(reply.offered_articles());
        let needs_no_action = reply
            .parts()
            .all(|part| matches!(part, AssistantReply::Answer { needs_no_action: true, .. }));
        let mut data = vec![(ANSWERED_ARTICLES, &*answered), (OFFERED_ARTICLES, &*offered)];
        data.retain(|(_, ids)| !ids.is_empty());
        data.extend(needs_no_action.then_some((NEEDS_NO_ACTION, "true")));
        match reply {
            AssistantReply::AskForQuestion => data.push((ASKS_CUSTOMER, "true")),
            AssistantReply::Ask(_) => {
                data.extend([(ASKS_CUSTOMER, "true"), (ASKS_FOR_DETAIL, "true")])
            }
            AssistantReply::AskIfSolved
            | AssistantReply::AcceptThanks
            | AssistantReply::FillArgument(_)
            | AssistantReply::Answer { is_follow_up: true, next: None, .. } => {
                data.push((SAME_QUESTION, "true"))
            }
            _ => {}
        }
        vec![self.assistant_step(ASSISTANT_REPLIED, &data)]
    }

    /// Public, because the widget shows whose turn it is.
    pub(in crate::l2_engine::conversation) fn assistant_step(
        &self,
        kind: &str,
        data: &[(&str, &str)],
    ) -> EventBody {
        let step =
            Activity::for_staff(self.next_rule_message_id(), kind, data, &kind.replace('_', " "));
        EventBody::Activity(Box::new(Activity { audience: Audience::Public, ..step }))
    }
}

/// Whether the staff, a rule or a timer has taken the conversation from the assistant.
fn ends_assistance(event: &Event) -> bool {
    match &event.body {
        EventBody::Message { .. } => event.by.agent_id().is_some(),
        EventBody::DeliveryReported(_) => event.body.reports_undelivered_reply(),
        EventBody::Assigned { .. }
        | EventBody::AssigneeChanged { .. }
        | EventBody::GuestJoined { .. }
        | EventBody::Queued { .. }
        | EventBody::MovedToInbox { .. }
        | EventBody::Snoozed { .. } => true,
        _ => false,
    }
}

fn is_plain_thanks(text: &str) -> bool {
    matches!(classify_text(text, &[]), MessageIntent::Thanks | MessageIntent::Reaction)
}

/// A rule that decides the next step comes before the assistant.
fn overrules_assistant(rule: &&Rule) -> bool {
    use RuleActionKind::{Ask, Discard, MoveToQueue, Notify, Resolve, Snooze};
    let mut kinds = rule.actions.iter().map(|action| action.action_kind());
    kinds.any(|kind| matches!(kind, Ask | Discard | MoveToQueue | Notify | Resolve | Snooze))
}

impl RuleReaction<'_> {
    /// Call it after the rules for the start.
    pub(in crate::l2_engine::conversation) fn pass_start_to_assistant(
        &mut self,
        message: Option<&Event>,
    ) {
        let conversation = &*self.conversation;
        let is_taken = conversation.open_question().is_some() || conversation.is_flagged_by_rule();
        let is_suitable = match message {
            Some(message) => self.suits_assistant(message),
            // A customer must reopen a chat before writing, so the assistant asks for the question.
            None => {
                conversation.phase == ConversationPhase::Waiting
                    && conversation.arrival.reason == QueuedReason::Reopened
                    && self
                        .assistant_settings()
                        .is_some_and(|s| s.serves_queue(&conversation.queue))
            }
        };
        if !is_taken && is_suitable {
            self.record_step(ASSISTANT_ASKED);
        }
    }

    /// A visitor's message that the assistant does not take ends the quick replies.
    pub(in crate::l2_engine::conversation) fn pass_message_to_assistant(
        &mut self,
        message: &Event,
        rules: &[&Rule],
    ) {
        let EventBody::Message { text, question, .. } = &message.body else { return };
        let conversation = &*self.conversation;
        let follows_greeting = conversation.assignee().is_none()
            && !conversation.is_flagged_by_rule()
            && conversation.request.first_reply_at().is_none()
            && matches!(conversation.request.turn(), Turn::Team { seq, .. } if seq == message.seq);
        let goes_on = conversation.is_in_messenger()
            && (conversation.is_with_assistant() || follows_greeting);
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
            // Plain thanks need no turn. The assistant reads all other wordings.
            _ if asks_if_helped && is_plain_thanks(text) => Some(HELPED_CHOICE),
            _ => None,
        };

        if choice == Some(HELPED_CHOICE) {
            self.resolve_as_confirmed();
        } else if choice != Some(PERSON_CHOICE) && !is_for_team && self.suits_assistant(message) {
            self.record_step(ASSISTANT_ASKED);
        } else {
            self.hand_over_to_team(true);
            self.leave_quick_replies();
        }
    }

    /// Call it after all other reactions. `events` are those of the command itself.
    pub(in crate::l2_engine::conversation) fn react_for_assistant(
        &mut self,
        command: &Command,
        events: &[Event],
    ) {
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
                    self.append_as_system([self.conversation.event_for_assistant_wait(self.now)]);
                }
            }
            Command::ReplyAsAssistant { reply, .. } => self.reply_by_email(reply),
            _ if events.iter().chain(&self.events).any(ends_assistance) => {
                self.hand_over_to_team(false)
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
            && settings.serves_queue(&conversation.queue)
            && conversation.involved_staff().guests().is_empty()
            && conversation.request.last_reply_at().is_none()
            && conversation.request.assistant_turn_count() < MAX_TURNS
    }

    pub(in crate::l2_engine::conversation) fn reply_in_chat(&mut self, reply: &AssistantReply) {
        let text: Arc<str> = reply.text_of_part(&self.conversation.language).into();
        match reply {
            AssistantReply::Answer { needs_person, next, .. } => {
                self.write_as_assistant(text, None);
                if *needs_person {
                    return self.hand_over_to_team(true);
                }
                self.reply_in_chat(next.as_deref().unwrap_or(&AssistantReply::AskIfSolved));
            }
            AssistantReply::Offer(articles) => {
                let choices = articles.iter().map(|article| OfferedChoice {
                    value: article.id.to_string().into(),
                    label: article.title.as_str().into(),
                });
                self.ask_as_assistant(self.built_in(&assistant_texts::MAY_HELP), choices.collect());
            }
            AssistantReply::AskForQuestion | AssistantReply::Ask(_) => {
                self.ask_as_assistant(text, vec![])
            }
            AssistantReply::AskIfSolved => {
                let helped = self.built_in_choice(HELPED_CHOICE, &assistant_texts::IT_HELPED);
                self.ask_as_assistant(text, vec![helped]);
            }
            // Its form has ended meanwhile.
            AssistantReply::FillArgument(_) => self.hand_over_to_team(true),
            AssistantReply::ProposeAction(proposal) => self.propose_action(proposal),
            AssistantReply::AcceptThanks => self.resolve_as_confirmed(),
            AssistantReply::Apologize | AssistantReply::HandOver => {
                self.write_as_assistant(text, None);
                self.hand_over_to_team(false);
            }
        }
    }

    fn resolve_as_confirmed(&mut self) {
        let closing = self.conversation.events_for_close(Closer::Confirmation);
        if closing.is_empty() {
            return self.hand_over_to_team(true);
        }
        self.record_step(ASSISTANT_CONFIRMED);
        self.write_as_assistant(self.built_in(&assistant_texts::GLAD_TO_HELP), None);
        self.append_as_system(closing);
    }

    /// An email gets one reply at most, so no robot can keep the assistant writing. It has no
    /// button that confirms the answer, so the team gets it in any case.
    fn reply_by_email(&mut self, reply: &AssistantReply) {
        if let Some(AssistantReply::ProposeAction(proposal)) = reply.parts().last() {
            for answer in reply.parts().filter(|part| matches!(part, AssistantReply::Answer { .. }))
            {
                self.write_as_assistant(
                    answer.text_of_part(&self.conversation.language).into(),
                    None,
                );
            }
            self.propose_action(proposal);
            return self.hand_over_to_team(false);
        }
        if !matches!(reply, AssistantReply::Answer { .. } | AssistantReply::Offer(_)) {
            return self.hand_over_to_team(false);
        }

        let mut text = reply.plain_text(&self.conversation.language);
        if matches!(reply.parts().last(), Some(AssistantReply::Answer { .. })) {
            let end = match reply.hands_over() {
                true => assistant_texts::HANDING_OVER,
                false => assistant_texts::REPLY_FOR_PERSON,
            };
            text = format!("{text}\n\n{}", self.built_in(&end));
        }
        self.write_as_assistant(text.into(), None);
        self.hand_over_to_team(!reply.offered_articles().is_empty());
    }

    /// After its deadline, automation gives the request to the team, unless silence may end it.
    pub(in crate::l2_engine::conversation) fn end_overdue_automation(&mut self) {
        let conversation = &*self.conversation;
        if conversation.request.automation_deadline().is_none_or(|until| self.now < until) {
            return;
        }
        if !conversation.is_with_assistant() {
            return self.leave_quick_replies();
        }

        let tells_customer = conversation.phase.is_live() || conversation.is_in_messenger();
        if conversation.request.assistant_turn().is_none() {
            self.append_as_system(self.conversation.events_for_close(Closer::Silence));
        }
        self.hand_over_to_team(tells_customer);
    }

    /// A chat joins its queue as a new arrival, so the opening hours and limits of the queue hold.
    pub(in crate::l2_engine::conversation) fn hand_over_to_team(&mut self, tells_customer: bool) {
        if !self.conversation.is_with_assistant() {
            return;
        }
        if tells_customer {
            self.write_as_assistant(self.built_in(&assistant_texts::HANDING_OVER), None);
        }

        let conversation = &*self.conversation;
        let is_waiting_for_customer =
            conversation.phase.snooze().is_some_and(|snooze| snooze.wakes_on == WakesOn::Reply);
        let arrival = match conversation.is_in_quick_replies() {
            true => Some(conversation.event_for_joining_queue()),
            false => {
                conversation.event_for_waking(WakeReason::Time).filter(|_| is_waiting_for_customer)
            }
        };
        self.record_step(ASSISTANT_HANDED_OVER);
        self.append_as_system(arrival);
    }

    fn ask_as_assistant(&mut self, prompt: Arc<str>, mut choices: Vec<OfferedChoice>) {
        choices.push(self.built_in_choice(PERSON_CHOICE, &TALK_TO_A_PERSON));
        let ask = AskedQuestion {
            question: "assistant".parse().expect("the constant is a valid name"),
            kind: QuestionKind::Choice,
            prompt,
            choices,
            before_queue: self.conversation.phase.is_live(),
        };
        self.write_as_assistant(ask.plain_text(), Some(QuestionPart::Ask(ask)));
    }

    pub(in crate::l2_engine::conversation) fn write_as_assistant(
        &mut self,
        text: Arc<str>,
        part: Option<QuestionPart>,
    ) {
        let name = self.assistant_settings().and_then(|settings| settings.name.as_deref());
        let name = name.map_or_else(|| self.built_in(&assistant_texts::NAME), Arc::from);
        let body = self.conversation.event_for_rule_message(text, part);
        let author = Participant::assistant_participant(name);
        self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
    }

    pub(in crate::l2_engine::conversation) fn record_step(&mut self, kind: &str) {
        self.append_as_system([self.conversation.assistant_step(kind, &[])]);
    }

    pub(in crate::l2_engine::conversation) fn append_as_system(
        &mut self,
        bodies: impl IntoIterator<Item = EventBody>,
    ) {
        for body in bodies {
            let author = Participant::system_participant();
            self.events.push(self.conversation.create_and_apply_event(author, body, self.now));
        }
    }

    pub(in crate::l2_engine::conversation) fn built_in(&self, text: &BuiltInText) -> Arc<str> {
        built_in_text(text, &self.conversation.language)
    }

    pub(in crate::l2_engine::conversation) fn built_in_choice(
        &self,
        value: &str,
        label: &BuiltInText,
    ) -> OfferedChoice {
        OfferedChoice { value: value.into(), label: self.built_in(label) }
    }
}
