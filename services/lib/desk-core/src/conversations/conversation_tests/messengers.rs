//! Questions, the assistant and the delivery of answers in a messenger.

use super::fixtures::assistant::assistant_answer;
use super::fixtures::messengers::{reply, start, write};
use super::*;
use crate::channels::messengers::*;
use frontdesk_conversation::automation::rules::RuleTrigger;
use frontdesk_core::ids::Seq;
use frontdesk_core::time::Millis;

const COUNTED: ChannelLimits = ChannelLimits {
    window: Some(Millis::from_secs(60)),
    allowance: Some(5),
    ..ChannelLimits::of_text(TextLimit::Bytes(100))
};

/// Takes all steps that are due, and describes the parts and the states other than `sending`.
fn deliver(chat: &mut ChatWithRules) -> Vec<String> {
    deliver_with_window(chat, None)
}

fn history_of(chat: &ChatWithRules, current_window: Option<CustomerWindow>) -> ChannelHistory {
    ChannelHistory {
        channel: "sms".into(),
        limits: COUNTED,
        events: chat.events.clone(),
        current_window,
    }
}

fn deliver_with_window(chat: &mut ChatWithRules, window: Option<CustomerWindow>) -> Vec<String> {
    let now = at_secs(chat.now_secs);
    let mut steps = Vec::new();
    loop {
        let history = history_of(chat, window.clone());
        let record = match history.next_step(Seq::ZERO, now) {
            DeliveryStep::Done | DeliveryStep::WaitUntil(_) => return steps,
            DeliveryStep::Record(record) => record,
            DeliveryStep::Send(part) => {
                steps.push(format!("{:?}", part.content));
                part.record_of_success("", now)
            }
        };
        steps.extend((record.state != DeliveryState::Sending).then(|| record.state.to_string()));
        let command = Command::RecordDelivery(history.report_of_record(&record).into());
        assert!(!chat.run_command(&Origin::System, &command).is_empty(), "{record:?}");
    }
}

#[test]
fn late_replies_leave_as_one_part() {
    let mut chat = start(vec![], "Hello");
    chat.now_secs += 60;
    ["One", "Two"].into_iter().for_each(|text| reply(&mut chat, text));
    assert_eq!(deliver(&mut chat), ["waiting"]);
    write(&mut chat, "Well?");
    assert_eq!(deliver(&mut chat), [r#"Text("One\n\nTwo")"#, "sent"]);
}

#[test]
fn message_in_a_newer_conversation_opens_the_window_and_shares_its_allowance() {
    let mut old = start(vec![], "Hello");
    let mut new = start(vec![], "Hello");
    (old.now_secs, new.now_secs) = (900, 900);
    reply(&mut old, "Late");
    assert_eq!(deliver(&mut old), ["waiting"]);
    write(&mut new, "Well?");
    reply(&mut new, "Soon");
    deliver(&mut new);
    let left_before = history_of(&new, None).reply_allowance(true).parts_left.unwrap();
    let window = Some(history_of(&new, None).describe_window());

    assert_eq!(deliver_with_window(&mut old, window.clone()), [r#"Text("Late")"#, "sent"]);

    assert_eq!(history_of(&old, window).reply_allowance(true).parts_left, Some(left_before - 1));
}

#[test]
fn late_reply_comes_back_once_whether_the_resolve_or_the_courier_is_first() {
    for is_courier_first in [false, true] {
        let mut chat = start(vec![], "Hello");
        chat.now_secs += 60;
        reply(&mut chat, "Late");
        if is_courier_first {
            deliver(&mut chat);
        }

        for stays_resolved in [false, true] {
            chat.run_command(&supervisor_origin(), &Command::RESOLVE);
            deliver(&mut chat);
            assert_eq!(chat.conversation.is_resolved(), stays_resolved);
        }
    }
}

#[test]
fn lost_answer_of_the_assistant_calls_the_team() {
    let mut chat = start(vec![], "My money?");
    chat.run_command(&Origin::System, &assistant_answer(&chat));
    chat.now_secs += 60;

    assert!(deliver(&mut chat).contains(&"failed".into()));

    assert_eq!(chat.conversation.phase(), &ConversationPhase::Inbox);
    assert!(matches!(chat.conversation.request().turn(), Turn::Team { .. }));
}

#[test]
fn many_or_long_replies_are_not_all_joined() {
    for (count, empty_lines) in [(21, 0), (2, 7_000)] {
        let mut chat = start(vec![], "Hello");
        let text = format!("{}a", "\n".repeat(empty_lines));
        for number in 0..count {
            chat.run_command(&supervisor_origin(), &send_command(&format!("r{number}"), &text));
        }
        assert_eq!(deliver(&mut chat)[1..], ["sent", r#"Text("a")"#, "sent"]);
    }
}

#[test]
fn lost_answer_reopens_the_conversation_and_a_lost_survey_does_not() {
    let mut chat = start(vec![asking_rule(RuleTrigger::Resolved, "stars")], "Hello");
    reply(&mut chat, "Done");
    for is_resolved in [false, true] {
        chat.run_command(&supervisor_origin(), &Command::RESOLVE);
        chat.pass_undo_time();
        chat.now_secs += 7 * 86_400;
        assert!(deliver(&mut chat).contains(&"failed".into()));
        assert_eq!(chat.conversation.is_resolved(), is_resolved);
    }
}

#[test]
fn text_is_cut_between_words_and_never_inside_a_letter() {
    assert_eq!(TextLimit::Chars(9).split_text("one two three"), ["one two", "three"]);
    assert_eq!(TextLimit::Bytes(7).split_text("你好世界"), ["你好", "世界"]);
    assert_eq!(TextLimit::Chars(6).split_text("🇩🇪🇫🇷"), ["🇩🇪", "🇫🇷"]);
}

#[test]
fn filled_template_gives_its_parameters() {
    let pairs = vec![("1".into(), "No. 7".into()), ("2".into(), "Ada".into())];
    assert_eq!(match_template("Hi {{2}},\nsee {{1}}.", "Hi Ada, see No. 7."), Some(pairs));
    assert_eq!(match_template("Hi", "Hi Ada"), None);
}
