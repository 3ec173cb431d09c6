//! Tests a cluster whose desk has a PostgreSQL server of its own.

use crate::rules::request_with_retries;
use crate::search::run_supervisor_command;
use frontdesk_client::Transport;
use frontdesk_proto::v1::StartConversation;
use frontdesk_store::postgres::test_server::TestPostgresServer;
use frontdesk_tests::binary_paths::frontdesk_command;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::documented_commands::run_in_shell;
use frontdesk_tests::test_connection::{new_message, new_uuid};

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
        let answer = run_supervisor_command(&cluster, &["conversations", "parcel"])?;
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
