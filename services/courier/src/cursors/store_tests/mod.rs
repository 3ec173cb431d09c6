//! Tests the tables of subscriptions and cursors on both databases.

mod fixture;
mod shard_claims;

use super::records::{
    CursorCounts, CursorKey, NOTHING_OWED, ScanProgress, ScanStage, SiteSubscription, SkipExtent,
    SubscriberCursor, SubscriberDelays, UnfinishedReplay,
};
use super::store::{ROWS_PER_STEP, TABLES};
use crate::shared::store::CourierTestStore;
use fixture::{CursorTable, NAME, due_cursor, failed_cursor, finished_cursor, time};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Seq;
use frontdesk_desk_store::desk::{DeskStoreError, PersonalDataCatalog};
use frontdesk_fakes::conversation_id;
use frontdesk_store::conformance::sample_data::site_id;
use std::collections::BTreeSet;

frontdesk_desk_store::test_on_both_databases!(crate::COURIER_SCHEMAS;
    subscription_keeps_its_first_start,
    later_replay_includes_an_unfinished_one_and_cannot_be_ended_by_it,
    only_waiting_cursors_have_rows,
    save_with_an_outdated_revision_changes_no_row,
    new_row_of_a_replay_learns_of_owed_events,
    rewind_forgets_failures_and_keeps_the_earliest_time,
    due_subscribers_are_found_by_period,
    due_cursors_are_found_by_shards_and_the_oldest_comes_first,
    failed_cursors_wait_until_they_are_resumed,
    repair_makes_retries_due_but_no_stuck_cursor,
    delays_name_the_longest_waits_of_each_subscriber,
    failed_or_many_due_cursors_are_a_backlog,
    removal_needs_the_current_site_version_and_takes_all_cursors,
    only_unhandled_events_delay_a_deletion,
    search_for_leftovers_names_a_webhook,
);

async fn subscription_keeps_its_first_start(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let added = [(NAME, time(70)), ("email", time(80))];

    assert_eq!(desk.add_subscriptions(&table.site, &added).await, Ok(()));

    let expected = [("email", 80), ("search", 0), (NAME, 5)].map(|(name, start)| {
        SiteSubscription { name: name.into(), starts_at: time(start), replay: None }
    });
    assert_eq!(desk.list_subscriptions(&table.site).await.unwrap(), expected);
    let of_unknown_site = desk.add_subscriptions(&site_id("three"), &added).await;
    assert_eq!(of_unknown_site, Err(DeskStoreError::Missing("site")));
}

async fn later_replay_includes_an_unfinished_one_and_cannot_be_ended_by_it(
    desk: &mut CourierTestStore,
) {
    let table = CursorTable::create(desk).await;
    let site = &table.site;
    let begun = |number, from| UnfinishedReplay {
        number,
        from: time(from),
        progress: ScanProgress::default(),
    };
    let after_id = Some(conversation_id(7));
    let progress = ScanProgress { stage: ScanStage::ListingLive, reached: time(35), after_id };

    desk.start_replay(site, Some(NAME), time(30)).await.unwrap();
    desk.save_replay_progress(site, NAME, 1, Some(progress)).await.unwrap();
    let advanced = UnfinishedReplay { progress, ..begun(1, 30) };
    assert_eq!(table.find_replay("one", NAME).await, Some(advanced));

    desk.start_replay(site, Some(NAME), time(40)).await.unwrap();
    desk.save_replay_progress(site, NAME, 1, None).await.unwrap();
    assert_eq!(table.find_replay("one", NAME).await, Some(begun(2, 30)));

    desk.save_replay_progress(site, NAME, 2, None).await.unwrap();
    assert_eq!(table.find_replay("one", NAME).await, None);

    desk.start_replay(site, None, time(50)).await.unwrap();
    assert_eq!(table.find_replay("one", NAME).await, Some(begun(3, 50)));
    assert_eq!(table.find_replay("one", "search").await, Some(begun(1, 50)));
    assert_eq!(table.find_replay("two", NAME).await, None);
    let of_unknown = desk.start_replay(site, Some("unknown"), time(2)).await;
    assert_eq!(of_unknown, Err(DeskStoreError::Missing("subscriber")));
}

