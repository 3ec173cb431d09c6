//! Tests the tables of subscriptions and cursors on both databases.

use super::records::{
    CatchUp, CursorCounts, CursorUpdate, RaisedHead, SiteSubscription, SkipExtent, SubscriberCursor,
};
use crate::store::{CourierStore, CourierTestStore};
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::{DeskStoreError, PersonalDataCatalog};
use frontdesk_fakes::conversation_id;
use frontdesk_store::conformance::sample_data::site_id;

frontdesk_desk_store::test_on_both_databases!(crate::COURIER_SCHEMAS;
    subscriptions_keep_their_start_and_replays,
    new_heads_make_cursors_due,
    late_failed_or_many_cursors_are_a_backlog,
    outdated_cursor_update_is_rejected,
    first_save_creates_the_cursor_once,
    failed_cursors_wait_until_they_are_resumed,
    stuck_cursor_delays_a_deletion,
    settled_cursor_keeps_its_position,
    cursors_of_removed_subscribers_go_away,
);

const NAME: &str = "webhook:crm";
const END_OF_TIME: u64 = u64::MAX;

fn time(millis: u64) -> Timestamp {
    Timestamp::from_millis(millis)
}

/// The subscriber `NAME` of the site "one". The site "two" has a subscriber of the same name.
struct CursorTable {
    desk: CourierStore,
    site: SiteId,
}

impl CursorTable {
    async fn create(desk: &CourierStore) -> Self {
        add_sites(desk, &["one", "two"]).await;
        for (site, name) in [("one", NAME), ("one", "search"), ("two", NAME)] {
            assert_eq!(desk.add_subscription(&site_id(site), name, time(5), time(9)).await, Ok(()));
        }
        Self { desk: desk.clone(), site: site_id("one") }
    }

    async fn subscription(&self) -> SiteSubscription {
        let all = self.desk.list_subscriptions(&self.site).await.expect("cannot list");
        all.into_iter().find(|s| s.name == NAME).expect("the subscription is missing")
    }

    async fn raise(&self, heads: &[(u128, u32)], now: u64) {
        let heads = heads.iter().flat_map(|&(n, head)| {
            let conversation = conversation_id(n);
            let head = Seq::new(head);
            let due_at = time(now);
            [NAME, "unknown"].map(|subscriber| RaisedHead {
                subscriber,
                conversation,
                head,
                due_at,
            })
        });
        let raised = self.desk.raise_cursor_heads(&self.site, heads.collect()).await;
        assert_eq!(raised, Ok(()));
    }

    async fn due(&self, now: u64) -> Vec<SubscriberCursor> {
        self.desk.list_due_cursors(&self.site, NAME, time(now), 5_000).await.expect("cannot list")
    }

    /// The seq, head and due time of each cursor that is ever due.
    async fn schedule(&self) -> Vec<(u32, u32, u64)> {
        let due_at = |c: &SubscriberCursor| c.due_at.map_or(0, Timestamp::as_millis);
        self.due(END_OF_TIME).await.iter().map(|c| (c.seq.get(), c.head.get(), due_at(c))).collect()
    }

    async fn save(&self, cursor: SubscriberCursor, now: u64) {
        let updates = vec![CursorUpdate { keeps_due_time: cursor.attempts > 0, cursor }];
        assert_eq!(self.desk.save_cursors(&self.site, NAME, updates, time(now)).await, Ok(()));
    }
}

fn finished(cursor: &SubscriberCursor) -> SubscriberCursor {
    SubscriberCursor { seq: cursor.head, generation: 1, due_at: None, ..cursor.clone() }
}

fn failed(cursor: &SubscriberCursor, since: u64, retry_at: Option<u64>) -> SubscriberCursor {
    SubscriberCursor {
        generation: 1,
        due_at: retry_at.map(time),
        attempts: 2,
        failing_since: Some(time(since)),
        last_error: Some("status 500".into()),
        ..cursor.clone()
    }
}

async fn subscriptions_keep_their_start_and_replays(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let desk = &table.desk;
    let site = &table.site;
    assert_eq!(desk.add_subscription(site, NAME, time(70), time(80)).await, Ok(()));
    let unknown_site = desk.add_subscription(&site_id("three"), NAME, time(1), time(1)).await;
    assert_eq!(unknown_site, Err(DeskStoreError::Missing("site")));
    let first = SiteSubscription {
        name: NAME.into(),
        starts_at: time(5),
        generation: 1,
        replay_from: time(5),
        checked_at: time(9),
        catch_up: Some(CatchUp::default()),
    };
    assert_eq!(table.subscription().await, first);
    let caught_up = SiteSubscription { catch_up: None, ..first.clone() };
    assert_eq!(desk.save_catch_up(site, &caught_up).await, Ok(()));
    assert_eq!(desk.save_check_time(site, &[NAME.into()], time(50)).await, Ok(()));

    // The second replay includes the unfinished first one. The old generation cannot end it.
    for from in [30, 40] {
        assert_eq!(desk.start_replay(site, NAME, time(from)).await, Ok(()));
    }
    assert_eq!(desk.save_catch_up(site, &caught_up).await, Ok(()));
    let replay_from = time(30);
    let checked_at = time(50);
    let expected = SiteSubscription { generation: 3, replay_from, checked_at, ..first };
    assert_eq!(table.subscription().await, expected);
    assert_eq!(desk.start_replay(site, NAME, time(2)).await, Ok(()));
    assert_eq!(table.subscription().await.starts_at, time(2));
    let unknown = desk.start_replay(site, "unknown", time(2)).await;
    assert_eq!(unknown, Err(DeskStoreError::Missing("subscriber")));
    let mut versions = desk.list_site_versions().await.expect("cannot list");
    versions.sort();
    assert_eq!(versions, [(site_id("one"), 1), (site_id("two"), 1)]);
}

