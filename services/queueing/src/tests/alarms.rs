//! Tests alarms, from the settings to the conversation, with a paused clock.

use super::fixture::*;
use frontdesk_conversation::automation::rules::{
    AlarmKind, PriorityChange, Rule, RuleAction, RuleTrigger,
};
use frontdesk_conversation::content::localized_text::LocalizedText;
use frontdesk_conversation::{Command, ConversationPhase, QueuedReason, VisitorConnection};
use frontdesk_core::time::Millis;
use frontdesk_runtime::changes::ChangeTopic;

fn alarm_rule(kind: AlarmKind, after_secs: u64, actions: &[RuleAction]) -> Rule {
    let trigger = match kind {
        AlarmKind::AnswerOverdue | AlarmKind::LongWait => RuleTrigger::Late,
        AlarmKind::Unanswered => RuleTrigger::Unanswered,
    };
    let after = (kind != AlarmKind::AnswerOverdue).then(|| Millis::from_secs(after_secs));
    Rule { after, ..Rule::new(&format!("{kind:?}"), trigger, actions.to_vec()) }
}

fn soon_message() -> RuleAction {
    RuleAction::Message(LocalizedText::new([("en".into(), "Soon!".into())].into()).unwrap())
}

/// The alarms that were raised on a conversation, in order.
fn raised_alarms(fixture: &QueueingFixture, n: u128) -> Vec<AlarmKind> {
    fixture.latest_summary(n).alarm_tracker.raised_alarms.iter().map(|raised| raised.kind).collect()
}

#[tokio::test(start_paused = true)]
async fn late_alarm_raises_priority_and_long_wait_changes_queue() {
    let fixture = QueueingFixture::new();
    fixture.set_rules([
        alarm_rule(
            AlarmKind::AnswerOverdue,
            0,
            &[RuleAction::Priority(PriorityChange::AddMinutes(10)), RuleAction::Notify],
        ),
        alarm_rule(
            AlarmKind::LongWait,
            90,
            &[soon_message(), RuleAction::MoveToQueue(queue_id("night"))],
        ),
    ]);

    let (queueing, _running) = fixture.start_ready_queueing().await;
    notify(&queueing, [fixture.open_conversation(1, 1)]).await;
    sleep_secs(59).await;
    assert_eq!(raised_alarms(&fixture, 1), []);

    sleep_secs(2).await;
    assert_eq!(
        (raised_alarms(&fixture, 1), fixture.latest_summary(1).extra_priority_minutes),
        (vec![AlarmKind::AnswerOverdue], 10)
    );

    sleep_secs(28).await;
    assert_eq!(fixture.latest_summary(1).queue, queue_id("sales"));
    sleep_secs(2).await;
    let latest = fixture.latest_summary(1);
    assert_eq!((&latest.queue, latest.waiting_since), (&queue_id("night"), at_second(1)));
    assert_eq!(latest.arrival.reason, QueuedReason::Rule);

    // The queues were not notified. Their repeated attempts have no effect, and the comparison
    // corrects their state.
    let head = latest.head_seq;
    sleep_secs(30).await;
    assert_eq!(fixture.latest_summary(1).head_seq, head, "each alarm is raised only once");
    report_gap(&queueing).await;
    let night = waiting_in(&queueing, "night").await;
    assert_eq!(night[0].extra_priority_minutes, 10);
}

#[tokio::test(start_paused = true)]
async fn unanswered_message_is_found_without_notification() {
    let fixture = QueueingFixture::new();
    fixture.set_rules([alarm_rule(AlarmKind::Unanswered, 60, &[RuleAction::Notify])]);
    let (queueing, _running) = fixture.start_ready_queueing().await;
    let updates = [
        fixture.open_conversation(1, 1),
        fixture.offer_conversation(1, 2),
        fixture.accept_conversation(1, 3),
    ];
    for update in updates {
        notify(&queueing, [update]).await;
    }

    sleep_secs(29).await;
    fixture.send_message(1, true);
    sleep_secs(59).await;
    fixture.send_message(1, false);
    sleep_secs(60).await;
    assert_eq!(raised_alarms(&fixture, 1), [], "answered within a minute");

    fixture.send_message(1, true);
    let requests_before = fixture.summary_request_count();
    sleep_secs(58).await;
    assert_eq!(raised_alarms(&fixture, 1), []);

    sleep_secs(3).await;
    assert_eq!(raised_alarms(&fixture, 1), [AlarmKind::Unanswered]);
    assert!(
        fixture.summary_request_count() - requests_before <= 3,
        "the owner is asked only when an alarm may be due"
    );
    sleep_secs(600).await;
    assert_eq!(raised_alarms(&fixture, 1), [AlarmKind::Unanswered]);
}

#[tokio::test(start_paused = true)]
async fn question_of_a_lost_visitor_moves_to_the_inbox() {
    let fixture = QueueingFixture::new();
    fixture.set_visitor_gone_after(60);

    let (queueing, _running) = fixture.start_ready_queueing().await;
    fixture.set_visitor_connection(VisitorConnection::Connected);
    notify(&queueing, [fixture.open_conversation(1, 1)]).await;
    fixture.send_message(1, true);
    sleep_secs(200).await;
    fixture.set_visitor_connection(VisitorConnection::Disconnected { since: at_second(201) });
    sleep_secs(59).await;
    assert_eq!(fixture.latest_summary(1).phase, ConversationPhase::Waiting);

    sleep_secs(3).await;
    assert_eq!(fixture.latest_summary(1).phase, ConversationPhase::Inbox);
}

