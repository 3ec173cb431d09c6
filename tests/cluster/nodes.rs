//! Tests nodes, which run all roles in one process: alone, as a cluster of three, and beside
//! processes with a single role.

use crate::cluster::rules::request_with_retries;
use frontdesk_client::Transport;
use frontdesk_proto::v1::StartConversation;
use frontdesk_tests::binary_paths::frontdesk_command;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::process::{TestProcess, expect_success};
use frontdesk_tests::test_connection::{TestConnection, message_texts, new_message, new_uuid};
use serde_json::Value;
use std::collections::BTreeSet;

/// Enough that each owner of shards has one of them.
const CHAT_COUNT: usize = 12;

fn run_for_json(cluster: &TestCluster, arguments: &[&str]) -> Value {
    let mut command = frontdesk_command();
    command.args(arguments).args(["-o", "json", "--config"]).arg(&cluster.ready_message().settings);
    let output = expect_success(command.output().expect("cannot run the program"));
    serde_json::from_str(&output).expect("not JSON")
}

async fn start_chat(cluster: &TestCluster, gateway: usize) -> (TestConnection, String) {
    let mut visitor = cluster.gateway(gateway).connect_visitor(Transport::Grpc).await;
    let conversation_id = new_uuid();
    let start =
        StartConversation { conversation_id: conversation_id.clone(), ..Default::default() };
    request_with_retries(&mut visitor, start).await;
    (visitor, conversation_id)
}

async fn send_in_each_chat(chats: &mut [(TestConnection, String)], text: &str) {
    for (visitor, id) in chats {
        request_with_retries(visitor, new_message(id, text)).await;
    }
}

/// The other two nodes keep their quorum, and the killed one returns as a presence process, which is
/// how a team moves to a process for each role.
#[tokio::test(flavor = "multi_thread")]
async fn chats_outlast_a_killed_node_beside_a_single_role() {
    let arguments = ["--nodes", "3", "--sessions", "1", "--restart-delay-ms", "600000"];
    let cluster = TestCluster::start(&arguments).await.allow_fault_warnings();
    wait_until("all four processes own shards", || async {
        let members = run_for_json(&cluster, &["ctl", "nodes"]);
        let has_its_share = |member: &&Value| member["shards"].as_u64() >= Some(60);
        (members.as_array()?.iter().filter(has_its_share).count() == 4).then_some(())
    })
    .await;
    let mut chats = Vec::new();
    for n in 0..CHAT_COUNT {
        chats.push(start_chat(&cluster, 1 + n % 2).await);
    }
    send_in_each_chat(&mut chats, "before").await;

    let node = cluster.find_process("node-1");
    cluster.send_signal("kill", &["node-1"]);
    send_in_each_chat(&mut chats, "after").await;

    let mut agent = cluster.gateway(2).connect_online_agent(Transport::Grpc, 0).await;
    let (visitor, id) = &mut chats[0];
    agent.wait_for_offer_and_accept(id).await;
    request_with_retries(&mut agent, new_message(id, "How can I help?")).await;
    visitor.wait_for_message("How can I help?").await;
    for (visitor, id) in &mut chats[1..] {
        assert_eq!(message_texts(&visitor.read_history(id).await), ["before", "after"]);
    }

    let mut command = frontdesk_command();
    command.args(["presence", "--name", "node-1", "--config"]);
    command.arg(&cluster.ready_message().settings);
    command.arg("--data").arg(cluster.data_folder().join("node-1"));
    command.args(["--internal-listen", &node.internal.expect("no internal port")]);
    let voter = TestProcess::start(&mut command).allow_cluster_warnings();
    wait_until("all three voters follow the leader", || async {
        let status = run_for_json(&cluster, &["ctl", "raft", "status"]);
        let is_current = |voter: &Value| voter["lagEntries"] == 0;
        status["voters"].as_array()?.iter().all(is_current).then_some(())
    })
    .await;

    // The voter reads its certificates from the cluster's folder, so it must end first.
    drop((chats, agent, voter));
    cluster.stop();
}

/// Nothing listens at the address that this node gives the cluster, so any call to itself over the
/// network would fail.
#[tokio::test(flavor = "multi_thread")]
async fn node_calls_its_own_roles_without_the_network() {
    let voters = r#"[{id=1,name="node-1",address="127.0.0.1:1"}]"#;
    let settings = [("cluster.voters".to_owned(), voters.to_owned())];
    let cluster = TestCluster::start_with_settings(&["--nodes", "1"], &settings).await;

    let mut agent = cluster.gateway(0).connect_online_agent(Transport::Grpc, 0).await;
    let (mut visitor, id) = start_chat(&cluster, 0).await;
    agent.wait_for_offer_and_accept(&id).await;
    agent.send_message(&id, "How can I help?").await;
    visitor.wait_for_message("How can I help?").await;

    let metrics = cluster.operator_http_client("node-1").get("/metrics").await.body_text();
    let has_published = |mode: &str| {
        let series =
            format!(r#"frontdesk_bus_publishes_total{{mode="{mode}",outcome="accepted"}} "#);
        metrics.lines().find_map(|line| line.strip_prefix(&series)).expect("no such series") != "0"
    };
    assert_eq!(["local", "redis", "direct"].map(has_published), [true, false, false]);
    let offers = r#"frontdesk_role_calls_total{call="Routing.accept_offer",network="#;
    let networks = metrics.lines().filter_map(|line| line.strip_prefix(offers)?.split(',').next());
    assert_eq!(networks.collect::<BTreeSet<_>>(), BTreeSet::from([r#""no""#]));
    drop((visitor, agent));
    cluster.stop();
}
