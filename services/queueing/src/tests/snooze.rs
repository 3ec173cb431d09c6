//! Tests the timers of snoozed conversations, with a paused clock.

use super::fixture::*;
use frontdesk_conversation::{
    Command, ContactDetails, ConversationPhase, ConversationSummary, SnoozeRequest,
    VisitorConnection, WakesOn,
};
use std::sync::Arc;

fn snooze_until(fixture: &QueueingFixture, n: u128, secs: u64) -> Arc<ConversationSummary> {
    let until = Some(at_second(secs));
    let snooze = Command::Snooze(SnoozeRequest { wakes_on: WakesOn::Time, until, seen_seq: None });
    fixture.apply_command(n, &snooze, fixture.now())
}

#[tokio::test(start_paused = true)]
async fn snoozed_conversation_leaves_its_queue_and_wakes_on_time() {
    let fixture = QueueingFixture::new();
    let (queueing, _running) = fixture.start_ready_queueing().await;
    notify(&queueing, [fixture.open_conversation(1, 1)]).await;
    notify(&queueing, [snooze_until(&fixture, 1, 4)]).await;
    sleep_secs(2).await;
    assert_eq!(waiting_in(&queueing, "sales").await, []);
    sleep_secs(2).await;
    assert_eq!(fixture.latest_summary(1).phase, ConversationPhase::Inbox);
}

#[tokio::test(start_paused = true)]
async fn new_owner_finds_distant_timers_in_the_journal() {
    let fixture = QueueingFixture::new();
    for n in 1..=5 {
        fixture.open_conversation(n, 0);
        snooze_until(&fixture, n, 3_605);
    }
    let (queueing, _running) = fixture.start_queueing();
    sleep_secs(3_604).await;
    assert!((1..=5).all(|n| fixture.latest_summary(n).phase.snooze().is_some()));
    assert_eq!(fixture.summary_request_count(), 0, "snoozed conversations cause no work");
    sleep_secs(2).await;
    assert!((1..=5).all(|n| fixture.latest_summary(n).phase == ConversationPhase::Inbox));
    sleep_secs(10).await;
    assert_eq!(waiting_in(&queueing, "sales").await, []);
}

#[tokio::test(start_paused = true)]
async fn answered_chat_of_a_reachable_visitor_is_snoozed_instead_of_resolved() {
    let fixture = QueueingFixture::new();
    fixture.set_visitor_gone_after(60);
    fixture.set_visitor_connection(VisitorConnection::Disconnected { since: at_second(0) });
    fixture.open_conversation(1, 0);
    let contact = ContactDetails { email: "a@b.test".into(), phone: "".into(), text: "".into() };
    fixture.apply_command(1, &Command::ProvideContact(contact), at_second(0));

    let (queueing, _running) = fixture.start_ready_queueing().await;
    fixture.offer_conversation(1, 0);
    notify(&queueing, [fixture.accept_conversation(1, 0)]).await;
    sleep_secs(25).await;
    fixture.send_message(1, false);
    sleep_secs(58).await;
    assert!(matches!(fixture.latest_summary(1).phase, ConversationPhase::Assigned { .. }));
    sleep_secs(4).await;
    assert_eq!(fixture.latest_summary(1).phase.snooze().map(|p| p.wakes_on), Some(WakesOn::Reply));
}
