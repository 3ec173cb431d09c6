//! The change log: order, rejected changes and gaps.

use super::*;
use crate::conformance::desk::{TestDatabase, add_sites, sample_site};
use crate::desk::database::MAX_LOGGED_CHANGES;
use frontdesk_runtime::changes::ChangeTopic;

crate::test_on_both_databases!(&[];
    log_lists_the_changes_after_a_version,
    rejected_change_is_neither_logged_nor_announced,
    reader_behind_the_log_finds_a_gap,
);

async fn newest_version(desk: &DeskDatabase) -> Option<ChangeVersion> {
    match desk.read_change_log(None).await {
        Ok(ChangeLogTail::Gap { newest }) => newest,
        other => panic!("a new reader got {other:?}"),
    }
}

async fn log_lists_the_changes_after_a_version(desk: &mut TestDatabase<DeskDatabase>) {
    assert_eq!(desk.read_change_log(None).await, Ok(ChangeLogTail::Changes(Vec::new())));
    add_sites(desk, &["one"]).await;
    let version = newest_version(desk).await;

    add_sites(desk, &["two", "three"]).await;

    let tail = desk.read_change_log(version).await;
    let Ok(ChangeLogTail::Changes(changes)) = tail else { panic!("{tail:?}") };
    let listed: Vec<_> = changes.iter().map(|c| (c.site.as_str(), c.topic)).collect();
    assert_eq!(listed, [("two", ChangeTopic::Settings), ("three", ChangeTopic::Settings)]);
}

async fn rejected_change_is_neither_logged_nor_announced(desk: &mut TestDatabase<DeskDatabase>) {
    let last_announced = || desk.change_feed().last_change(None, &[ChangeTopic::Settings]);
    add_sites(desk, &["one"]).await;
    let version = newest_version(desk).await;
    let announced = last_announced();
    assert_ne!(announced, Default::default());

    assert!(desk.put_site_if_unchanged(sample_site("one", "pk_2"), 7).await.is_err());

    assert_eq!(desk.read_change_log(version).await, Ok(ChangeLogTail::Changes(Vec::new())));
    assert_eq!(last_announced(), announced);
}

async fn reader_behind_the_log_finds_a_gap(desk: &mut TestDatabase<DeskDatabase>) {
    add_sites(desk, &["one"]).await;
    let version = newest_version(desk).await;

    desk.execute(sql!("UPDATE change_counter SET number = {MAX_LOGGED_CHANGES}")).await.unwrap();
    add_sites(desk, &["two"]).await;

    let newest = newest_version(desk).await;
    assert_eq!(desk.read_change_log(version).await, Ok(ChangeLogTail::Gap { newest }));
}
