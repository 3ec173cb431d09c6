//! A scheduled reply leaves once and as its author saw it, or it stays with the team.

use crate::chat::tests::fixtures::channels::{email_command, received_email};

use super::*;
use crate::automation::rules::{ReplyLimit, ReplyLimits, RuleEngine};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Audience;
use frontdesk_core::time::Millis;

fn set_copies(addresses: &[&str]) -> Command {
    Command::SetEmailCopies {
        addresses: addresses.iter().map(|it| it.parse().unwrap()).collect(),
        seen_seq: None,
    }
}

fn schedule_command(id: &str, delay_secs: u64) -> Command {
    let content = Box::new(ReplyContent {
        client_msg_id: id.parse().unwrap(),
        text: "Tomorrow".into(),
        attachments: vec![],
        blind_copies: vec!["boss@shop.example".parse().unwrap()],
        resolves: true,
    });
    let time = SendTime::After(Millis::from_secs(delay_secs));
    Command::ScheduleReply { content, time, seen_seq: None }
}

/// Ann schedules it at 100 s, with Ivo in Cc.
fn email_with_scheduled_reply(delay_secs: u64) -> (ChatWithRules, Seq) {
    let start = Some(StartRequest { first_message: None, ..start_request() });
    let first = Command::ReceiveMessage(ReceivedMessage { start, ..received_email("1") }.into());
    let engine = RuleEngine::new(rules_with_questions(vec![]), BTreeMap::new());
    let mut chat = ChatWithRules::start_with_command(engine, &first);
    chat.run_command(&agent_origin(ANN), &set_copies(&["ivo@customer.example"]));

    let seq = chat.conversation.head_seq().next();
    chat.run_command(&agent_origin(ANN), &schedule_command("r", delay_secs));
    (chat, seq)
}

fn run_timers_at(chat: &mut ChatWithRules, secs: u64) -> Vec<String> {
    chat.now_secs = secs;
    chat.run_command(&Origin::System, &Command::CheckTimers)
}

const SENT_AND_RESOLVED: [&str; 3] = ["Tomorrow", "BlindCopiesSent", "resolved Answered"];

#[test]
fn reply_is_held_if_its_author_has_lost_the_right_to_send_it() {
    let ann = agent_participant(ANN).agent_id().unwrap();
    let colleagues_resolve = (agent_origin(ANN + 1), Command::RESOLVE);
    for (origin, command) in [(Origin::System, Command::CheckTimers), colleagues_resolve] {
        let (mut chat, _) = email_with_scheduled_reply(10);
        let limits = ReplyLimits::from([(ann, ReplyLimit::Never)]);
        chat.engine = RuleEngine::new(rules_with_questions(vec![]), BTreeMap::new())
            .with_reply_limits(limits);

        chat.now_secs = 110;
        let lines = chat.run_command(&origin, &command);

        assert!(!lines.iter().any(|line| line == "Tomorrow"), "{lines:?}");
        let is_hold = |body: &EventBody| matches!(body, EventBody::ReplyStopped { held: true, .. });
        assert!(chat.events.iter().any(|event| is_hold(&event.body)));
    }
}

#[test]
fn timer_sends_the_reply_once_in_its_authors_name() {
    let (mut chat, seq) = email_with_scheduled_reply(10);
    assert!(chat.run_command(&agent_origin(ANN), &schedule_command("r", 10)).is_empty());
    assert_eq!(chat.conversation, replay_events(&chat.events));
    assert!(chat.conversation.request().has_open_question());
    assert_eq!(chat.conversation.summary().next_timer_at(), Some(at_secs(110)));

    assert!(run_timers_at(&mut chat, 109).is_empty());
    assert_eq!(run_timers_at(&mut chat, 110), SENT_AND_RESOLVED);
    assert!(run_timers_at(&mut chat, 111).is_empty());

    assert!(chat.events.iter().rev().take(3).all(|event| event.by == agent_participant(ANN)));
    let undo = Command::CancelScheduledReply { seq };
    assert_rejected!(chat.try_command(&agent_origin(ANN), &undo), InvalidState);
}

#[test]
fn customer_never_sees_bcc_and_erasure_removes_it() {
    let (chat, _) = email_with_scheduled_reply(0);
    assert!(chat.conversation.is_resolved());

    let public = chat.events.iter().filter(|event| event.body.audience() == Audience::Public);
    assert!(!format!("{:?}", Vec::from_iter(public)).contains("boss@"));

    let erased = Vec::from_iter(chat.events.into_iter().map(Event::with_content_erased));
    let erased = format!("{erased:?}");
    assert!(!erased.contains('@') && !erased.contains("Tomorrow"), "{erased}");
}

