//! Tests the mail key and the suppressed addresses on both databases.

use crate::shared::store::CourierTestStore;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_store::conformance::sample_data::site_id;

frontdesk_desk_store::test_on_both_databases!(crate::COURIER_SCHEMAS;
    email_key_and_suppressions_are_durable,
);

async fn email_key_and_suppressions_are_durable(desk: &mut CourierTestStore) {
    let one = site_id("one");
    let two = site_id("two");
    add_sites(desk, &["one"]).await;
    assert_eq!(desk.load_or_create_email_key([1; 32]).await, Ok(vec![1; 32]));
    for _ in 0..2 {
        assert_eq!(desk.suppress_email_address(&one, [7; 16]).await, Ok(()));
    }
    let unknown_site = desk.suppress_email_address(&two, [7; 16]).await;
    assert_eq!(unknown_site, Err(DeskStoreError::Missing("site")));

    desk.crash_and_reopen().await;
    assert_eq!(desk.load_or_create_email_key([2; 32]).await, Ok(vec![1; 32]));
    assert_eq!(desk.is_email_address_suppressed(&one, [7; 16]).await, Ok(true));
    assert_eq!(desk.is_email_address_suppressed(&one, [8; 16]).await, Ok(false));
    assert_eq!(desk.is_email_address_suppressed(&two, [7; 16]).await, Ok(false));
}
