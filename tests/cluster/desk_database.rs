//! Tests a cluster whose desk has a PostgreSQL server of its own.

use crate::cluster::rules::request_with_retries;
use crate::cluster::search::run_supervisor_command;
use frontdesk_client::Transport;
use frontdesk_proto::v1::StartConversation;
use frontdesk_store::postgres::test_server::TestPostgresServer;
use frontdesk_tests::binary_paths::frontdesk_command;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::documented_commands::{find_code_blocks, run_in_shell};
use frontdesk_tests::gateway::TestGateway;
use frontdesk_tests::second_cluster::{SecondCluster, read_setting};
use frontdesk_tests::test_connection::{new_message, new_uuid};
use serde_json::json;

const JOURNAL_SCHEMA: &str = include_str!("../../services/lib/store/src/postgres/schema.sql");

fn start_with_text(text: &str) -> StartConversation {
    StartConversation {
        conversation_id: new_uuid(),
        first_message: Some(new_message("", text)),
        ..StartConversation::default()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn desk_and_courier_use_their_own_database() {
    let desk_server = TestPostgresServer::start().expect("cannot start PostgreSQL");
    let url = desk_server.database_url("postgres");
    let settings = [("postgres.desk_url".to_owned(), url.clone())];
    let cluster = TestCluster::start_with_settings(&["--couriers", "1"], &settings).await;
    let cluster = cluster.allow_fault_warnings().expect_log_event("desk.file_sweep_failed");
    let mut visitor = cluster.gateway(0).connect_visitor(Transport::WebSocketJson).await;

    request_with_retries(&mut visitor, start_with_text("My parcel is missing")).await;

    wait_until("the chat is found", || async {
        let answer = run_supervisor_command(
            &cluster,
            &["call", "SearchConversations", r#"{"text": "parcel"}"#],
        )?;
        answer["hits"][0].is_object().then_some(())
    })
    .await;
    let count =
        "psql -Atc 'SELECT count(*), (SELECT count(*) FROM events) FROM search_entries' \"$URL\"";
    assert_eq!(run_in_shell(count, cluster.data_folder(), &[("URL", &url)]).trim(), "1|0");

    let mut doctor = frontdesk_command();
    doctor.args(["doctor", "--config"]).arg(&cluster.ready_message().settings);
    let output = doctor.env("FRONTDESK_POSTGRES__DESK_URL", &url).output().expect("no doctor");
    let findings = String::from_utf8_lossy(&output.stdout);
    assert!(findings.contains("desk postgres schema"), "{findings}");
    assert!(findings.contains("fits the database"), "{findings}");

    drop(visitor);
    cluster.stop();
}

#[tokio::test(flavor = "multi_thread")]
async fn desk_moves_as_the_handbook_describes() {
    let cluster = TestCluster::start(&["--couriers", "1"]).await;
    let mut visitor = cluster.gateway(0).connect_visitor(Transport::WebSocketJson).await;
    request_with_retries(&mut visitor, start_with_text("My parcel is missing")).await;
    cluster.gateway(0).supervisor().await.wait_for_list(json!({}), 1).await;

    // A copy stands for the database of a stopped cluster.
    let running = read_setting(&cluster.ready_message().settings, "url");
    let (server, _) = running.rsplit_once('/').expect("the URL names no database");
    let [url, desk_url] = ["stopped", "desk"].map(|name| format!("{server}/{name}"));
    let variables = [("RUNNING", &*running), ("URL", &*url), ("DESK_URL", &*desk_url)];
    let run = |script: &str| run_in_shell(script, cluster.data_folder(), &variables);
    run(r#"psql -c 'CREATE DATABASE stopped' -c 'CREATE DATABASE desk' "$RUNNING""#);
    run(r#"pg_dump --exclude-table-data=shards "$RUNNING" | psql "$URL""#);

    let blocks = find_code_blocks("operate/storage.md", "sh");
    run(blocks.iter().find(|block| block.contains("DESK_URL")).expect("the page has no script"));

    for definition in JOURNAL_SCHEMA.split("CREATE TABLE ").skip(1) {
        let (table, _) = definition.split_once(' ').expect("the table has no columns");
        run(&format!(r#"psql -c 'SELECT FROM {table}' "$URL""#));
    }
    assert_eq!(run(r#"psql -Atc 'SELECT count(*) FROM events' "$DESK_URL""#).trim(), "0");
    assert_eq!(run(r#"psql -Atc "SELECT to_regclass('customers')" "$URL""#).trim(), "");

    let settings = [("postgres.desk_url".to_owned(), desk_url.clone())];
    let moved = SecondCluster::start_with_settings(cluster.ready_message(), &url, &settings).await;
    let gateway = TestGateway { url: moved.gateway_url().to_owned(), ..cluster.gateway(0) };
    let list = gateway.supervisor().await.wait_for_list(json!({}), 1).await;
    assert_eq!(list.conversations[0].preview, "My parcel is missing");

    drop((moved, visitor));
    cluster.stop();
}
