//! Tests in a cluster: shards that move, and gateways that leave.

use crate::testing::*;
use frontdesk_conversation_rpc::api::sessions::ConversationOwner as _;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;
use frontdesk_rpc::{ApiError, ShardHost as _};
use std::collections::BTreeSet;
use std::time::Duration;

#[tokio::test(start_paused = true)]
async fn released_shard_returns_moved_until_reacquired() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    let shard = ShardId::of_conversation(id);
    assert_eq!(fixture.sessions.owned_shard_epoch(shard), Some(Epoch::new(1)));

    let in_flight = fixture.submit_command(id, &visitor, message_command("m1"));
    fixture.sessions.release_shards(&[shard]).await;
    assert_eq!(
        fixture.sessions.owned_shard_epoch(shard),
        None,
        "gateways must not attach to a released shard"
    );
    assert!(in_flight.await.is_ok(), "a command in progress must be finished");

    let after = fixture.submit_command(id, &visitor, message_command("m2")).await;
    assert_eq!(after, Err(ApiError::OwnedByOtherNode));
    assert_eq!(
        fixture.attach_reader(id, &visitor, 0).await.err(),
        Some(ApiError::OwnedByOtherNode)
    );

    fixture.sessions.acquire_shards(&[(shard, Epoch::new(2))]).await.unwrap();
    assert_eq!(fixture.sessions.owned_shard_epoch(shard), Some(Epoch::new(2)));
    assert_eq!(fixture.send_message(id, &visitor, "m2").await, 6);
    run_ready_tasks().await;
    assert_eq!(fixture.observer.observed_gap_count(), 1, "the former owner may have lost pushes");
}

#[tokio::test(start_paused = true)]
async fn shard_cannot_be_acquired_with_outdated_epoch() {
    let fixture = SessionsFixture::start().await;
    let shard = ShardId::of_conversation(conversation_id(1));
    fixture.sessions.release_shards(&[shard]).await;
    assert!(fixture.sessions.acquire_shards(&[(shard, Epoch::new(0))]).await.is_err());
    let rejected =
        fixture.submit_command(conversation_id(1), &test_visitor(1), start_command()).await;
    assert_eq!(rejected, Err(ApiError::OwnedByOtherNode));
}

#[tokio::test(start_paused = true)]
async fn message_is_published_once_and_followed_by_nothing() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;

    fixture.send_message(id, &visitor, "m1").await;
    tokio::time::sleep(Duration::from_secs(60)).await;

    assert_eq!(fixture.bus.published_batch_count(), 1);
}

#[tokio::test(start_paused = true)]
async fn nothing_is_published_to_removed_gateway() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    // By then the shard rests, so no sweep would notice the change in time.
    tokio::time::sleep(Duration::from_secs(3)).await;
    fixture.sessions.set_removed_gateways(BTreeSet::from([gateway_id()]));
    tokio::time::sleep(Duration::from_secs(3)).await;
    fixture.send_message(id, &visitor, "m1").await;
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [] as [u32; 0]);
}
