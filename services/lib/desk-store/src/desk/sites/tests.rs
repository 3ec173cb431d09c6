//! Sites: versions, keys and order.

use crate::conformance::desk::{HARD_TO_ENCODE_TEXTS, TestDatabase, add_sites, sample_site};
use crate::desk::Versioned;
use crate::desk::database::DeskDatabase;
use crate::desk::error::DeskStoreError;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_store::conformance::sample_data::site_id;
use futures::future::join_all;

crate::test_on_both_databases!(&[];
    site_change_requires_current_version,
    site_of_a_newer_format_is_not_rewritten,
    one_of_concurrent_site_changes_succeeds,
    widget_key_belongs_to_one_site,
    sites_are_sorted_by_id,
    all_site_fields_survive_crash,
    unknown_widget_key_finds_nothing,
);

/// How many changes run at once.
const CONCURRENT_CHANGES: usize = 8;

async fn site_of_a_newer_format_is_not_rewritten(desk: &mut TestDatabase<DeskDatabase>) {
    add_sites(desk, &["one"]).await;
    desk.execute(crate::sql!("UPDATE sites SET format = 999")).await.unwrap();
    let rejection = desk.put_site_if_unchanged(sample_site("one", "pk_2"), 1).await.unwrap_err();
    assert!(rejection.to_string().contains("format 999"), "{rejection}");
    assert_eq!(desk.list_site_versions().await, Ok(vec![(site_id("one"), 1)]));
}

/// The version is 0 for a new site. A refused change changes nothing.
async fn site_change_requires_current_version(desk: &mut TestDatabase<DeskDatabase>) {
    let one = sample_site("one", "pk_1");
    for wrong_version in [1, 2, i64::MAX as u64, u64::MAX] {
        assert_eq!(
            desk.put_site_if_unchanged(one.clone(), wrong_version).await,
            Err(site_version_conflict(0))
        );
    }
    assert_eq!(desk.put_site_if_unchanged(one.clone(), 0).await, Ok(1));
    assert_eq!(desk.put_site_if_unchanged(one.clone(), 1).await, Ok(2));
    for other_version in [0, 1, 3, u64::MAX] {
        let rejected = desk.put_site_if_unchanged(sample_site("one", "pk_2"), other_version).await;
        assert_eq!(rejected, Err(site_version_conflict(2)));
    }
    assert_eq!(desk.find_site(&one.id).await, Ok(Some(Versioned { version: 2, value: one })));
}

/// The others get the error `VersionConflict`, for a new site and for a change.
async fn one_of_concurrent_site_changes_succeeds(desk: &mut TestDatabase<DeskDatabase>) {
    for version in 0..3 {
        let rivals: Vec<SiteConfig> = (0..CONCURRENT_CHANGES)
            .map(|n| SiteConfig { title: format!("{version} {n}"), ..sample_site("one", "pk_1") })
            .collect();
        let puts = rivals.iter().map(|site| desk.put_site_if_unchanged(site.clone(), version));
        let outcomes = join_all(puts).await;
        let winners: Vec<usize> =
            (0..CONCURRENT_CHANGES).filter(|n| outcomes[*n] == Ok(version + 1)).collect();
        assert_eq!(winners.len(), 1, "{outcomes:?}");
        let conflict_count =
            outcomes.iter().filter(|o| **o == Err(site_version_conflict(version + 1))).count();
        assert_eq!(conflict_count, CONCURRENT_CHANGES - 1, "{outcomes:?}");
        let expected = Versioned { version: version + 1, value: rivals[winners[0]].clone() };
        assert_eq!(desk.find_site(&site_id("one")).await, Ok(Some(expected)));
    }
}

