//! Writes the comparison as a table with notes, and as JSON.

use crate::arguments::{CentrifugoCommandMode, RedisAdapter};
use crate::binary_versions::BinaryVersion;
use crate::compared_systems::ComparedSystem;
use crate::comparison::{MAX_STOLEN_CPU_SHARE, SystemRun};
use crate::load_driver::ComparisonLoad;
use crate::median_and_range::MedianAndRange;
use frontdesk_loadtest::results::MachineInfo;
use serde::Serialize;
use std::fmt::Write as _;

/// Cores used by other programs above which the report adds a note.
const MAX_UNREPORTED_OTHER_CORES: f64 = 0.15;

#[derive(Debug, Serialize)]
pub struct ComparisonReport {
    /// Name and version of the JSON format.
    pub schema: &'static str,
    /// Start of the comparison, in seconds since 1970.
    pub started_at_unix: u64,
    pub machine: MachineInfo,
    /// Median time of a 4 KiB write with fdatasync in the folder of Frontdesk's journal, in µs.
    pub synced_write_us: f64,
    pub versions: Vec<BinaryVersion>,
    pub load: ComparisonLoad,
    /// The Redis adapter that connected the Socket.IO nodes.
    pub redis_adapter: RedisAdapter,
    /// How two Centrifugo nodes ran the commands of a connection.
    pub centrifugo_commands: CentrifugoCommandMode,
    /// One for each system.
    pub system_results: Vec<SystemResult>,
    /// All runs that `system_results` are calculated from.
    pub runs: Vec<SystemRun>,
}

pub const REPORT_SCHEMA: &str = "frontdesk-rivals/1";

/// All runs of one system together.
#[derive(Debug, Clone, Serialize)]
pub struct SystemResult {
    pub system: ComparedSystem,
    /// Whether messages are on disk before they are acknowledged.
    pub durable_before_ack: bool,
    /// CPU time of the servers per delivered message, in µs.
    pub server_cpu_us_per_message: MedianAndRange,
    pub messages_per_second: MedianAndRange,
    /// CPU cores used by the servers.
    pub server_cores_used: MedianAndRange,
    pub generator_cores_used: MedianAndRange,
    /// CPU cores used by other programs.
    pub other_cores: MedianAndRange,
    pub run_count: usize,
    /// Runs with too much stolen CPU time.
    pub disturbed_runs: usize,
    /// Messages lost, reordered, damaged or not acknowledged in all runs.
    pub delivery_errors: u64,
}

pub fn summarize_systems(
    systems: &[ComparedSystem],
    runs: &[SystemRun],
    cores: u32,
) -> Vec<SystemResult> {
    systems.iter().filter_map(|system| summarize_system(*system, runs, cores)).collect()
}

fn summarize_system(
    system: ComparedSystem,
    runs: &[SystemRun],
    cores: u32,
) -> Option<SystemResult> {
    let system_runs: Vec<&SystemRun> = runs.iter().filter(|run| run.system == system).collect();
    let median_and_range = |value: &dyn Fn(&SystemRun) -> f64| {
        MedianAndRange::from_values(system_runs.iter().map(|run| value(run)))
    };
    Some(SystemResult {
        system,
        durable_before_ack: system.is_durable(),
        server_cpu_us_per_message: median_and_range(&SystemRun::server_cpu_us_per_message)?,
        messages_per_second: median_and_range(&SystemRun::messages_per_second)?,
        server_cores_used: median_and_range(&SystemRun::server_cores_used)?,
        generator_cores_used: median_and_range(&SystemRun::generator_cores_used)?,
        other_cores: median_and_range(&|run| run.cores_of_other_processes(cores))?,
        run_count: system_runs.len(),
        disturbed_runs: system_runs.iter().filter(|run| run.has_too_much_stolen_cpu()).count(),
        delivery_errors: system_runs
            .iter()
            .map(|run| run.result.delivery_errors.total_errors())
            .sum(),
    })
}

impl ComparisonReport {
    /// Whether no run lost, reordered or damaged a message or left one unacknowledged.
    pub fn has_no_delivery_errors(&self) -> bool {
        self.system_results.iter().all(|row| row.delivery_errors == 0)
    }

    /// The table with the notes needed to read it.
    pub fn to_markdown(&self) -> String {
        let mut text = String::from(
            "| system | stored on disk before the acknowledgement | server CPU µs/message | \
             messages/s | server cores | generator cores | delivery errors |\n\
             |---|---|---|---|---|---|---|\n",
        );
        for result in &self.system_results {
            let durable = if result.durable_before_ack { "yes" } else { "no" };
            let disturbed_mark = if result.disturbed_runs > 0 { " \\*" } else { "" };
            // Writing to a string cannot fail.
            let _ = writeln!(
                text,
                "| {}{disturbed_mark} | {durable} | {:.1} | {:.0} | {:.2} | {:.2} | {} |",
                result.system.display_name(),
                result.server_cpu_us_per_message,
                result.messages_per_second,
                result.server_cores_used.median,
                result.generator_cores_used.median,
                result.delivery_errors,
            );
        }

        text.push('\n');
        for note in self.report_notes() {
            let _ = writeln!(text, "- {note}");
        }
        text
    }

