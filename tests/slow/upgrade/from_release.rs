//! Tests what an installation of the last release meets when it upgrades.

use super::to_next_format::NEW_SETTING;
use super::{
    ACTIVATE, TOO_OLD, assert_old_binary_is_rejected, assert_prints, end_load_with_clean_audit,
    install_binary, read_as_text, upgrade_roll_back_and_upgrade,
};
use crate::cluster::has_rows;
use frontdesk_client::Transport;
use frontdesk_tests::binary_paths::{frontdesk_binary_path, loadtest_binary_path};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::{STEP_TIMEOUT, wait_until};
use frontdesk_tests::dialogue_corpus::repository_path;
use frontdesk_tests::gateway::TestGateway;
use frontdesk_tests::process::{TestProcess, expect_success};
use frontdesk_tests::second_cluster::{SecondCluster, read_setting};
use frontdesk_tests::server::{TestServer, frontdesk_dev_command};
use std::process::Command;

const NAMED_OWNER: &str = "shards WHERE presence_group IS NOT NULL";

/// Starts a chat. Returns the visitor's token and the conversation's id.
async fn start_chat(gateway: &TestGateway) -> (String, String) {
    let token = gateway.request_visitor_token().await.token;
    let mut visitor = gateway.connect_with_token(Transport::WebSocketJson, &token).await;
    let id = visitor.start_conversation("Before").await.conversation_id;
    (token, id)
}

async fn continue_chat(gateway: &TestGateway, (token, id): &(String, String)) {
    let mut visitor = gateway.connect_with_token(Transport::WebSocketJson, token).await;
    visitor.send_message(id, "After").await;
    let supervisor = gateway.supervisor().await.token;
    let path = format!("/v1/conversations/{id}/transcript");
    let transcript = gateway.http_client().get_with_token(&supervisor, &path).await.body_text();
    assert!(transcript.contains("Before") && transcript.contains("After"), "{transcript}");
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_is_upgraded_rolled_back_and_upgraded_under_load() {
    let (cluster, load) = upgrade_roll_back_and_upgrade("released", "current").await;
    assert!(!has_rows(&cluster, NAMED_OWNER));

    assert_prints(&cluster, ACTIVATE, "is active");
    let is_named = || async { has_rows(&cluster, NAMED_OWNER).then_some(()) };
    wait_until("the database names its owner", is_named).await;
    assert_old_binary_is_rejected(&cluster, "released", "current").await;

    end_load_with_clean_audit(load);
    cluster.stop();
}

#[tokio::test(flavor = "multi_thread")]
async fn one_machine_reaches_any_later_version_in_one_step() {
    for later in ["current", "next"] {
        install_binary("released");
        let mut server = TestServer::start().await;
        let chat = start_chat(&server).await;
        server.terminate();

        install_binary(later);
        server.start_again().await;
        assert!(server.data_folder().join("upgrade-backups").is_dir());
        continue_chat(&server, &chat).await;
        if later == "next" {
            server.apply_document(NEW_SETTING);
        }
        server.terminate();

        install_binary("released");
        let mut command = frontdesk_dev_command(server.data_folder(), "127.0.0.1:0", &[]);
        let mut released = TestProcess::start(&mut command);
        assert!(!released.wait_for_exit(STEP_TIMEOUT).success());
        assert!(released.recent_output().contains(TOO_OLD));
    }
}

/// The binary `next` has a migration that needs format 2, which this cluster has never activated.
#[tokio::test(flavor = "multi_thread")]
async fn stopped_cluster_skips_a_version() {
    install_binary("released");
    let cluster = TestCluster::start(&["--nodes", "3"]).await.allow_fault_warnings();
    let chat = start_chat(&cluster.gateway(0)).await;

    install_binary("next");
    let names = ["node-1", "node-2", "node-3"];
    let nodes = names.map(|name| cluster.find_process(name));
    cluster.send_signal("kill", &names);
    for node in &nodes {
        cluster.wait_for_restart(node).await;
    }

    continue_chat(&cluster.gateway(0), &chat).await;
    assert_prints(&cluster, &["ctl", "format", "status"], "data format 2 is active");
    assert_prints(&cluster, ACTIVATE, "data format 3 is active");
    cluster.stop();
}

#[tokio::test(flavor = "multi_thread")]
async fn released_cluster_stores_no_message_after_a_takeover() {
    install_binary("released");
    let first = TestCluster::start(&["--nodes", "1"]).await;
    let (token, id) = start_chat(&first.gateway(0)).await;
    let url = read_setting(&first.ready_message().settings, "url");

    install_binary("current");
    let second = SecondCluster::start_without_waiting(first.ready_message(), &url, &[]);
    second.wait_until_rejected().await;
    let owner_column = "information_schema.columns WHERE column_name = 'presence_group'";
    assert!(!has_rows(&first, owner_column), "the second cluster has migrated");

    first.send_signal("stop", &["node-1"]);
    expect_success(second.run_frontdesk(&["ctl", "take-over-database", "--yes"]));
    second.wait_until_ready().await;
    first.send_signal("cont", &["node-1"]);

    // This task ends with a rejection, or never.
    let old_gateway = first.gateway(0);
    let chat = (token.clone(), id.clone());
    let stranded = tokio::spawn(async move {
        let mut visitor = old_gateway.connect_with_token(Transport::WebSocketJson, &chat.0).await;
        visitor.send_message(&chat.1, "Stranded").await;
    });
    let log = first.find_process("node-1").log;
    let is_fenced = || async {
        let log = read_as_text(&log);
        (log.contains("sessions.shard_fenced") || log.contains("placement.epochs_outdated"))
            .then_some(())
    };
    wait_until("the journal has fenced the first cluster", is_fenced).await;
    stranded.abort();
    assert!(!has_rows(&first, "events WHERE records LIKE '%Stranded%'"));
    let gateway = TestGateway { url: second.gateway_url().to_owned(), ..first.gateway(0) };
    continue_chat(&gateway, &(token, id)).await;
}

/// Runs the quick cases of the conformance suite with the release's own drivers and packages.
#[test]
fn released_packages_chat_with_this_server() {
    install_binary("current");
    let drivers = repository_path().join("target/tools/previous/tests/server/clients/drivers");
    let typescript = "node --experimental-websocket --no-warnings typescript.mjs websocket";

    for driver in ["./python.sh", typescript] {
        let mut command = Command::new(loadtest_binary_path());
        command.args(["conformance", "--quick", "--seed", "1", "--server"]);
        command.arg(frontdesk_binary_path()).arg("--").args(driver.split(' '));
        let output = command.current_dir(&drivers).output().unwrap();
        assert!(output.status.success(), "{driver}: {output:?}");
    }
}
