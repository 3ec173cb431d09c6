//! Tests a cluster whose surroundings mislead it: wrong clocks, a forger on Redis, and a database
//! that is slow, full or loses events. The checks share one cluster, because its start takes
//! longest.

use frontdesk_client::Transport;
use frontdesk_proto::v1::ErrorCode;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_tests::binary_paths;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::fake_clock::FakeClock;
use frontdesk_tests::process::{TestProcess, expect_success};
use frontdesk_tests::second_cluster;
use frontdesk_tests::test_connection::{TestConnection, new_message};
use std::process::Command;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const ONE_OF_EACH_ROLE: [&str; 10] =
    ["--presence", "1", "--sessions", "1", "--gateways", "1", "--queueing", "1", "--routing", "1"];

struct OpenChat {
    id: String,
    visitor: TestConnection,
    agent: TestConnection,
}

impl OpenChat {
    async fn start(cluster: &TestCluster) -> Self {
        let gateway = cluster.gateway(0);
        let transport = Transport::WebSocketProtobuf;
        let mut agent = gateway.connect_online_agent(transport, 0).await;
        let (visitor, id) = gateway.start_chat(transport, "Hello").await;
        agent.wait_for_offer_and_accept(&id).await;
        Self { id, visitor, agent }
    }

    async fn send_to_visitor(&mut self, text: &str) {
        self.agent.send_message(&self.id, text).await;
        self.visitor.wait_for_message(text).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn chats_survive_forgeries_lost_events_and_wrong_clocks() {
    let cluster = TestCluster::start(&ONE_OF_EACH_ROLE)
        .await
        .allow_fault_warnings()
        .expect_log_event("bus.message_forged")
        .expect_log_event("sessions.events_lost")
        .expect_log_event("gateway.reader_ahead_of_journal");
    let mut chat = OpenChat::start(&cluster).await;
    check_forged_message_is_dropped(&cluster, &mut chat).await;
    check_readers_start_again_after_a_loss(&cluster, &mut chat).await;
    check_slow_commit_is_logged(&cluster, &mut chat).await;
    check_full_database_is_logged(&cluster, &mut chat).await;
    check_offers_with_wrong_clocks(&cluster).await;
}

async fn check_forged_message_is_dropped(cluster: &TestCluster, chat: &mut OpenChat) {
    let run_redis_command = |arguments: &[&str]| {
        let mut command = Command::new("redis-cli");
        command.args(["-p", &read_setting(cluster, "port")]);
        run_program(command.env("REDISCLI_AUTH", read_setting(cluster, "password")).args(arguments))
    };
    let channel = run_redis_command(&["PUBSUB", "SHARDCHANNELS"]);
    // A valid message without a MAC: it reports a loss.
    assert_eq!(run_redis_command(&["SPUBLISH", &channel, "\u{2}"]), "1");
    wait_for_log_line(cluster, "gateway-1", "bus.message_forged").await;
    chat.send_to_visitor("real").await;
    assert_eq!(read_metric(cluster, "gateway-1", "frontdesk_bus_messages_forged_total").await, 1.0);
    let through_redis = r#"frontdesk_bus_publishes_total{mode="redis",outcome="accepted"}"#;
    assert!(read_metric(cluster, "sessions-1", through_redis).await > 0.0);
}

async fn check_readers_start_again_after_a_loss(cluster: &TestCluster, chat: &mut OpenChat) {
    let kept_seq = chat.visitor.cursor_after_last_event(&chat.id).seq;
    for number in 0..5 {
        chat.send_to_visitor(&format!("lost {number}")).await;
    }
    let delete = format!("DELETE FROM events WHERE seq > {kept_seq}");
    run_program(Command::new("psql").args([&read_setting(cluster, "url"), "-c", &delete]));
    assert_eq!(chat.agent.send_message(&chat.id, "after the loss").await.seq, kept_seq + 1);

    for reader in [&mut chat.visitor, &mut chat.agent] {
        let error_code = |frame: &Frame| match frame {
            Frame::Error(error) if error.conversation_id == chat.id => Some(error.code()),
            _ => None,
        };
        let code = reader.wait_for_push("the end of the subscription", error_code).await;
        assert_eq!(code, ErrorCode::InvalidArgument);
        reader.subscribe_to_conversation(&chat.id).await;
        reader.wait_for_message("after the loss").await;
    }
    wait_for_log_line(cluster, "sessions-1", "sessions.events_lost").await;
    let lost = read_metric(cluster, "sessions-1", "frontdesk_sessions_events_lost_total").await;
    assert_eq!(lost, 5.0);
}

async fn check_slow_commit_is_logged(cluster: &TestCluster, chat: &mut OpenChat) {
    let mut command = Command::new("psql");
    command.args([&read_setting(cluster, "url"), "-q", "-c", "BEGIN; LOCK events"]);
    // A program of the shell prints at once, while psql buffers its own output.
    let mut locker = TestProcess::start(command.args(["-c", "\\! echo locked; sleep 2"]));
    assert_eq!(locker.next_stdout_line().await.as_deref(), Some("locked"));
    chat.send_to_visitor("slow").await;
    wait_for_log_line(cluster, "sessions-1", "step=\"journal_commit\"").await;
    wait_for_log_line(cluster, "gateway-1", "step=\"acknowledgement\"").await;
}

async fn check_full_database_is_logged(cluster: &TestCluster, chat: &mut OpenChat) {
    let run_sql =
        |sql| run_program(Command::new("psql").args([&read_setting(cluster, "url"), "-c", sql]));
    run_sql(
        "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql
             AS 'BEGIN RAISE disk_full USING MESSAGE = ''no space left''; END';
         CREATE TRIGGER refuse BEFORE INSERT ON events EXECUTE FUNCTION refuse()",
    );
    let rejection = chat.agent.request_reply(Request::Send(new_message(&chat.id, "full"))).await;
    assert!(rejection.is_err_and(|error| error.retryable));
    wait_for_log_line(cluster, "sessions-1", "no space left").await;
    run_sql("DROP FUNCTION refuse CASCADE");
    chat.send_to_visitor("there is room again").await;
}

/// Hands all shards of two roles to processes whose clocks are four hours apart.
async fn check_offers_with_wrong_clocks(cluster: &TestCluster) {
    let ahead = FakeClock::with_error(2);
    let behind = FakeClock::with_error(-2);
    let _processes = [("sessions", &ahead), ("routing", &behind)].map(|(role, clock)| {
        let mut command = Command::new(binary_paths::frontdesk_binary_path());
        command.args([role, "--name", &format!("{role}-9"), "--internal-listen", "127.0.0.1:0"]);
        command.arg("--config").arg(&cluster.ready_message().settings);
        TestProcess::start(command.envs(clock.env_variables()))
            .allow_cluster_warnings()
            .expect_log_event("clock.")
            .expect_log_event("routing.reconcile_failed")
    });

    cluster.send_signal("stop", &["sessions-1", "routing-1"]);
    for node in ["sessions-1", "routing-1"] {
        wait_for_log_line(cluster, "presence-1", &format!("_dead\" node={node}")).await;
    }

    let mut chat = OpenChat::start(cluster).await;
    let stored_at = chat
        .agent
        .send_message(&chat.id, "What time is it?")
        .await
        .at
        .expect("the message has no time");
    let stored_at = UNIX_EPOCH + Duration::from_secs(stored_at.seconds.unsigned_abs());
    assert!(stored_at < SystemTime::now() + Duration::from_secs(600), "the time is hours ahead");
    cluster.send_signal("cont", &["sessions-1", "routing-1"]);
}

/// The first setting of this name in the cluster's file.
fn read_setting(cluster: &TestCluster, name: &str) -> String {
    second_cluster::read_setting(&cluster.ready_message().settings, name)
}

fn run_program(command: &mut Command) -> String {
    expect_success(command.output().expect("cannot run the program")).trim().to_owned()
}

async fn wait_for_log_line(cluster: &TestCluster, process: &str, text: &str) {
    let log = cluster.find_process(process).log;
    let has_line = || async { std::fs::read_to_string(&log).ok()?.contains(text).then_some(()) };
    wait_until(format!("{process} logs {text}"), has_line).await;
}

async fn read_metric(cluster: &TestCluster, process: &str, series: &str) -> f64 {
    let page = cluster.operator_http_client(process).get("/metrics").await.expect_ok().body_text();
    let value = page.lines().find_map(|line| line.strip_prefix(series)?.trim().parse().ok());
    value.unwrap_or_else(|| panic!("{process} has no metric {series}"))
}