async fn new_heads_make_cursors_due(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.raise(&[(2, 3), (2, 4)], 10).await;
    table.raise(&[(1, 1), (2, 2)], 20).await;
    assert_eq!(table.schedule().await, [(0, 4, 10), (0, 1, 20)]);
    assert_eq!(table.due(19).await.len(), 1);
    let next_due = table.desk.find_next_due_time(&table.site, NAME, time(10)).await;
    assert_eq!(next_due, Ok(Some(time(20))));

    // One conversation gets an event during its call, the other one sets a timer.
    let read = table.due(20).await;
    table.raise(&[(2, 5)], 25).await;
    table.save(finished(&read[0]), 30).await;
    let due_at = Some(time(900));
    table.save(SubscriberCursor { due_at, is_live: true, ..finished(&read[1]) }, 30).await;
    table.raise(&[(1, 1)], 35).await;
    let site = table.site.clone();
    drop(table);
    desk.crash_and_reopen().await;
    let table = CursorTable { desk: desk.clone(), site };
    assert_eq!(table.schedule().await, [(4, 5, 30), (1, 1, 900)]);
    let live = |after| table.desk.list_live_cursor_heads(&table.site, NAME, after, 10);
    assert_eq!(live(None).await, Ok(vec![(conversation_id(1), Seq::new(1))]));
    assert_eq!(live(Some(conversation_id(1))).await, Ok(vec![]));

    // A replay makes known heads due, and also a cursor whose call was running.
    let read = table.due(30).await;
    assert_eq!(table.desk.start_replay(&table.site, NAME, time(0)).await, Ok(()));
    table.raise(&[(1, 1)], 40).await;
    table.save(finished(&read[0]), 50).await;
    assert_eq!(table.schedule().await, [(1, 1, 40), (5, 5, 50)]);
    for (site, name) in [("two", NAME), ("one", "search")] {
        let others = table.desk.list_due_cursors(&site_id(site), name, time(99), 10).await;
        assert_eq!(others, Ok(vec![]));
    }
}

async fn outdated_cursor_update_is_rejected(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    table.raise(&[(1, 9)], 10).await;
    let read = table.due(10).await.remove(0);
    let timer_at_seq =
        |seq| SubscriberCursor { seq: Seq::new(seq), due_at: Some(time(100)), ..finished(&read) };
    table.save(timer_at_seq(8), 20).await;
    table.save(timer_at_seq(3), 30).await;
    let removed =
        SubscriberCursor { conversation: conversation_id(2), revision: 1, ..timer_at_seq(1) };
    table.save(removed, 30).await;
    assert_eq!(table.schedule().await, [(8, 9, 100)]);
}

async fn first_save_creates_the_cursor_once(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let ids = [1, 2, 3].map(conversation_id);
    let finished_at = |id, head| {
        finished(&SubscriberCursor { head: Seq::new(head), ..SubscriberCursor::unstored(id) })
    };

    table.save(finished_at(ids[0], 4), 10).await;
    table.save(finished_at(ids[0], 2), 20).await;
    // A check finds a later event during the first call.
    table.raise(&[(2, 5)], 25).await;
    table.save(finished_at(ids[1], 3), 30).await;

    let found = table.desk.find_cursors(&table.site, NAME, &ids).await.expect("cannot read");
    assert_eq!(found.len(), 2);
    assert_eq!(found[&ids[0]], SubscriberCursor { revision: 1, ..finished_at(ids[0], 4) });
    assert_eq!(table.schedule().await, [(3, 5, 30)]);
}

