//! A visitor of a shift. It opens several conversations, waits, and reads them at the end.

use super::assignment_record::ConversationEventCounts;
use frontdesk_client::{ClientSession, ClientSessionSettings, GatewayAddress, Login, Transport};
use frontdesk_proto::v1::event::Body;
use tokio::sync::watch;

pub(super) struct WaitingVisitor {
    visitor: ClientSession,
    conversation_ids: Vec<String>,
}

/// Opens `conversation_count` conversations. Panics when the server refuses the visitor.
pub(super) async fn open_waiting_conversations(
    address: GatewayAddress,
    site_key: String,
    conversation_count: usize,
) -> WaitingVisitor {
    let (transport, login) = (Transport::WebSocketProtobuf, Login::visitor(site_key));
    let settings = ClientSessionSettings::sign_in(address, transport, login, "").await;
    let mut visitor = ClientSession::new(settings.expect("cannot get a visitor's token"));
    let mut conversation_ids = Vec::new();
    for _ in 0..conversation_count {
        let state = visitor.start_conversation("").await.expect("cannot start a conversation");
        conversation_ids.push(state.conversation_id);
    }
    WaitingVisitor { visitor, conversation_ids }
}

impl WaitingVisitor {
    pub(super) fn conversation_ids(&self) -> &[String] {
        &self.conversation_ids
    }

    /// Waits until the shift is over, then summarises the events of the conversations.
    pub(super) async fn wait_and_count_events(
        mut self,
        mut end_receiver: watch::Receiver<bool>,
    ) -> Vec<ConversationEventCounts> {
        loop {
            tokio::select! {
                _ = end_receiver.wait_for(|has_ended| *has_ended) => break,
                incoming = self.visitor.next_update() => if incoming.is_err() { break },
            }
        }
        let mut counts_by_conversation = Vec::new();
        for conversation_id in std::mem::take(&mut self.conversation_ids) {
            if let Ok(page) = self.visitor.read_events_after(&conversation_id, 0).await {
                let events: Vec<_> = page
                    .events
                    .into_iter()
                    .filter_map(|p| Some((p.previous_seq, p.event?)))
                    .collect();
                let count_events = |matches_body: fn(&Body) -> bool| {
                    events
                        .iter()
                        .filter_map(|(_, e)| e.body.as_ref())
                        .filter(|b| matches_body(b))
                        .count()
                };
                let mut last_seq = 0;
                let has_no_gaps = events.iter().all(|(previous_seq, event)| {
                    let is_next = *previous_seq == last_seq;
                    last_seq = event.seq;
                    is_next
                });
                counts_by_conversation.push(ConversationEventCounts {
                    assigned_count: count_events(|body| matches!(body, Body::Assigned(_))),
                    resolved_count: count_events(|body| matches!(body, Body::Resolved(_))),
                    has_no_gaps,
                    conversation_id,
                });
            }
        }
        counts_by_conversation
    }
}
