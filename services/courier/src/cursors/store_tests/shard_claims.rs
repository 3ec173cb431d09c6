//! Tests how the positions in the commit log pass from one courier to the next.

use super::fixture::{CursorTable, due_cursor, finished_cursor, time};
use crate::cursors::positions::{ClaimError, ShardClaim, ShardEpochs, StreamPosition};
use crate::shared::store::{CourierStore, CourierTestStore};
use frontdesk_conversation::commit_log::{LogMark, LogPosition};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use futures::FutureExt as _;
use futures::future::join_all;
use std::collections::BTreeSet;

frontdesk_desk_store::test_on_both_databases!(crate::COURIER_SCHEMAS;
    each_shard_continues_from_its_newest_position,
    closed_claim_stores_neither_cursors_nor_a_position,
    next_claim_closes_the_previous_one_and_fails_if_that_is_lost,
    rows_from_which_no_shard_continues_are_removed,
    concurrent_claims_leave_one_owner_for_each_shard,
    restart_of_the_database_ends_a_claim,
    only_an_open_claim_with_a_higher_epoch_supersedes_a_shard,
);

fn shards(numbers: &[u16]) -> BTreeSet<ShardId> {
    numbers.iter().map(|number| ShardId::new(*number).unwrap()).collect()
}

fn epochs(numbers: &[u16]) -> ShardEpochs {
    shards(numbers).into_iter().map(|shard| (shard, Epoch::new(5))).collect()
}

fn position(number: u64) -> StreamPosition {
    let log = LogPosition([(0, LogMark { number, token: u64::MAX })].into());
    StreamPosition { log, read_at: time(number * 10) }
}

async fn claim(store: &CourierStore, numbers: &[u16]) -> ShardClaim {
    store.claim_shards(&epochs(numbers), None).await.unwrap().0
}

async fn take_over(
    store: &CourierStore,
    numbers: &[u16],
) -> Vec<(BTreeSet<ShardId>, StreamPosition)> {
    let (_, groups) = store.claim_shards(&epochs(numbers), None).await.unwrap();
    groups.into_iter().map(|group| (group.shards, group.position)).collect()
}

async fn save(store: &CourierStore, claim: ShardClaim, number: u64) -> Result<(), ClaimError> {
    store.save_progress(claim, Some((&position(number), &Default::default())), Vec::new()).await
}

async fn count_open_claims(store: &CourierStore, claims: Vec<ShardClaim>) -> usize {
    let mut count = 0;
    for claim in claims {
        count += usize::from(save(store, claim, 1).await.is_ok());
    }
    count
}

async fn each_shard_continues_from_its_newest_position(desk: &mut CourierTestStore) {
    let first = claim(desk, &[0, 1, 2]).await;
    save(desk, first, 7).await.unwrap();
    let second = claim(desk, &[2]).await;
    save(desk, second, 9).await.unwrap();
    desk.save_progress(second, None, Vec::new()).await.unwrap();
    desk.crash_and_reopen().await;

    let expected = [
        (shards(&[2]), position(9)),
        (shards(&[1]), position(7)),
        (shards(&[3]), StreamPosition::default()),
    ];
    assert_eq!(take_over(desk, &[1, 2, 3]).await, expected);
    // That owner has crashed before its first save.
    assert_eq!(take_over(desk, &[0, 1]).await, [(shards(&[0, 1]), position(7))]);
}

async fn closed_claim_stores_neither_cursors_nor_a_position(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.save(&[due_cursor(1, 10)]).await;
    let former = claim(desk, &[0, 1]).await;
    let neighbour = claim(desk, &[2]).await;
    save(desk, former, 7).await.unwrap();
    claim(desk, &[1]).await;

    let cursors = [finished_cursor(1), due_cursor(2, 10)];
    let changes = Vec::from_iter(cursors.iter().map(|one| (table.key(one.conversation), one)));
    let saved =
        desk.save_progress(former, Some((&position(8), &Default::default())), changes).await;

    assert_eq!(saved, Err(ClaimError::Lost));
    assert_eq!(table.list_rows().await, [due_cursor(1, 10)]);
    assert_eq!(take_over(desk, &[0]).await, [(shards(&[0]), position(7))]);
    assert_eq!(save(desk, neighbour, 8).await, Ok(()));
}

