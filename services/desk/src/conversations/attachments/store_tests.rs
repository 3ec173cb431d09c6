//! Tests the table of uploaded files on both databases.

use super::store::AttachmentListQuery::{InConversation, UnsentBefore, UploadedBefore};
use crate::shared::store::TestDeskStore;
use frontdesk_core::ids::{AttachmentId, ConversationId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::virus_scans::{FileScan, FileVerdict};
use frontdesk_desk_core::sites::configuration::AttachmentRecord;
use frontdesk_desk_core::sites::configuration::AttachmentState::{
    Discarded, Pending, Sending, Sent, Uploaded,
};
use frontdesk_desk_store::conformance::desk::{HARD_TO_ENCODE_TEXTS, add_sites};
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_store::conformance::sample_data::site_id;
use uuid::Uuid;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    attachment_records_are_visible_only_in_their_site,
    all_attachment_record_fields_survive_crash,
    attachment_records_are_listed_and_removed,
    attachment_record_advances_only_from_expected_state,
    attachment_lists_depend_on_state,
    verdict_outlasts_a_change_of_state,
    rejection_leaves_a_file_to_the_sweep_unless_two_messages_name_it,
);

pub(crate) fn sample_attachment_record(site: &str, n: u128) -> AttachmentRecord {
    AttachmentRecord {
        id: AttachmentId::from_uuid(Uuid::from_u128(n)),
        site: site_id(site),
        conversation: ConversationId::from_uuid(Uuid::from_u128(n << 64 | 7)),
        file_name: "Rechnung 3.pdf".into(),
        media_type: "application/pdf".into(),
        size_bytes: 1_234,
        created_at: Timestamp::from_millis(1_700_000_000_123),
        state: Sent,
        is_from_staff: true,
    }
}

/// A file of one site does not exist for another site. An id is unique everywhere.
async fn attachment_records_are_visible_only_in_their_site(desk: &mut TestDeskStore) {
    let first = sample_attachment_record("one", 1);
    assert_eq!(
        desk.add_attachment_record(first.clone()).await,
        Err(DeskStoreError::Missing("site"))
    );

    add_sites(desk, &["one", "two"]).await;
    assert_eq!(desk.add_attachment_record(first.clone()).await, Ok(()));
    let taken = Err(DeskStoreError::Taken("attachment id"));
    assert_eq!(
        desk.add_attachment_record(AttachmentRecord { size_bytes: 9, ..first.clone() }).await,
        taken
    );
    assert_eq!(desk.add_attachment_record(sample_attachment_record("two", 1)).await, taken);
    assert_eq!(desk.find_attachment_record(&site_id("two"), first.id).await, Ok(None));
    assert_eq!(desk.find_attachment_record(&first.site, first.id).await, Ok(Some(first)));
}

/// Every field is kept, also after a crash.
async fn all_attachment_record_fields_survive_crash(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let latest = Timestamp::from_millis(i64::MAX as u64);
    let attachments: Vec<AttachmentRecord> = (1_u8..)
        .zip(HARD_TO_ENCODE_TEXTS)
        .map(|(n, text)| AttachmentRecord {
            file_name: text.into(),
            media_type: text.into(),
            size_bytes: if n == 1 { u32::MAX } else { 0 },
            created_at: if n == 1 { latest } else { Timestamp::ZERO },
            ..sample_attachment_record("one", u128::MAX - u128::from(n))
        })
        .collect();
    for attachment in &attachments {
        assert_eq!(desk.add_attachment_record(attachment.clone()).await, Ok(()));
    }

    for _ in 0..2 {
        desk.crash_and_reopen().await;
        for attachment in &attachments {
            let found = desk.find_attachment_record(&attachment.site, attachment.id).await;
            assert_eq!(found, Ok(Some(attachment.clone())));
        }
    }
}