    fn report_notes(&self) -> Vec<String> {
        let MachineInfo { cpu, cores, kernel, .. } = &self.machine;
        let ComparisonLoad {
            pairs,
            agents,
            unacknowledged_window,
            message_bytes,
            warm_up,
            measured_time,
            ..
        } = self.load;

        let run_count = self.system_results.iter().map(|row| row.run_count).max().unwrap_or(0);
        let versions: Vec<String> =
            self.versions.iter().map(|v| format!("{} {}", v.program, v.version)).collect();
        let mut notes = vec![
            format!(
                "Median (lowest–highest) of {run_count} runs of {} s, each on new servers and \
                 after {} s of warm-up.",
                measured_time.as_secs(),
                warm_up.as_secs()
            ),
            format!(
                "{pairs} conversations, each between a visitor and an agent. The visitors have \
                 {pairs} connections and the agents {agents}. Messages have {message_bytes} bytes. \
                 Each side of a conversation keeps {unacknowledged_window} messages \
                 unacknowledged. Every message must be acknowledged, and must arrive once and in \
                 order."
            ),
            "CPU time includes all processes of a system, also Redis and PostgreSQL. The servers \
             are at full load and share the machine with the load generator."
                .into(),
            format!(
                "Machine: {cores} cores, {cpu}, Linux {kernel}. A synced write of 4 KiB takes \
                 {:.0} µs.",
                self.synced_write_us
            ),
            format!("Versions: {}.", versions.join(", ")),
            format!(
                "loadtest/rivals/README.md has the settings and promises of each system. Redis \
                 adapter: {:?}. Commands of two Centrifugo nodes: {:?}.",
                self.redis_adapter, self.centrifugo_commands
            ),
        ];
        notes.extend(self.disturbance_notes());
        notes
    }

    fn disturbance_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.system_results.iter().any(|row| row.disturbed_runs > 0) {
            notes.push(format!(
                "\\* The host gave more than {:.0} % of the CPU time to other machines, even when \
                 the run was repeated.",
                MAX_STOLEN_CPU_SHARE * 100.0
            ));
        }

        let other_cores =
            self.system_results.iter().map(|row| row.other_cores.median).fold(0.0, f64::max);
        if other_cores > MAX_UNREPORTED_OTHER_CORES {
            notes.push(format!(
                "Other programs used up to {other_cores:.2} cores during the runs. Without them, \
                 messages/s would be higher."
            ));
        }
        notes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::ComparisonArgs;
    use crate::comparison::tests::sample_system_run;
    use clap::Parser as _;

    fn sample_report(runs: Vec<SystemRun>) -> ComparisonReport {
        let systems = [ComparedSystem::Relay, ComparedSystem::Frontdesk, ComparedSystem::SocketIo];
        ComparisonReport {
            schema: REPORT_SCHEMA,
            started_at_unix: 1,
            machine: frontdesk_loadtest::resource_usage::read_machine_info(true),
            synced_write_us: 90.4,
            versions: vec![BinaryVersion { program: "Frontdesk".into(), version: "0.1.0".into() }],
            load: ComparisonArgs::parse_from(["rivals"]).build_comparison_load(),
            redis_adapter: RedisAdapter::Sharded,
            centrifugo_commands: CentrifugoCommandMode::Sequential,
            system_results: summarize_systems(&systems, &runs, 2),
            runs,
        }
    }

    #[test]
    fn table_row_summarizes_all_runs_of_a_system() {
        let runs = vec![
            sample_system_run(ComparedSystem::Relay, &[1.0], 0.0, 0),
            sample_system_run(ComparedSystem::Frontdesk, &[2.0], 0.0, 0),
            sample_system_run(ComparedSystem::Relay, &[3.0], 0.0, 0),
            sample_system_run(ComparedSystem::Relay, &[1.5], 0.0, 0),
        ];
        let report = sample_report(runs);
        assert!(report.has_no_delivery_errors());

        let text = report.to_markdown();
        let relay = "| bare relay, which only forwards messages | no | 15.0 (10.0–30.0) | \
                     50,000 (50,000–50,000) | 0.75 | 0.25 | 0 |";
        assert!(text.contains(relay), "{text}");
        assert!(text.contains("| Frontdesk, one process | yes | 20.0"), "{text}");
        assert!(!text.contains("Socket.IO"), "it did not run: {text}");
        assert!(text.contains("Median (lowest–highest) of 3 runs of 15 s"), "{text}");
        assert!(!text.contains("\\*"), "{text}");
    }

    #[test]
    fn delivery_errors_and_stolen_time_are_shown() {
        let disturbed = sample_system_run(ComparedSystem::Relay, &[1.0], 0.2, 0);
        let report = sample_report(vec![
            disturbed,
            sample_system_run(ComparedSystem::SocketIo, &[1.0], 0.0, 3),
        ]);
        assert!(!report.has_no_delivery_errors());
        let text = report.to_markdown();
        assert!(text.contains("| bare relay, which only forwards messages \\* |"), "{text}");
        assert!(text.contains("gave more than 5 % of the CPU time"), "{text}");
        assert!(text.contains("0.25 | 3 |"), "{text}");
    }
}
