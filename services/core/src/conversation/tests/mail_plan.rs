//! Tests which mails the events of a conversation cause.

use super::*;
use crate::ids::Seq;
use crate::mail::{MailClass, MailKind, MailSettings, MailState, PlannedMail};
use crate::mail::{mail_retry_delay, plan_mails};
use crate::rules::RuleTrigger;

/// A conversation with Ann whose visitor has left an address.
struct MailedChat {
    conversation: Conversation,
    events: Vec<Event>,
}

impl MailedChat {
    fn new() -> Self {
        let mut chat = Self { conversation: new_conversation().0, events: Vec::new() };
        chat.run_command(&visitor_origin(), &contact_command("ada@customer.example"), 101);
        chat.run_command(&Origin::System, &offer_command(1, ANN, at_secs(130)), 105);
        chat.run_command(&Origin::System, &accept_command(1, ANN), 110);
        chat
    }

    fn run_command(&mut self, origin: &Origin, command: &Command, secs: u64) {
        let applied = self.conversation.apply_command(origin, command, at_secs(secs)).unwrap();
        self.events.extend(applied.events);
    }

    fn answer_at(&mut self, secs: u64) -> Seq {
        self.run_command(&agent_origin(ANN), &send_command(&format!("m{secs}"), "hello"), secs);
        self.conversation.head_seq()
    }

    fn append_system_event(&mut self, body: EventBody, secs: u64) {
        let system = Participant::system_participant();
        self.events.push(self.conversation.create_and_apply_event(system, body, at_secs(secs)));
    }

    fn append_rule_message(&mut self, secs: u64) {
        let (client_msg_id, text) = (format!("r{secs}").parse().unwrap(), Arc::from("welcome"));
        let (attachments, question, mail) = (vec![], None, None);
        let message = EventBody::Message { client_msg_id, text, attachments, question, mail };
        self.append_system_event(message, secs);
    }

    fn planned_mails(&self, visitor_wrote_by_mail: bool) -> Vec<PlannedMail> {
        let summary = ConversationSummary { visitor_wrote_by_mail, ..self.conversation.summary() };
        plan_mails(&MailSettings::default(), &summary, &self.events)
    }

    fn planned_ranges(&self) -> Vec<(Seq, Seq, Timestamp)> {
        self.planned_mails(false).iter().map(|m| (m.first_seq, m.seq, m.due_at)).collect()
    }
}

#[test]
fn unread_answers_of_ten_minutes_become_one_mail_without_notes() {
    let mut chat = MailedChat::new();
    let first = chat.answer_at(200);
    chat.run_command(&agent_origin(ANN), &note_command("n"), 210);
    let (second, late) = (chat.answer_at(800), chat.answer_at(801));
    let expected = [(first, second, at_secs(800)), (late, late, at_secs(1_401))];
    assert_eq!(chat.planned_ranges(), expected);
    assert!(!format!("{:?}", chat.planned_mails(false)).contains("psst"));
    assert_eq!(chat.planned_mails(true)[0].due_at, at_secs(203));
}

#[test]
fn answers_that_the_visitor_has_seen_are_not_mailed() {
    let mut chat = MailedChat::new();
    let (read, unread) = (chat.answer_at(200), chat.answer_at(300));
    chat.run_command(&visitor_origin(), &Command::MarkRead { seq: read }, 301);
    assert_eq!(chat.planned_ranges(), [(unread, unread, at_secs(900))]);
    chat.run_command(&visitor_origin(), &send_command("v", "thanks"), 302);
    assert_eq!(chat.planned_ranges(), []);
}

#[test]
fn mail_stays_the_same_until_its_status_is_final() {
    let mut chat = MailedChat::new();
    chat.answer_at(200);
    let request = Command::RequestTranscript { email: "".into() };
    chat.run_command(&visitor_origin(), &request, 201);
    let planned = chat.planned_mails(false);
    assert_eq!(planned.len(), 2);
    for (state, remaining) in [(MailState::Delayed, &planned[..]), (MailState::Sent, &[])] {
        for mail in &planned {
            let command = Command::RecordMailStatus(Box::new(mail.status_with_state(state)));
            chat.run_command(&Origin::System, &command, 900);
        }
        assert_eq!(chat.planned_mails(false), remaining);
    }
}

#[test]
fn messages_of_rules_are_mailed_only_in_reply_to_a_mail() {
    let mut chat = MailedChat::new();
    chat.append_rule_message(200);
    assert_eq!(chat.planned_mails(false), []);
    let actions = [RuleAction::Mail("come-back".into())];
    let fired = FiredRule::new("follow up".into(), RuleTrigger::Closed, &actions);
    chat.append_system_event(EventBody::RuleFired(Box::new(fired)), 900);
    chat.append_rule_message(900);
    let kinds: Vec<_> = chat.planned_mails(true).iter().map(|m| (m.kind, m.class)).collect();
    let auto_reply = (MailKind::AutoReply, MailClass::AutoReply);
    assert_eq!(kinds, [auto_reply, (MailKind::Rule, MailClass::Unrequested)]);
}

#[test]
fn answers_of_a_bot_have_their_own_limits() {
    let mut chat = MailedChat::new();
    chat.answer_at(200);
    chat.events.last_mut().unwrap().by.kind = ParticipantKind::Bot;
    assert_eq!(chat.planned_mails(false)[0].class, MailClass::BotAnswer);
}

#[test]
fn retry_delay_doubles_up_to_ten_minutes() {
    let delays = [0, 1, 7, u32::MAX].map(|attempts| mail_retry_delay(attempts, 0).get() / 1_000);
    assert_eq!(delays, [5, 10, 600, 600]);
    assert_eq!(mail_retry_delay(0, 1_249).get(), 3_751);
}
