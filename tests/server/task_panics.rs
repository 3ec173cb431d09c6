//! Makes every long-lived task of one server panic. The list comes from its supervisor.

use frontdesk_client::Transport;
use frontdesk_tests::server::ServerOptions;
use frontdesk_tests::task_panics::{
    ADMIN_TOKEN, OngoingChat, PANIC_LOG_LINES, RECOVERY_TIME, list_supervised_tasks,
};
use frontdesk_tests::test_connection::message_texts;

fn server_options() -> ServerOptions {
    let options = ServerOptions::default().with_setting("telemetry.admin_token", ADMIN_TOKEN);
    PANIC_LOG_LINES.into_iter().fold(options, ServerOptions::expect_log_event)
}

#[tokio::test(flavor = "multi_thread")]
async fn service_returns_after_a_panic_of_each_task_that_restarts() {
    let backups = tempfile::tempdir().unwrap();
    let server = server_options()
        .with_setting("backup.folder", backups.path().display())
        .start_server()
        .await;
    let process = server.operator_http_client();
    let mut chat = OngoingChat::start(&server).await;
    let mut tasks = list_supervised_tasks(&process).await;
    tasks.retain(|task| !task.is_vital());
    for name in [
        "routing.router",
        "sessions.shard",
        "courier.sites",
        "courier.stream",
        "desk.retention",
        "backup.schedule",
        "gateway.board",
    ] {
        assert!(tasks.iter().any(|task| task.name == name), "{name} is not in {tasks:?}");
    }

    for task in &tasks {
        chat.survive_panic(task, &process).await;
    }

    chat.assert_nothing_is_lost().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn panic_of_each_vital_task_ends_the_process_and_loses_nothing() {
    let mut server = server_options().start_server().await;
    let mut tasks = list_supervised_tasks(&server.operator_http_client()).await;
    tasks.retain(|task| task.is_vital());
    assert!(tasks.iter().any(|task| task.name == "gateway.dispatch"), "{tasks:?}");

    for task in tasks {
        let (_visitor, id) = server.start_chat(Transport::Grpc, &task.name).await;
        task.inject_panic(&server.operator_http_client()).await;
        assert_eq!(server.wait_for_exit(RECOVERY_TIME).code(), Some(1), "{task:?}");

        server.start_again().await;
        let mut reader = server.connect_supervisor(Transport::Grpc).await;
        assert_eq!(message_texts(&reader.read_history(&id).await), [task.name]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn panic_cannot_be_injected_without_the_admin_token() {
    let server = server_options().start_server().await;

    let answer =
        server.operator_http_client().post_json("/admin/panic/gateway.dispatch", &()).await;

    assert_eq!(answer.status, 401);
}
