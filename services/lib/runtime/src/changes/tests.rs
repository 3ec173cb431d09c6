//! Tests the feed with lost, late and undone announcements, and with slow readers.

use super::ChangeTopic::{Accounts, Settings};
use super::*;
use futures::FutureExt as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, advance, sleep};

const LOAD_TIME: Duration = Duration::from_millis(300);

fn site(name: &str) -> SiteId {
    name.parse().unwrap()
}

fn change(name: &str, version: i64) -> Change {
    Change { site: site(name), topic: Settings, version: ChangeVersion(version) }
}

fn only(name: &str) -> ChangedSites {
    ChangedSites::Only([site(name)].into())
}

/// Reads a value of the site `shop`, whose source has `stored`.
async fn read(cache: &ChangeCache<(), u32>, stored: u32) -> u32 {
    cache.get_or_load((), |_| Some(site("shop")), async { Ok::<_, ()>(stored) }).await.unwrap()
}

async fn poll(feed: &ChangeFeed, expected_version: Option<i64>, tail: ChangeLogTail) {
    let read_log = |version| async move {
        assert_eq!(version, expected_version.map(ChangeVersion));
        Ok::<_, ()>(tail)
    };
    feed.catch_up(read_log).await.unwrap();
}

struct OnePeer(ChangeFeed);

#[async_trait::async_trait]
impl ChangePeers for OnePeer {
    async fn deliver_changes(&self, changes: &[Change]) {
        self.0.apply_announcement(changes).await;
    }
}

#[tokio::test(start_paused = true)]
async fn only_its_site_and_topic_or_its_age_outdate_a_value() {
    let feed = ChangeFeed::default();
    let cache = ChangeCache::new(&feed, &[Settings], 100);
    read(&cache, 1).await;

    feed.mark_changed(&site("bank"), Settings);
    feed.mark_changed(&site("shop"), Accounts);
    assert_eq!(read(&cache, 2).await, 1);

    feed.mark_changed(&site("shop"), Settings);
    assert_eq!(read(&cache, 2).await, 2);

    advance(MAX_CACHED_AGE).await;
    assert_eq!(read(&cache, 3).await, 3);
}

#[tokio::test]
async fn change_during_a_load_outdates_its_value() {
    let feed = ChangeFeed::default();
    let cache = ChangeCache::new(&feed, &[Settings], 100);
    let overtaken_load = async {
        feed.announce(&[change("shop", 1)]).await;
        Ok::<_, ()>(1)
    };

    cache.get_or_load((), |_| Some(site("shop")), overtaken_load).await.unwrap();

    assert_eq!(read(&cache, 2).await, 2);
}

#[tokio::test]
async fn poll_finds_only_what_was_not_announced() {
    let feed = ChangeFeed::default();
    feed.announce(&[change("bank", 7)]).await;
    let mut watch = ChangeWatch::new(&feed, &[Settings]);

    poll(&feed, None, ChangeLogTail::Changes(vec![change("bank", 7), change("shop", 3)])).await;
    assert_eq!(watch.changed_sites().now_or_never(), Some(only("shop")));
    watch.confirm();

    poll(&feed, Some(3), ChangeLogTail::Changes(Vec::new())).await;
    assert_eq!(watch.changed_sites().now_or_never(), None);
}

#[tokio::test]
async fn announced_change_that_the_database_lost_is_loaded_again() {
    let feed = ChangeFeed::default();
    let cache = ChangeCache::new(&feed, &[Settings], 100);
    feed.announce(&[change("shop", 1)]).await;
    read(&cache, 2).await;

    poll(&feed, None, ChangeLogTail::Changes(Vec::new())).await;

    assert_eq!(read(&cache, 1).await, 1);
}

#[tokio::test]
async fn gap_in_the_log_outdates_everything() {
    let feed = ChangeFeed::default();
    let cache = ChangeCache::new(&feed, &[Settings], 100);
    let mut watch = ChangeWatch::new(&feed, &[Accounts]);
    read(&cache, 1).await;

    poll(&feed, None, ChangeLogTail::Gap { newest: Some(ChangeVersion(9)) }).await;

    assert_eq!(read(&cache, 2).await, 2);
    assert_eq!(watch.changed_sites().now_or_never(), Some(ChangedSites::All));
    poll(&feed, Some(9), ChangeLogTail::Changes(Vec::new())).await;
}

#[tokio::test(start_paused = true)]
async fn watch_repeats_failed_loads_and_changes_during_a_load() {
    let feed = ChangeFeed::default();
    let mut watch = ChangeWatch::new(&feed, &[Settings]).with_first_load();
    assert_eq!(watch.changed_sites().await, ChangedSites::All);

    watch.confirm_or_retry(Err("no desk answers"));
    assert_eq!(watch.changed_sites().now_or_never(), None, "it pauses first");
    assert_eq!(watch.changed_sites().await, ChangedSites::All);

    feed.mark_changed(&site("shop"), Settings);
    watch.confirm();
    assert_eq!(watch.changed_sites().now_or_never(), Some(only("shop")));
}

#[tokio::test(start_paused = true)]
async fn writer_waits_for_the_live_watches_of_its_topic() {
    let writer = ChangeFeed::default();
    let peer = ChangeFeed::default();
    writer.announce_to(Arc::new(OnePeer(peer.clone())));
    let mut watch = ChangeWatch::new(&peer, &[Settings]);
    let _of_other_topic = ChangeWatch::new(&peer, &[Accounts]).with_first_load();
    drop(ChangeWatch::new(&peer, &[Settings]));

    let saving = Spread::track(async {
        let started_at = Instant::now();
        writer.announce(&[change("shop", 1)]).await;
        started_at.elapsed()
    });
    let loading = async {
        watch.changed_sites().await;
        sleep(LOAD_TIME).await;
        watch.confirm();
    };

    assert_eq!(tokio::join!(saving, loading).0, (LOAD_TIME, Spread::Complete));
}

#[tokio::test(start_paused = true)]
async fn stuck_watch_delays_a_request_once() {
    let feed = ChangeFeed::default();
    let mut stuck = ChangeWatch::new(&feed, &[Settings]);

    let saving = Spread::track(async {
        let started_at = Instant::now();
        feed.announce(&[change("bank", 1)]).await;
        feed.announce(&[change("shop", 2)]).await;
        started_at.elapsed()
    });

    assert_eq!(saving.await, (MAX_SPREAD_WAIT, Spread::StillSpreading));
    assert!(stuck.changed_sites().await.contains(&site("shop")));
}