/// Files are found by conversation and by age, within the site. Removed files are not found.
async fn attachment_records_are_listed_and_removed(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let conversation = |n: u128| ConversationId::from_uuid(Uuid::from_u128(n));
    let files = [(3, 7, 1), (1, 8, 2), (2, 7, 3)].map(|(n, chat, millis)| AttachmentRecord {
        conversation: conversation(chat),
        created_at: Timestamp::from_millis(millis),
        ..sample_attachment_record("one", n)
    });
    for file in files.iter().chain([&sample_attachment_record("two", 9)]) {
        assert_eq!(desk.add_attachment_record(file.clone()).await, Ok(()));
    }

    let [first, second, third] = files;
    let site = site_id("one");
    let in_conversation = InConversation(conversation(7));
    for (site, query, expected) in [
        ("one", in_conversation.clone(), vec![first.clone(), third.clone()]),
        ("two", in_conversation.clone(), vec![]),
        ("one", UploadedBefore(Timestamp::from_millis(3), 9), vec![first.clone(), second.clone()]),
        ("one", UploadedBefore(Timestamp::from_millis(9), 1), vec![first.clone()]),
    ] {
        assert_eq!(desk.list_attachment_records(&site_id(site), query).await, Ok(expected));
    }
    assert_eq!(desk.remove_attachment_records(&site_id("two"), &[first.id]).await, Ok(()));
    assert_eq!(desk.remove_attachment_records(&site, &[first.id, third.id]).await, Ok(()));
    assert_eq!(desk.remove_attachment_records(&site, &[first.id]).await, Ok(()));
    assert_eq!(desk.list_attachment_records(&site, in_conversation).await, Ok(vec![]));
    assert_eq!(desk.find_attachment_record(&site, second.id).await, Ok(Some(second)));
}

/// A file is either sent or discarded, never both.
async fn attachment_record_advances_only_from_expected_state(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let in_state = |state| AttachmentRecord { state, ..sample_attachment_record("one", 1) };
    let missing = Err(DeskStoreError::Missing("attachment"));
    assert_eq!(desk.advance_attachment_record(in_state(Uploaded), Pending).await, missing);

    let pending = AttachmentRecord {
        file_name: String::new(),
        media_type: String::new(),
        size_bytes: 0,
        created_at: Timestamp::ZERO,
        ..in_state(Pending)
    };
    assert_eq!(desk.add_attachment_record(pending.clone()).await, Ok(()));

    let of_other_site = AttachmentRecord { site: site_id("two"), ..in_state(Uploaded) };
    assert_eq!(desk.advance_attachment_record(of_other_site, Pending).await, missing);
    assert_eq!(desk.advance_attachment_record(in_state(Sent), Uploaded).await, missing);
    for (previous, next) in [(Pending, Uploaded), (Uploaded, Sent), (Uploaded, Sent)] {
        assert_eq!(desk.advance_attachment_record(in_state(next), previous).await, Ok(()));
    }
    assert_eq!(desk.advance_attachment_record(in_state(Discarded), Uploaded).await, missing);
    let found = desk.find_attachment_record(&pending.site, pending.id).await;
    assert_eq!(found, Ok(Some(in_state(Sent))));
}

async fn rejection_leaves_a_file_to_the_sweep_unless_two_messages_name_it(
    desk: &mut TestDeskStore,
) {
    add_sites(desk, &["one"]).await;
    let in_state = |state| AttachmentRecord { state, ..sample_attachment_record("one", 1) };
    desk.add_attachment_record(in_state(Uploaded)).await.unwrap();
    for (messages, expected) in [(1, Ok(())), (2, Err(DeskStoreError::Missing("attachment")))] {
        for _ in 0..messages {
            desk.advance_attachment_record(in_state(Sending), Uploaded).await.unwrap();
        }
        assert_eq!(desk.advance_attachment_record(in_state(Uploaded), Sending).await, expected);
    }
}