async fn only_waiting_cursors_have_rows(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let rewound = SubscriberCursor { replay_from: Some(time(4)), ..due_cursor(2, 20) };
    let waiting = [due_cursor(1, 10), rewound, failed_cursor(3, 8, None)];
    table.save_for(&table.site, "search", &[due_cursor(1, 99)]).await;
    table.save_for(&site_id("two"), NAME, &[due_cursor(1, 99)]).await;

    table.save(&waiting).await;
    table.save(&[finished_cursor(4)]).await;
    assert_eq!(table.list_rows().await, waiting);

    let advanced = SubscriberCursor { seq: Seq::new(7), head: Seq::new(9), ..due_cursor(3, 30) };
    table.save(&[advanced.clone(), failed_cursor(2, 25, Some(40)), finished_cursor(1)]).await;
    assert_eq!(table.list_rows().await, [failed_cursor(2, 25, Some(40)), advanced]);
    for (site, name) in [("two", NAME), ("one", "search")] {
        let others = desk.list_due_cursors(&site_id(site), name, time(99), 10).await;
        assert_eq!(others, Ok(vec![due_cursor(1, 99)]));
    }
}

async fn save_with_an_outdated_revision_changes_no_row(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.save(&[due_cursor(1, 10), due_cursor(2, 10)]).await;
    table.rewind(1, 4, 20).await;
    table.rewind(2, 4, 20).await;
    let rewound = table.list_rows().await;
    let results = [SubscriberCursor { seq: Seq::new(5), ..due_cursor(1, 90) }, finished_cursor(2)];

    table.save(&results).await;
    assert_eq!(table.list_rows().await, rewound);

    let current = results.map(|cursor| SubscriberCursor { revision: 1, ..cursor });
    table.save(&current).await;
    assert_eq!(table.list_rows().await, current[..1]);
}

async fn new_row_of_a_replay_learns_of_owed_events(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.rewind(1, 30, 40).await;
    let owing = SubscriberCursor { replay_from: Some(time(30)), revision: 40, ..due_cursor(1, 40) };

    table.save(&[finished_cursor(1)]).await;
    let new_row = SubscriberCursor { seq: NOTHING_OWED, head: Seq::ZERO, ..owing.clone() };
    assert_eq!(table.list_rows().await, [new_row]);

    table.save(&[due_cursor(1, 900)]).await;
    assert_eq!(table.list_rows().await, [owing]);
}

async fn rewind_forgets_failures_and_keeps_the_earliest_time(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.save(&[failed_cursor(1, 8, None)]).await;
    let key = table.key(conversation_id(1));
    let unknown = CursorKey { subscriber: "unknown", ..key };

    let rewinds = vec![(key, time(30)), (unknown, time(1)), (key, time(20))];
    desk.rewind_cursors(rewinds, time(50)).await.unwrap();
    table.rewind(1, 40, 60).await;

    let rewound =
        SubscriberCursor { replay_from: Some(time(20)), revision: 2, ..due_cursor(1, 60) };
    assert_eq!(table.list_rows().await, [rewound]);
    assert!(desk.find_cursors(&[unknown]).await.unwrap().is_empty());
}

async fn due_subscribers_are_found_by_period(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.save(&[due_cursor(1, 10), due_cursor(2, 11), failed_cursor(3, 25, None)]).await;
    table.save_for(&table.site, "search", &[due_cursor(1, 20)]).await;
    table.save_for(&site_id("two"), NAME, &[failed_cursor(4, 5, Some(30))]).await;

    for (from, now, expected) in [
        (0, 9, vec![]),
        (0, 19, vec![("one", NAME)]),
        (11, 20, vec![("one", "search"), ("one", NAME)]),
        (21, 99, vec![("two", NAME)]),
    ] {
        let mut found = desk.list_newly_due_subscribers(time(from), time(now)).await.unwrap();
        found.sort();
        let found = Vec::from_iter(found.iter().map(|(site, name)| (site.as_str(), name.as_str())));
        assert_eq!(found, expected, "from {from} to {now}");
    }

    assert_eq!(desk.list_due_subscribers(time(9)).await, Ok(vec![]));
    let due = desk.list_due_subscribers(time(19)).await;
    assert_eq!(due, Ok(vec![(site_id("one"), NAME.to_owned())]));
}

