//! Tests visitors that a queue does not serve: outside opening hours and when it is full.

use crate::server::conversations::wait_until_queued;
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{ConversationPhase, ProvideContact, QueuedReason};
use frontdesk_tests::server::TestServer;
use std::time::{SystemTime, UNIX_EPOCH};

const DAY_SECS: u64 = 86_400;
/// The first day of 1970 was a Thursday.
const WEEKDAYS: [&str; 7] = ["thu", "fri", "sat", "sun", "mon", "tue", "wed"];

#[tokio::test(flavor = "multi_thread")]
async fn message_left_out_of_hours_reaches_an_agent() {
    let server = TestServer::start().await;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the system time is before 1970");
    let opening_day = now.as_secs() / DAY_SECS + 2;
    let weekday = WEEKDAYS[usize::try_from(opening_day % 7).expect("the weekday is out of range")];
    let document = format!(
        "calendars:\n  - {{ name: office, zone: UTC, week: {{ {weekday}: ['12:00-13:00'] }} }}\n\
         queues:\n  - {{ name: general, hours: office }}\n"
    );
    server.replace_document(&document);

    let (mut visitor, id) = server.start_chat(Transport::WebSocketJson, "Is anybody there?").await;
    let Body::ContactRequested(contact_request) =
        visitor.wait_for_event_type("contact_requested").await
    else {
        unreachable!()
    };
    let opens_at = contact_request
        .opens_at
        .expect("the request for contact details has no opening time")
        .seconds;
    assert_eq!(opens_at.unsigned_abs(), opening_day * DAY_SECS + DAY_SECS / 2);
    let moved = visitor.wait_for_event_type("moved_to_inbox").await;
    assert!(matches!(moved, Body::MovedToInbox(to) if to.reason() == QueuedReason::OutOfHours));

    let contact = ProvideContact {
        conversation_id: id.clone(),
        email: " emmy@shop.example ".into(),
        text: "About my invoice".into(),
        ..ProvideContact::default()
    };
    visitor.request_or_panic(contact.clone()).await;
    visitor.request_or_panic(contact).await;
    assert_eq!(wait_until_queued(&mut visitor, QueuedReason::ContactProvided).await, "general");

    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let state = agent.wait_for_offer_and_accept(&id).await;
    assert_eq!(state.phase(), ConversationPhase::Assigned);
    let history = agent.read_history(&id).await;
    let mut left_contacts =
        history.iter().filter_map(|push| match push.event.as_ref()?.body.as_ref()? {
            Body::ContactProvided(left) => Some(left),
            _ => None,
        });
    assert_eq!(left_contacts.next().map(|l| l.email.as_str()), Some("emmy@shop.example"));
    assert!(left_contacts.next().is_none(), "the contact details must be stored once");
}

#[tokio::test(flavor = "multi_thread")]
async fn full_queue_redirects_and_closed_queue_keeps_visitors() {
    let server = TestServer::start().await;
    // The queue does not open soon, and visitors can leave a message.
    server.replace_document("calendars:\n  - { name: never, zone: Europe/Berlin, holidays: { 2099-01-01: ['09:00-10:00'] } }\n\
         queues:\n  - { name: general, max_waiting: 1, when_full: { queue: sales } }\n  \
         - { name: sales, hours: never, when_closed: callback }\n",
    );
    let mut first = server.connect_visitor(Transport::Grpc).await;
    first.start_conversation("I came first").await;
    let (mut second, id) = server.start_chat(Transport::WebSocketProtobuf, "I came second").await;
    assert_eq!(wait_until_queued(&mut second, QueuedReason::QueueFull).await, "sales");
    second.wait_for_event_type("contact_requested").await;

    let phone = "+49 30 12345".to_owned();
    let contact =
        ProvideContact { conversation_id: id.clone(), phone, ..ProvideContact::default() };
    second.request_or_panic(contact).await;
    let state = second.subscribe_to_conversation(&id).await;
    assert_eq!(
        (state.phase(), &*state.queue),
        (ConversationPhase::Waiting, "sales"),
        "the conversation must keep waiting"
    );
}
