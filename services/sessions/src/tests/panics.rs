//! Tests of a shard in which one conversation causes panics.

use crate::testing::{
    SessionsFixture, conversation_id, gateway_id, message_command, run_ready_tasks, test_agent,
};
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangeFeed, ChangedSites, HasChangeFeed};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// A followed conversation, and another one of its shard. Each has four events.
async fn start_neighbours() -> (SessionsFixture, ConversationId, ConversationId) {
    let (fixture, healthy, _) = SessionsFixture::with_followed_chat().await;
    let shard = ShardId::of_conversation(healthy);
    let number = (2..100_000).find(|n| ShardId::of_conversation(conversation_id(*n)) == shard);
    let broken = fixture.start_assigned_conversation(number.unwrap()).await;
    (fixture, healthy, broken)
}

#[tokio::test(start_paused = true)]
async fn conversation_that_panics_on_each_load_does_not_stop_its_shard() {
    let (first_owner, healthy, broken) = start_neighbours().await;
    let fixture = first_owner.start_next_owner().await;
    fixture.journal.lock_state().panics_on_load = Some(broken);
    let agent = test_agent(7);

    for seq in 5..25 {
        let key = format!("key{seq}");
        let rejected = fixture.submit_command(broken, &agent, message_command(&key));
        assert_eq!(fixture.send_message(healthy, &agent, &key).await, seq);
        assert!(matches!(rejected.await, Err(ApiError::Internal(_))));
    }
}

#[tokio::test(start_paused = true)]
async fn conversation_whose_commands_panic_is_set_aside_for_a_while() {
    let (fixture, healthy, broken) = start_neighbours().await;
    fixture.journal.lock_state().panics_on_append = Some(broken);
    let agent = test_agent(7);

    for round in 0..10 {
        let key = format!("key{round}");
        let error =
            fixture.submit_command(broken, &agent, message_command(&key)).await.unwrap_err();
        assert_eq!(matches!(error, ApiError::Internal(_)), round >= 3, "{round}: {error}");
        assert_eq!(fixture.send_message(healthy, &agent, &key).await, 5 + round);
    }
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(healthy), Vec::from_iter(5..15));

    fixture.journal.lock_state().panics_on_append = None;
    sleep(Duration::from_secs(301)).await;
    assert_eq!(fixture.send_message(broken, &agent, "later").await, 5);
}

#[tokio::test(start_paused = true)]
async fn message_in_flight_during_a_panic_is_published_and_stored_once() {
    let (fixture, healthy, broken) = start_neighbours().await;
    let agent = test_agent(7);
    fixture.journal.hold_appends(true);
    let in_flight = fixture.submit_command(healthy, &agent, message_command("a"));
    run_ready_tasks().await;

    fixture.journal.lock_state().panics_on_append = Some(broken);
    fixture.submit_command(broken, &agent, message_command("b")).await.unwrap_err();
    in_flight.await.unwrap_err();
    sleep(Duration::from_secs(1)).await;
    fixture.journal.hold_appends(false);
    sleep(Duration::from_secs(3)).await;

    assert_eq!(fixture.published_seqs(healthy), [5]);
    assert_eq!(fixture.send_message(healthy, &agent, "a").await, 5);
    assert_eq!(fixture.stored_event_count(healthy), 5);
}

#[tokio::test(start_paused = true)]
async fn gateways_learn_of_a_restart_also_during_an_outage_of_the_journal() {
    let (fixture, _, broken) = start_neighbours().await;
    fixture.journal.lock_state().panics_on_append = Some(broken);
    fixture.journal.lock_state().loads_to_fail = usize::MAX;

    fixture.submit_command(broken, &test_agent(7), message_command("a")).await.unwrap_err();
    sleep(Duration::from_secs(3)).await;

    let shard = u32::from(ShardId::of_conversation(broken).get());
    assert_eq!(fixture.bus.published_shard_restarts(), [(gateway_id(), shard)]);
}

struct DeskWithHealth(mpsc::Sender<Option<ConversationId>>, ChangeFeed);

impl HasChangeFeed for DeskWithHealth {
    fn change_feed(&self) -> &ChangeFeed {
        &self.1
    }
}

#[async_trait::async_trait]
impl SiteDirectory for DeskWithHealth {
    async fn find_site_config(&self, _: &SiteId) -> Result<Option<Arc<EngineConfig>>, ApiError> {
        Ok(None)
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        Ok(Vec::new())
    }

    async fn load_changed_sites(
        &self,
        _: &ChangedSites,
    ) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        Ok(Vec::new())
    }

    async fn report_bug(
        &self,
        _: &SiteId,
        conversation: Option<ConversationId>,
        _: Timestamp,
    ) -> Result<(), ApiError> {
        self.0.try_send(conversation).unwrap();
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn conversation_that_rejects_its_commands_reaches_health() {
    let (first_owner, _, broken) = start_neighbours().await;
    let fixture = first_owner.start_next_owner().await;
    let (sender, mut reports) = mpsc::channel(1);
    fixture.sessions.report_bugs(Arc::new(DeskWithHealth(sender, ChangeFeed::default())));
    fixture.journal.lock_state().panics_on_load = Some(broken);
    run_ready_tasks().await;

    fixture.submit_command(broken, &test_agent(7), message_command("key")).await.unwrap_err();

    run_ready_tasks().await;
    assert_eq!(reports.try_recv(), Ok(Some(broken)));
}
