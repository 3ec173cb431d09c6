//! Requests begin in the same way on every channel, and courtesies begin none.

use super::*;
use crate::chat::tests::fixtures::channels::received_email;
use crate::chat::tests::fixtures::reception::{shop, sms, start_with, write};
use crate::queue::UnservedPolicy;

const DAY_SECS: u64 = 86_400;

fn resolved_with(reply: &str) -> ChatWithRules {
    let mut chat = start_with(&shop(), sms("first", "My parcel?"));
    chat.run_command(&supervisor_origin(), &send_command("reply", reply));
    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.pass_undo_time();
    chat
}

fn count_notices(chat: &ChatWithRules) -> usize {
    chat.events.iter().filter(|event| event.is_closed_notice()).count()
}

#[test]
fn request_continues_only_within_a_day() {
    for (pause, is_new) in [(60, false), (2 * DAY_SECS, true)] {
        let mut chat = resolved_with("Done");
        chat.now_secs += pause;

        let events = write(&mut chat, "A refund please");

        assert_eq!(events.contains(&"Welcome".into()), is_new);
        assert_eq!(chat.conversation.assignee().is_none(), is_new);
        assert_eq!(chat.conversation.summary().queue == queue_id("support"), is_new);
        assert_eq!(count_notices(&chat), 2);
        assert_eq!(replay_events(&chat.events), chat.conversation);
    }
}

#[test]
fn linked_conversation_keeps_its_queue_for_one_request() {
    let mut first = sms("first", "Any news of my refund?");
    first.origin.continues_conversation = true;
    let mut chat = start_with(&shop(), first);
    assert_eq!(chat.conversation.summary().queue, queue_id("sales"));
    chat.run_command(&supervisor_origin(), &send_command("reply", "Done"));
    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.pass_undo_time();
    chat.now_secs += 2 * DAY_SECS;

    write(&mut chat, "Another refund please");

    assert_eq!(chat.conversation.summary().queue, queue_id("support"));
}

#[test]
fn only_the_first_question_after_a_greeting_is_routed() {
    for (first, is_queue_named, queue) in
        [("Hi", false, "support"), ("Hi", true, "sales"), ("My parcel?", false, "sales")]
    {
        let mut site = shop();
        Arc::make_mut(&mut site.rules).assistant.enabled = true;
        let start = Some(StartRequest { is_queue_named, ..start_request() });
        let mut chat = start_with(&site, ReceivedMessage { start, ..sms("first", first) });

        write(&mut chat, "refund please");

        assert_eq!(chat.conversation.summary().queue, queue_id(queue));
        assert!(chat.conversation.is_with_assistant());
    }
}

#[test]
fn closed_notice_comes_once_a_night_and_never_for_a_robot() {
    let mut chat = start_with(&shop(), sms("first", "My parcel?"));
    assert!(chat.described_events().last().unwrap().ends_with("1970-01-01 09:00 (UTC)"));
    for (secs, count) in [(200, 1), (DAY_SECS / 2, 1), (DAY_SECS, 2)] {
        chat.now_secs = secs;
        write(&mut chat, "Well?");
        assert_eq!(count_notices(&chat), count);
    }

    let mut robot = sms("first", "Your ticket");
    robot.origin.may_be_robot = true;
    assert_eq!(count_notices(&start_with(&shop(), robot)), 0);
}

#[test]
fn closed_queue_may_pass_the_request_on_or_stay_silent() {
    let fallback = UnservedPolicy::Queue(queue_id("support"));
    for (policy, queue) in [(fallback, "support"), (UnservedPolicy::Wait, "sales")] {
        let mut site = shop();
        site.queues[0].limits.when_closed = policy;
        site.queues[1].hours = None;

        let chat = start_with(&site, sms("first", "My parcel?"));

        assert_eq!((count_notices(&chat), chat.conversation.summary().queue), (0, queue_id(queue)));
    }
}

#[test]
fn rating_counts_and_only_a_further_wish_reopens() {
    for (texts, rating, is_open) in [
        (&["Thanks!", "[Reaction] 👍", "⭐⭐⭐⭐⭐"][..], 5, false),
        (&["4 Sterne, vielen Dank"], 4, false),
        (&["1\nStill broken, please send a new one"], 1, true),
        (&["1", "Still broken, please send a new one"], 1, true),
    ] {
        let mut chat = resolved_with("Done");

        for text in texts {
            write(&mut chat, text);
        }

        assert_eq!(chat.conversation.summary().rating, Some(rating), "{texts:?}");
        assert_eq!(chat.conversation.request().has_open_question(), is_open, "{texts:?}");
    }
}

#[test]
fn thanks_that_may_be_consent_reach_a_person() {
    let mut open = resolved_with("I can cancel it.");
    open.run_command(&supervisor_origin(), &Command::Reopen);
    for (mut chat, text) in [
        (open, "ok thanks"),
        (resolved_with("Shall I cancel it?"), "ok thanks"),
        (resolved_with("How many?"), "2"),
    ] {
        write(&mut chat, text);
        assert!(chat.conversation.request().has_open_question());
    }
}

#[test]
fn email_is_judged_with_its_subject_and_its_folded_words() {
    for (subject, text, folds_new_words, stays_resolved) in [
        ("AW: Order 7", "Danke!", false, true),
        ("Réponse automatique : Order 7", "Je suis absente du bureau", false, true),
        ("Out of office: please deliver next door", "Thanks", false, false),
        ("Automatic reply: Order 7", "Cancel it", false, false),
        ("Cancel order 8", "Thanks", false, false),
        ("Re: Order 7", "Thanks", true, false),
    ] {
        let mut chat = resolved_with("Done");
        let mut email = ReceivedMessage { text: text.into(), ..received_email("second") };
        email.origin.email.subject = subject.into();
        email.origin.folds_new_words = folds_new_words;

        chat.run_command(&visitor_origin(), &Command::ReceiveMessage(email.into()));

        assert_eq!(chat.conversation.is_resolved(), stays_resolved, "{subject}");
    }
}

#[test]
fn customer_who_thanks_often_is_no_robot() {
    let mut chat = resolved_with("Done");
    for _ in 0..20 {
        write(&mut chat, "Thanks!");
    }
    chat.now_secs += 2 * DAY_SECS;

    assert!(write(&mut chat, "A refund please").contains(&"Welcome".into()));
}
