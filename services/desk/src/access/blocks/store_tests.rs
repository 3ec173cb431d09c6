//! Tests the table of blocks on both databases.

use super::store::VisitorBlockRemoval;
use crate::shared::store::TestDeskStore;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::limits::visitor_block::{
    BlockReach, VisitorBlockDetails, VisitorBlockRecord, WriteAttempt,
};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_store::conformance::sample_data::site_id;
use uuid::Uuid;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    visitor_blocks_end_and_are_removed,
    narrow_block_replaces_no_wide_one,
);

pub(crate) fn sample_block(visitor: u128, created_at: u64, ends_at: u64) -> VisitorBlockRecord {
    let visitor = VisitorId::from_uuid(Uuid::from_u128(visitor));
    VisitorBlockRecord {
        site: site_id("one"),
        visitor,
        named_sender: visitor,
        created_at: Timestamp::from_millis(created_at),
        ends_at: Timestamp::from_millis(ends_at),
        details: VisitorBlockDetails {
            conversation: ConversationId::from_uuid(Uuid::from_u128(7)),
            reach: BlockReach::Visitor,
            visitor_name: "Zoë\0".into(),
            reason: "'\"\\ %s $1".into(),
            blocked_by_name: "Kim".into(),
        },
    }
}

async fn visitor_blocks_end_and_are_removed(desk: &mut TestDeskStore) {
    let one = site_id("one");
    let at = Timestamp::from_millis;
    assert_eq!(
        desk.put_visitor_block(sample_block(1, 5, 6)).await,
        Err(DeskStoreError::Missing("site"))
    );
    add_sites(desk, &["one", "two"]).await;
    let [old, short, long] = [(1, 10, 900), (2, 20, 100), (3, 30, 900)]
        .map(|(visitor, created_at, ends_at)| sample_block(visitor, created_at, ends_at));
    for block in [&sample_block(1, 5, 6), &old, &short, &long] {
        assert_eq!(desk.put_visitor_block(block.clone()).await, Ok(()));
    }
    assert_eq!(desk.find_visitor_block(&one, short.visitor, at(99)).await, Ok(Some(short.clone())));
    assert_eq!(desk.find_visitor_block(&one, short.visitor, at(100)).await, Ok(None));
    assert_eq!(desk.find_visitor_block(&site_id("two"), short.visitor, at(99)).await, Ok(None));
    assert_eq!(
        desk.list_visitor_blocks(&one, at(100), 9).await,
        Ok(vec![long.clone(), old.clone()])
    );
    assert_eq!(desk.list_visitor_blocks(&one, at(0), 1).await, Ok(vec![long.clone()]));
    let asked = [("one", &short), ("one", &long), ("two", &long)];
    let asked =
        asked.map(|(site, block)| WriteAttempt::of_visitor(&site_id(site), block.visitor, None));
    assert_eq!(desk.are_visitors_blocked(&asked, at(100)).await, Ok(vec![false, true, false]));

    let of_visitor = VisitorBlockRemoval::OfVisitor(long.visitor);
    assert_eq!(desk.remove_visitor_blocks(&site_id("two"), of_visitor).await, Ok(()));
    let expired = |created_until| VisitorBlockRemoval::Expired { now: at(100), created_until };
    let steps = [
        (expired(None), vec![long.clone(), old]),
        (expired(Some(at(10))), vec![long]),
        (of_visitor, vec![]),
    ];
    for (removal, remaining) in steps {
        assert_eq!(desk.remove_visitor_blocks(&one, removal).await, Ok(()));
        assert_eq!(desk.list_visitor_blocks(&one, at(0), 9).await, Ok(remaining));
    }
}

async fn narrow_block_replaces_no_wide_one(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let wide = sample_block(1, 0, 10);
    let mut narrow = sample_block(1, 0, 20);
    narrow.details.reach = BlockReach::Conversation;
    let attempts = [None, Some(narrow.details.conversation)]
        .map(|conversation| WriteAttempt::of_visitor(&wide.site, wide.visitor, conversation));

    for block in [wide, narrow] {
        assert_eq!(desk.put_visitor_block(block).await, Ok(()));
    }

    for (now, expected) in [(9, vec![true, true]), (10, vec![false, true])] {
        let found = desk.are_visitors_blocked(&attempts, Timestamp::from_millis(now)).await;
        assert_eq!(found, Ok(expected));
    }
}
