//! Tests the role with conversations that arrive, leave and move.

use super::fixture::*;
use crate::service::QueueingService;
use crate::site_group::SiteGroupMessage;
use frontdesk_conversation_rpc::api::queueing::Queueing;
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch};
use frontdesk_core::time::Millis;
use frontdesk_presence_core::AgentStatus::{Offline, Online};
use frontdesk_presence_core::AgentView;
use frontdesk_rpc::{ApiError, ShardHost as _, ShardOwnership};
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::changes::ChangeTopic;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::sleep;

async fn waiting_ids(queueing: &QueueingService) -> Vec<ConversationId> {
    waiting_in(queueing, "sales").await.iter().map(|entry| entry.conversation).collect()
}

async fn let_tasks_run() {
    sleep(Duration::from_millis(20)).await;
}

async fn start_and_wait(fixture: &QueueingFixture) -> (Arc<QueueingService>, Supervisor) {
    let started = fixture.start_queueing();
    let_tasks_run().await;
    started
}

#[tokio::test(start_paused = true)]
async fn queues_are_rebuilt_from_conversations() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(2, 20);
    fixture.open_conversation(1, 10);
    fixture.offer_conversation(1, 30);
    let (queueing, _running) = start_and_wait(&fixture).await;
    assert_eq!(waiting_ids(&queueing).await, [conversation_id(2)]);
    let position = position_of(&queueing, 2).await;
    assert_eq!((position.position, position.has_agents_online), (2, false));
    assert_eq!(queueing.list_active_queues().await.unwrap(), [queue_key("sales")]);
}

