//! Tests that only one cluster writes to a database and that an operator can hand it to
//! another cluster while the first is frozen.

use frontdesk_client::Transport;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::documented_commands::run_in_shell;
use frontdesk_tests::gateway::TestGateway;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::second_cluster::{SecondCluster, read_setting};
use std::path::Path;

const TAKE_OVER: [&str; 3] = ["ctl", "take-over-database", "--yes"];

fn run_sql(url: &str, sql: &str) -> String {
    let variables = [("SQL", sql), ("URL", url)];
    run_in_shell(r#"psql -Atc "$SQL" "$URL""#, Path::new("/"), &variables).trim().to_owned()
}

/// The text of all rows of all tables, so that a write to any of them shows.
fn dump_rows(url: &str) -> Vec<String> {
    let dump = run_in_shell(r#"pg_dump --data-only "$URL""#, Path::new("/"), &[("URL", url)]);
    // Newer versions of pg_dump frame the dump with a random key.
    let rows = dump.lines().filter(|line| !line.contains("restrict "));
    rows.map(str::to_owned).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn second_cluster_writes_only_after_it_has_taken_the_database_over() {
    let first = TestCluster::start(&["--nodes", "1"]).await.allow_fault_warnings();
    let first = first.expect_log_event("cluster.foreign_database");
    let url = read_setting(&first.ready_message().settings, "url");
    let old_gateway = first.gateway(0);
    let token = old_gateway.request_visitor_token().await.token;
    let mut visitor = old_gateway.connect_with_token(Transport::WebSocketJson, &token).await;
    visitor.start_conversation("To the first cluster").await;

    // The first cluster keeps its sessions, but changes nothing while it is frozen.
    first.send_signal("stop", &["node-1"]);
    let is_idle = || async {
        let busy = "SELECT count(*) FROM pg_stat_activity
            WHERE application_name = 'frontdesk' AND state = 'active' AND wait_event <> 'ClientRead'";
        (run_sql(&url, busy) == "0").then_some(())
    };
    wait_until("the database has answered the frozen cluster", is_idle).await;
    let before = dump_rows(&url);
    let second = SecondCluster::start_without_waiting(first.ready_message(), &url, &[]);
    second.wait_until_rejected().await;
    let unconfirmed = second.run_frontdesk(&TAKE_OVER[..2]);
    assert!(String::from_utf8_lossy(&unconfirmed.stderr).contains("belongs to another cluster"));
    assert!(dump_rows(&url) == before, "the second cluster has written");

    expect_success(second.run_frontdesk(&TAKE_OVER));
    second.wait_until_ready().await;
    assert!(expect_success(second.run_frontdesk(&TAKE_OVER)).contains("nothing was changed"));
    let new_gateway = TestGateway { url: second.gateway_url().to_owned(), ..first.gateway(0) };
    assert!(new_gateway.run_ctl(&["audit"]).contains("take_over_database"));
    let mut visitor = new_gateway.connect_with_token(Transport::WebSocketJson, &token).await;
    visitor.start_conversation("To the second cluster").await;

    // Only the first cluster runs from here on.
    drop(second);
    let before = dump_rows(&url);
    let node = first.find_process("node-1");
    first.send_signal("cont", &["node-1"]);
    wait_until("the first cluster has ended, and waits after its restart", || async {
        let log = std::fs::read_to_string(&node.log).ok()?;
        log.contains("cluster.foreign_database").then_some(())
    })
    .await;
    assert_ne!(first.find_process("node-1").pid, node.pid);
    let readiness = first.operator_http_client("node-1").get("/readyz").await;
    assert!(String::from_utf8_lossy(readiness.body.as_ref()).contains("take-over-database"));
    assert!(dump_rows(&url) == before, "the first cluster has written");
}
