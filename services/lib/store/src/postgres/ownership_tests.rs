//! The owner of a database, and the sessions of a former owner.

use super::connection_pool::PostgresPool;
use super::ownership::{OwnerChange, list_owned_databases};
use super::test_database::{create_empty_database, execute_sql};
use super::{OwnerGuard, PostgresJournal, PostgresSettings};
use crate::conformance::sample_data::single_record_append;
use crate::journal::{AppendOutcome, Journal as _};
use frontdesk_core::ids::{ConversationId, Epoch, PresenceGroupId};
use frontdesk_presence_core::StoredOwner;
use futures::FutureExt as _;
use uuid::Uuid;

const FIRST: PresenceGroupId = PresenceGroupId::from_uuid(Uuid::from_u128(1));
const SECOND: PresenceGroupId = PresenceGroupId::from_uuid(Uuid::from_u128(2));

async fn give_databases(settings: &PostgresSettings, owner: PresenceGroupId, change: OwnerChange) {
    for database in list_owned_databases(settings) {
        let seen = database.read_owner().await.unwrap();
        database.write_owner(&seen, owner, change).await.unwrap();
        assert_eq!(database.read_owner().await.unwrap().group, Some(owner));
    }
}

/// Returns a pool with an open session.
async fn connect_as(
    settings: &PostgresSettings,
    group: PresenceGroupId,
) -> (PostgresPool, OwnerGuard) {
    let guard = OwnerGuard::default();
    guard.set_own_group(Some(group));
    let settings = PostgresSettings { owner_guard: Some(guard.clone()), ..settings.clone() };
    let pool = PostgresPool::new("test", &settings, 1).unwrap();
    pool.query_rows("SELECT 1", &[]).await.unwrap();
    (pool, guard)
}

async fn assert_is_fenced((pool, guard): &(PostgresPool, OwnerGuard)) {
    // The first statements may still go to the ended session.
    while guard.wait_for_mismatch().now_or_never().is_none() {
        assert!(pool.query_rows("SELECT 1", &[]).await.is_err());
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn takeover_fences_the_former_owner_in_both_databases() {
    let desk = create_empty_database().await;
    let settings =
        PostgresSettings { desk_url: Some(desk.url.clone()), ..create_empty_database().await };
    give_databases(&settings, FIRST, OwnerChange::Adopt).await;
    let sessions = [connect_as(&settings, FIRST).await, connect_as(&desk, FIRST).await];

    give_databases(&settings, SECOND, OwnerChange::TakeOver(Epoch::new(100))).await;

    for session in &sessions {
        assert_is_fenced(session).await;
    }
    connect_as(&desk, SECOND).await;
    // Version 0.1 has no guard.
    let unguarded = PostgresJournal::open(&settings).await.unwrap();
    let append = single_record_append(ConversationId::from_uuid(Uuid::from_u128(1)), 0, 0);
    assert!(matches!(unguarded.append(append).await, AppendOutcome::Fenced { .. }));
}

#[tokio::test]
async fn emptied_table_frees_the_database_and_its_adoption_fences_the_former_owner() {
    let settings = create_empty_database().await;
    give_databases(&settings, FIRST, OwnerChange::Adopt).await;
    let session = connect_as(&settings, FIRST).await;

    execute_sql(&settings, "DELETE FROM shards").await.unwrap();
    assert_eq!(
        list_owned_databases(&settings)[0].read_owner().await.unwrap(),
        StoredOwner::default()
    );
    give_databases(&settings, SECOND, OwnerChange::Adopt).await;

    assert_is_fenced(&session).await;
}

#[tokio::test]
async fn only_one_of_two_groups_adopts_an_empty_database() {
    let database = list_owned_databases(&create_empty_database().await).remove(0);
    let empty = StoredOwner::default();
    let adopt = |group| database.write_owner(&empty, group, OwnerChange::Adopt);

    let (first, second) = tokio::join!(adopt(FIRST), adopt(SECOND));

    assert_ne!(first.is_ok(), second.is_ok());
    let winner = if first.is_ok() { FIRST } else { SECOND };
    assert_eq!(database.read_owner().await.unwrap().group, Some(winner));
    adopt(winner).await.unwrap();
}