/// A key may be used again after its site has given it up. For a late change, `VersionConflict` is
/// reported before `Taken`.
async fn widget_key_belongs_to_one_site(desk: &mut TestDatabase<DeskDatabase>) {
    let taken = Err(DeskStoreError::Taken("site key"));
    add_sites(desk, &["one", "two"]).await;
    assert_eq!(desk.put_site_if_unchanged(sample_site("three", "pk_one"), 0).await, taken);
    assert_eq!(desk.find_site(&site_id("three")).await, Ok(None));
    assert_eq!(desk.put_site_if_unchanged(sample_site("two", "pk_one"), 1).await, taken);
    for other_version in [0, 2] {
        let rejected =
            desk.put_site_if_unchanged(sample_site("two", "pk_one"), other_version).await;
        assert_eq!(rejected, Err(site_version_conflict(1)));
    }

    assert_eq!(desk.put_site_if_unchanged(sample_site("one", "pk_moved"), 1).await, Ok(2));
    assert_eq!(desk.find_site_by_widget_key("pk_one").await, Ok(None));
    assert_eq!(desk.find_site_by_widget_key("PK_MOVED").await, Ok(None));
    let moved = Versioned { version: 2, value: sample_site("one", "pk_moved") };
    assert_eq!(desk.find_site_by_widget_key("pk_moved").await, Ok(Some(moved)));
    assert_eq!(desk.put_site_if_unchanged(sample_site("two", "pk_one"), 1).await, Ok(2));
}

/// By the bytes of the name, whatever the order of a language is.
async fn sites_are_sorted_by_id(desk: &mut TestDatabase<DeskDatabase>) {
    add_sites(desk, &["b", "a-c", "ab", "a", "a1", "10", "9"]).await;
    let sites = desk.list_sites().await.expect("readable");
    let names: Vec<&str> = sites.iter().map(|site| site.value.id.as_str()).collect();
    assert_eq!(names, ["10", "9", "a", "a-c", "a1", "ab", "b"]);
}

/// Every field is kept, also after a crash.
async fn all_site_fields_survive_crash(desk: &mut TestDatabase<DeskDatabase>) {
    let queue = |id: &str, is_maximal: bool| QueueConfig {
        priority_minutes: if is_maximal { u32::MAX } else { 0 },
        weight: if is_maximal { u32::MAX } else { 0 },
        offer_timeout: Millis::new(if is_maximal { u64::MAX } else { 0 }),
        wrap_up: Millis::new(if is_maximal { u64::MAX } else { 0 }),
        ..QueueConfig::queue_with_defaults(id.parse().expect("a queue"))
    };
    let sites: Vec<SiteConfig> = (1..)
        .zip(HARD_TO_ENCODE_TEXTS)
        .map(|(n, text)| SiteConfig {
            title: format!("{text}\0"),
            origins: vec!["https://*.example.com".parse().expect("an origin"); n % 3],
            queues: vec![queue("general", true), queue("sales", false)],
            ..sample_site(&format!("site-{n}"), text)
        })
        .collect();
    for site in &sites {
        assert_eq!(desk.put_site_if_unchanged(site.clone(), 0).await, Ok(1));
    }

    for _ in 0..2 {
        desk.crash_and_reopen().await;
        let all: Vec<_> =
            sites.iter().map(|site| Versioned { version: 1, value: site.clone() }).collect();
        assert_eq!(desk.list_sites().await.as_ref(), Ok(&all));
        for stored_site in all {
            assert_eq!(
                desk.find_site_by_widget_key(&stored_site.value.widget_key).await,
                Ok(Some(stored_site))
            );
        }
    }
}

fn site_version_conflict(version: u64) -> DeskStoreError {
    DeskStoreError::VersionConflict { entity: "site", stored_version: version }
}

/// This includes text that cannot be stored.
async fn unknown_widget_key_finds_nothing(desk: &mut TestDatabase<DeskDatabase>) {
    add_sites(desk, &["one"]).await;
    for text in ["", "pk_one\0", "\u{10ffff}", "' OR ''='"] {
        assert_eq!(desk.find_site_by_widget_key(text).await, Ok(None));
    }
}

#[tokio::test]
async fn site_change_with_lost_answer_succeeds() {
    let (desk, proxy) = TestDatabase::<DeskDatabase>::on_postgres_behind_proxy(&[]).await;
    let site = |n| sample_site(&format!("site-{n}"), &format!("pk_{n}"));
    for version in 0..2 {
        let put =
            proxy.lose_third_answer(async |n| desk.put_site_if_unchanged(site(n), version).await);
        assert_eq!(put.await, Ok(version + 1));
    }
}
