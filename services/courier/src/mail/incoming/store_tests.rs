//! Tests the records of incoming mails and the position in the mailbox on both databases.

use super::store::{IncomingMailRecord, PostponedMail};
use crate::store::TestStore;
use frontdesk_core::ids::ClientMsgId;
use frontdesk_core::mail::incoming::{MAIL_MEMORY, MailboxCursor};
use frontdesk_core::time::Timestamp;
use frontdesk_fakes::conversation_id;
use frontdesk_store::conformance::desk::{add_sites, site_id};
use frontdesk_store::desk::DeskStoreError;

frontdesk_store::test_on_both_databases!(crate::COURIER_SCHEMAS;
    incoming_mail_keeps_its_first_conversation,
    mailbox_cursor_survives_crash,
    postponed_mails_are_durable_and_listed_by_site,
);

fn mail_record(conversation: u128, is_appended: bool) -> IncomingMailRecord {
    IncomingMailRecord { conversation: conversation_id(conversation), is_appended }
}

async fn incoming_mail_keeps_its_first_conversation(desk: &mut TestStore) {
    add_sites(desk, &["one", "two"]).await;
    let [mail, later_mail] = ["a", "b"].map(|id| id.parse::<ClientMsgId>().expect("a valid id"));
    let site = site_id("one");
    let now = Timestamp::from_millis(1_000);
    for (given, expected) in [
        (mail_record(1, false), mail_record(1, false)),
        (mail_record(2, false), mail_record(1, false)),
        (mail_record(1, true), mail_record(1, true)),
        (mail_record(3, false), mail_record(1, true)),
    ] {
        assert_eq!(desk.record_incoming_mail(&site, &mail, given, now).await, Ok(expected));
    }
    assert_eq!(desk.find_incoming_mail(&site, &mail).await, Ok(Some(mail_record(1, true))));
    assert_eq!(desk.find_incoming_mail(&site_id("two"), &mail).await, Ok(None));
    let unknown = desk.record_incoming_mail(&site_id("x"), &mail, mail_record(1, true), now).await;
    assert_eq!(unknown, Err(DeskStoreError::Missing("site")));

    let later = Timestamp::from_millis(1_001) + MAIL_MEMORY;
    assert!(
        desk.record_incoming_mail(&site, &later_mail, mail_record(4, true), later).await.is_ok()
    );
    assert_eq!(desk.find_incoming_mail(&site, &mail).await, Ok(None));
}

async fn mailbox_cursor_survives_crash(desk: &mut TestStore) {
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

async fn postponed_mails_are_durable_and_listed_by_site(desk: &mut TestStore) {
    let mail = |site: &str, uid: u32| PostponedMail {
        uid,
        site: site_id(site),
        handled_until: Timestamp::from_millis(uid.into()),
    };
    for (site, uid) in [("one", 3), ("one", 1), ("one", 2), ("two", u32::MAX), ("two", 1)] {
        assert_eq!(desk.add_postponed_mail("inbox", mail(site, uid)).await, Ok(()));
    }
    assert_eq!(desk.add_postponed_mail("other", mail("two", 2)).await, Ok(()));

    desk.crash_and_reopen().await;
    let first_ones = vec![mail("one", 1), mail("one", 2), mail("two", u32::MAX)];
    assert_eq!(desk.list_postponed_mails("inbox", 2).await, Ok(first_ones));
    assert_eq!(desk.remove_postponed_mails("inbox", 1..=2).await, Ok(()));
    let remaining = vec![mail("one", 3), mail("two", u32::MAX)];
    assert_eq!(desk.list_postponed_mails("inbox", 2).await, Ok(remaining));
    assert_eq!(desk.list_postponed_mails("other", 2).await, Ok(vec![mail("two", 2)]));
}