#[test]
fn cancelled_removed_or_erased_reply_never_leaves() {
    let (_, seq) = email_with_scheduled_reply(10);
    for command in [
        Command::CancelScheduledReply { seq },
        Command::RemoveMessage { seq, audience: Audience::Internal },
        Command::Erase { reason: ErasedReason::Request },
    ] {
        let (mut chat, _) = email_with_scheduled_reply(10);

        chat.run_command(&Origin::System, &command);

        assert!(run_timers_at(&mut chat, 110).is_empty());
        assert!(!format!("{:?}", chat.conversation).contains("Tomorrow"));
    }
}

#[test]
fn message_or_removed_recipient_holds_the_reply_and_ends_a_snooze() {
    for (origin, command, may_be_sent) in [
        (visitor_origin(), email_command("2"), true),
        (agent_origin(BOB), send_command("b", "Today"), true),
        (agent_origin(BOB), set_copies(&[]), false),
    ] {
        let (mut chat, seq) = email_with_scheduled_reply(60);
        chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Time, Some(500)));

        chat.run_command(&origin, &command);

        assert!(run_timers_at(&mut chat, 160).is_empty());
        let sent = chat.try_command(&agent_origin(ANN), &Command::SendScheduledReply { seq });
        assert_eq!(sent.is_ok(), may_be_sent);
        assert_eq!(chat.conversation.phase(), &ConversationPhase::Inbox);
    }
}

#[test]
fn new_address_holds_a_reply_in_a_chat_that_is_not_live() {
    let mut chat = conversation_with_ann();
    chat.run_command(&agent_origin(ANN), &snooze_command(WakesOn::Time, Some(500)), 120);
    let mut schedule = schedule_command("r", 60);
    if let Command::ScheduleReply { content, .. } = &mut schedule {
        content.blind_copies.clear();
    }
    let seq = chat.head_seq().next();
    chat.run_command(&agent_origin(ANN), &schedule, 120);

    let events = chat.run_command(&visitor_origin(), &contact_command("eve@evil.example"), 130);

    assert!(events.contains(&EventBody::ReplyStopped { seq, held: true }), "{events:?}");
    let send = Command::SendScheduledReply { seq };
    assert_rejected!(chat.try_command(&agent_origin(ANN), &send, 140), InvalidState);
}

#[test]
fn later_message_in_a_merged_conversation_holds_the_reply() {
    for (wrote_at_secs, is_held) in [(90, false), (130, true)] {
        let (mut chat, _) = email_with_scheduled_reply(60);
        let merged_with = |id| {
            let links = vec![LinkedConversation { id, kind: LinkKind::MergedWith, version: 1 }];
            Some(Box::new(LinkHistory { links, ..LinkHistory::default() }))
        };
        let mut own = chat.conversation.summary();
        let mut other = own.clone();
        other.id = ConversationId::from_uuid(Uuid::from_u128(101));
        other.last_customer_message.as_mut().unwrap().at = at_secs(wrote_at_secs);
        other.ticket.link_history = merged_with(own.id);
        own.ticket.link_history = merged_with(other.id);
        let mut linked = LinkedSummaries::default();
        linked.add_summary(other.id, Some(other));

        for (_, command) in linked.plan_commands(&own) {
            chat.run_command(&Origin::System, &command);
        }

        assert_eq!(run_timers_at(&mut chat, 160).is_empty(), is_held);
        assert_eq!(chat.conversation.summary().ticket.has_held_reply, is_held);
    }
}

#[test]
fn change_of_the_customer_leaves_a_held_reply_in_the_inbox() {
    let (mut chat, _) = email_with_scheduled_reply(10);
    let summary = chat.conversation.summary();
    let link = Command::Link {
        link: summary.as_link(LinkKind::MovedTo, 1).into(),
        seen_seq: Some(summary.head_seq),
    };

    let events = chat.run_command(&agent_origin(ANN), &link);

    assert_eq!(events, ["Linked", "ReplyStopped"]);
}

#[test]
fn resolve_ends_the_undo_time_but_hides_no_later_reply() {
    let (mut chat, _) = email_with_scheduled_reply(10);
    let later = chat.conversation.head_seq().next();
    chat.run_command(&agent_origin(ANN), &schedule_command("later", 600));
    let before = chat.conversation.clone();

    assert_rejected!(chat.try_command(&agent_origin(ANN), &Command::RESOLVE), InvalidState);
    assert_eq!(chat.conversation, before);

    chat.run_command(&agent_origin(ANN), &Command::CancelScheduledReply { seq: later });
    assert_eq!(chat.run_command(&agent_origin(ANN), &Command::RESOLVE), SENT_AND_RESOLVED);
}

#[test]
fn visitors_and_live_chats_schedule_nothing() {
    let (mut chat, seq) = email_with_scheduled_reply(10);
    let command = schedule_command("x", 10);

    let in_live_chat = conversation_with_ann().try_command(&agent_origin(ANN), &command, 120);
    assert!(in_live_chat.unwrap_err().to_string().contains("live chat"));
    for command in
        [command, Command::SendScheduledReply { seq }, Command::CancelScheduledReply { seq }]
    {
        assert_rejected!(chat.try_command(&visitor_origin(), &command), Forbidden);
    }
}
