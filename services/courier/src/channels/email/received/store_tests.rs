//! Tests the records of incoming mails and the position in the mailbox on both databases.

use super::store::{IncomingEmailRecord, PostponedEmail};
use crate::shared::store::CourierTestStore;
use frontdesk_core::ids::ClientMsgId;
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::derive_visitor_id;
use frontdesk_desk_core::channels::email::incoming::{EMAIL_MEMORY, MailboxCursor};
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_fakes::conversation_id;
use frontdesk_store::conformance::sample_data::site_id;

frontdesk_desk_store::test_on_both_databases!(crate::COURIER_SCHEMAS;
    incoming_email_keeps_its_first_conversation,
    mailbox_cursor_survives_crash,
    postponed_emails_are_durable_and_listed_by_site,
);

fn email_record(conversation: u128, is_appended: bool) -> IncomingEmailRecord {
    IncomingEmailRecord { conversation: conversation_id(conversation), is_appended }
}

async fn incoming_email_keeps_its_first_conversation(desk: &mut CourierTestStore) {
    add_sites(desk, &["one", "two"]).await;
    let [email, later_email] = ["a", "b"].map(|id| id.parse::<ClientMsgId>().expect("a valid id"));
    let site = site_id("one");
    let now = Timestamp::from_millis(1_000);
    for (given, expected) in [
        (email_record(1, false), email_record(1, false)),
        (email_record(2, false), email_record(1, false)),
        (email_record(1, true), email_record(1, true)),
        (email_record(3, false), email_record(1, true)),
    ] {
        assert_eq!(desk.record_incoming_email(&site, &email, given, now).await, Ok(expected));
    }
    assert_eq!(desk.find_incoming_email(&site, &email).await, Ok(Some(email_record(1, true))));
    assert_eq!(desk.find_incoming_email(&site_id("two"), &email).await, Ok(None));
    let unknown =
        desk.record_incoming_email(&site_id("x"), &email, email_record(1, true), now).await;
    assert_eq!(unknown, Err(DeskStoreError::Missing("site")));

    let claimant = derive_visitor_id("claimant");
    assert_eq!(desk.mark_as_claimed_start(&site, &email, claimant).await, Ok(()));
    assert_eq!(desk.list_claimed_starts(&site, claimant).await, Ok(vec![conversation_id(1)]));

    let later = Timestamp::from_millis(1_001) + EMAIL_MEMORY;
    assert!(
        desk.record_incoming_email(&site, &later_email, email_record(4, true), later).await.is_ok()
    );
    assert_eq!(desk.find_incoming_email(&site, &email).await, Ok(None));
}

async fn mailbox_cursor_survives_crash(desk: &mut CourierTestStore) {
    let handled_until = Timestamp::from_millis(5);
    let cursor = MailboxCursor {
        uid_validity: u32::MAX,
        last_uid: 2,
        renumbered_until_uid: 3,
        handled_until,
    };
    let earlier = MailboxCursor { last_uid: 1, ..cursor };
    assert_eq!(desk.put_mailbox_cursor("inbox", earlier).await, Ok(()));
    assert_eq!(desk.put_mailbox_cursor("inbox", cursor).await, Ok(()));

    desk.crash_and_reopen().await;
    assert_eq!(desk.find_mailbox_cursor("inbox").await, Ok(Some(cursor)));
    assert_eq!(desk.find_mailbox_cursor("other").await, Ok(None));
}

async fn postponed_emails_are_durable_and_listed_by_site(desk: &mut CourierTestStore) {
    let now = Timestamp::from_millis(9);
    let email = |site: &str, uid: u32| PostponedEmail {
        uid,
        site: site.parse().ok(),
        waits_since: now,
        retry_at: now,
        handled_until: Timestamp::from_millis(uid.into()),
    };
    for (site, uid) in [("one", 3), ("one", 1), ("one", 2), ("", u32::MAX), ("one", 1)] {
        assert_eq!(desk.put_postponed_email("inbox", email(site, uid)).await, Ok(()));
    }
    assert_eq!(desk.put_postponed_email("other", email("two", 2)).await, Ok(()));

    desk.crash_and_reopen().await;
    assert_eq!(desk.list_due_emails("inbox", 2, Timestamp::ZERO).await, Ok(vec![]));
    assert_eq!(desk.count_postponed_emails("inbox", None).await, Ok(1));
    let first_ones = vec![email("one", 1), email("one", 2), email("", u32::MAX)];
    assert_eq!(desk.list_due_emails("inbox", 2, now).await, Ok(first_ones));
    assert_eq!(desk.remove_postponed_emails("inbox", 1..=2).await, Ok(()));
    let remaining = vec![email("one", 3), email("", u32::MAX)];
    assert_eq!(desk.list_due_emails("inbox", 2, now).await, Ok(remaining));
    assert_eq!(desk.list_due_emails("other", 2, now).await, Ok(vec![email("two", 2)]));
}