async fn failed_cursors_wait_until_they_are_resumed(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let desk = &table.desk;
    let site = &table.site;
    for n in 1..=3 {
        table.raise(&[(n, 4)], n as u64).await;
    }
    let read = table.due(10).await;
    table.save(failed(&read[0], 12, Some(500)), 12).await;
    table.save(failed(&read[1], 11, None), 12).await;
    table.raise(&[(1, 6), (2, 6)], 20).await;
    assert_eq!(table.schedule().await, [(0, 4, 3), (0, 6, 500)]);
    let counts = CursorCounts { pending: 1, failing: 1, stuck: 1, oldest_failure: Some(time(11)) };
    assert_eq!(desk.count_cursors(site, NAME, time(600)).await, Ok(counts));
    let listed = desk.list_failed_cursors(site, NAME, 1).await;
    let stuck = SubscriberCursor { head: Seq::new(6), revision: 1, ..failed(&read[1], 11, None) };
    assert_eq!(listed, Ok(vec![stuck.clone()]));

    let one = Some(conversation_id(2));
    let skipped = desk.resume_failed_cursors(site, NAME, one, SkipExtent::NextEvent, time(30));
    assert_eq!(skipped.await, Ok(1));
    // The result of a call that was running during the skip is refused.
    table.save(stuck, 35).await;
    let skipped = desk.resume_failed_cursors(site, NAME, None, SkipExtent::AllEvents, time(40));
    assert_eq!(skipped.await, Ok(1));
    assert_eq!(table.schedule().await, [(0, 4, 3), (1, 6, 30), (6, 6, 40)]);
    let counts = CursorCounts { pending: 3, ..CursorCounts::default() };
    assert_eq!(desk.count_cursors(site, NAME, time(40)).await, Ok(counts));
}

async fn settled_cursor_keeps_its_position(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let desk = &table.desk;
    let site = &table.site;
    let caught_up = SiteSubscription { catch_up: None, ..table.subscription().await };
    desk.save_catch_up(site, &caught_up).await.unwrap();
    table.raise(&[(1, 4)], 1).await;
    let first = table.due(1).await.remove(0);
    table.save(finished(&first), 2).await;

    assert_eq!(desk.settle_idle_cursors(site, NAME).await, Ok(false));
    table.raise(&[(1, 4)], 3).await;
    table.save(first, 4).await;
    assert_eq!(desk.list_busy_subscribers(site).await.unwrap(), ["search"], "both are outdated");

    table.raise(&[(1, 6)], 5).await;
    assert_eq!(desk.settle_idle_cursors(site, NAME).await, Ok(false));
    assert_eq!(table.schedule().await, [(4, 6, 5)]);
    table.save(finished(&table.due(5).await[0]), 6).await;
    assert_eq!(table.schedule().await, []);

    assert_eq!(desk.settle_idle_cursors(site, NAME).await, Ok(false));
    desk.start_replay(site, NAME, time(0)).await.unwrap();
    table.raise(&[(1, 5)], 7).await;
    assert_eq!(table.schedule().await, [(6, 6, 7)]);
}

async fn cursors_of_removed_subscribers_go_away(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let desk = &table.desk;
    let site = &table.site;
    table.raise(&[(1, 4)], 1).await;
    table.save(finished(&table.due(1).await[0]), 2).await;
    assert_eq!(desk.settle_idle_cursors(site, NAME).await, Ok(false));

    table.raise(&(3..2_100).map(|n| (n, 1)).collect::<Vec<_>>(), 50).await;
    assert_eq!(table.due(50).await.len(), 2_097);
    assert_eq!(desk.remove_subscription(site, NAME).await, Ok(()));
    table.raise(&[(1, 5)], 60).await;
    table.save(failed(&SubscriberCursor::unstored(conversation_id(1)), 60, Some(70)), 60).await;
    assert_eq!(table.schedule().await, []);
    assert!(desk.find_cursors(site, NAME, &[conversation_id(1)]).await.unwrap().is_empty());
    assert_eq!(desk.list_subscriptions(site).await.map(|all| all.len()), Ok(1));
}

async fn stuck_cursor_delays_a_deletion(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let catalog = PersonalDataCatalog::new((*table.desk).clone(), &[super::store::TABLES]);
    let ids = [1, 2].map(conversation_id);
    table.raise(&[(1, 4)], 1).await;
    table.save(failed(&table.due(1).await[0], 2, None), 2).await;
    table.raise(&[(2, 4)], 3).await;
    table.save(finished(&table.due(3).await[0]), 4).await;

    let deletable = catalog.select_deletable(&table.site, ids.to_vec()).await.unwrap();
    catalog.delete_kept_rows(&table.site, &deletable, time(5)).await.unwrap();

    let left = table.desk.find_cursors(&table.site, NAME, &ids).await.unwrap();
    assert_eq!(Vec::from_iter(left.into_keys()), [ids[0]]);
}

async fn late_failed_or_many_cursors_are_a_backlog(desk: &mut CourierTestStore) {
    let table = CursorTable::create(desk).await;
    let has_backlog =
        |max_due, now| table.desk.has_cursor_backlog(&table.site, NAME, max_due, time(now));
    table.raise(&[(1, 1), (2, 1)], 10).await;

    assert_eq!(has_backlog(2, 10).await, Ok(false));
    assert_eq!(has_backlog(1, 10).await, Ok(true));
    assert_eq!(has_backlog(2, 9).await, Ok(true));

    table.save(failed(&table.due(10).await[0], 10, None), 10).await;
    assert_eq!(has_backlog(2, 10).await, Ok(true));
}
