//! Runs the program `frontdesk-loadtest` against a server, and reads its results.
//!
//! A slow run is a result. A run that breaks a guarantee, or cannot check them all, is an error.

use super::scenario::LoadSize;
use crate::BenchResult;
use crate::results::Figure;
use crate::server::BenchServer;
use crate::site::now_seconds;
use chrono::DateTime;
use frontdesk_loadtest::results::{
    LimitOutcome, LimitStep, MeasuredPeriod, ResultMetric, RunResult, RunVerdict, median,
};
use serde::Deserialize;
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::process::Command;
use tokio::time::{sleep, timeout};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(5);
const GENERATOR_TIMEOUT: Duration = Duration::from_secs(6 * 3_600);

/// The path of the program.
#[derive(Debug, Clone)]
pub(super) struct Generator(pub(super) PathBuf);

/// The generator and the size that all cases of a measurement share.
pub(super) struct ChatBench {
    pub(super) generator: Generator,
    pub(super) size: LoadSize,
}

#[derive(Debug, Clone, Copy, clap::Args)]
pub(super) struct SearchArgs {
    /// In a search for the limit, the time for which a load must hold
    #[arg(long, value_name = "N", default_value_t = 60)]
    hold_seconds: u32,
    /// A search ends when a load broke that is at most this much above one that held
    #[arg(long, value_name = "PERCENT", default_value_t = 5.0)]
    precision: f64,
    /// A search reports a rough limit even if the load generator was too slow
    #[arg(long)]
    pub(super) allow_slow_generator: bool,
}

/// The part of the JSON of `find-limit` that is used here.
#[derive(Deserialize)]
struct FinishedSearch {
    outcome: LimitOutcome,
    steps: Vec<LimitStep>,
}

/// A run, and what was read from the server meanwhile.
pub(super) struct SampledRun<T> {
    pub(super) result: RunResult,
    /// With their times in seconds since the start of the run.
    samples: Vec<(f64, T)>,
}

impl Generator {
    pub(super) fn of_build(build: &Path) -> Self {
        Self(build.join("frontdesk-loadtest"))
    }

    pub(super) async fn run(
        &self,
        server: &BenchServer,
        scenario: &Value,
        options: &[String],
    ) -> BenchResult<RunResult> {
        let options = [options, &[format!("--server-pid={}", server.pid())]].concat();
        let result = RunResult::from_json(&self.call(server, "run", scenario, &options).await?)?;

        for reason in &result.reasons {
            println!("  {}: {}", reason.verdict, reason.text);
        }
        check_audit(&result)?;
        Ok(result)
    }

    pub(super) async fn run_and_sample<T>(
        &self,
        server: &BenchServer,
        scenario: &Value,
        options: &[String],
        take_sample: impl AsyncFn() -> T,
    ) -> BenchResult<SampledRun<T>> {
        let mut samples = Vec::new();
        let sampling = async {
            loop {
                samples.push((now_seconds() as f64, take_sample().await));
                sleep(SAMPLE_INTERVAL).await;
            }
        };
        let result = tokio::select! {
            result = self.run(server, scenario, options) => result?,
            never = sampling => never,
        };

        let started_at = DateTime::parse_from_rfc3339(&result.started_at)?.timestamp() as f64;
        for (at, _) in &mut samples {
            *at -= started_at;
        }
        Ok(SampledRun { result, samples })
    }

    /// Returns the step with the highest load that holds.
    pub(super) async fn find_limit(
        &self,
        server: &BenchServer,
        scenario: &Value,
        search: SearchArgs,
        options: &[String],
    ) -> BenchResult<LimitStep> {
        let mut options = options.to_vec();
        options.push(format!("--hold-seconds={}", search.hold_seconds));
        options.push(format!("--rest-seconds={}", search.hold_seconds / 4));
        options.push(format!("--precision={}", search.precision));
        if search.allow_slow_generator {
            options.push("--allow-slow-generator".to_owned());
        }
        println!("  `tail -f {}/generator.log` shows the search", server.folder.display());
        let json = self.call(server, "find-limit", scenario, &options).await?;
        let FinishedSearch { outcome, steps } = serde_json::from_str(&json)?;

        for step in &steps {
            println!("  {}: {} {}", step.load, step.verdict, step.describe_first_problem());
            check_audit(&step.result)?;
        }
        let LimitOutcome::Found { limit, .. } = outcome else {
            return Err(format!("the search found no limit: {outcome:?}").into());
        };
        let step = steps.into_iter().rfind(|step| step.load == limit);
        Ok(step.ok_or("the search has no step at its limit")?)
    }

