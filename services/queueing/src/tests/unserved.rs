//! Tests conversations that a queue does not serve, from the settings to the conversation and the
//! visitor.

use super::fixture::*;
use crate::site_group::SiteGroupMessage;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::opening_hours::OpeningHours;
use frontdesk_conversation::queue::{QueueLimits, UnservedPolicy};
use frontdesk_conversation::{ContactStatus, ConversationPhase, ConversationSummary};
use frontdesk_core::ids::CalendarId;
use frontdesk_core::time::Millis;
use frontdesk_rpc::ShardOwnership;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

fn is_in_inbox(fixture: &QueueingFixture, n: u128) -> bool {
    fixture.latest_summary(n).phase == ConversationPhase::Inbox
}

#[tokio::test(start_paused = true)]
async fn maximum_wait_moves_conversation_to_other_queue() {
    let fixture = QueueingFixture::new();
    let when_max_wait_reached = UnservedPolicy::Queue(queue_id("night"));
    let max_wait = Some(Millis::from_secs(60));
    fixture.set_queue_limits(QueueLimits { max_wait, when_max_wait_reached, ..QueueLimits::NONE });
    let (queueing, _running) = fixture.start_ready_queueing().await;
    notify(&queueing, [fixture.open_conversation(1, 1)]).await;
    sleep(Duration::from_millis(59_900)).await;
    assert_eq!(fixture.latest_summary(1).queue, queue_id("sales"));
    sleep(Duration::from_millis(200)).await;
    assert_eq!(fixture.latest_summary(1).queue, queue_id("night"));
    // The queues were not notified, so the comparison must find the change.
    report_gap(&queueing).await;
    let night = waiting_in(&queueing, "night").await;
    assert_eq!(night.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn visitor_is_asked_for_contact_details_during_an_unanswered_offer() {
    let fixture = QueueingFixture::new();
    let ask_for_contact_after = Some(Millis::from_secs(30));
    fixture.set_queue_limits(QueueLimits { ask_for_contact_after, ..QueueLimits::NONE });
    let (queueing, _running) = fixture.start_queueing();
    sleep_secs(20).await;
    fixture.open_conversation(1, 1);
    notify(&queueing, [fixture.offer_conversation(1, 20)]).await;
    sleep_secs(10).await;
    assert_eq!(fixture.latest_summary(1).contact_status, ContactStatus::NotRequested);
    sleep_secs(2).await;
    let summary = fixture.latest_summary(1);
    assert_eq!(summary.contact_status, ContactStatus::Requested);
    assert!(matches!(summary.phase, ConversationPhase::Offered(_)));
}

#[tokio::test(start_paused = true)]
async fn unserved_command_is_retried_after_outage() {
    let fixture = QueueingFixture::new();
    fixture.set_queue_limits(QueueLimits { max_waiting: Some(1), ..QueueLimits::NONE });
    let (queueing, _running) = fixture.start_ready_queueing().await;
    let updates = vec![fixture.open_conversation(1, 1), fixture.open_conversation(2, 2)];
    fixture.roles.calls.inject("sessions", Fault::Unavailable);
    notify(&queueing, updates).await;
    sleep_secs(3).await;
    assert!(!is_in_inbox(&fixture, 2));
    fixture.roles.calls.heal();
    sleep_secs(2).await;
    assert_eq!([1, 2].map(|n| is_in_inbox(&fixture, n)), [false, true]);
    assert_eq!(fixture.latest_summary(2).contact_status, ContactStatus::Requested);
}

#[tokio::test(start_paused = true)]
async fn many_unserved_conversations_do_not_block_other_sites() {
    let fixture = QueueingFixture::new();
    fixture.set_queue_limits(QueueLimits { max_waiting: Some(1), ..QueueLimits::NONE });
    let shop = fixture.roles.sites.site_config();
    let bank = Arc::new(EngineConfig { id: "bank".parse().unwrap(), ..EngineConfig::clone(&shop) });
    let group = fixture.start_site_group(ShardOwnership::owning_all_shards());
    // Each site has more of them than the group handles at the same time.
    (1..=260).for_each(|n| drop(fixture.open_conversation(n, 0)));

    for _ in 0..5 {
        let updates = (1..=260).map(|n| {
            let config = if n % 2 == 0 { &shop } else { &bank };
            let summary = ConversationSummary::clone(&fixture.latest_summary(n));
            (Arc::new(ConversationSummary { site: config.id.clone(), ..summary }), config.clone())
        });
        group.send(SiteGroupMessage::UpdateConversations(updates.collect())).await.unwrap();
        sleep_secs(2).await;
    }
    let waiting = (1..=260).filter(|n| !is_in_inbox(&fixture, *n)).count();
    assert_eq!(waiting, 2, "one in each queue");
}

#[tokio::test(start_paused = true)]
async fn closed_queue_reports_its_next_opening_time() {
    let fixture = QueueingFixture::new();
    let mut hours = OpeningHours::new("UTC").unwrap();
    hours.set_weekday_shifts("thu", &["01:00-02:00"]).unwrap();
    fixture
        .set_queue_limits(QueueLimits { when_closed: UnservedPolicy::Wait, ..QueueLimits::NONE });
    let office: CalendarId = "office".parse().unwrap();
    fixture.roles.sites.queue("sales").hours = Some(office.clone());
    fixture.roles.sites.change_config(|site| site.calendars = [(office, Arc::new(hours))].into());
    let (queueing, _running) = fixture.start_ready_queueing().await;
    notify(&queueing, [fixture.open_conversation(1, 1)]).await;
    sleep(Duration::from_millis(100)).await;
    assert_eq!(fixture.take_opening_times(), [(conversation_id(1), Some(3_600))]);
    sleep_secs(3_600).await;
    assert_eq!(fixture.take_opening_times(), [(conversation_id(1), None)], "the queue has opened");
}