#[tokio::test(start_paused = true)]
async fn new_owner_finds_the_alarms_of_the_inbox_in_the_journal() {
    let fixture = QueueingFixture::new();
    fixture.roles.sites.queue("sales").answer_within = None;
    fixture.set_rules([alarm_rule(AlarmKind::Unanswered, 600, &[RuleAction::Notify])]);
    fixture.open_conversation(1, 0);
    fixture.send_message(1, true);
    let now = fixture.now();
    fixture.apply_command(1, &Command::HandleAbsentVisitor { quiet_since: now }, now);

    let (_queueing, _running) = fixture.start_queueing();
    sleep_secs(599).await;
    assert_eq!((raised_alarms(&fixture, 1), fixture.summary_request_count()), (vec![], 0));

    sleep_secs(2).await;
    assert_eq!(raised_alarms(&fixture, 1), [AlarmKind::Unanswered]);
}

#[tokio::test(start_paused = true)]
async fn visitor_who_returns_in_time_raises_no_alarm() {
    let fixture = QueueingFixture::new();
    fixture.set_visitor_gone_after(60);
    let (queueing, _running) = fixture.start_ready_queueing().await;
    fixture.set_visitor_connection(VisitorConnection::Disconnected { since: at_second(1) });
    notify(&queueing, [fixture.open_conversation(1, 1)]).await;
    sleep_secs(50).await;
    fixture.set_visitor_connection(VisitorConnection::Connected);
    sleep_secs(600).await;
    assert_eq!(fixture.latest_summary(1).phase, ConversationPhase::Waiting);
    assert!(
        fixture.summary_request_count() <= 600 / 60 + 2,
        "{} requests",
        fixture.summary_request_count()
    );
}

#[tokio::test(start_paused = true)]
async fn alarm_is_retried_after_outage() {
    let fixture = QueueingFixture::new();
    fixture.set_rules([alarm_rule(AlarmKind::LongWait, 60, &[RuleAction::Notify])]);
    let (queueing, _running) = fixture.start_ready_queueing().await;
    notify(&queueing, [fixture.open_conversation(1, 1)]).await;
    sleep_secs(30).await;
    fixture.roles.calls.inject("sessions", Fault::Unavailable);
    sleep_secs(60).await;
    assert_eq!(raised_alarms(&fixture, 1), []);
    fixture.roles.calls.heal();
    sleep_secs(12).await;
    assert_eq!(raised_alarms(&fixture, 1), [AlarmKind::LongWait]);
}

#[tokio::test(start_paused = true)]
async fn new_alarm_rules_apply_to_waiting_conversations() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(1, 1);
    let (_queueing, _running) = fixture.start_queueing();
    sleep_secs(100).await;
    fixture.set_rules([alarm_rule(AlarmKind::LongWait, 60, &[RuleAction::Notify])]);
    fixture.roles.sites.announce(ChangeTopic::Settings).await;
    sleep_secs(1).await;
    assert_eq!(raised_alarms(&fixture, 1), [AlarmKind::LongWait]);
}

#[tokio::test(start_paused = true)]
async fn unaccepted_transfer_returns_when_its_agent_is_online() {
    let fixture = QueueingFixture::new();
    fixture.roles.sites.change_config(|site| {
        for queue in &mut site.queues {
            queue.return_transfer_after = Some(Millis::from_secs(120));
        }
    });

    let (queueing, _running) = fixture.start_ready_queueing().await;
    fixture.open_conversation(1, 1);
    fixture.offer_conversation(1, 2);
    fixture.accept_conversation(1, 3);
    let transferred = fixture.transfer_to_queue(1, "night", 10);
    notify(&queueing, [transferred]).await;
    sleep_secs(200).await;
    assert_eq!(fixture.latest_summary(1).queue, queue_id("night"), "the agent is away");

    fixture.connect_agent(1);
    sleep_secs(20).await;
    let returned = fixture.latest_summary(1);
    assert_eq!((&returned.queue, returned.waiting_since), (&queue_id("sales"), at_second(1)));
    assert!(returned.reserved_for.is_some() && returned.alarm_tracker.pending_transfer.is_none());
    assert_eq!(returned.arrival.reason, QueuedReason::TransferReturned);
}

#[tokio::test(start_paused = true)]
async fn without_alarm_rules_only_the_open_chat_is_checked_for_a_lost_visitor() {
    let fixture = QueueingFixture::new();
    let (queueing, _running) = fixture.start_ready_queueing().await;
    notify(&queueing, [fixture.open_conversation(1, 1), fixture.open_conversation(2, 1)]).await;
    notify(&queueing, [fixture.resolve_conversation(2, 2)]).await;
    sleep_secs(50).await;
    assert_eq!(fixture.summary_request_count(), 0);
    sleep_secs(20).await;
    assert_eq!(fixture.summary_request_count(), 1);
}
