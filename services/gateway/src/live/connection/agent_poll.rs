//! Opens the poll of an agent. A poll repeats nothing that its client knows, because that would end
//! it at once, and it must miss nothing that happened since the previous poll.

use super::HttpMode;
use super::open_work::{
    list_agent_conversations, push_to_client, send_open_invitations_and_mentions,
};
use super::origin::FramesRequest;
use super::running_requests::RequestReply;
use crate::live::client::ConnectedClient;
use crate::live::frames::outbox::{FollowSignal, FrameDurability};
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_conversation_proto::build_offer_push;
use frontdesk_core::ids::OfferId;
use frontdesk_presence_core::{AgentProfile, AgentView};
use frontdesk_proto::v1::{self, server_frame::Frame};
use futures::future::BoxFuture;
use std::sync::Arc;

/// Lets a poll receive the agent's pushes, and returns the agent's state if presence answers. Does
/// nothing for a plain request.
pub(super) async fn open_if_poll(
    client: &Arc<ConnectedClient>,
    profile: &AgentProfile,
    request: Option<&FramesRequest>,
    startup_tasks: &mut Vec<BoxFuture<'static, RequestReply>>,
) -> Option<AgentView> {
    let FramesRequest { mode, pollers } = request?;
    let HttpMode::Poll { known_offers, .. } = mode else { return None };
    startup_tasks.push(send_missed_work(client.clone(), known_offers.clone()));
    startup_tasks.push(send_open_invitations_and_mentions(client.clone()));
    let shared = &client.shared;
    let agent = client.principal().agent_id()?;
    let stand_in = pollers.find_or_register_stand_in(client, agent, profile).await;
    client.stand_in.get_or_init(|| stand_in);
    shared.registry.agent_connections.add_agent_poll(&client.reader, profile);
    shared.deps.presence.find_agent(&client.principal().site, agent).await.ok().flatten()
}

/// Sends the offers and assignments that have changed since the previous poll.
fn send_missed_work(
    client: Arc<ConnectedClient>,
    known_offers: Vec<OfferId>,
) -> BoxFuture<'static, RequestReply> {
    Box::pin(async move {
        let listed = list_agent_conversations(&client).await;
        let answer = listed.map(|summaries| {
            send_changes(&client, &summaries, known_offers);
            None
        });
        RequestReply { id: 0, answer, conversation: None, untraced_request: Some("poll") }
    })
}

fn send_changes(
    client: &ConnectedClient,
    summaries: &[ConversationSummary],
    mut ended_offers: Vec<OfferId>,
) {
    let push = |frame| push_to_client(client, frame, FrameDurability::Durable);
    for summary in summaries {
        match &summary.phase {
            ConversationPhase::Offered(offer) if offer.agent.id == client.principal().id => {
                if ended_offers.contains(&offer.id) {
                    ended_offers.retain(|known| *known != offer.id);
                } else {
                    push(Frame::Offer(build_offer_push(summary, offer)));
                }
            }
            ConversationPhase::Assigned { .. } | ConversationPhase::Inbox
                if summary.assignee_id() == client.principal().agent_id() =>
            {
                let follow = FollowSignal::FollowConversation(summary.id);
                client.reader.outbox.signal_connection_task(follow);
            }
            _ => {}
        }
    }

    for offer in ended_offers {
        let offer_id = offer.to_string();
        push(Frame::OfferRemoved(v1::OfferRemovedPush { offer_id, ..Default::default() }));
    }
}
