//! Makes the long-lived tasks of a running process panic, and checks that it still serves.

use crate::deadline::{wait_until, with_timeout};
use crate::gateway::TestGateway;
use crate::http_client::TestHttpClient;
use crate::test_connection::{TestConnection, message_texts, new_uuid};
use bytes::Bytes;
use frontdesk_client::Transport;
use frontdesk_proto::v1::{WatchBoard, WatchInbox};
use http::Method;
use serde::Deserialize;
use std::time::Duration;

/// For the setting `telemetry.admin_token`.
pub const ADMIN_TOKEN: &str = "the-admin-token-of-a-test-of-panics";
/// Within this time, service returns or the process exits.
pub const RECOVERY_TIME: Duration = Duration::from_secs(5);
/// Parts of the log lines that an injected panic causes.
pub const PANIC_LOG_LINES: [&str; 3] =
    ["a test has injected this panic", "runtime.task_restarted", "runtime.vital_task_failed"];

/// A row of `/debug/supervisor`.
#[derive(Debug, Deserialize)]
pub struct SupervisedTask {
    pub name: String,
    policy: String,
    running: usize,
    restarting: usize,
    restarts: u64,
}

pub async fn list_supervised_tasks(process: &TestHttpClient) -> Vec<SupervisedTask> {
    process.get_with_token(ADMIN_TOKEN, "/debug/supervisor").await.expect_ok().parse_json_body()
}

impl SupervisedTask {
    pub fn is_vital(&self) -> bool {
        self.policy == "vital"
    }

    pub fn is_paused(&self) -> bool {
        self.running + self.restarting == 0
    }

    /// Waits until the process has started the task.
    pub async fn inject_panic(&self, process: &TestHttpClient) {
        let path = format!("/admin/panic/{}", self.name);
        wait_until(format!("{} runs", self.name), || async {
            let request = process.build_request_with_token(ADMIN_TOKEN, Method::POST, &path);
            // The process may exit before it answers.
            let answer = process.try_send_request(request, Bytes::new()).await.ok();
            answer.is_none_or(|answer| answer.status.is_success()).then_some(())
        })
        .await;
    }

    async fn wait_for_restart(&self, process: &TestHttpClient) {
        wait_until(format!("{} runs again", self.name), || async {
            let tasks = list_supervised_tasks(process).await;
            let task = tasks.iter().find(|task| task.name == self.name)?;
            (task.restarts > self.restarts && task.restarting == 0).then_some(())
        })
        .await;
    }
}

/// A visitor and an agent whose connections stay open across panics.
pub struct OngoingChat {
    gateway: TestGateway,
    visitor: TestConnection,
    agent: TestConnection,
    /// Some tasks run only while somebody watches.
    watcher: TestConnection,
    id: String,
    acknowledged: Vec<String>,
}

impl OngoingChat {
    pub async fn start(gateway: &TestGateway) -> Self {
        gateway.apply_document("queues: [{name: general, wrap_up: 0s}]");
        let mut watcher = gateway.connect_supervisor(Transport::Grpc).await;
        watcher.request_or_panic(WatchBoard { enabled: true, ..Default::default() }).await;
        watcher.request_or_panic(WatchInbox { enabled: true, ..Default::default() }).await;

        let mut agent = gateway.connect_online_agent(Transport::Grpc, 0).await;
        let (visitor, id) = gateway.start_chat(Transport::Grpc, "Hello").await;
        agent.wait_for_offer_and_accept(&id).await;
        Self {
            gateway: gateway.clone(),
            visitor,
            agent,
            watcher,
            id,
            acknowledged: vec!["Hello".into()],
        }
    }

    /// In time, the task runs again, this chat goes on, and a new one gets its agent.
    pub async fn survive_panic(&mut self, task: &SupervisedTask, process: &TestHttpClient) {
        task.inject_panic(process).await;

        let recovery = async {
            task.wait_for_restart(process).await;
            self.exchange_message().await;

            let (_visitor, id) = self.gateway.start_chat(Transport::Grpc, "Hello").await;
            self.agent.wait_for_offer_and_accept(&id).await;
            id
        };
        let step = format!("service returns after a panic of {}", task.name);
        let new_chat = with_timeout(RECOVERY_TIME, step, recovery).await;

        self.agent.resolve_conversation(&new_chat).await;
        self.watcher.request_or_panic(WatchInbox { enabled: true, ..Default::default() }).await;
        process.get("/readyz").await.expect_ok();
    }

    async fn exchange_message(&mut self) {
        let text = new_uuid();
        self.visitor.send_message(&self.id, &text).await;
        self.agent.wait_for_message(&text).await;
        self.acknowledged.push(text);
    }

    /// Uses a new connection, because the process may have exited.
    pub async fn assert_nothing_is_lost(&self) {
        let mut reader = self.gateway.connect_supervisor(Transport::Grpc).await;
        assert_eq!(message_texts(&reader.read_history(&self.id).await), self.acknowledged);
    }
}
