//! Tests the counts of sent mails.

use crate::conformance::desk::{TestDatabase, add_sites, site_id};
use crate::desk::{DeskDatabase, SentMailRecord};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::mail::{MailClass, SentMailCounts};
use frontdesk_core::time::Timestamp;
use uuid::Uuid;

crate::test_on_both_databases!(&[];
    sent_mails_are_counted_by_scope_and_period,
);

fn conversation_id(number: u8) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(number.into()))
}

fn sent_mail(id: &str, address: u8, conversation: u8, hour: u64) -> SentMailRecord {
    SentMailRecord {
        site: site_id("one"),
        message_id: id.into(),
        class: MailClass::Requested,
        address: [address; 16],
        conversation: Some(conversation_id(conversation)),
        at: Timestamp::from_millis(hour * 3_600_000),
    }
}

async fn sent_mails_are_counted_by_scope_and_period(desk: &mut TestDatabase<DeskDatabase>) {
    add_sites(desk, &["one", "two"]).await;
    let next = sent_mail("next", 1, 1, 100);
    for mail in [
        sent_mail("too old", 1, 1, 70),
        sent_mail("same address", 1, 2, 90),
        sent_mail("same address", 1, 2, 90),
        sent_mail("same conversation", 2, 1, 90),
        sent_mail("same conversation and hour", 3, 1, 100),
        SentMailRecord { class: MailClass::Staff, conversation: None, ..sent_mail("a", 1, 1, 100) },
        SentMailRecord { site: site_id("two"), ..sent_mail("other site", 1, 3, 100) },
        next.clone(),
    ] {
        assert_eq!(desk.add_sent_mail(&mail).await, Ok(()));
    }

    let counts = SentMailCounts { to_address: 1, in_conversation: 2, of_site: 1 };
    assert_eq!(desk.count_sent_mails(&next).await, Ok(counts));
    assert_eq!(desk.remove_sent_mails(conversation_id(1)).await, Ok(()));
    let counts = SentMailCounts { to_address: 1, ..SentMailCounts::default() };
    assert_eq!(desk.count_sent_mails(&next).await, Ok(counts));
    assert_eq!(desk.add_sent_mail(&sent_mail("a week later", 9, 9, 300)).await, Ok(()));
    let later_mail_only = SentMailCounts { of_site: 1, ..SentMailCounts::default() };
    assert_eq!(desk.count_sent_mails(&next).await, Ok(later_mail_only));
}