    /// Returns the JSON that the program writes.
    async fn call(
        &self,
        server: &BenchServer,
        subcommand: &str,
        scenario: &Value,
        options: &[String],
    ) -> BenchResult<String> {
        let [scenario_file, result_file, log_file] =
            ["scenario.toml", "result.json", "generator.log"].map(|name| server.folder.join(name));
        fs::write(&scenario_file, toml::to_string(scenario)?)?;
        fs::write(&result_file, "")?;
        let log = File::create(&log_file)?;

        let mut command = Command::new(&self.0);
        command.arg(subcommand).arg(scenario_file).args(options).arg("--json").arg(&result_file);
        command.arg("--accounts").arg(server.folder.join("accounts.json"));
        command.args(server.targets().iter().map(|target| format!("--target={target}")));
        let (binary, folder) = (server.binary.display(), server.folder.display());
        command.env("LOADTEST_SIGNAL", format!("{binary} cluster signal --data {folder}/data"));
        command.stdout(log.try_clone()?).stderr(log).kill_on_drop(true);
        let status = timeout(GENERATOR_TIMEOUT, command.status()).await?;
        let status = status.map_err(|error| format!("cannot run {}: {error}", self.0.display()))?;

        // Every verdict comes with a result, whatever its exit status.
        let json = fs::read_to_string(result_file)?;
        if json.is_empty() {
            let output = fs::read_to_string(log_file)?;
            return Err(format!("the load generator ended with {status}:\n{output}").into());
        }
        Ok(json)
    }
}

fn check_audit(result: &RunResult) -> BenchResult {
    let name = &result.scenario.name;
    if result.verdict == RunVerdict::Violated {
        return Err(format!("{name} found violations: {:?}", result.audit).into());
    }
    if result.is_audit_incomplete() {
        return Err(format!("{name} could not look for all violations").into());
    }
    Ok(())
}

impl<T> SampledRun<T> {
    pub(super) fn samples_in(&self, phase: &RunResult) -> impl Iterator<Item = &T> {
        let MeasuredPeriod { from_s, to_s } = phase.measured_period;
        let within = self.samples.iter().filter(move |(at, _)| (from_s..to_s).contains(at));
        within.map(|(_, sample)| sample)
    }

    pub(super) fn median_in(&self, phase: &RunResult, value_of: impl Fn(&T) -> f64) -> f64 {
        let samples = Vec::from_iter(self.samples_in(phase).map(value_of));
        if samples.is_empty() { f64::NAN } else { median(&samples) }
    }
}

/// The result as if only this phase had been measured, so that the harness's metrics and thresholds
/// apply to it alone. Otherwise a good phase could hide a bad one. `server` stays that of the run.
pub(super) fn narrow_to_phase(result: &RunResult, name: &str) -> BenchResult<RunResult> {
    let phase = result.phases.iter().find(|phase| phase.name == name);
    let phase = phase.ok_or_else(|| format!("the run has no phase {name}"))?;
    Ok(RunResult {
        measured_period: MeasuredPeriod { from_s: phase.from_s, to_s: phase.to_s },
        counters: phase.counters.clone(),
        latencies: phase.latencies.clone(),
        ..result.clone()
    })
}

/// A metric by its name in thresholds, in its base unit. It is NaN if it was not measured.
pub(super) fn read_metric(result: &RunResult, name: &str) -> f64 {
    let metric: ResultMetric = name.parse().expect("the harness has no metric of this name");
    metric.finite_value(result).unwrap_or(f64::NAN)
}

pub(super) fn time_figure(name: impl Into<String>, result: &RunResult, metric: &str) -> Figure {
    Figure::number(name, read_metric(result, metric) / 1e3, "ms")
}

/// The mean of a column of the time series in the measured period.
pub(super) fn mean_of_column(result: &RunResult, name: &str) -> f64 {
    let MeasuredPeriod { from_s, to_s } = result.measured_period;
    let column = result.series.columns.get(name).into_iter().flatten();
    let mut values = Vec::new();
    for (at, value) in result.series.at_s.iter().zip(column) {
        if from_s < *at && *at <= to_s {
            values.extend(*value);
        }
    }
    values.iter().sum::<f64>() / values.len() as f64
}

/// In KiB, without code, PostgreSQL, Redis and the kernel's sockets.
pub(super) fn read_own_memory(server: &BenchServer) -> f64 {
    server.read_memory_kib("RssAnon").map_or(f64::NAN, |kib| kib as f64)
}

/// Counts over the whole run, with its warm-up.
pub(super) fn count_troubles(server: &BenchServer, result: &RunResult) -> Vec<Figure> {
    let total = |counter: &str| {
        result.phases.iter().filter_map(|phase| phase.counters.get(counter)).sum::<u64>() as f64
    };
    // One process has no such folder.
    let logs = fs::read_dir(server.folder.join("data/logs")).into_iter().flatten().flatten();
    let logs = logs.filter_map(|entry| fs::read_to_string(entry.path()).ok());
    let deaths: usize = logs.map(|log| log.matches("cluster.node_declared_dead").count()).sum();
    let violations: u64 = result.audit.violations.values().sum();

    vec![
        Figure::number("rejected attempts of visitors", total("turned_away"), ""),
        Figure::number("failed sign-ins of visitors", total("failed_sign_ins"), ""),
        Figure::number("requests rejected for good", total("rejected"), ""),
        Figure::number("processes declared dead", deaths as f64, ""),
        Figure::number("audited conversations", result.audit.conversations_read as f64, ""),
        Figure::number("violations in the audit", violations as f64, ""),
    ]
}

/// Runs a scenario with the generator of the server's build. Returns the p99 of a message's
/// acknowledgement in milliseconds.
pub async fn time_live_chats(server: &BenchServer, name: &str, size: LoadSize) -> BenchResult<f64> {
    let generator = Generator::of_build(&server.plan.build);
    let result = generator.run(server, &size.read_scenario(name)?, &[]).await?;
    Ok(read_metric(&result, "ack.p99") / 1e3)
}
