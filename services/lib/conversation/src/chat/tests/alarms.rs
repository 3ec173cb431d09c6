//! Tests of alarms and returned transfers.

use super::fixtures::alarms::{check_timers_at, lose_visitor, timed_rule};
use super::*;

use crate::automation::rules::{RuleEngine, RuleTrigger};
use crate::content::localized_text::LocalizedText;

fn localized_text(all: &[(&str, &str)]) -> LocalizedText {
    let all = all.iter().map(|(tag, text)| (Arc::from(*tag), Arc::from(*text)));
    LocalizedText::new(all.collect()).unwrap()
}

impl Conversation {
    /// Like `run_command`, and checks that the system is the author of all events.
    fn run_as_system(&mut self, command: &Command, secs: u64) -> Vec<EventBody> {
        let applied = self.try_command(&Origin::System, command, secs).unwrap();
        assert!(applied.events.iter().all(|event| event.by == Participant::system_participant()));
        applied.events.into_iter().map(|event| event.body).collect()
    }
}

fn chat_with_rule_after_a_minute(trigger: RuleTrigger) -> ChatWithRules {
    ChatWithRules::start(vec![timed_rule(trigger, 60, RuleAction::Notify)], Some("Where is it?"))
}

#[test]
fn late_rule_fires_once_in_a_wait_that_goes_on_in_the_inbox() {
    let mut chat = chat_with_rule_after_a_minute(RuleTrigger::Late);
    assert!(check_timers_at(&mut chat, 159).is_empty());
    assert_eq!(check_timers_at(&mut chat, 160), ["AlarmRaised", "rule late"]);

    assert_eq!(lose_visitor(&mut chat), ["inbox sales: VisitorLeft"]);
    assert!(check_timers_at(&mut chat, 999).is_empty());
}

#[test]
fn unanswered_rule_counts_from_first_unanswered_message() {
    let mut chat = chat_with_rule_after_a_minute(RuleTrigger::Unanswered);
    chat.assign_to_agent(ANN);
    chat.now_secs = 125;
    chat.send_as_visitor("It is order 12");
    assert_eq!(check_timers_at(&mut chat, 160), ["AlarmRaised", "rule unanswered"]);
    assert!(check_timers_at(&mut chat, 200).is_empty());

    assert_eq!(chat.run_command(&agent_origin(ANN), &send_command("a", "Here")), ["Here"]);
    assert_eq!(chat.send_as_visitor("Where?"), ["Where?"], "a live message stores no timer");
    assert_eq!(check_timers_at(&mut chat, 260), ["AlarmRaised", "rule unanswered"]);
}

#[test]
fn conversation_in_the_inbox_stores_the_time_of_its_rule() {
    for trigger in [RuleTrigger::Late, RuleTrigger::Unanswered] {
        let mut chat = chat_with_rule_after_a_minute(trigger);
        lose_visitor(&mut chat);
        assert_eq!(chat.conversation.summary().next_timer_at(), Some(at_secs(160)));

        check_timers_at(&mut chat, 160);
        assert!(chat.conversation.is_flagged_by_rule());
        assert_eq!(chat.conversation.summary().alarm_tracker.next_alarm_at, None);
    }
}

#[test]
fn undo_brings_the_mark_of_a_rule_back() {
    let mut chat = chat_with_rule_after_a_minute(RuleTrigger::Late);
    lose_visitor(&mut chat);
    check_timers_at(&mut chat, 160);

    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    assert!(!chat.conversation.is_flagged_by_rule());
    chat.run_command(&supervisor_origin(), &Command::Reopen);

    assert!(chat.conversation.is_flagged_by_rule());
    assert!(check_timers_at(&mut chat, 999).is_empty());
}

#[test]
fn timer_of_a_deleted_rule_ends() {
    let mut chat = chat_with_rule_after_a_minute(RuleTrigger::Late);
    lose_visitor(&mut chat);
    chat.engine = RuleEngine::new(rules_with_questions(vec![]), BTreeMap::new());

    assert_eq!(check_timers_at(&mut chat, 160), ["AlarmScheduled"]);
    assert_eq!(chat.conversation.summary().alarm_tracker.next_alarm_at, None);
}

#[test]
fn untaken_transfer_returns_once() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&agent_origin(ANN), &transfer_to_queue("support"), 200);
    let return_transfer = Command::ReturnTransfer { transferred_at: at_secs(200) };
    assert_eq!(
        conversation.run_as_system(&return_transfer, 320),
        [
            EventBody::TransferReturned { to_agent: agent_participant(ANN) },
            EventBody::Queued { queue: queue_id("sales"), reason: QueuedReason::TransferReturned },
        ]
    );

    let summary = conversation.summary();
    assert_eq!(
        summary.reserved_for,
        Some((agent_participant(ANN), at_secs(320) + TRANSFER_RESERVATION_TIME))
    );
    assert_eq!((summary.waiting_since, &*summary.excluded_agents), (at_secs(100), &[][..]));
    assert_eq!(conversation.run_as_system(&return_transfer, 321), []);
}

#[test]
fn taken_transfer_does_not_return() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(
        &agent_origin(ANN),
        &transfer_command(TransferTarget::Agent(agent_participant(BOB))),
        200,
    );
    let return_transfer = Command::ReturnTransfer { transferred_at: at_secs(200) };
    conversation.offer_to_agent(2, BOB, 210);
    assert_eq!(conversation.run_as_system(&return_transfer, 220), [], "an agent has an open offer");
    conversation.run_command(&Origin::System, &accept_command(2, BOB), 221);
    assert_eq!(conversation.run_as_system(&return_transfer, 400), []);
    assert_assigned_to(&conversation, BOB);
}

#[test]
fn text_falls_back_to_english_then_first_language() {
    let all = localized_text(&[("de", "ja"), ("de-AT", "jo"), ("en", "yes")]);
    for (language, expected) in
        [("de-AT", "jo"), ("DE-at", "jo"), ("de-CH", "ja"), ("fr", "yes"), ("", "yes")]
    {
        assert_eq!(&*all.text_for_language(language), expected, "{language}");
    }
    assert_eq!(&*localized_text(&[("it", "sì"), ("pl", "tak")]).text_for_language("fr"), "sì");
    assert_eq!(LocalizedText::new(BTreeMap::new()), None);
}

#[test]
fn clients_cannot_end_timers() {
    let (mut conversation, _) = new_conversation();
    for origin in [visitor_origin(), agent_origin(ANN), supervisor_origin()] {
        for command in [Command::CheckTimers, Command::ResolveAsMissed] {
            assert!(conversation.try_command(&origin, &command, 500).is_err());
        }
    }
}