async fn due_cursors_are_found_by_shards_and_the_oldest_comes_first(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.save(&[due_cursor(1, 30), due_cursor(2, 10), due_cursor(3, 20), due_cursor(4, 31)]).await;
    let shard_of = |number| ShardId::of_conversation(conversation_id(number));
    let shards = BTreeSet::from([1, 2, 4].map(shard_of));
    let other_shards = BTreeSet::from_iter(ShardId::all().filter(|one| !shards.contains(one)));

    let other_site = site_id("two");
    table.save_for(&other_site, NAME, &[due_cursor(1, 5), due_cursor(2, 6)]).await;
    let wanted = [(&other_site, NAME, 1), (&table.site, "search", 9), (&table.site, NAME, 2)];
    let twice = [(&other_site, NAME, 1); 2];

    let of_all = desk.list_due_cursors(&table.site, NAME, time(30), 2).await;
    let of_shards = desk.list_due_cursors_in_shards(&wanted, &shards, time(30)).await;
    let of_others = desk.list_due_cursors_in_shards(&wanted, &other_shards, time(30)).await;
    let of_same_name = desk.list_due_cursors_in_shards(&twice, &shards, time(30)).await;

    assert_eq!(of_all, Ok(vec![due_cursor(2, 10), due_cursor(3, 20)]));
    let of_own_site = vec![due_cursor(2, 10), due_cursor(1, 30)];
    assert_eq!(of_shards, Ok(vec![vec![due_cursor(1, 5)], vec![], of_own_site]));
    assert_eq!(of_others, Ok(vec![vec![], vec![], vec![due_cursor(3, 20)]]));
    assert_eq!(of_same_name, Ok(vec![vec![due_cursor(1, 5)]; 2]));
}

async fn failed_cursors_wait_until_they_are_resumed(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let site = &table.site;
    let stuck = failed_cursor(2, 11, None);
    table.save(&[failed_cursor(1, 12, Some(500)), stuck.clone(), failed_cursor(3, 13, None)]).await;
    table.save(&[due_cursor(4, 3), due_cursor(5, 900)]).await;
    let counts = CursorCounts { pending: 1, failing: 1, stuck: 2, oldest_failure: Some(time(11)) };
    assert_eq!(desk.count_cursors(site, NAME, time(600)).await, Ok(counts));
    assert_eq!(desk.list_failed_cursors(site, NAME, 1).await, Ok(vec![stuck]));

    for (number, skip) in [
        (Some(1), SkipExtent::NoEvent),
        (Some(2), SkipExtent::NextEvent),
        (None, SkipExtent::AllEvents),
    ] {
        let conversation = number.map(conversation_id);
        let resumed = desk.resume_failed_cursors(site, NAME, conversation, skip, time(30));
        assert_eq!(resumed.await, Ok(1));
    }

    let resumed = [(1, 3), (2, 4), (3, 6)].map(|(number, seq)| SubscriberCursor {
        seq: Seq::new(seq),
        revision: 1,
        ..due_cursor(number, 30)
    });
    assert_eq!(table.list_rows().await[..3], resumed);
    let counts = CursorCounts { pending: 4, ..CursorCounts::default() };
    assert_eq!(desk.count_cursors(site, NAME, time(30)).await, Ok(counts));
}

async fn repair_makes_retries_due_but_no_stuck_cursor(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let others = [failed_cursor(2, 8, Some(20)), failed_cursor(3, 8, None), due_cursor(4, 500)];
    table.save(&[failed_cursor(1, 8, Some(500))]).await;
    table.save(&others).await;

    desk.make_retries_due(&table.site, NAME, time(30)).await.unwrap();

    let rows = table.list_rows().await;
    assert_eq!(rows[0], SubscriberCursor { revision: 1, ..failed_cursor(1, 8, Some(30)) });
    assert_eq!(rows[1..], others);
}

