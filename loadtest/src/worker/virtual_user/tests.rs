//! Tests what a simulated user does when the server refuses its requests.

use super::*;
use crate::worker::unconnected_user::unconnected_user;
use frontdesk_proto::v1::Error;

/// Lets the server refuse the user's only open request.
fn reject_open_request(user: &mut VirtualUser, reason: &str) {
    let id = *user.unanswered_requests.keys().next().unwrap();
    let frame = Box::new(Frame::Error(Error { message: reason.into(), ..Error::default() }));
    user.handle_common_update(SessionUpdate::Answer { id, frame });
}

#[tokio::test]
async fn rejected_start_leaves_no_unanswered_message() {
    let mut user = unconnected_user(ChatSide::Visitor);
    let key = user.add_conversation("conversation".to_owned(), 0);
    let context = user.context.clone();
    let conversation = user.conversations.get_mut(&key).unwrap();
    conversation.create_and_record_message(&context, Duration::ZERO, 128);
    user.submit_request(Request::Start(Default::default()), UnansweredRequest::StartConversation);
    reject_open_request(&mut user, "too long");
    assert_eq!(user.conversations[&key].first_unanswered_message(), None);
}

#[tokio::test]
async fn rejected_message_is_replaced_in_closed_model_until_the_chat_ends() {
    let mut user = unconnected_user(ChatSide::Visitor);
    let key = user.add_conversation("conversation".to_owned(), 0);
    user.start_sending(key, Duration::ZERO);
    reject_open_request(&mut user, "too long");
    let next_requests: Vec<&UnansweredRequest> = user.unanswered_requests.values().collect();
    assert!(
        matches!(next_requests[..], [UnansweredRequest::SendMessage(_, 2)]),
        "{next_requests:?}"
    );
    reject_open_request(&mut user, "not now: the conversation is resolved");
    assert!(user.unanswered_requests.is_empty());
}

#[tokio::test(start_paused = true)]
async fn start_that_an_overloaded_server_rejects_counts_as_turned_away() {
    let mut user = unconnected_user(ChatSide::Visitor);

    for reason in [OVERLOADED_REASON, ""] {
        let error = Error { reason: reason.into(), ..Error::default() };
        user.handle_common_update(SessionUpdate::RetryScheduled { id: 2, error });
    }

    let counts = &user.context.measurements.take_all_buckets()[&0];
    assert_eq!(counts.event_count(CountedEvent::VisitorTurnedAway), 1);
}
