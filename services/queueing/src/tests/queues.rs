//! Tests the role with conversations that arrive, leave and move.

use super::fixture::*;
use crate::site_group::SiteGroupMessage;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;
use frontdesk_core::time::Millis;
use frontdesk_rpc::{
    ApiError, ConversationObserver, Desk as _, QueueChangeSource as _, Queueing, ShardHost as _,
    ShardOwnership,
};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::sleep;

async fn let_tasks_run() {
    sleep(Duration::from_millis(20)).await;
}

#[tokio::test(start_paused = true)]
async fn queues_are_rebuilt_from_conversations() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(2, 20);
    fixture.open_conversation(1, 10);
    fixture.offer_conversation(1, 30);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    let waiting = queueing.list_waiting_conversations(&queue_key("sales"), 10).await.unwrap();
    let waiting: Vec<_> = waiting.iter().map(|e| e.conversation).collect();
    assert_eq!(waiting, [conversation_id(2)]);
    let position =
        queueing.find_queue_position(&site_id(), conversation_id(2)).await.unwrap().unwrap();
    assert_eq!((position.position, position.has_agents_online), (2, false));
    assert_eq!(queueing.list_active_queues().await.unwrap(), [queue_key("sales")]);
}

#[tokio::test(start_paused = true)]
async fn requests_fail_until_queues_are_rebuilt() {
    let fixture = QueueingFixture::new();
    fixture.set_unavailable(true);
    fixture.open_conversation(1, 10);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    let early_reply = queueing.list_waiting_conversations(&queue_key("sales"), 10).await;
    assert!(matches!(early_reply, Err(ApiError::Unavailable { .. })));
    fixture.set_unavailable(false);
    sleep(Duration::from_secs(2)).await;
    assert_eq!(
        queueing.list_waiting_conversations(&queue_key("sales"), 10).await.unwrap().len(),
        1
    );
}

#[tokio::test(start_paused = true)]
async fn changed_positions_are_sent_once_a_second() {
    let fixture = QueueingFixture::new();
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    queueing
        .observe_changed_conversations(vec![
            fixture.open_conversation(1, 10),
            fixture.open_conversation(2, 20),
        ])
        .await
        .unwrap();
    let_tasks_run().await;
    assert_eq!(
        fixture.take_position_updates(),
        [(conversation_id(1), 1, false), (conversation_id(2), 2, false)]
    );

    queueing.observe_changed_conversations(vec![fixture.close_conversation(1, 30)]).await.unwrap();
    queueing.observe_changed_conversations(vec![fixture.open_conversation(3, 40)]).await.unwrap();
    sleep(Duration::from_millis(500)).await;
    assert_eq!(fixture.take_position_updates(), []);
    sleep(Duration::from_millis(600)).await;
    assert_eq!(
        fixture.take_position_updates(),
        [(conversation_id(2), 1, false), (conversation_id(3), 2, false)]
    );

    fixture.connect_agent(1, 1, 1);
    sleep(Duration::from_millis(1_100)).await;
    assert_eq!(
        fixture.take_position_updates(),
        [(conversation_id(2), 1, true), (conversation_id(3), 2, true)]
    );
    // Neither an unchanged nor an outdated state causes an update.
    fixture.connect_agent(1, 1, 2);
    fixture.connect_agent(0, 0, 1);
    sleep(Duration::from_secs(3)).await;
    assert_eq!(fixture.take_position_updates(), []);
}

#[tokio::test(start_paused = true)]
async fn queue_change_is_announced_once() {
    let fixture = QueueingFixture::new();
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    let mut changes = queueing.subscribe_queue_changes();
    let opened = fixture.open_conversation(1, 10);
    queueing.observe_changed_conversations(vec![opened.clone()]).await.unwrap();
    assert_eq!(changes.recv().await.unwrap().queue, queue_key("sales"));
    queueing.observe_changed_conversations(vec![opened]).await.unwrap();
    let_tasks_run().await;
    assert!(changes.try_recv().is_err());
}

#[tokio::test(start_paused = true)]
async fn wait_estimate_needs_a_finished_chat() {
    let fixture = QueueingFixture::new();
    fixture.connect_agent(2, 2, 1);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    queueing
        .observe_changed_conversations(vec![
            fixture.open_conversation(1, 0),
            fixture.open_conversation(2, 1),
        ])
        .await
        .unwrap();
    let position =
        queueing.find_queue_position(&site_id(), conversation_id(2)).await.unwrap().unwrap();
    assert_eq!((position.position, position.estimated_wait), (2, None));
    for update in [
        fixture.offer_conversation(1, 5),
        fixture.accept_conversation(1, 10),
        fixture.close_conversation(1, 110),
    ] {
        queueing.observe_changed_conversations(vec![update]).await.unwrap();
    }
    // 100 s of handling time, shared by two slots.
    let position =
        queueing.find_queue_position(&site_id(), conversation_id(2)).await.unwrap().unwrap();
    assert_eq!((position.position, position.estimated_wait), (1, Some(Millis::from_secs(50))));
    assert!(
        position.estimated_wait_p90 > position.estimated_wait,
        "one finished chat gives an uncertain estimate"
    );
    let view = queueing.list_site_queues(&site_id()).await.unwrap().remove(0);
    assert_eq!((view.waiting, view.offered, view.agents_online), (1, 0, 1));
    assert_eq!(view.estimated_wait, Some(Millis::from_secs(100)));
    assert_eq!(view.longest_wait_since, Some(timestamp(1)));
}

