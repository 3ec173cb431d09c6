//! Tests the links that open a conversation.

use super::{DeskSubject, add_sites, site_id};
use crate::conformance::sample_data::new_conversation_id;
use crate::desk::DeskStoreError;
use frontdesk_core::identity::conversation_link::ConversationLink;
use frontdesk_core::time::Timestamp;

pub async fn new_conversation_link_removes_only_expired_ones(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one"]).await;
    let at = Timestamp::from_millis;
    let link = |site, expires_at| ConversationLink {
        site: site_id(site),
        conversation: new_conversation_id(),
        expires_at: at(expires_at),
    };
    let links = [link("one", 20), link("one", 21), link("one", 30)];
    for (hash, link, now) in [(1, &links[0], 10), (2, &links[1], 10), (3, &links[2], 20)] {
        assert_eq!(desk.add_conversation_link([hash; 32], link.clone(), at(now)).await, Ok(()));
    }
    let unknown_site = desk.add_conversation_link([4; 32], link("two", 30), at(20)).await;
    assert_eq!(unknown_site, Err(DeskStoreError::Missing("site")));
    drop(desk);

    subject.crash_and_reopen_store().await;
    let desk = subject.desk_store();
    for (hash, expected) in [(1, None), (2, links.get(1)), (3, links.get(2)), (4, None)] {
        assert_eq!(desk.find_conversation_link([hash; 32]).await, Ok(expected.cloned()));
    }
}
