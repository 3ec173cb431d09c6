//! The visitor of one dialogue, who sends the even lines.

use super::{DIALOGUE_ATTRIBUTE, ReplayState, ReplayedDialogue, next_incoming};
use crate::test_connection::{message_text, new_uuid};
use frontdesk_client::{ClientSession, SessionUpdate};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{Audience, ResolveConversation, SendMessage, StartConversation};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Sends all lines and resolves the conversation.
pub(super) async fn run_replay_visitor(
    mut session: ClientSession,
    state: Arc<ReplayState>,
    dialogue_index: usize,
    visitor_token: String,
) -> ReplayedDialogue {
    let lines = &state.dialogues[dialogue_index].lines;
    let conversation_id = new_uuid();
    let start = StartConversation {
        conversation_id: conversation_id.clone(),
        attributes: [(DIALOGUE_ATTRIBUTE.to_owned(), dialogue_index.to_string())]
            .into_iter()
            .collect(),
        first_message: Some(build_line_message(&conversation_id, 0, &lines[0])),
        ..StartConversation::default()
    };
    session.send_typed_request(start).await.expect("cannot start a conversation");
    let (mut received_lines, mut sent_lines) = (0, 1);
    while received_lines < lines.len() {
        if let Some(received_text) = receive_message_text(&mut session).await {
            assert_eq!(
                received_text, lines[received_lines],
                "line {received_lines} of dialogue {dialogue_index}"
            );
            received_lines += 1;
        }
        if received_lines % 2 == 0 && received_lines < lines.len() && sent_lines <= received_lines {
            let message =
                build_line_message(&conversation_id, received_lines, &lines[received_lines]);
            state.record_acknowledged_line(
                dialogue_index,
                received_lines,
                session.send_typed_request(message).await.expect("cannot send a message"),
            );
            sent_lines = received_lines + 1;
        }
    }
    let resolve = ResolveConversation { conversation_id: conversation_id.clone() };
    session.send_typed_request(resolve).await.expect("cannot resolve the conversation");
    let reconnects = session.welcome_count().saturating_sub(1) as usize;
    state.reconnect_count.fetch_add(reconnects, Ordering::Relaxed);
    ReplayedDialogue { dialogue_index, conversation_id, visitor_token }
}

/// Each line always has the same id, so that the server recognises a repetition.
pub(super) fn build_line_message(conversation: &str, line_index: usize, text: &str) -> SendMessage {
    SendMessage {
        conversation_id: conversation.to_owned(),
        client_msg_id: format!("line-{line_index}"),
        text: text.to_owned(),
        ..Default::default()
    }
}

/// Waits for the next event; returns its text when it is a message.
async fn receive_message_text(session: &mut ClientSession) -> Option<String> {
    match next_incoming(session).await {
        SessionUpdate::Event(push) => {
            let event = push.event.expect("the push has no event");
            assert_eq!(
                event.audience(),
                Audience::Public,
                "a visitor received an internal event: {event:?}"
            );
            message_text(&event).map(str::to_owned)
        }
        SessionUpdate::Push(frame) => {
            let Frame::Error(error) = *frame else { return None };
            assert!(error.retryable, "a visitor received an unexpected error: {error:?}");
            let result = session.follow_conversation(&error.conversation_id).await;
            result.expect("cannot follow the visitor's own conversation");
            None
        }
        SessionUpdate::SubscriptionRefused { error, .. } => {
            panic!("a visitor received an unexpected error: {error:?}")
        }
        _ => None,
    }
}