#[tokio::test(start_paused = true)]
async fn wait_estimate_after_restart_uses_recorded_chats() {
    let fixture = QueueingFixture::new();
    sleep(Duration::from_secs(3 * 24 * 3_600)).await;
    fixture.connect_agent(2, 2, 1);
    fixture.record_finished_chat(7, [100, 110, 210]);
    fixture.record_finished_chat(8, [200_000, 200_010, 200_310]);
    // Chats that end after the start arrive as notifications and are not read from the records.
    fixture.record_finished_chat(9, [250_000, 250_010, 400_000]);
    fixture.open_conversation(1, 259_190);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    let position =
        queueing.find_queue_position(&site_id(), conversation_id(1)).await.unwrap().unwrap();
    // 100 s and 300 s of handling time, shared by two slots.
    assert_eq!(position.estimated_wait, Some(Millis::from_secs(100)));
}

#[tokio::test(start_paused = true)]
async fn recorded_chats_are_read_again_when_site_returns() {
    let fixture = QueueingFixture::new();
    sleep(Duration::from_secs(300)).await;
    fixture.connect_agent(2, 2, 1);
    fixture.record_finished_chat(7, [100, 110, 210]);
    fixture.open_conversation(1, 290);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    let shard = ShardId::of_site(&site_id());
    queueing.release_shards(&[shard]).await;
    queueing.acquire_shards(&[(shard, Epoch::new(2))]).await.unwrap();
    let_tasks_run().await;
    let position =
        queueing.find_queue_position(&site_id(), conversation_id(1)).await.unwrap().unwrap();
    assert_eq!(position.estimated_wait, Some(Millis::from_secs(50)));
}

#[tokio::test(start_paused = true)]
async fn late_update_does_not_bring_released_site_back() {
    let fixture = QueueingFixture::new();
    let group = fixture.start_site_group(ShardOwnership::owning_no_shards());
    let config = fixture.list_site_configs().await.unwrap().remove(0);
    let updates = vec![(fixture.open_conversation(1, 10), config)];
    group.send(SiteGroupMessage::UpdateConversations(updates)).await.unwrap();
    let (reply, open_conversations) = oneshot::channel();
    group.send(SiteGroupMessage::ListKnownOpenConversations(reply)).await.unwrap();
    assert_eq!(open_conversations.await.unwrap(), []);
}

#[tokio::test(start_paused = true)]
async fn reconciler_finds_missed_changes() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(1, 10);
    fixture.open_conversation(2, 20);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    fixture.close_conversation(1, 30);
    fixture.erase_conversation(2);
    fixture.open_conversation(3, 40);
    sleep(Duration::from_secs(11)).await;
    let waiting = queueing.list_waiting_conversations(&queue_key("sales"), 10).await.unwrap();
    let waiting: Vec<_> = waiting.iter().map(|e| e.conversation).collect();
    assert_eq!(waiting, [conversation_id(3)]);
}

#[tokio::test(start_paused = true)]
async fn new_priority_applies_to_waiting_conversations() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(1, 10);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    fixture.set_priority_minutes(7);
    sleep(Duration::from_secs(11)).await;
    let waiting = queueing.list_waiting_conversations(&queue_key("sales"), 10).await.unwrap();
    assert_eq!(waiting[0].priority_minutes, 7);
}

#[tokio::test(start_paused = true)]
async fn updates_after_stop_are_refused() {
    let fixture = QueueingFixture::new();
    let (queueing, running) = fixture.start_queueing();
    let_tasks_run().await;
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
    sleep(Duration::from_secs(5)).await;
    queueing.observe_changed_conversations(vec![fixture.open_conversation(2, 5)]).await.unwrap();
    let_tasks_run().await;
    let waiting = queueing.list_waiting_conversations(&queue_key("sales"), 10).await.unwrap();
    let waiting: Vec<_> = waiting.iter().map(|e| e.conversation).collect();
    assert_eq!(waiting, [conversation_id(1), conversation_id(2)]);
}

#[tokio::test(start_paused = true)]
async fn conversation_waits_again_when_the_journal_loses_its_assignment() {
    let fixture = QueueingFixture::new();
    fixture.open_conversation(1, 0);
    fixture.offer_conversation(1, 0);
    fixture.accept_conversation(1, 0);
    let (queueing, _running) = fixture.start_queueing();
    let_tasks_run().await;
    fixture.erase_conversation(1);
    fixture.open_conversation(1, 0);
    sleep(Duration::from_secs(120)).await;
    let waiting = queueing.list_waiting_conversations(&queue_key("sales"), 10).await.unwrap();
    assert_eq!(waiting.len(), 1);
}
