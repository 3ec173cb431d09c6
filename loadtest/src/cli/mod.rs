//! The command line: its arguments and its output.

mod run_command;

use clap::{Args, Parser, Subcommand};
use frontdesk_client::{GatewayAddress, TlsServerName};
use frontdesk_loadtest::coordinator;
use frontdesk_loadtest::load_plan::LoadPlan;
use frontdesk_loadtest::results::{
    self, AllowedMachines, Baseline, BaselineComparison, LoadModel, RunResult, RunVerdict,
    compare_with_baseline,
};
use frontdesk_loadtest::run_requirements::RunRequirements;
use frontdesk_loadtest::scenario::Scenario;
use frontdesk_loadtest::worker::build_worker_runtime;
use std::error::Error;
use std::fs;
use std::io::{ErrorKind, Write as _};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

type CliError = Box<dyn Error>;

#[derive(Debug, Parser)]
#[command(
    name = "frontdesk-loadtest",
    version,
    about = "Load-tests a Frontdesk server, checks every message, and gives a verdict",
    after_help = "Exit status: 0 passed; 1 the run did not take place; 2 failed; 3 worse than the \
                  baseline; 4 the server broke a promise, such as losing a message; 5 the \
                  measurements are not valid."
)]
pub(crate) struct LoadtestCli {
    #[command(subcommand)]
    command: LoadtestCommand,
}

#[derive(Debug, Subcommand)]
enum LoadtestCommand {
    /// Run a scenario
    Run(Box<RunArgs>),
    /// Validate a scenario and print what it needs, without running it
    Check {
        /// The scenario (TOML)
        scenario: PathBuf,
        /// Number of gateways that share the load
        #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
        gateways: u32,
    },
    /// Print a saved result again, and write it as RESULT.html or to the given files
    Report {
        /// The result (JSON)
        result: PathBuf,
        #[command(flatten)]
        output_files: OutputFiles,
    },
    /// Create a baseline from at least three results
    Baseline {
        /// Results of the same scenario on the same machine (JSON)
        #[arg(required = true)]
        results: Vec<PathBuf>,
        /// File for the baseline
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Compare a result with a baseline
    Compare {
        /// The baseline (JSON)
        baseline: PathBuf,
        /// The result (JSON)
        result: PathBuf,
        /// Allow a baseline from another machine
        #[arg(long)]
        any_machine: bool,
    },
    /// Print the JSON Schema of results
    Schema,
    /// Generate load for a run on another machine; `run` starts local workers by itself
    Worker {
        /// URL of the run: http://ADDRESS:PORT, with the address given to `run --listen`
        #[arg(long, value_name = "URL")]
        coordinator: String,
    },
}

#[derive(Debug, Args)]
struct RunArgs {
    /// The scenario (TOML)
    scenario: PathBuf,
    /// Address of a gateway; may be given several times
    #[arg(long = "target", value_name = "URL", default_value = "http://127.0.0.1:8080")]
    targets: Vec<GatewayAddress>,
    /// Name in the gateways' certificates, if it differs from the host of --target. It is also sent
    /// as the host name
    #[arg(long, value_name = "NAME")]
    tls_name: Option<TlsServerName>,
    /// Use each IP address of a target as a separate gateway
    #[arg(long)]
    each_address: bool,
    /// Accounts for signing in: the output of `frontdesk dev --output json`. One file for all
    /// targets, or one for each target if they are separate servers
    #[arg(long, value_name = "FILE", required = true)]
    accounts: Vec<PathBuf>,
    /// Server process on this machine whose CPU time and memory are measured; may be given several
    /// times
    #[arg(long = "server-pid", value_name = "PID", conflicts_with = "server_metrics")]
    server_pids: Vec<u32>,
    /// The server's metrics page (http://HOST:PORT/metrics, at its health address); may be given several times
    #[arg(long = "server-metrics", value_name = "URL")]
    server_metrics: Vec<String>,
    /// Number of worker processes; by default as many as the scenario needs
    #[arg(long, value_name = "N")]
    workers: Option<u32>,
    /// Address on which workers connect, instead of starting them
    #[arg(long, value_name = "ADDRESS", requires = "workers")]
    listen: Option<SocketAddr>,
    /// Seed to use instead of the scenario's
    #[arg(long)]
    seed: Option<u64>,
    /// Number of agents to use instead of the scenario's. Supervisors, visitors and emails change
    /// in proportion
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=10_000))]
    agents: Option<u32>,
    /// Local address from which agents and supervisors work after their sign-in. The server's rate
    /// limits can then stay on for them
    #[arg(long, value_name = "IP")]
    staff_source_ip: Option<IpAddr>,
    /// Allow targets that are not on this machine
    #[arg(long)]
    allow_remote: bool,
    /// Show the progress as lines, even on a terminal
    #[arg(long)]
    plain: bool,
    /// Compare the result with this baseline; the exit status is 3 if it is worse
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,
    /// Allow a baseline from another machine
    #[arg(long, requires = "baseline")]
    any_machine: bool,
    #[command(flatten)]
    output_files: OutputFiles,
}

