//! Starts a second cluster on an existing database: voters with empty disks, one process of each
//! other role and its own Redis. It uses the settings of a running cluster.

use crate::binary_paths;
use crate::cluster::{ClusterReadyMessage, is_process_ready};
use crate::deadline::wait_until;
use crate::process::{TestProcess, free_addresses};
use crate::server::{settings_as_env_variables, with_lifted_limits};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use tempfile::TempDir;

const VOTER_COUNT: usize = 3;
const OTHER_ROLES: [&str; 5] = ["desk", "sessions", "queueing", "routing", "gateway"];

/// Stopped when dropped.
pub struct SecondCluster {
    folder: TempDir,
    gateway_url: String,
    /// Each process with its name.
    processes: Vec<(String, TestProcess)>,
    health_addresses: Vec<(String, String)>,
}

impl SecondCluster {
    /// Starts the cluster with the keys and certificates of `other_cluster` and with further settings
    /// for every process, and waits until all are ready.
    pub async fn start_with_settings(
        other_cluster: &ClusterReadyMessage,
        database: &str,
        further_settings: &[(String, String)],
    ) -> Self {
        let cluster = Self::start_without_waiting(other_cluster, database, further_settings);
        cluster.wait_until_ready().await;
        cluster
    }

    /// For a database that belongs to another cluster.
    pub fn start_without_waiting(
        other_cluster: &ClusterReadyMessage,
        database: &str,
        further_settings: &[(String, String)],
    ) -> Self {
        let folder = tempfile::tempdir().expect("cannot create a temporary folder");
        let addresses = free_addresses(2 * (VOTER_COUNT + OTHER_ROLES.len()) + 2);
        let [redis_address, public_address, addresses @ ..] = &addresses[..] else {
            unreachable!()
        };

        let redis_port = redis_address.rsplit_once(':').expect("the address has no port").1;
        let settings = adapt_settings(
            &other_cluster.settings,
            database,
            redis_port,
            &addresses[..VOTER_COUNT],
        );

        let settings_path = folder.path().join("cluster.toml");
        fs::write(&settings_path, settings).expect("cannot write the file");
        let mut redis_command = Command::new("redis-server");
        redis_command.args(["--port", redis_port, "--bind", "127.0.0.1"]);
        redis_command.args(["--requirepass", &read_setting(&other_cluster.settings, "password")]);
        redis_command.args(["--appendonly", "no", "--save", "", "--dir"]).arg(folder.path());

        let gateway_url = format!("http://{public_address}");
        let redis_process = ("redis".to_owned(), TestProcess::start(&mut redis_command));
        let mut cluster = Self {
            folder,
            gateway_url,
            processes: vec![redis_process],
            health_addresses: Vec::new(),
        };
        let voters = (1..=VOTER_COUNT).map(|n| ("presence", format!("presence-{n}")));
        let other_processes = OTHER_ROLES.iter().map(|role| (*role, format!("{role}-1")));
        let mut health_addresses = Vec::new();
        for ((role, name), internal_address) in voters.chain(other_processes).zip(addresses.iter())
        {
            let health_address =
                &addresses[VOTER_COUNT + OTHER_ROLES.len() + health_addresses.len()];
            health_addresses.push((name.clone(), health_address.clone()));
            let mut command = Command::new(binary_paths::frontdesk_binary_path());
            command.envs(settings_as_env_variables(&with_lifted_limits(further_settings)));
            command.arg(role).arg("--config").arg(&settings_path).args(["--name", &name]);
            command.arg("--data").arg(cluster.folder.path().join(&name));
            command.args(["--internal-listen", internal_address]);
            command.args(["--health-listen", health_address]);
            if role == "gateway" {
                command.args(["--listen", public_address]);
            }

            // A test may first write the epochs of another presence group to the database.
            let process = TestProcess::start(&mut command).allow_cluster_warnings();
            let process = process.expect_log_event("cluster.foreign_database");
            cluster.processes.push((name, process));
        }

        cluster.health_addresses = health_addresses;
        cluster
    }

    pub async fn wait_until_ready(&self) {
        for (name, address) in &self.health_addresses {
            wait_until(format!("{name} is ready"), || async {
                is_process_ready(address).await.then_some(())
            })
            .await;
        }
    }

    /// Base address of its gateway.
    pub fn gateway_url(&self) -> &str {
        &self.gateway_url
    }

    /// The folder with the disks of the voters.
    pub fn data_folder(&self) -> &Path {
        self.folder.path()
    }

    /// The data folder of each voter.
    pub fn voter_data_folders(&self) -> Vec<PathBuf> {
        (1..=VOTER_COUNT).map(|n| self.folder.path().join(format!("presence-{n}"))).collect()
    }

    /// The last output of a process.
    pub fn process_output(&self, name: &str) -> String {
        let found = self.processes.iter().find(|(process_name, _)| process_name == name);
        found.unwrap_or_else(|| panic!("the cluster has no process {name}")).1.recent_output()
    }

    /// Waits until every process with a database has logged that this belongs to another cluster.
    pub async fn wait_until_rejected(&self) {
        for name in ["desk-1", "sessions-1", "gateway-1"] {
            let has_logged = || async {
                let output = self.process_output(name);
                output.contains("frontdesk ctl take-over-database").then_some(())
            };
            wait_until(format!("{name} names the command for a takeover"), has_logged).await;
        }
    }

    /// Runs `frontdesk` with the settings of this cluster.
    pub fn run_frontdesk(&self, arguments: &[&str]) -> Output {
        let mut command = Command::new(binary_paths::frontdesk_binary_path());
        command.args(arguments).arg("--config").arg(self.folder.path().join("cluster.toml"));
        command.output().expect("cannot run the program")
    }
}

impl Drop for SecondCluster {
    fn drop(&mut self) {
        // Stops gateways first and the broker last. No client is connected any more.
        while self.processes.pop().is_some() {}
    }
}

/// The first setting with this name in a settings file.
pub fn read_setting(settings: &Path, name: &str) -> String {
    let text = fs::read_to_string(settings).expect("cannot read the settings file");
    let prefix = format!("{name} = ");
    let value = text.lines().find_map(|line| line.strip_prefix(prefix.as_str()));
    value.expect("the setting is missing").trim_matches('"').to_owned()
}

/// The settings of the other cluster, but with new addresses and folders.
fn adapt_settings(settings: &Path, database: &str, redis_port: &str, voters: &[String]) -> String {
    let text = fs::read_to_string(settings).expect("cannot read the settings file");
    let (common_settings, _) =
        text.split_once("[[cluster.voters]]").expect("the settings file lists no voters");
    let mut new_settings: String = common_settings
        .lines()
        .map(|line| match line.split_once(" = ") {
            Some(("url", _)) => format!("url = \"{database}\"\n"),
            Some(("port", _)) => format!("port = {redis_port}\n"),
            _ => format!("{line}\n"),
        })
        .collect();

    for (n, address) in (1..).zip(voters) {
        new_settings += &format!(
            "[[cluster.voters]]\nid = {n}\nname = \"presence-{n}\"\naddress = \"{address}\"\n"
        );
    }
    new_settings
}