/// Pending uploads are not among the files of a conversation, and sent files are not unsent.
async fn attachment_lists_depend_on_state(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let conversation = ConversationId::from_uuid(Uuid::from_u128(7));
    for (n, state) in (1_u64..).zip([Pending, Sent, Uploaded, Discarded, Sending]) {
        let created_at = Timestamp::from_millis(n);
        let sample = sample_attachment_record("one", n.into());
        let record = AttachmentRecord { conversation, created_at, state, ..sample };
        assert_eq!(desk.add_attachment_record(record).await, Ok(()));
    }

    let unsent_before = |millis, limit| UnsentBefore(Timestamp::from_millis(millis), limit);
    for (site, query, expected) in [
        ("one", InConversation(conversation), vec![Sent, Uploaded, Discarded, Sending]),
        ("one", unsent_before(9, 9), vec![Pending, Uploaded, Discarded]),
        ("one", unsent_before(4, 9), vec![Pending, Uploaded]),
        ("one", unsent_before(9, 1), vec![Pending]),
        ("two", unsent_before(9, 9), vec![]),
    ] {
        let found = desk.list_attachment_records(&site_id(site), query).await.expect("listed");
        assert_eq!(found.iter().map(|record| record.state).collect::<Vec<_>>(), expected);
    }
}

#[tokio::test]
async fn new_record_with_lost_answer_succeeds() {
    let (desk, proxy) = TestDeskStore::on_postgres_behind_proxy(crate::DESK_SCHEMAS).await;
    add_sites(&desk, &["one"]).await;
    let add =
        async |n: u64| desk.add_attachment_record(sample_attachment_record("one", n.into())).await;
    assert_eq!(proxy.lose_third_answer(add).await, Ok(()));
}

/// A backup that reads SQLite's log makes the removal fail.
#[tokio::test(start_paused = true)]
async fn failed_removal_can_be_repeated_and_leaves_no_name() {
    let desk = TestDeskStore::on_sqlite(crate::DESK_SCHEMAS).await;
    add_sites(&desk, &["one"]).await;
    let record = sample_attachment_record("one", 1);
    desk.add_attachment_record(record.clone()).await.unwrap();
    assert!(desk.any_sqlite_file_contains(&record.file_name));

    let backup = desk.open_sqlite_file();
    backup.execute_batch("BEGIN").unwrap();
    backup.query_row("SELECT id FROM sites", [], |_| Ok(())).unwrap();
    assert!(desk.remove_attachment_records(&record.site, &[record.id]).await.is_err());
    let found = desk.find_attachment_record(&record.site, record.id).await.unwrap();
    assert!(found.is_some(), "the caller must find the record again");

    backup.execute_batch("COMMIT").unwrap();
    assert_eq!(desk.remove_attachment_records(&record.site, &[record.id]).await, Ok(()));
    assert_eq!(desk.find_attachment_record(&record.site, record.id).await, Ok(None));
    assert!(!desk.any_sqlite_file_contains(&record.file_name));
}

async fn verdict_outlasts_a_change_of_state(desk: &mut TestDeskStore) {
    add_sites(desk, &["one"]).await;
    let sent = sample_attachment_record("one", 1);
    let uploaded = AttachmentRecord { state: Uploaded, ..sent.clone() };
    desk.add_attachment_record(uploaded.clone()).await.unwrap();
    let unscanned = FileScan { verdict: FileVerdict::Waiting, at: Timestamp::ZERO };
    let found = desk.find_attachment_with_scan(&sent.site, sent.id).await;
    assert_eq!(found, Ok(Some((uploaded, unscanned))));

    let scan = FileScan { verdict: FileVerdict::Infected, at: Timestamp::from_millis(5) };
    desk.record_attachment_scan(&sent.site, sent.id, scan).await.unwrap();
    desk.advance_attachment_record(sent.clone(), Uploaded).await.unwrap();

    let found = desk.find_attachment_with_scan(&sent.site, sent.id).await;
    assert_eq!(found, Ok(Some((sent, scan))));
}
