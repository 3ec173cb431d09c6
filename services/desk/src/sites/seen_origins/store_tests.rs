//! Tests the table of seen origins on both databases.

use crate::shared::store::TestDeskStore;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_store::conformance::sample_data::site_id;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    only_latest_seen_origins_are_kept,
);

async fn only_latest_seen_origins_are_kept(desk: &mut TestDeskStore) {
    let one = site_id("one");
    let two = site_id("two");
    add_sites(desk, &["one", "two"]).await;
    let at = Timestamp::from_millis;
    for (site, origin, time) in
        [(&two, "z", 1), (&one, "a", 2), (&one, "b", 3), (&one, "a", 4), (&one, "c", 5)]
    {
        assert_eq!(desk.put_seen_origin(site, origin.into(), at(time), 2).await, Ok(()));
    }
    assert_eq!(
        desk.list_seen_origins(&one).await,
        Ok(vec![("c".into(), at(5)), ("a".into(), at(4))])
    );
    assert_eq!(desk.list_seen_origins(&two).await, Ok(vec![("z".into(), at(1))]));
}
