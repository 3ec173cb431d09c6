//! Tests of a journal that has lost acknowledged events.

use crate::SessionsSettings;
use crate::first_records::FIRST_RECORDS_LIFETIME;
use crate::testing::{SessionsFixture, history_query, test_agent, test_visitor};
use frontdesk_conversation::{Command, ErasedReason};
use frontdesk_conversation_rpc::api::sessions::{
    ConversationOwner as _, EventPage, EventPageQuery,
};
use frontdesk_core::ids::{ConversationId, OfferId, Seq};
use frontdesk_core::principal::Origin;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use tokio::time::sleep;

/// A followed conversation with six events. The journal keeps the first `kept`.
async fn lose_events(kept: usize) -> (SessionsFixture, ConversationId) {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    fixture.send_message(id, &visitor, "a").await;
    assert_eq!(fixture.send_message(id, &visitor, "b").await, 6);
    fixture.journal.lock_state().content.records.get_mut(&id).unwrap().truncate(kept);
    (fixture, id)
}

async fn read_after(
    fixture: &SessionsFixture,
    conversation: ConversationId,
    after: u32,
) -> Result<EventPage, ApiError> {
    let query =
        EventPageQuery { exclusive_start: Seq::new(after), ..history_query(conversation, None) };
    fixture.sessions.read_event_page(query).await
}

#[tokio::test(start_paused = true)]
async fn next_message_reveals_the_loss() {
    for pause in [Duration::ZERO, SessionsSettings::default().idle_time() * 5] {
        let (fixture, id) = lose_events(4).await;
        sleep(pause).await;
        assert_eq!(fixture.send_message(id, &test_visitor(1), "c").await, 5);
        assert_eq!(fixture.bus.published_journal_losses(), [4]);
    }
}

#[tokio::test(start_paused = true)]
async fn short_page_reveals_the_loss() {
    let (fixture, id) = lose_events(4).await;
    sleep(FIRST_RECORDS_LIFETIME * 2).await;
    assert_eq!(read_after(&fixture, id, 0).await.unwrap().events.len(), 4);
    sleep(Duration::from_secs(2)).await;
    assert_eq!(fixture.bus.published_journal_losses(), [4]);
    assert!(read_after(&fixture, id, 4).await.unwrap().events.is_empty());
    assert!(matches!(read_after(&fixture, id, 6).await, Err(ApiError::InvalidArgument(_))));
}

#[tokio::test(start_paused = true)]
async fn rejected_offer_reveals_a_lost_assignment() {
    let (fixture, id) = lose_events(2).await;
    let offer = Command::Offer {
        offer: OfferId::from_uuid(uuid::Uuid::from_u128(99)),
        agent: test_agent(8).to_participant(),
        expires_at: Timestamp::from_millis(u64::MAX),
    };
    assert!(fixture.submit_command(id, Origin::System, offer.clone()).await.is_err());
    sleep(Duration::from_secs(2)).await;
    fixture.submit_command(id, Origin::System, offer).await.unwrap();
    assert_eq!(fixture.bus.published_journal_losses(), [2]);
    assert_eq!(fixture.observer.observed_gap_count(), 1);
}

#[tokio::test(start_paused = true)]
async fn repeated_erasure_stores_its_lost_events_again() {
    let (fixture, id) = lose_events(6).await;
    let erase = Command::Erase { reason: ErasedReason::Retention };
    fixture.submit_command(id, Origin::System, erase.clone()).await.unwrap();
    fixture.journal.lock_state().content.records.get_mut(&id).unwrap().truncate(6);
    for _ in 0..2 {
        fixture.submit_command(id, Origin::System, erase.clone()).await.unwrap();
        sleep(Duration::from_secs(2)).await;
    }
    assert!(fixture.replay_from_journal(id).unwrap().is_erased());
}
