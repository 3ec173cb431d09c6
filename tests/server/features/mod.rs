//! Tests complete conversations from both sides with the real binary.

mod agent_connections;
mod alarms;
mod articles;
mod assistant;
mod assistant_dialogue;
mod assistant_tests;
mod audit_log;
mod backup;
mod bots;
mod built_in_model;
mod clock_jumps;
mod closed_by_default;
mod conversation_calls;
mod conversation_guests;
mod copilot;
pub(crate) mod customers;
mod daily_work;
mod disk_loss;
mod export;
mod file_transfers;
mod files_and_pages;
mod follow_ups;
pub(crate) mod health;
mod help_centre;
mod http_fallback;
mod import;
mod lists;
mod loopholes;
mod lost_data;
mod lost_keys;
mod metrics_and_logs;
mod open_conversation_limit;
mod operator_questions;
mod others_conversations;
mod page_input;
mod questions;
mod reading_and_resuming;
mod routing_rules;
mod rule_results;
pub(crate) mod rules;
mod scheduled_backups;
mod search;
mod session_revocation;
mod settings_api;
mod site_configuration;
pub(crate) mod staff_accounts;
mod statistics;
mod stored_formats;
mod supervision;
mod supervisor_board;
mod terminal_commands;
mod tickets;
pub(crate) mod tls;
mod traces;
mod unanswered_offers;
mod unserved_visitors;
mod visitor_blocks;
mod visitor_data;
mod visitor_facts;
mod visitor_flood;
mod webhooks;
pub(crate) mod websites;
mod whole_conversation;
mod widget_home;

use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AgentState, OfferOutcome, QueuePosition, QueuedReason};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::TestConnection;

/// 69 bytes in Base64.
const PIXEL_PNG: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAIAAACQd1PeAAAADElEQVR4nGP4v5QBAARLAaU/Dnq2AAAAAElFTkSuQmCC";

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

async fn wait_for_agent_state(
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

pub(crate) async fn start_configured_server(options: ServerOptions, document: &str) -> TestServer {
    let server = options.start_server().await;
    server.apply_document(document);
    server
}

/// Whether any file of the server contains this text.
pub(crate) fn is_in_data_folder(server: &TestServer, text: &str) -> bool {
    let mut grep = std::process::Command::new("grep");
    grep.args(["--recursive", "--quiet", "--fixed-strings", "--", text]).arg(server.data_folder());
    grep.status().expect("cannot run grep").success()
}