async fn delays_name_the_longest_waits_of_each_subscriber(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.save(&[due_cursor(1, 30), due_cursor(2, 20)]).await;
    table.save(&[failed_cursor(3, 8, Some(10)), failed_cursor(4, 9, None)]).await;
    table.save_for(&site_id("two"), NAME, &[due_cursor(5, 1), failed_cursor(6, 1, None)]).await;

    let mut delays = desk.list_subscriber_delays(&table.site).await.unwrap();

    delays.sort_by_key(|(name, _)| name.clone());
    let of_webhook =
        SubscriberDelays { first_due_at: Some(time(20)), oldest_failure: Some(time(8)), stuck: 1 };
    let of_search = SubscriberDelays::default();
    assert_eq!(delays, [("search".to_owned(), of_search), (NAME.to_owned(), of_webhook)]);
}

async fn failed_or_many_due_cursors_are_a_backlog(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let has_backlog =
        |max_due, now| table.store.has_cursor_backlog(&table.site, NAME, max_due, time(now));
    table.save(&[due_cursor(1, 10), due_cursor(2, 10)]).await;

    assert_eq!(has_backlog(2, 10).await, Ok(false));
    assert_eq!(has_backlog(1, 10).await, Ok(true));
    assert_eq!(has_backlog(1, 9).await, Ok(false));

    table.save(&[failed_cursor(1, 10, None)]).await;
    assert_eq!(has_backlog(2, 10).await, Ok(true));
}

async fn removal_needs_the_current_site_version_and_takes_all_cursors(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let site = &table.site;
    let count = ROWS_PER_STEP + 1;
    let keys = Vec::from_iter((1..=count as u128).map(|number| table.key(conversation_id(number))));
    desk.rewind_cursors(keys.iter().map(|key| (*key, time(1))).collect(), time(2)).await.unwrap();
    table.save_for(&site_id("two"), NAME, &[due_cursor(1, 10)]).await;

    desk.remove_subscription(site, NAME, 0).await.unwrap();
    assert_eq!(desk.find_cursors(&keys).await.unwrap().len(), count);

    desk.remove_subscription(site, NAME, 1).await.unwrap();
    // A courier may still finish a call of the removed subscriber.
    table.save(&[due_cursor(1, 10)]).await;
    let due = desk.list_newly_due_subscribers(time(0), time(99)).await;
    assert_eq!(due, Ok(vec![(site_id("two"), NAME.to_owned())]));
    assert_eq!(desk.list_subscriptions(site).await.map(|all| all.len()), Ok(1));
}

async fn only_unhandled_events_delay_a_deletion(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let catalog = PersonalDataCatalog::new((*table.store).clone(), &[TABLES]);
    let ids = [1, 2, 3].map(conversation_id);
    let only_timer = SubscriberCursor { due_at: Some(time(900)), ..finished_cursor(2) };
    table.save(&[failed_cursor(1, 2, None), only_timer]).await;

    let deletable = catalog.select_deletable(&table.site, ids.to_vec()).await.unwrap();
    catalog.delete_kept_rows(&table.site, &deletable, time(5)).await.unwrap();

    assert_eq!(deletable, ids[1..]);
    assert_eq!(table.list_rows().await, [failed_cursor(1, 2, None)]);
}

async fn search_for_leftovers_names_a_webhook(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let catalog = PersonalDataCatalog::new((*table.store).clone(), &[TABLES]);
    let place = catalog.text_places().into_iter().find(|one| one.name == "webhook").unwrap();
    let words = BTreeSet::from(["ada".to_owned()]);

    assert_eq!(desk.search_text_place(&table.site, place, &words).await.unwrap().len(), 1);

    desk.remove_subscription(&table.site, NAME, 1).await.unwrap();
    assert!(desk.search_text_place(&table.site, place, &words).await.unwrap().is_empty());
}
