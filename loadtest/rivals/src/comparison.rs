//! Runs the systems in turn, round after round, so that a machine that becomes slower affects all
//! of them equally.

use crate::ComparisonResult;
use crate::adapters::start_and_drive_system;
use crate::arguments::ComparisonArgs;
use crate::compared_systems::ComparedSystem;
use crate::load_driver::DriverResult;
use crate::server_group::ServerGroup;
use serde::Serialize;

/// Share of stolen CPU time above which a run is repeated once. If the second run is disturbed too,
/// the report marks it.
pub const MAX_STOLEN_CPU_SHARE: f64 = 0.05;

#[derive(Debug, Clone, Serialize)]
pub struct SystemRun {
    /// Counted from 1.
    pub round: u32,
    pub system: ComparedSystem,
    /// Names of the server processes, in the order of `server_cpu_seconds`.
    pub process_names: Vec<&'static str>,
    #[serde(flatten)]
    pub result: DriverResult,
}

impl SystemRun {
    /// Whether the host took more CPU time than [`MAX_STOLEN_CPU_SHARE`].
    pub fn has_too_much_stolen_cpu(&self) -> bool {
        self.result.machine_cpu_shares.stolen > MAX_STOLEN_CPU_SHARE
    }

    /// CPU time of all server processes per delivered message, in µs.
    pub fn server_cpu_us_per_message(&self) -> f64 {
        let result = &self.result;
        result.server_cpu_seconds.iter().sum::<f64>() * 1e6 / result.delivered_messages as f64
    }

    pub fn messages_per_second(&self) -> f64 {
        self.result.delivered_messages as f64 / self.result.measured_seconds
    }

    /// CPU cores used by the servers.
    pub fn server_cores_used(&self) -> f64 {
        self.result.server_cpu_seconds.iter().sum::<f64>() / self.result.measured_seconds
    }

    /// CPU cores used by the generator.
    pub fn generator_cores_used(&self) -> f64 {
        self.result.generator_cpu_seconds / self.result.measured_seconds
    }

    /// CPU cores used by other programs; `cores` is the number the machine has.
    pub fn cores_of_other_processes(&self, cores: u32) -> f64 {
        let machine = self.result.machine_cpu_shares;
        let busy_cores = f64::from(cores) * (1.0 - machine.idle - machine.stolen);
        (busy_cores - self.server_cores_used() - self.generator_cores_used()).max(0.0)
    }
}

/// Runs all rounds and reports each run as it ends.
pub async fn run_all_rounds(
    systems: &[ComparedSystem],
    arguments: &ComparisonArgs,
    mut report_run: impl FnMut(&SystemRun),
) -> ComparisonResult<Vec<SystemRun>> {
    let mut runs = Vec::new();
    for round in 1..=arguments.rounds {
        for &system in systems {
            let mut run = measure_system_once(round, system, arguments).await?;
            report_run(&run);
            if run.has_too_much_stolen_cpu() {
                let repeated_run = measure_system_once(round, system, arguments).await?;
                report_run(&repeated_run);
                run = erroneous_or_less_disturbed_run(run, repeated_run);
            }
            runs.push(run);
        }
    }
    Ok(runs)
}

async fn measure_system_once(
    round: u32,
    system: ComparedSystem,
    arguments: &ComparisonArgs,
) -> ComparisonResult<SystemRun> {
    let mut servers = ServerGroup::new()?;
    let result = start_and_drive_system(system, arguments, &mut servers).await;
    let process_names = servers.process_names();
    servers.stop_servers().await?;
    Ok(SystemRun { round, system, process_names, result: result? })
}

/// Returns the less disturbed run. A run with delivery errors is always kept, so that a repetition
/// never hides an error.
fn erroneous_or_less_disturbed_run(first: SystemRun, repeated: SystemRun) -> SystemRun {
    let stolen_share = |run: &SystemRun| run.result.machine_cpu_shares.stolen;
    let errors = |run: &SystemRun| run.result.delivery_errors.total_errors();
    match (errors(&first), errors(&repeated)) {
        (0, 0) if stolen_share(&repeated) < stolen_share(&first) => repeated,
        (0, 1..) => repeated,
        _ => first,
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::load_driver::DeliveryErrors;
    use frontdesk_loadtest::resource_usage::CpuTimeShares;

    /// Two seconds with 100,000 messages on a machine with two cores.
    pub(crate) fn sample_system_run(
        system: ComparedSystem,
        server_cpu_seconds: &[f64],
        stolen: f64,
        lost: u64,
    ) -> SystemRun {
        let result = DriverResult {
            measured_seconds: 2.0,
            delivered_messages: 100_000,
            server_cpu_seconds: server_cpu_seconds.to_vec(),
            generator_cpu_seconds: 0.5,
            machine_cpu_shares: CpuTimeShares { idle: 0.25, stolen },
            delivery_errors: DeliveryErrors { lost, ..DeliveryErrors::default() },
        };
        let process_names = vec!["part"; server_cpu_seconds.len()];
        SystemRun { round: 1, system, process_names, result }
    }

    #[test]
    fn cost_includes_all_server_processes() {
        let run = sample_system_run(ComparedSystem::SocketIoRedis, &[1.0, 0.5, 0.5], 0.0, 0);
        assert_eq!(run.server_cpu_us_per_message(), 20.0);
        assert_eq!(
            (run.messages_per_second(), run.server_cores_used(), run.generator_cores_used()),
            (50_000.0, 1.0, 0.25)
        );
        assert_eq!(run.cores_of_other_processes(2), 0.25);
    }

    #[test]
    fn repetition_replaces_disturbed_runs_but_never_hides_errors() {
        let relay_run =
            |stolen, lost| sample_system_run(ComparedSystem::Relay, &[1.0], stolen, lost);
        let kept_run = |first, again| {
            let DriverResult { machine_cpu_shares: machine, delivery_errors, .. } =
                erroneous_or_less_disturbed_run(first, again).result;
            (machine.stolen, delivery_errors.lost)
        };
        assert_eq!(kept_run(relay_run(0.2, 0), relay_run(0.1, 0)), (0.1, 0));
        assert_eq!(kept_run(relay_run(0.1, 0), relay_run(0.2, 0)), (0.1, 0));
        assert_eq!(kept_run(relay_run(0.2, 0), relay_run(0.3, 7)), (0.3, 7));
        assert_eq!(kept_run(relay_run(0.2, 7), relay_run(0.0, 0)), (0.2, 7));
    }
}
