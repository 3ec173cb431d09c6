//! Runs the handbook's `grpcurl` commands against the four services of the engine.

use crate::cluster::internal_ports::start_cluster_with_ready_engine;
use frontdesk_tests::dialogue_corpus::repository_path;
use frontdesk_tests::documented_commands::{find_code_blocks, run_in_shell};
use std::os::unix::fs::symlink;

#[tokio::test(flavor = "multi_thread")]
async fn documented_commands_work_only_with_credentials() {
    let cluster = start_cluster_with_ready_engine().await;
    let folder = tempfile::tempdir().unwrap();
    symlink(cluster.data_folder(), folder.path().join("cluster-data")).unwrap();
    symlink(repository_path().join("proto"), folder.path().join("proto")).unwrap();

    let blocks = find_code_blocks("operate/internal-services.md", "sh");
    let [shortcuts, calls] = &blocks[..] else { panic!("the page has other blocks: {blocks:?}") };
    let anonymous = shortcuts.lines().filter(|line| !line.contains(" -cert "));
    let anonymous = Vec::from_iter(anonymous).join("\n");
    let answer_fields = ["summaries", "voters", "queues", "explanation"];
    assert_eq!(calls.trim().lines().count(), answer_fields.len());

    for (call, field) in calls.trim().lines().zip(answer_fields) {
        let answer = run_in_shell(&format!("{shortcuts}\n{call}"), folder.path(), &[]);
        assert!(answer.contains(field), "{call}: {answer}");

        let rejection = run_in_shell(&format!("{anonymous}\n! {call} 2>&1"), folder.path(), &[]);
        assert!(rejection.contains("Failed to dial"), "{call}: {rejection}");
    }
    cluster.stop();
}
