//! Tests the live board of the supervisors.

use frontdesk_client::Transport;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AgentStatus, BoardPush, BoardQueue, WatchBoard};
use frontdesk_tests::deadline::{avoid_end_of_period, wait_until};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::TestConnection;
use serde_json::json;
use std::cell::Cell;
use std::time::Duration;

/// The day's statistics are calculated every 15 s, or up to 60 s after a slow calculation. The rest
/// is tolerance.
const STATISTICS_TIMEOUT: Duration = Duration::from_secs(90);

/// The board counts only the current day.
async fn avoid_midnight() {
    avoid_end_of_period(Duration::from_hours(24), Duration::from_mins(2)).await;
}

async fn wait_for_board(
    connection: &mut TestConnection,
    description: &str,
    is_wanted: impl Fn(&BoardPush) -> bool,
) -> BoardPush {
    let select = pick_frame!(Frame::Board(board) if is_wanted(board) => board.clone());
    connection.wait_for_push(description, select).await
}

fn general_queue(board: &BoardPush) -> &BoardQueue {
    let is_general =
        |queue: &&BoardQueue| queue.state.as_ref().is_some_and(|s| s.queue == "general");
    board.queues.iter().find(is_general).expect("the board does not show the queue general")
}

fn count_waiting(board: &BoardPush) -> u32 {
    general_queue(board).state.as_ref().map_or(0, |state| state.waiting)
}

#[tokio::test(flavor = "multi_thread")]
async fn board_shows_queues_and_agents() {
    avoid_midnight().await;
    let server = TestServer::start().await;
    let mut supervisor = server.connect_supervisor(Transport::WebSocketJson).await;
    supervisor.request_or_panic(WatchBoard { enabled: true, ..Default::default() }).await;
    let first_board = wait_for_board(&mut supervisor, "the first board", |_| true).await;
    assert_eq!(count_waiting(&first_board), 0);
    assert!(general_queue(&first_board).is_open && general_queue(&first_board).free_slots == 0);

    let (_visitor, id) = server.start_chat(Transport::Grpc, "Hello").await;
    wait_for_board(&mut supervisor, "a waiting visitor", |board| count_waiting(board) == 1).await;

    let mut alex =
        server.connect_staff(Transport::WebSocketProtobuf, &server.agent_account(0)).await;
    let capacity = alex.set_status(AgentStatus::Online).await.capacity;
    alex.wait_for_offer_and_accept(&id).await;
    // The agent's change is sent once, and the queue's figures may follow it.
    let has_busy_agent = Cell::new(false);
    let is_assigned = |board: &BoardPush| {
        if board.agents.iter().any(|agent| agent.conversation_count == 1) {
            has_busy_agent.set(true);
        }
        has_busy_agent.get() && general_queue(board).assigned == 1 && count_waiting(board) == 0
    };
    let assigned_board =
        wait_for_board(&mut supervisor, "the assignment to Alex on the board", is_assigned).await;
    let queue = general_queue(&assigned_board);
    assert_eq!((queue.agents_online, queue.free_slots), (1, capacity - 1));

    alex.send_message(&id, "Hello").await;
    alex.resolve_conversation(&id).await;
    supervisor.set_timeout(STATISTICS_TIMEOUT);
    let is_counted = |board: &BoardPush| {
        let queue = general_queue(board);
        (queue.new, queue.replied) == (1, 1)
    };
    let final_board =
        wait_for_board(&mut supervisor, "the day's statistics on the board", is_counted).await;
    assert_eq!((general_queue(&final_board).missed, general_queue(&final_board).assigned), (0, 0));

    supervisor.request_or_panic(WatchBoard { enabled: false, ..Default::default() }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn chat_accepted_at_once_but_answered_late_is_not_in_time() {
    avoid_midnight().await;
    let document = "queues: [{ name: general, answer_within: 3s }]";
    let server = crate::server::conversations::tickets::start_server_with(document).await;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let (_visitor, id) = server.start_chat(Transport::Grpc, "Hello").await;
    agent.wait_for_offer_and_accept(&id).await;
    let caller = server.supervisor().await;
    let is_late = || async {
        let page = caller.call_json("ListConversations", json!({ "needsAttention": true })).await;
        page["totalSize"] == 1
    };
    wait_until("the chat is late", || async { is_late().await.then_some(()) }).await;
    agent.send_message(&id, "Sorry").await;
    wait_until("the chat is answered", || async { (!is_late().await).then_some(()) }).await;
    agent.resolve_conversation(&id).await;
    let row = wait_until("the chat in the report", || async {
        let request = json!({ "from": "2020-01-01T00:00:00Z" });
        let row = server.run_ctl_call("GetStatistics", request)["rows"][0].clone();
        (row["counts"]["resolved"] == 1).then_some(row)
    })
    .await;

    let mut supervisor = server.connect_supervisor(Transport::Grpc).await;
    supervisor.request_or_panic(WatchBoard { enabled: true, ..Default::default() }).await;
    let is_counted = |board: &BoardPush| general_queue(board).replied == 1;
    let board = wait_for_board(&mut supervisor, "the day's figures", is_counted).await;
    assert_eq!(general_queue(&board).answered_in_time, Some(0.0));
    assert_eq!([row["answeredInTime"].as_f64(), row["slaMet"].as_f64()], [Some(0.0); 2]);
}
