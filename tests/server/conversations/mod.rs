//! Tests the work on conversations: the inbox, search, attachments, queues and rules.

mod alarms;
pub(crate) mod conversation_api;
mod conversation_guests;
mod daily_work;
mod file_transfers;
mod files_and_pages;
mod follow_ups;
mod lists;
mod live_chat;
mod queues;
pub(crate) mod rules;
mod search;
mod supervision;
pub(crate) mod tickets;

use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AgentState, OfferOutcome, QueuePosition, QueuedReason};
use frontdesk_tests::test_connection::TestConnection;

/// Waits until the conversation has this position in its queue.
async fn wait_for_queue_position(
    connection: &mut TestConnection,
    conversation_id: &str,
    position: u32,
) -> QueuePosition {
    let description = format!("position {position} in the queue for {conversation_id}");
    let is_wanted =
        |p: &QueuePosition| p.conversation_id == conversation_id && p.position == position;
    let select = pick_frame!(Frame::QueuePosition(place) if is_wanted(place) => place.clone());
    connection.wait_for_push(&description, select).await
}

/// Waits until the conversation enters a queue for this reason. Returns the queue.
async fn wait_until_queued(connection: &mut TestConnection, reason: QueuedReason) -> String {
    let select_queue = |frame: &Frame| match frame {
        Frame::Event(push) => match push.event.as_ref()?.body.as_ref()? {
            Body::Queued(queued) if queued.reason() == reason => Some(queued.queue.clone()),
            _ => None,
        },
        _ => None,
    };
    connection.wait_for_push(&format!("a queue because of {reason:?}"), select_queue).await
}

async fn wait_for_offer_end(connection: &mut TestConnection, id: &str) -> OfferOutcome {
    let select =
        pick_frame!(Frame::OfferRemoved(end) if end.conversation_id == id => end.outcome());
    connection.wait_for_push(&format!("the end of the offer of {id}"), select).await
}

pub(super) async fn wait_for_agent_state(
    connection: &mut TestConnection,
    description: &str,
    is_wanted: impl Fn(&AgentState) -> bool,
) -> AgentState {
    let select_state = pick_frame!(Frame::AgentState(state) if is_wanted(state) => state.clone());
    connection.wait_for_push(description, select_state).await
}

/// Waits until the agent has this load.
async fn wait_for_agent_load(connection: &mut TestConnection, load: u32) -> AgentState {
    let description = format!("the agent's load is {load}");
    wait_for_agent_state(connection, &description, |state| state.used_slots == load).await
}
