//! Tests reports, staffing plans and replays.

use frontdesk_client::Transport;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::{RateConversation, ResolveConversation};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_tests::deadline::{avoid_end_of_period, wait_until};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::TestConnection;
use serde_json::json;
use std::time::Duration;

/// Waits until the courier has counted a rating.
pub(crate) async fn wait_for_rated_report(server: &TestServer, by: &str) -> serde_json::Value {
    let mut from = timestamp_to_proto(SystemClock.now());
    from.seconds -= 2 * 86_400;

    wait_until("a rating in the report", || async {
        let request =
            json!({ "from": from, "workload": true, "groupBy": Vec::from_iter(by.split(',')) });
        let report = server.run_ctl_call("GetStatistics", request);
        let is_rated = report["rows"].as_array()?.iter().any(|row| row["counts"]["rated"] == 1);
        is_rated.then_some(report)
    })
    .await
}

/// One visitor gives up and another gets Alex. Returns the connections of the second conversation
/// and its id.
async fn serve_one_of_two_visitors(
    server: &TestServer,
) -> (TestConnection, TestConnection, String) {
    let (mut leaving_visitor, missed_id) =
        server.start_chat(Transport::WebSocketJson, "Never mind").await;
    leaving_visitor
        .request_or_panic(ResolveConversation { conversation_id: missed_id, ..Default::default() })
        .await;
    let (visitor, id) = server.start_chat(Transport::Grpc, "Hello").await;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    agent.wait_for_offer_and_accept(&id).await;
    (visitor, agent, id)
}

#[tokio::test(flavor = "multi_thread")]
async fn statistics_count_conversations_and_work() {
    let server = TestServer::start().await;
    avoid_end_of_period(Duration::from_hours(1), Duration::from_secs(30)).await;
    let (mut visitor, mut agent, id) = serve_one_of_two_visitors(&server).await;
    agent.send_message(&id, "How can I help?").await;
    visitor.send_message(&id, "I have it already").await;
    agent.resolve_conversation(&id).await;
    let score = 5;
    let comment = String::new();
    visitor.request_or_panic(RateConversation { conversation_id: id, score, comment }).await;

    let statistics = wait_for_rated_report(&server, "queue,agent").await;
    assert_eq!(statistics["conversationCount"], 2);
    let rows = statistics["rows"].as_array().expect("the statistics have no rows");
    let find_row = |has_agent: bool| {
        let mut found = rows.iter().filter(|row| row["key"][0] == "general");
        found
            .find(|row| (row["key"][1] != "") == has_agent)
            .expect("the statistics have no such row")
    };
    let unserved_row = find_row(false);
    let agent_row = find_row(true);
    for (name, count) in [("new", 2), ("missed", 1), ("resolved", 0)] {
        assert_eq!(unserved_row["counts"][name], count, "{name}");
    }
    for (name, count) in [("replied", 1), ("replies", 1), ("resolved", 1), ("requeued", 0)] {
        assert_eq!(agent_row["counts"][name], count, "{name}");
    }
    assert_eq!(agent_row["counts"]["resolved_with_reply"], 1);
    server.supervisor().await.wait_for_list(json!({ "outcome": "OUTCOME_WITHDRAWN" }), 1).await;
    assert_eq!(agent_row["durations"]["handling"]["count"], 1);
    assert_eq!((&agent_row["rating"], &agent_row["concurrency"]), (&5.0.into(), &1.0.into()));
    let id = agent_row["key"][1].as_str().expect("the id is missing");
    assert_eq!(statistics["agentNames"][id], "Alex");
    assert_eq!(agent_row["durations"]["wait"]["count"], 1);

    let staffing = server.run_ctl_json(&["staffing", "--from", "1h"]);
    let staffing = staffing.as_array().expect("the staffing report is not a JSON list");
    assert!(staffing.iter().any(|hour| hour["withoutAbandonment"]["agents"] == 1), "{staffing:?}");
    assert!(
        staffing.iter().any(|hour| hour["handlingByConcurrency"][0]["conversationsAtOnce"] == 1),
        "{staffing:?}"
    );
    assert_eq!(agent_row["occupancy"].as_f64(), Some(0.25), "one chat uses one of four slots");
    let empty_statistics = server.run_ctl_call(
        "GetStatistics",
        json!({ "from": "2000-01-01T00:00:00Z", "to": "2000-01-02T00:00:00Z" }),
    );
    assert!(empty_statistics["rows"].is_null());
}

/// Replays a missed and an accepted conversation with routing rules that choose another queue.
#[tokio::test(flavor = "multi_thread")]
async fn replay_applies_other_routing_rules() {
    let from = timestamp_to_proto(SystemClock.now());
    let server = TestServer::start().await;
    let (_visitor, mut agent, id) = serve_one_of_two_visitors(&server).await;
    agent.resolve_conversation(&id).await;

    let request = |document: &str| json!({ "from": from, "document": document }).to_string();
    let replay = |document| server.run_ctl_json(&["call", "ReplayChats", &request(document)]);
    let report = replay("default_queue: other\nqueues:\n  - name: other\n  - name: general\n");
    let total = &report["total"];
    assert_eq!((&report["conversations"], &report["agents"]), (&2.into(), &1.into()), "{report}");
    assert_eq!((&total["real"]["accepted"], &total["real"]["missed"]), (&1.into(), &1.into()));
    // The replayed rules choose another default queue.
    let count_chats = |queue: &str, version: &str| {
        let queues = report["queues"].as_array().expect("the report lists no queues");
        let found = queues
            .iter()
            .find(|both| both["queue"] == queue)
            .expect("the report has no such queue");
        found[version]["liveChats"].as_u64().unwrap_or(0)
    };
    assert_eq!((count_chats("general", "real"), count_chats("general", "replayed")), (2, 0));
    assert_eq!((count_chats("other", "real"), count_chats("other", "replayed")), (0, 2));
    assert_eq!(total["replayed"]["accepted"], 1, "{report}");

    // A new agent in the rules counts as always available and serves the visitor who gave up.
    let rules_with_new_agent =
        "queues:\n  - name: other\nagents:\n  - { email: nova@b.example, name: Nova }\n";
    let report = replay(rules_with_new_agent);
    assert_eq!((&report["agents"], &report["newAgents"]), (&2.into(), &1.into()), "{report}");
    assert_eq!(report["total"]["replayed"]["accepted"], 2, "{report}");

    let invalid_rules = request("queues:\n  - { name: a, slots_per_chat: 0 }\n");
    let errors =
        server.try_ctl(&server.supervisor_account(), &["call", "ReplayChats", &invalid_rules]);
    assert!(errors.as_ref().is_err_and(|errors| errors.contains("line 2:")), "{errors:?}");
}