async fn next_claim_closes_the_previous_one_and_fails_if_that_is_lost(desk: &mut CourierTestStore) {
    let first = claim(desk, &[0]).await;
    let (second, _) = desk.claim_shards(&epochs(&[1]), Some(first)).await.unwrap();
    assert_eq!(save(desk, first, 7).await, Err(ClaimError::Lost));

    let of_new_owner = claim(desk, &[1]).await;
    assert_eq!(desk.claim_shards(&epochs(&[1, 2]), Some(second)).await, Err(ClaimError::Lost));
    assert_eq!(save(desk, of_new_owner, 7).await, Ok(()));
}

async fn rows_from_which_no_shard_continues_are_removed(desk: &mut CourierTestStore) {
    for (number, owned) in (1..).zip([[0, 1], [1, 2], [1, 2], [1, 2]]) {
        let owner = claim(desk, &owned).await;
        save(desk, owner, number).await.unwrap();
    }
    claim(desk, &[1, 2]).await;

    claim(desk, &[1, 2]).await;

    // Shard 0 still needs the first row, and the others need the last one that has a position.
    let select = sql!("SELECT generation FROM stream_positions ORDER BY generation");
    assert_eq!(desk.fetch_all(select, Row::read::<u64>).await, Ok(vec![1, 4, 6]));
}

async fn concurrent_claims_leave_one_owner_for_each_shard(desk: &mut CourierTestStore) {
    let store: &CourierStore = desk;

    let rivals = join_all([claim(store, &[0, 1]), claim(store, &[1, 2])]).await;
    assert_eq!(count_open_claims(store, rivals).await, 1);

    let neighbours = join_all([claim(store, &[3]), claim(store, &[4]), claim(store, &[5])]).await;
    assert_eq!(count_open_claims(store, neighbours).await, 3);
}

/// Only on SQLite does the first poll of a claim send its first query.
#[tokio::test]
async fn slow_claim_that_two_others_overtake_leaves_one_owner() {
    let desk = CourierTestStore::on_sqlite(crate::COURIER_SCHEMAS).await;
    let slow = claim(&desk, &[0]).shared();
    let _ = slow.clone().now_or_never();

    let claims = vec![claim(&desk, &[0]).await, claim(&desk, &[0]).await, slow.await];

    assert_eq!(count_open_claims(&desk, claims).await, 1);
}

async fn restart_of_the_database_ends_a_claim(desk: &mut CourierTestStore) {
    let owner = claim(desk, &[0]).await;
    assert_eq!(save(desk, owner, 8).await, Ok(()));

    desk.execute_sql("UPDATE stream_positions SET database_run = database_run - 1").await.unwrap();

    assert_eq!(save(desk, owner, 9).await, Err(ClaimError::Lost));
    assert_eq!(desk.claim_shards(&epochs(&[0, 1]), Some(owner)).await, Err(ClaimError::Lost));
}

async fn only_an_open_claim_with_a_higher_epoch_supersedes_a_shard(desk: &mut CourierTestStore) {
    let owner = claim(desk, &[0, 1, 2]).await;
    let own = ShardEpochs::from_iter(shards(&[0, 1, 2]).into_iter().zip([4, 5, 6].map(Epoch::new)));
    assert_eq!(desk.list_superseded_shards(&own).await, Ok(shards(&[0])));

    desk.claim_shards(&ShardEpochs::new(), Some(owner)).await.unwrap();

    assert_eq!(desk.list_superseded_shards(&own).await, Ok(shards(&[])));
}
