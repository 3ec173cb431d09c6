//! Tests the creation of the presence group. All founders create it together, and only once. A
//! founder that has lost its disk returns as a new voter, and `ctl raft set-voters` changes the
//! number of voters.

use frontdesk_tests::binary_paths;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::process::{TestProcess, expect_success, free_addresses};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use tempfile::TempDir;

/// Only voters, which need neither a database nor a broker.
struct VoterProcesses {
    folder: TempDir,
    addresses: Vec<String>,
}

impl VoterProcesses {
    /// Prepares the settings of three founders and addresses for more voters.
    fn new(address_count: usize) -> Self {
        let folder = tempfile::tempdir().expect("cannot create a temporary folder");
        let voters = Self { addresses: free_addresses(address_count), folder };
        let founders = voters.addresses.iter().take(3).enumerate().map(|(n, address)| {
            let n = n + 1;
            format!("[[cluster.voters]]\nid = {n}\nname = \"voter-{n}\"\naddress = \"{address}\"\n")
        });
        fs::write(voters.settings_path(), founders.collect::<String>())
            .expect("cannot write the file");
        voters
    }

    fn settings_path(&self) -> PathBuf {
        self.folder.path().join("cluster.toml")
    }

    fn voter_data_folder(&self, n: usize) -> PathBuf {
        self.folder.path().join(format!("voter-{n}"))
    }

    /// Starts voter number `n`, from 1.
    fn start_voter(&self, n: usize) -> TestProcess {
        let mut command = Command::new(binary_paths::frontdesk_binary_path());
        command.arg("presence").arg("--config").arg(self.settings_path());
        command.arg("--data").arg(self.voter_data_folder(n));
        command.args(["--name", &format!("voter-{n}")]);
        command.args(["--internal-listen", &self.addresses[n - 1]]);
        let voter = TestProcess::start(&mut command).allow_cluster_warnings();
        voter.expect_log_event("cluster.tls_missing")
    }

    fn run_ctl(&self, arguments: &[&str]) -> Output {
        let mut command = Command::new(binary_paths::frontdesk_binary_path());
        command.args(["ctl", "-o", "json", "--config"]).arg(self.settings_path()).args(arguments);
        command.output().expect("cannot run the program")
    }

    /// The leader's status. Waits until there is a leader.
    async fn wait_for_leader_status(&self) -> Value {
        wait_until("the group has a leader", || async {
            let output = self.run_ctl(&["raft", "status"]);
            let status: Value = serde_json::from_slice(&output.stdout).ok()?;
            (!status["leader"].is_null() && status["leader"] == status["reportedBy"])
                .then_some(status)
        })
        .await
    }

    /// Makes exactly these voters members of the group.
    fn set_voters(&self, numbers: &[usize]) -> Output {
        let addresses = numbers.iter().map(|n| self.addresses[n - 1].as_str());
        let arguments: Vec<&str> = ["--without-audit", "raft", "set-voters", "--timeout", "60"]
            .into_iter()
            .chain(addresses)
            .collect();
        self.run_ctl(&arguments)
    }
}

fn voter_ids(status: &Value) -> Vec<u64> {
    let voters = status["voters"].as_array().expect("not a JSON list");
    voters.iter().map(|v| v["id"].as_u64().expect("the id is missing")).collect()
}

fn has_presence_file(data_folder: &Path, name: &str) -> bool {
    data_folder.join("presence").join(name).exists()
}

/// A founder logs this list after it has asked the others and has decided to wait.
async fn wait_for_missing_founders(voter: &TestProcess, names: &str) {
    let field = format!("missing_founders={names}");
    let has_logged = || async { voter.recent_output().contains(&field).then_some(()) };
    wait_until(format!("the voter logs {field}"), has_logged).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn presence_group_is_founded_once_by_all_founders() {
    let voters = VoterProcesses::new(3);
    let first = voters.start_voter(1);
    wait_for_missing_founders(&first, r#"["voter-2", "voter-3"]"#).await;
    let mut second = voters.start_voter(2);
    // A majority is enough to elect a leader but not to create the group.
    wait_for_missing_founders(&second, r#"["voter-3"]"#).await;
    assert!(!voters.run_ctl(&["raft", "status"]).status.success());
    assert!(
        !has_presence_file(&voters.voter_data_folder(1), "founding")
            && !has_presence_file(&voters.voter_data_folder(2), "founding")
    );
    let _third = voters.start_voter(3);
    assert_eq!(voter_ids(&voters.wait_for_leader_status().await), [1, 2, 3]);

    // A founder that has lost its disk neither creates another group nor votes with its old id.
    second.kill();
    fs::remove_dir_all(voters.voter_data_folder(2)).expect("cannot remove the folder");
    let second = voters.start_voter(2);
    wait_until("the voter logs that its data is lost", || async {
        let log_line = r#"event="presence.voter_data_lost" voter=2"#;
        second.recent_output().contains(log_line).then_some(())
    })
    .await;
    assert!(!has_presence_file(&voters.voter_data_folder(2), "raft.sqlite"));
    // Without a desk, the change cannot be written to the audit log.
    let rejection = voters.run_ctl(&["raft", "remove", "2"]);
    assert!(
        String::from_utf8_lossy(&rejection.stderr).contains("--without-audit"),
        "{rejection:?}"
    );
    wait_until("the lost voter can be removed", || async {
        let removal = voters.run_ctl(&["--without-audit", "raft", "remove", "2"]);
        removal.status.success().then_some(())
    })
    .await;

    // It joins with a new id at the same address.
    expect_success(voters.set_voters(&[1, 2, 3]));
    let ids_after = voter_ids(&voters.wait_for_leader_status().await);
    assert!(
        ids_after.len() == 3 && ids_after[..2] == [1, 3] && ids_after[2] >= 1_000,
        "{ids_after:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn voters_can_be_added_and_removed() {
    let voters = VoterProcesses::new(5);
    let running: Vec<TestProcess> = (1..=5).map(|n| voters.start_voter(n)).collect();
    assert_eq!(
        voter_ids(&voters.wait_for_leader_status().await),
        [1, 2, 3],
        "only the founders may vote"
    );
    expect_success(voters.set_voters(&[1, 2, 3, 4, 5]));

    let status = voters.wait_for_leader_status().await;
    assert_eq!(voter_ids(&status).len(), 5);
    assert!(
        status["voters"].as_array().is_some_and(|all| all.iter().all(|v| v["canVote"] == true))
    );
    expect_success(voters.set_voters(&[1]));
    assert_eq!(voter_ids(&voters.wait_for_leader_status().await), [1]);
    assert_eq!(
        voters.set_voters(&[1, 2]).status.code(),
        Some(1),
        "an even number of voters must be refused"
    );

    // The removed voters return with their old data, and get new ids.
    expect_success(voters.set_voters(&[1, 2, 4]));
    let ids = voter_ids(&voters.wait_for_leader_status().await);
    assert!(ids.len() == 3 && ids[1] >= 1_000, "{ids:?}");
    drop(running);
}

#[test]
fn set_voters_says_what_it_waits_for() {
    let voters = VoterProcesses::new(1);
    let address = &voters.addresses[0];
    let output = voters.run_ctl(&["raft", "set-voters", "--timeout", "8", address]);
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(text.starts_with("waiting for") && text.contains(address), "{text}");
}
