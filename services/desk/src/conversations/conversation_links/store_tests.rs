//! Tests the table of links on both databases.

use crate::shared::store::TestDeskStore;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::conversation_link::ConversationLink;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_store::conformance::sample_data::site_id;
use uuid::Uuid;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    new_conversation_link_removes_only_expired_ones,
);

async fn new_conversation_link_removes_only_expired_ones(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let at = Timestamp::from_millis;
    let link = |site, expires_at| ConversationLink {
        site: site_id(site),
        conversation: ConversationId::from_uuid(Uuid::now_v7()),
        expires_at: at(expires_at),
    };
    let links = [link("one", 20), link("one", 21), link("one", 30)];
    for (hash, link, now) in [(1, &links[0], 10), (2, &links[1], 10), (3, &links[2], 20)] {
        assert_eq!(desk.add_conversation_link([hash; 32], link.clone(), at(now)).await, Ok(()));
    }
    let unknown_site = desk.add_conversation_link([4; 32], link("two", 30), at(20)).await;
    assert_eq!(unknown_site, Err(DeskStoreError::Missing("site")));

    desk.crash_and_reopen().await;
    for (hash, expected) in [(1, None), (2, links.get(1)), (3, links.get(2)), (4, None)] {
        assert_eq!(desk.find_conversation_link([hash; 32]).await, Ok(expected.cloned()));
    }
}
