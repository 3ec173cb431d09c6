//! Tests of the state that readers get with their events.

use crate::testing::*;
use frontdesk_conversation::Command;
use frontdesk_conversation_rpc::api::sessions::ConversationOwner as _;
use frontdesk_core::principal::Principal;
use frontdesk_proto::internal::EventDelivery;
use frontdesk_proto::v1::{ConversationPhase, ConversationState, EventPush, Turn};
use prost::Message as _;

fn decode_push(encoded_state: &[u8]) -> EventPush {
    EventPush::decode(encoded_state).unwrap()
}

fn decode_state(encoded_state: &[u8]) -> ConversationState {
    *decode_push(encoded_state).state.expect("the push has no state")
}

/// A followed chat whose visitor has written once. That message has set the preview, so the next
/// ones are plain.
async fn start_chat() -> (SessionsFixture, Principal) {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.send_message(id, &visitor, "first").await;
    fixture.attach_reader(id, &visitor, 0).await.unwrap();
    (fixture, visitor)
}

/// Returns the deliveries that the command causes.
async fn deliver(
    fixture: &SessionsFixture,
    by: &Principal,
    command: Command,
) -> Vec<EventDelivery> {
    let earlier_count = fixture.bus.published_events().len();
    fixture.submit_command(conversation_id(1), by, command).await.unwrap();
    run_ready_tasks().await;
    fixture.bus.published_events().split_off(earlier_count)
}

#[tokio::test(start_paused = true)]
async fn plain_message_brings_only_the_turn_and_only_to_the_staff() {
    let (fixture, visitor) = start_chat().await;

    let answer = deliver(&fixture, &test_agent(7), message_command("answer")).await;
    let question = deliver(&fixture, &visitor, message_command("question")).await;

    for (deliveries, turn, is_waiting) in
        [(answer, Turn::Customer, false), (question, Turn::Team, true)]
    {
        let push = decode_push(&deliveries[0].staff_state);
        let turn_state = push.turn_state.unwrap();
        assert_eq!((turn_state.turn(), turn_state.waiting_since.is_some()), (turn, is_waiting));
        assert_eq!(push.state, None);
        assert!(deliveries[0].visitor_state.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn change_brings_each_audience_its_own_state_with_the_first_event() {
    let (fixture, _) = start_chat().await;

    let deliveries = deliver(&fixture, &test_agent(7), Command::RESOLVE).await;

    let of_staff = decode_state(&deliveries[0].staff_state);
    assert_eq!((of_staff.phase(), of_staff.turn()), (ConversationPhase::Resolved, Turn::Closed));
    assert_eq!(of_staff.head_seq, deliveries.last().unwrap().seq);
    assert_eq!(of_staff.last_customer_message, "");
    let first_public = deliveries.iter().find(|delivery| !delivery.staff_only).unwrap();
    let of_visitor = decode_state(&first_public.visitor_state);
    assert_eq!(of_visitor.phase(), ConversationPhase::Resolved);
    assert_eq!((of_visitor.turn(), of_visitor.assignee), (Turn::Unspecified, None));
}

#[tokio::test(start_paused = true)]
async fn change_that_only_the_staff_sees_sends_the_visitor_nothing() {
    let (fixture, _) = start_chat().await;
    let agent = test_agent(7);

    let deliveries = deliver(&fixture, &agent, Command::Follow { is_following: true }).await;

    assert_eq!(decode_state(&deliveries[0].staff_state).follower_ids, [agent.id.to_string()]);
    assert!(deliveries.iter().all(|delivery| delivery.visitor_state.is_empty()));
}

#[tokio::test(start_paused = true)]
async fn page_of_missed_events_brings_the_state_of_its_reader() {
    let (fixture, visitor) = start_chat().await;
    let read = async |reader| {
        let query = history_query(conversation_id(1), reader);
        fixture.sessions.read_event_page(query).await.unwrap().pushed_state
    };

    let of_staff = decode_state(&read(Some(test_agent(7))).await);
    let of_visitor = decode_state(&read(Some(visitor)).await);

    assert_eq!((of_staff.turn(), of_staff.waiting_since.is_some()), (Turn::Team, true));
    assert_eq!((of_visitor.turn(), of_visitor.waiting_since), (Turn::Unspecified, None));
    assert_eq!(of_visitor.phase(), ConversationPhase::Assigned);
    assert!(read(None).await.is_empty());
}
