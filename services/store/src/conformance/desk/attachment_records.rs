//! Metadata of uploaded files.

use super::{DeskSubject, HARD_TO_ENCODE_TEXTS, add_sites, sample_attachment_record, site_id};
use crate::desk::{AttachmentListQuery, DeskStoreError};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::site::AttachmentRecord;
use frontdesk_core::site::AttachmentState::{Discarded, Pending, Sending, Sent, Uploaded};
use frontdesk_core::time::Timestamp;
use uuid::Uuid;

/// A file of one site does not exist for another site. An id is unique everywhere.
pub async fn attachment_records_are_visible_only_in_their_site(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    let first = sample_attachment_record("one", 1);
    assert_eq!(
        desk.add_attachment_record(first.clone()).await,
        Err(DeskStoreError::Missing("site"))
    );
    add_sites(&*desk, &["one", "two"]).await;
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
pub async fn all_attachment_record_fields_survive_crash(subject: &mut dyn DeskSubject) {
    add_sites(&*subject.desk_store(), &["one"]).await;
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
        assert_eq!(subject.desk_store().add_attachment_record(attachment.clone()).await, Ok(()));
    }
    for _ in 0..2 {
        subject.crash_and_reopen_store().await;
        for attachment in &attachments {
            let found =
                subject.desk_store().find_attachment_record(&attachment.site, attachment.id).await;
            assert_eq!(found, Ok(Some(attachment.clone())));
        }
    }
}

/// Files are found by conversation and by age, within the site. Removed files are not found.
pub async fn attachment_records_are_listed_and_removed(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let conversation = |n: u128| ConversationId::from_uuid(Uuid::from_u128(n));
    let attachment_created_at = |n: u128, conversation, millis| AttachmentRecord {
        conversation,
        created_at: Timestamp::from_millis(millis),
        ..sample_attachment_record("one", n)
    };
    let files = [
        attachment_created_at(3, conversation(7), 1),
        attachment_created_at(1, conversation(8), 2),
        attachment_created_at(2, conversation(7), 3),
    ];
    for file in files.iter().chain([&sample_attachment_record("two", 9)]) {
        assert_eq!(desk.add_attachment_record(file.clone()).await, Ok(()));
    }
    let [first, second, third] = files;
    let site = site_id("one");
    let in_conversation = AttachmentListQuery::InConversation(conversation(7));
    let found = desk.list_attachment_records(&site, in_conversation.clone()).await;
    assert_eq!(found, Ok(vec![first.clone(), third.clone()]));
    assert_eq!(
        desk.list_attachment_records(&site_id("two"), in_conversation.clone()).await,
        Ok(vec![])
    );
    let uploaded_before =
        |millis, limit| AttachmentListQuery::UploadedBefore(Timestamp::from_millis(millis), limit);
    let found = desk.list_attachment_records(&site, uploaded_before(3, 9)).await;
    assert_eq!(found, Ok(vec![first.clone(), second.clone()]));
    assert_eq!(
        desk.list_attachment_records(&site, uploaded_before(9, 1)).await,
        Ok(vec![first.clone()])
    );
    assert_eq!(desk.remove_attachment_records(&site_id("two"), &[first.id]).await, Ok(()));
    assert_eq!(desk.remove_attachment_records(&site, &[first.id, third.id]).await, Ok(()));
    assert_eq!(desk.remove_attachment_records(&site, &[first.id]).await, Ok(()));
    assert_eq!(desk.list_attachment_records(&site, in_conversation).await, Ok(vec![]));
    assert_eq!(desk.find_attachment_record(&site, second.id).await, Ok(Some(second)));
}

/// A file is either sent or discarded, never both.
pub async fn attachment_record_advances_only_from_expected_state(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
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

/// Pending uploads are not among the files of a conversation, and sent files are not unsent.
pub async fn attachment_lists_depend_on_state(subject: &mut dyn DeskSubject) {
    let desk = subject.desk_store();
    add_sites(&*desk, &["one", "two"]).await;
    let conversation = ConversationId::from_uuid(Uuid::from_u128(7));
    for (n, state) in (1_u64..).zip([Pending, Sent, Uploaded, Discarded, Sending]) {
        let created_at = Timestamp::from_millis(n);
        let sample = sample_attachment_record("one", n.into());
        let record = AttachmentRecord { conversation, created_at, state, ..sample };
        assert_eq!(desk.add_attachment_record(record).await, Ok(()));
    }
    let unsent_before =
        |millis, limit| AttachmentListQuery::UnsentBefore(Timestamp::from_millis(millis), limit);
    for (site, query, expected) in [
        (
            "one",
            AttachmentListQuery::InConversation(conversation),
            vec![Sent, Uploaded, Discarded, Sending],
        ),
        ("one", unsent_before(9, 9), vec![Pending, Uploaded, Discarded]),
        ("one", unsent_before(4, 9), vec![Pending, Uploaded]),
        ("one", unsent_before(9, 1), vec![Pending]),
        ("two", unsent_before(9, 9), vec![]),
    ] {
        let found = desk.list_attachment_records(&site_id(site), query).await.expect("listed");
        assert_eq!(found.iter().map(|record| record.state).collect::<Vec<_>>(), expected);
    }
}