#[derive(Debug, Args)]
struct OutputFiles {
    /// Write the result as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Write an HTML report, which any browser can open
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// Write the values of each second as CSV
    #[arg(long, value_name = "FILE")]
    csv: Option<PathBuf>,
    /// Write each check as a test case in JUnit XML
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
}

impl LoadtestCli {
    /// Runs the chosen command.
    pub(crate) fn execute_command(self) -> Result<ExitCode, CliError> {
        match self.command {
            LoadtestCommand::Run(args) => return run_command::run_scenario(*args),
            LoadtestCommand::Check { scenario, gateways } => check_scenario(&scenario, gateways)?,
            LoadtestCommand::Report { result, output_files } => {
                report_saved_result(&result, &output_files)?
            }
            LoadtestCommand::Baseline { results, out } => create_baseline(&results, &out)?,
            LoadtestCommand::Compare { baseline, result, any_machine } => {
                if print_comparison(&baseline, &read_result(&result)?, any_machine)?
                    .has_regression()
                {
                    return Ok(ExitCode::from(RunVerdict::Regressed.exit_status()));
                }
            }
            LoadtestCommand::Schema => {
                print_to_stdout(&format!("{:#}\n", schemars::schema_for!(RunResult).as_value()))?;
            }
            LoadtestCommand::Worker { coordinator } => {
                build_worker_runtime()?.block_on(coordinator::run_worker_process(coordinator))?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn check_scenario(path: &Path, gateways: u32) -> Result<(), CliError> {
    let scenario = Scenario::read_scenario_file(path)?;
    let plan = LoadPlan::from_scenario(&scenario);
    let model = match scenario.open_or_closed_model() {
        LoadModel::Open => "open model",
        LoadModel::Closed => "closed model: the next message waits for the server's answer",
    };
    let requirements = RunRequirements::estimate_requirements(&scenario, &plan, gateways as usize);
    let name = &scenario.name;
    let digest = scenario.compute_load_digest();
    let seed = scenario.seed;
    print_to_stdout(&format!(
        "scenario       {name} ({model})\ndigest         {digest}, seed {seed}\n{requirements}\n"
    ))
}

fn report_saved_result(path: &Path, output_files: &OutputFiles) -> Result<(), CliError> {
    let result = read_result(path)?;
    let output_paths =
        [&output_files.json, &output_files.html, &output_files.csv, &output_files.junit];
    print_to_stdout(&results::text_summary(&result))?;
    if output_paths.iter().all(|path| path.is_none()) {
        let path = path.with_extension("html");
        write_text_file(&path, &results::html_report(&result, None))?;
        print_to_stdout(&format!("\n{}\n", path.display()))?;
    }
    output_files.write_output_files(&result, None)
}

fn create_baseline(paths: &[PathBuf], out: &Path) -> Result<(), CliError> {
    let results = paths.iter().map(|path| read_result(path)).collect::<Result<Vec<_>, _>>()?;
    write_text_file(out, &Baseline::from_runs(&results)?.to_json())?;
    print_to_stdout(&format!("created {} from {} runs\n", out.display(), results.len()))
}

fn read_result(path: &Path) -> Result<RunResult, CliError> {
    Ok(RunResult::from_json(&read_text_file(path)?)?)
}

fn print_comparison(
    baseline_path: &Path,
    result: &RunResult,
    any_machine: bool,
) -> Result<BaselineComparison, CliError> {
    let machines = if any_machine { AllowedMachines::Any } else { AllowedMachines::Same };
    let baseline = Baseline::from_json(&read_text_file(baseline_path)?)?;
    let comparison = compare_with_baseline(&baseline, result, machines)?;
    print_to_stdout(&format!("{comparison}\n"))?;
    Ok(comparison)
}

impl OutputFiles {
    fn write_output_files(
        &self,
        result: &RunResult,
        comparison: Option<&BaselineComparison>,
    ) -> Result<(), CliError> {
        if let Some(path) = &self.json {
            write_text_file(path, &result.to_json())?;
        }
        if let Some(path) = &self.html {
            write_text_file(path, &results::html_report(result, comparison))?;
        }
        if let Some(path) = &self.csv {
            write_text_file(path, &results::time_series_to_csv(result))?;
        }
        if let Some(path) = &self.junit {
            write_text_file(path, &results::junit_report(result, comparison))?;
        }
        Ok(())
    }
}

/// Prints to standard output. A reader that closes the pipe early is not an error.
fn print_to_stdout(text: &str) -> Result<(), CliError> {
    match std::io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        printed => Ok(printed?),
    }
}

fn read_text_file(path: &Path) -> Result<String, CliError> {
    fs::read_to_string(path).map_err(|e| format!("cannot read {}: {e}", path.display()).into())
}

fn write_text_file(path: &Path, text: &str) -> Result<(), CliError> {
    fs::write(path, text).map_err(|e| format!("cannot write {}: {e}", path.display()).into())
}
