//! Tests the rows that the courier publishes, and the addresses of a split chat.

use super::publishing::commit_and_publish_rows;
use super::split_addresses::correct_split_addresses;
use crate::channels::email::incoming::link_tests::build_context;
use crate::follow::EventBatch;
use bytes::Bytes;
use frontdesk_conversation::{Command, ContactDetails, LinkKind};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_desk_core::conversations::inbox::InboxRow;
use frontdesk_desk_fakes::TestSite;
use frontdesk_desk_rpc::written_rows::WrittenRows;
use frontdesk_fakes::{TestClock, at_second, demo_site, test_principal};
use frontdesk_proto::internal::{DeliveryBatch, delivery::Kind};
use parking_lot::Mutex;
use prost::Message as _;
use std::sync::Arc;
use uuid::Uuid;

fn decode_written_rows(published: &Bytes) -> WrittenRows {
    let mut batch = DeliveryBatch::decode(published.clone()).unwrap();
    let Some(Kind::List(list)) = batch.deliveries.remove(0).kind else {
        panic!("the delivery has no list");
    };
    serde_json::from_slice(&list.written_rows).unwrap()
}

#[tokio::test]
async fn published_writes_form_a_chain_and_bring_only_recent_content() {
    let clock = TestClock::stopped_at(at_second(100));
    let (mut context, roles, _folder) = build_context(clock.clone());
    context.store.put_site_if_unchanged(TestSite::default().config, 0).await.unwrap();
    let published = Arc::new(Mutex::new(Vec::new()));
    let bus = published.clone();
    context.publish_to_gateways = Arc::new(move |batch: Bytes| bus.lock().push(batch));

    let id = roles.sessions.start_conversation(&test_principal(UserRole::Visitor, Uuid::max()));
    let summaries = [Arc::new(roles.sessions.summary(id))];
    let row = InboxRow::of_summary(&summaries[0], at_second(100));
    let outdated = InboxRow { head: Seq::ZERO, ..row.clone() };
    for (second, row) in [(100, row.clone()), (100, outdated), (102, row)] {
        clock.set(at_second(second));
        commit_and_publish_rows(&context, &demo_site(), &[row], &summaries).await.unwrap();
    }

    let writes = Vec::from_iter(published.lock().iter().map(decode_written_rows));
    let sizes = writes.iter().map(|write| (write.changes.rows.len(), write.entries.len()));
    assert_eq!(Vec::from_iter(sizes), [(1, 1), (0, 0), (1, 0)]);
    let mut list_clock = 0;
    for write in writes {
        assert_eq!(write.changed_after, list_clock);
        list_clock = write.changes.changed_until;
    }
}

#[tokio::test]
async fn late_batch_of_a_split_chat_does_not_replace_a_newer_address() {
    let clock = TestClock::stopped_at(at_second(100));
    let (context, roles, _folder) = build_context(clock.clone());
    let sessions = &roles.sessions;
    let visitor = test_principal(UserRole::Visitor, Uuid::max());
    let first = sessions.start_conversation(&visitor);
    let second = sessions.start_conversation(&visitor);
    let links = [(first, second, LinkKind::SplitInto), (second, first, LinkKind::SplitFrom)];
    for (id, other, kind) in links {
        let link = sessions.summary(other).as_link(kind, 1).into();
        let command = Command::Link { link, seen_seq: None };
        sessions.apply_command(id, &Origin::System, &command).unwrap();
    }

    let origin = Origin::Client(visitor);
    for (at, id, address) in [
        (101, first, "typo@customer.example"),
        (102, second, "typo@customer.example"),
        (103, first, "ad@customer.example"),
        (104, second, "ada@customer.example"),
    ] {
        clock.set(at_second(at));
        let contact = ContactDetails { email: address.into(), phone: "".into(), text: "".into() };
        sessions.apply_command(id, &origin, &Command::ProvideContact(contact)).unwrap();
    }

    let handle_events = async |id: ConversationId| {
        let summary = Arc::new(sessions.summary(id));
        let linked = context.load_linked(&summary).await.unwrap();
        let batch = EventBatch {
            site: Arc::new(TestSite::default().config),
            head: summary.head_seq,
            summary,
            cursor: Seq::ZERO,
            events: sessions.events(id),
            has_more: false,
            kept: None,
            may_stay_unsaved: false,
            attempts: 0,
            failing_since: None,
            now: at_second(104),
        };
        correct_split_addresses(&context, &batch, &linked).await.unwrap();
    };
    handle_events(first).await;
    handle_events(second).await;

    for id in [first, second] {
        assert_eq!(sessions.summary(id).email_address.as_deref(), Some("ada@customer.example"));
    }
}