#[tokio::test(start_paused = true)]
async fn requests_fail_until_queues_are_rebuilt() {
    let fixture = QueueingFixture::new();
    fixture.roles.calls.inject("sessions", Fault::Unavailable);
    fixture.open_conversation(1, 10);
    let (queueing, _running) = start_and_wait(&fixture).await;
    let early_reply = queueing.find_queue_position(&demo_site(), conversation_id(1)).await;
    assert!(matches!(early_reply, Err(ApiError::Unavailable { .. })));
    fixture.roles.calls.heal();
    sleep_secs(2).await;
    assert_eq!(waiting_in(&queueing, "sales").await.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn changed_positions_are_sent_once_a_second() {
    let fixture = QueueingFixture::new();
    let (queueing, _running) = start_and_wait(&fixture).await;
    notify(&queueing, [fixture.open_conversation(1, 10), fixture.open_conversation(2, 20)]).await;
    let_tasks_run().await;
    assert_eq!(
        fixture.take_position_updates(),
        [(conversation_id(1), 1, false), (conversation_id(2), 2, false)]
    );

    notify(&queueing, [fixture.resolve_conversation(1, 30)]).await;
    notify(&queueing, [fixture.open_conversation(3, 40)]).await;
    sleep(Duration::from_millis(500)).await;
    assert_eq!(fixture.take_position_updates(), []);
    sleep(Duration::from_millis(600)).await;
    assert_eq!(
        fixture.take_position_updates(),
        [(conversation_id(2), 1, false), (conversation_id(3), 2, false)]
    );

    fixture.connect_busy_agent(1);
    sleep(Duration::from_millis(1_100)).await;
    assert_eq!(
        fixture.take_position_updates(),
        [(conversation_id(2), 1, true), (conversation_id(3), 2, true)]
    );
    // Neither an unchanged nor an outdated state causes an update.
    let current = fixture.roles.presence.agent_view(test_agent_id());
    for (status, revision) in [(Online, current.revision + 1), (Offline, current.revision)] {
        let view = AgentView { status, revision, ..AgentView::clone(&current) };
        fixture.roles.presence.announce(view.into());
    }
    sleep_secs(3).await;
    assert_eq!(fixture.take_position_updates(), []);
}

#[tokio::test(start_paused = true)]
async fn late_and_repeated_pushes_change_nothing() {
    let fixture = QueueingFixture::new();
    let (queueing, _running) = start_and_wait(&fixture).await;
    let opened = [fixture.open_conversation(1, 10), fixture.open_conversation(2, 20)];
    notify(&queueing, opened.clone()).await;
    notify(&queueing, [fixture.resolve_conversation(1, 30)]).await;

    notify(&queueing, opened).await;

    assert_eq!(waiting_ids(&queueing).await, [conversation_id(2)]);
}

#[tokio::test(start_paused = true)]
async fn wait_estimate_needs_a_finished_chat() {
    let fixture = QueueingFixture::new();
    fixture.connect_busy_agent(2);
    let (queueing, _running) = start_and_wait(&fixture).await;
    notify(&queueing, [fixture.open_conversation(1, 0), fixture.open_conversation(2, 1)]).await;
    let position = position_of(&queueing, 2).await;
    assert_eq!((position.position, position.estimated_wait), (2, None));

    for update in [
        fixture.offer_conversation(1, 5),
        fixture.accept_conversation(1, 10),
        fixture.resolve_conversation(1, 110),
    ] {
        notify(&queueing, [update]).await;
    }

    // 100 s of handling time, shared by two slots.
    let position = position_of(&queueing, 2).await;
    assert_eq!((position.position, position.estimated_wait), (1, Some(Millis::from_secs(50))));
    assert!(
        position.estimated_wait_p90 > position.estimated_wait,
        "one finished chat gives an uncertain estimate"
    );
    let view = queueing.list_site_queues(&demo_site()).await.unwrap().remove(0);
    assert_eq!((view.waiting, view.offered, view.agents_online), (1, 0, 1));
    assert_eq!(view.estimated_wait, Some(Millis::from_secs(100)));
    assert_eq!(view.longest_wait_since, Some(at_second(1)));
}

#[tokio::test(start_paused = true)]
async fn wait_estimate_after_restart_uses_recorded_chats() {
    let fixture = QueueingFixture::new();
    sleep_secs(3 * 24 * 3_600).await;
    fixture.connect_busy_agent(2);
    fixture.record_finished_chat(7, [100, 110, 210]);
    fixture.record_finished_chat(8, [200_000, 200_010, 200_310]);
    // Chats that end after the start arrive as notifications and are not read from the records.
    fixture.record_finished_chat(9, [250_000, 250_010, 400_000]);
    fixture.open_conversation(1, 259_190);
    let (queueing, _running) = start_and_wait(&fixture).await;
    let position = position_of(&queueing, 1).await;
    // 100 s and 300 s of handling time, shared by two slots.
    assert_eq!(position.estimated_wait, Some(Millis::from_secs(100)));
}

#[tokio::test(start_paused = true)]
async fn recorded_chats_are_read_again_when_site_returns() {
    let fixture = QueueingFixture::new();
    sleep_secs(300).await;
    fixture.connect_busy_agent(2);
    fixture.record_finished_chat(7, [100, 110, 210]);
    fixture.open_conversation(1, 290);
    let (queueing, _running) = start_and_wait(&fixture).await;
    let shard = ShardId::of_site(&demo_site());
    queueing.release_shards(&[shard]).await;
    queueing.acquire_shards(&[(shard, Epoch::new(2))]).await.unwrap();
    let_tasks_run().await;
    let position = position_of(&queueing, 1).await;
    assert_eq!(position.estimated_wait, Some(Millis::from_secs(50)));
}

#[tokio::test(start_paused = true)]
async fn late_update_does_not_bring_released_site_back() {
    let fixture = QueueingFixture::new();
    let group = fixture.start_site_group(ShardOwnership::owning_no_shards());
    let config = fixture.roles.sites.site_config();
    let updates = vec![(fixture.open_conversation(1, 10), config)];
    group.send(SiteGroupMessage::UpdateConversations(updates)).await.unwrap();
    let (reply, open_conversations) = oneshot::channel();
    group.send(SiteGroupMessage::ListKnownOpenConversations(reply)).await.unwrap();
    assert_eq!(open_conversations.await.unwrap(), []);
}

#[tokio::test(start_paused = true)]
async fn missed_changes_are_found_after_a_gap_and_otherwise_by_the_audit() {
    for is_gap_reported in [true, false] {
        let fixture = QueueingFixture::new();
        fixture.open_conversation(1, 10);
        fixture.open_conversation(2, 20);
        let (queueing, _running) = start_and_wait(&fixture).await;
        sleep_secs(15).await;

        fixture.resolve_conversation(1, 30);
        fixture.roles.sessions.lose_conversation(conversation_id(2));
        fixture.open_conversation(3, 40);
        sleep_secs(30).await;
        assert_eq!(waiting_ids(&queueing).await, [conversation_id(1), conversation_id(2)]);

        if is_gap_reported {
            report_gap(&queueing).await;
        } else {
            sleep_secs(30).await;
        }
        assert_eq!(waiting_ids(&queueing).await, [conversation_id(3)]);
    }
}

#[tokio::test(start_paused = true)]
async fn new_priority_applies_to_waiting_conversations() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(1, 10);
    let (queueing, _running) = start_and_wait(&fixture).await;
    fixture.roles.sites.queue("sales").priority_minutes = 7;
    fixture.roles.sites.announce(ChangeTopic::Settings).await;
    let waiting = waiting_in(&queueing, "sales").await;
    assert_eq!(waiting[0].priority_minutes, 7);
}

#[tokio::test(start_paused = true)]
async fn updates_after_stop_are_rejected() {
    let fixture = QueueingFixture::new();
    let (queueing, running) = start_and_wait(&fixture).await;
    running.stop().await;
    let late_reply =
        queueing.observe_changed_conversations(vec![fixture.open_conversation(1, 10)]).await;
    assert!(matches!(late_reply, Err(ApiError::Unavailable { .. })));
}

#[tokio::test(start_paused = true)]
async fn wait_from_a_clock_that_was_ahead_is_not_overtaken() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(1, 2 * 3_600);
    let (queueing, _running) = fixture.start_queueing();
    sleep_secs(5).await;
    notify(&queueing, [fixture.open_conversation(2, 5)]).await;
    let_tasks_run().await;
    assert_eq!(waiting_ids(&queueing).await, [conversation_id(1), conversation_id(2)]);
}

#[tokio::test(start_paused = true)]
async fn conversation_waits_again_when_the_journal_loses_its_assignment() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(1, 0);
    fixture.offer_conversation(1, 0);
    fixture.accept_conversation(1, 0);
    let (queueing, _running) = start_and_wait(&fixture).await;
    fixture.roles.sessions.lose_conversation(conversation_id(1));
    fixture.open_conversation(1, 0);
    report_gap(&queueing).await;
    sleep_secs(10).await;
    let waiting = waiting_in(&queueing, "sales").await;
    assert_eq!(waiting.len(), 1);
}
