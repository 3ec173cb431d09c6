//! Turns, and the outcomes with which the staff and rules end a request.

use super::*;
use crate::automation::rules::{Rule, RuleTrigger};
use crate::chat::tests::fixtures::turns::question_for_ann;
use frontdesk_core::rejection::UNSEEN_MESSAGE;

#[test]
fn plain_messages_change_the_turn_without_further_events() {
    let mut chat = ChatWithRules::start(vec![], Some("Hi"));
    chat.assign_to_agent(ANN);
    assert_eq!(chat.conversation.request().turn(), Turn::NothingAsked);

    assert_eq!(chat.send_as_visitor("My order?"), ["My order?"]);
    let seq = chat.conversation.head_seq();
    assert_eq!(chat.conversation.request().turn(), Turn::Team { since: at_secs(100), seq });

    assert_eq!(chat.run_command(&agent_origin(ANN), &send_command("a", "Sent")), ["Sent"]);
    assert_eq!(chat.conversation.request().turn(), Turn::Customer);
}

#[test]
fn unseen_message_stops_a_resolve_once() {
    let done = Rule::new("done", RuleTrigger::Hand, vec![RuleAction::Resolve]);
    let mut chat = question_for_ann(vec![done]);
    let seen_seq = Some(chat.conversation.head_seq());
    chat.send_as_visitor("And my refund?");

    let run_macro =
        Command::RunMacro { client_msg_id: "a".parse().unwrap(), name: "done".into(), seen_seq };
    for command in [Command::Resolve { seen_seq }, run_macro] {
        let result = chat.try_command(&agent_origin(ANN), &command);
        assert_eq!(result, Err(CommandError::InvalidState(UNSEEN_MESSAGE)));
    }

    let informed = Command::Resolve { seen_seq: Some(chat.conversation.head_seq()) };
    assert_eq!(chat.run_command(&agent_origin(ANN), &informed), ["resolved ClosedWithoutReply"]);
}

#[test]
fn assigned_bot_resolves_only_after_its_reply() {
    let mut chat = question_for_ann(vec![]);
    let bot =
        Origin::Client(Principal { is_bot: true, ..principal_with_id(SITE, UserRole::Agent, ANN) });
    assert_rejected!(chat.try_command(&bot, &Command::RESOLVE), InvalidState);

    chat.run_command(&bot, &send_command("a", "On its way"));
    assert_eq!(chat.run_command(&bot, &Command::RESOLVE), ["resolved Answered"]);
}

#[test]
fn rule_ends_a_question_only_by_discarding_it() {
    let mut chat = question_for_ann(vec![
        keyword_rule("order", vec![message_action("Bye"), RuleAction::Resolve]),
        keyword_rule("casino", vec![RuleAction::Discard]),
    ]);

    assert_eq!(chat.send_as_visitor("My order!"), ["My order!"]);
    assert_eq!(chat.send_as_visitor("casino"), ["casino", "rule casino", "resolved Discarded"]);
}

#[test]
fn snoozed_question_returns_after_a_day() {
    let mut chat = question_for_ann(vec![]);
    let turn = chat.conversation.request().turn();

    chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Reply, None));

    let summary = chat.conversation.summary();
    assert_eq!(summary.phase.customer_state(), CustomerState::InProgress);
    assert_eq!(summary.request.turn(), turn);
    assert_eq!(summary.next_timer_at(), Some(at_secs(100 + 86_400)));
}

#[test]
fn event_that_does_not_exist_cannot_have_been_seen() {
    let mut chat = question_for_ann(vec![]);
    let seen_seq = Some(chat.conversation.head_seq().next());

    assert_rejected!(chat.try_command(&agent_origin(ANN), &Command::Resolve { seen_seq }), Invalid);
}

#[test]
fn written_answer_after_the_resolve_reaches_the_team() {
    for (text, is_wish) in [("Thanks", false), ("It is still broken", true)] {
        let mut chat = question_for_ann(vec![asking_rule(RuleTrigger::Resolved, "text")]);
        chat.run_command(&agent_origin(ANN), &Command::RESOLVE);

        chat.answer_question(text);

        assert_eq!(chat.conversation.request().has_open_question(), is_wish);
    }
}
