//! Sends an agent who has just connected the offers, invitations and mentions that are still open.

use super::running_requests::RequestReply;
use crate::live::agents::open_requests;
use crate::live::client::ConnectedClient;
use crate::live::frames::codec;
use crate::live::frames::codec::build_push_frame;
use crate::live::frames::outbox::FrameDurability;
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_conversation_proto::build_offer_push;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use futures::future::BoxFuture;
use std::sync::Arc;

/// The open conversations that an agent has or is offered.
pub(super) async fn list_agent_conversations(
    client: &ConnectedClient,
) -> Result<Vec<ConversationSummary>, ApiError> {
    let Some(agent) = client.principal().agent_id() else { return Ok(Vec::new()) };
    open_requests::list_open_conversations(&client.shared, &client.principal().site, agent).await
}

/// Sends an agent the offers that were open before the connection.
pub(super) fn send_open_offers(client: Arc<ConnectedClient>) -> BoxFuture<'static, RequestReply> {
    Box::pin(async move {
        let answer = list_agent_conversations(&client).await;
        for summary in answer.iter().flatten() {
            if let ConversationPhase::Offered(offer) = &summary.phase
                && offer.agent.id == client.principal().id
            {
                let frame = Frame::Offer(build_offer_push(summary, offer));
                push_to_client(&client, frame, FrameDurability::Durable);
            }
        }
        RequestReply {
            id: 0,
            answer: answer.map(|_| None),
            conversation: None,
            untraced_request: Some("list_open_work"),
        }
    })
}

/// Sends an agent the invitations and mentions from before the connection.
pub(super) fn send_open_invitations_and_mentions(
    client: Arc<ConnectedClient>,
) -> BoxFuture<'static, RequestReply> {
    Box::pin(async move {
        if let Some(agent) = client.principal().agent_id() {
            let shared = &client.shared;
            let site = &client.principal().site;
            let frames = open_requests::load_invitation_and_mention_frames(shared, site, agent);
            for frame in frames.await {
                push_to_client(&client, frame, FrameDurability::Reminder);
            }
        }
        RequestReply {
            id: 0,
            answer: Ok(None),
            conversation: None,
            untraced_request: Some("list_open_work"),
        }
    })
}

pub(super) fn push_to_client(client: &ConnectedClient, frame: Frame, durability: FrameDurability) {
    let outbox = &client.reader.outbox;
    outbox.push_frame(&codec::encode_frame(outbox.format(), &build_push_frame(frame)), durability);
}
