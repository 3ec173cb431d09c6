//! Makes every long-lived task of a cluster panic. The lists come from the processes' supervisors.

use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::{wait_until, with_timeout};
use frontdesk_tests::task_panics::{
    ADMIN_TOKEN, OngoingChat, PANIC_LOG_LINES, RECOVERY_TIME, SupervisedTask, list_supervised_tasks,
};
use std::collections::BTreeMap;

const CLUSTER_ARGUMENTS: &str = "--presence 1 --sessions 1 --gateways 1 --queueing 1 --routing 1 \
                                 --couriers 1 --assistants 1 --restart-delay-ms 100";

#[tokio::test(flavor = "multi_thread")]
async fn each_task_restarts_or_ends_its_process() {
    let settings = [("telemetry.admin_token".to_owned(), ADMIN_TOKEN.to_owned())];
    let arguments: Vec<&str> = CLUSTER_ARGUMENTS.split(' ').collect();
    let cluster = TestCluster::start_with_settings(&arguments, &settings).await;
    let cluster = cluster.allow_fault_warnings();
    let cluster = PANIC_LOG_LINES.into_iter().fold(cluster, TestCluster::expect_log_event);
    let mut chat = OngoingChat::start(&cluster.gateway(0)).await;

    // An exit takes seconds, so a vital task that several roles have panics in one of them.
    let mut vital_tasks = BTreeMap::new();
    for process in cluster.processes().into_iter().filter(|process| process.health.is_some()) {
        let client = cluster.operator_http_client(&process.name);
        for task in list_supervised_tasks(&client).await {
            if task.is_vital() {
                vital_tasks.insert(task.name.clone(), (process.name.clone(), task));
            } else {
                chat.survive_panic(&task, &client).await;
            }
        }
        assert_eq!(cluster.find_process(&process.name).pid, process.pid);
    }

    assert!(vital_tasks.contains_key("journal.append_worker"), "{vital_tasks:?}");
    for (process, task) in vital_tasks.values() {
        assert_panic_ends_process(&cluster, process, task).await;
    }

    chat.assert_nothing_is_lost().await;
    cluster.stop();
}

async fn assert_panic_ends_process(cluster: &TestCluster, name: &str, task: &SupervisedTask) {
    let process = cluster.find_process(name);

    task.inject_panic(&cluster.operator_http_client(name)).await;

    let step = format!("{name} exits after a panic of {}", task.name);
    let has_exited = || async { (cluster.find_process(name).pid != process.pid).then_some(()) };
    with_timeout(RECOVERY_TIME, &step, wait_until(&step, has_exited)).await;
    let log = std::fs::read_to_string(&process.log).expect("cannot read the log");
    assert!(log.contains(&format!("frontdesk: the task {} has panicked", task.name)), "{log}");
    cluster.wait_for_restart(&process).await;
}
