//! An agent that accepts every offer and sends the odd lines of each dialogue. It sends each line
//! after it has received the visitor's line before it.

use super::visitor::build_line_message;
use super::{DIALOGUE_ATTRIBUTE, ReplayState, next_incoming};
use crate::test_connection::message_text;
use frontdesk_client::{ClientSession, RequestError, SessionUpdate};
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AcceptOffer, AgentStatus, ConversationPhase, Error, ErrorCode, Event, ListConversations,
    OfferPush, SetStatus, Welcome,
};
use std::collections::HashMap;
use std::sync::Arc;

/// The progress of one dialogue.
#[derive(Debug, Default)]
struct ReplayedChat {
    dialogue_index: Option<usize>,
    received_lines: usize,
    sent_lines: usize,
}

struct ReplayAgent {
    session: ClientSession,
    state: Arc<ReplayState>,
    chats: HashMap<String, ReplayedChat>,
}

/// Serves until the task is aborted.
pub(super) async fn run_replay_agent(session: ClientSession, state: Arc<ReplayState>) {
    let mut agent = ReplayAgent { session, state, chats: HashMap::new() };
    loop {
        match next_incoming(&mut agent.session).await {
            SessionUpdate::Connected(welcome) => agent.handle_connected(&welcome).await,
            SessionUpdate::Event(event_push) => {
                agent.handle_event(event_push.event.expect("the push has no event")).await;
            }
            SessionUpdate::Push(frame) => agent.handle_push(*frame).await,
            SessionUpdate::SubscriptionRefused { error, .. } => expect_gone_error(&error),
            SessionUpdate::Answer { .. }
            | SessionUpdate::RetryScheduled { .. }
            | SessionUpdate::Disconnected(_) => {}
            SessionUpdate::OrderViolation { .. } => unreachable!("next_incoming panics on it"),
        }
    }
}

impl ReplayAgent {
    /// Goes online and looks for conversations that were assigned while the connection was down.
    async fn handle_connected(&mut self, welcome: &Welcome) {
        let online = AgentStatus::Online;
        if welcome.agent_state.as_ref().is_none_or(|s| s.status() != online) {
            let status = SetStatus { status: online.into(), reason: String::new() };
            self.session.send_typed_request(status).await.expect("the agent cannot go online");
        }
        let list = ListConversations { limit: 100, include_resolved: false };
        let list = self
            .session
            .send_typed_request(list)
            .await
            .expect("the agent cannot list its conversations");
        for state in list.conversations {
            let is_known = self.chats.contains_key(&state.conversation_id);
            if state.phase() == ConversationPhase::Assigned && !is_known {
                self.follow_conversation(&state.conversation_id).await;
            }
        }
    }

    async fn handle_push(&mut self, frame: Frame) {
        match frame {
            Frame::Offer(offer) => self.accept_offer(offer).await,
            Frame::Error(error) => self.handle_error(error).await,
            _ => {}
        }
    }

    async fn accept_offer(&mut self, offer: OfferPush) {
        let OfferPush { conversation_id, offer_id, .. } = offer;
        let accept = AcceptOffer { conversation_id: conversation_id.clone(), offer_id };
        // The offer may have been withdrawn, or accepted although the answer was lost.
        expect_success_or_gone(self.session.send_typed_request(accept).await);
    }

    /// The conversation may have been resolved or reassigned in the meantime.
    async fn follow_conversation(&mut self, conversation: &str) {
        expect_success_or_gone(self.session.follow_conversation(conversation).await);
    }

    async fn handle_error(&mut self, error: Error) {
        assert!(error.retryable, "an agent received an unexpected error: {error:?}");
        self.follow_conversation(&error.conversation_id).await;
    }

    async fn handle_event(&mut self, event: Event) {
        let id = event.conversation_id.clone();
        let chat = self.chats.entry(id.clone()).or_default();
        match &event.body {
            Some(Body::Started(started)) => {
                chat.dialogue_index =
                    started.attributes.get(DIALOGUE_ATTRIBUTE).and_then(|n| n.parse().ok());
            }
            Some(Body::Message(_)) => {
                let dialogue_index =
                    chat.dialogue_index.expect("a message arrived before the start event");
                let expected = &self.state.dialogues[dialogue_index].lines[chat.received_lines];
                assert_eq!(
                    message_text(&event),
                    Some(expected.as_str()),
                    "dialogue {dialogue_index}"
                );
                chat.received_lines += 1;
            }
            Some(Body::Resolved(_)) => {
                self.chats.remove(&id);
                self.session.unfollow_conversation(&id);
                return;
            }
            _ => return,
        }
        self.send_next_line(&id).await;
    }

    async fn send_next_line(&mut self, id: &str) {
        let Some(ReplayedChat { dialogue_index: Some(dialogue_index), received_lines, sent_lines }) =
            self.chats.get_mut(id)
        else {
            return;
        };
        let (dialogue_index, line_index) = (*dialogue_index, *received_lines);
        let lines = &self.state.dialogues[dialogue_index].lines;
        if line_index % 2 == 0 || line_index >= lines.len() || *sent_lines > line_index {
            return;
        }
        *sent_lines = line_index + 1;
        let message = build_line_message(id, line_index, &lines[line_index]);
        match self.session.send_typed_request(message).await {
            Ok(acknowledgement) => {
                self.state.record_acknowledged_line(dialogue_index, line_index, acknowledgement)
            }
            Err(error) => {
                panic!("cannot send line {line_index} of dialogue {dialogue_index}: {error}")
            }
        }
    }
}

fn expect_success_or_gone<T>(answer: Result<T, RequestError>) {
    match answer {
        Ok(_) => {}
        Err(RequestError::Refused(error)) => expect_gone_error(&error),
        Err(error) => panic!("an agent's request failed: {error}"),
    }
}

fn expect_gone_error(error: &Error) {
    let is_gone = matches!(error.code(), ErrorCode::FailedPrecondition | ErrorCode::NotFound);
    assert!(is_gone, "an agent received an unexpected error: {error:?}");
}
