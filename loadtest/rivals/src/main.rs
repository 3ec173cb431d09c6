//! `frontdesk-rivals`: compares the CPU time of a message in Frontdesk and in other systems.

use clap::{Parser, ValueEnum as _};
use frontdesk_loadtest::resource_usage;
use frontdesk_rivals::adapters::CentrifugoCommandMode;
use frontdesk_rivals::compared_systems::{
    self, ComparedSystem, ComparedSystemError, ProgramLocations, RedisAdapter,
};
use frontdesk_rivals::comparison::{self, SystemRun};
use frontdesk_rivals::comparison_report::{self, ComparisonReport};
use frontdesk_rivals::load_driver::ComparisonLoad;
use frontdesk_rivals::median_and_range::MedianAndRange;
use frontdesk_rivals::message_label;
use frontdesk_rivals::program_versions::{self, MissingProgram};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::signal::unix::{SignalKind, signal};

/// A message was lost, reordered, damaged or not acknowledged. The load-test program uses the same
/// exit status.
const EXIT_STATUS_FAULTY: u8 = 4;
/// Synced writes that the reported median is taken from.
const SYNCED_WRITE_SAMPLES: usize = 100;
/// `frontdesk dev --extra-agents` creates agents who can have this many chats.
const MAX_CHATS_PER_AGENT: i64 = 50;
/// A message that arrives later than this after the run counts as lost.
const ARRIVAL_TIMEOUT: Duration = Duration::from_secs(15);

/// Compares the CPU time of a message in Frontdesk, Socket.IO, Centrifugo, NATS JetStream and a
/// bare relay.
#[derive(Debug, Parser)]
#[command(version)]
struct ComparisonArgs {
    /// Systems to measure, in this order.
    #[arg(long, value_delimiter = ',', value_enum,
        default_values_t = ComparedSystem::value_variants().to_vec())]
    systems: Vec<ComparedSystem>,
    /// Number of rounds. Each runs every system once.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Length of the measurement in each run, in seconds.
    #[arg(long, default_value_t = 15, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// Warm-up before the measurement, in seconds.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(..=600))]
    warm_up: u64,
    /// Number of conversations, each between a visitor and an agent.
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..=5_000))]
    pairs: u32,
    /// Conversations of each agent, who has one connection for all of them.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=MAX_CHATS_PER_AGENT))]
    chats: u32,
    /// Messages that each side of a conversation keeps unacknowledged.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..=64))]
    unacknowledged_messages: u32,
    /// Length of a message, in bytes.
    #[arg(long, default_value_t = 128,
        value_parser = clap::value_parser!(u16).range(message_label::MIN_MESSAGE_BYTES as i64..=512))]
    bytes: u16,
    /// Adapter that connects the Socket.IO nodes through Redis.
    #[arg(long, value_enum, default_value_t = RedisAdapter::Classic)]
    redis_adapter: RedisAdapter,
    /// How two Centrifugo nodes run the commands of a connection.
    #[arg(long, value_enum, default_value_t = CentrifugoCommandMode::Concurrent)]
    centrifugo_commands: CentrifugoCommandMode,
    /// The Frontdesk binary to measure [default: frontdesk beside this program].
    #[arg(long, value_name = "PATH")]
    frontdesk: Option<PathBuf>,
    /// A second Frontdesk binary. It runs as a baseline before each selected Frontdesk system.
    #[arg(long, value_name = "PATH")]
    baseline_frontdesk: Option<PathBuf>,
    /// The Centrifugo binary.
    #[arg(long, value_name = "PATH", default_value = "centrifugo")]
    centrifugo: PathBuf,
    /// The NATS binary.
    #[arg(long, value_name = "PATH", default_value = "nats-server")]
    nats_server: PathBuf,
    /// Folder of the Node.js server.
    #[arg(long, default_value = "loadtest/rivals/node")]
    node: PathBuf,
    /// Folder in which rivals.json and rivals.md are written.
    #[arg(long, value_name = "DIR")]
    results: Option<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
enum ComparisonError {
    #[error(transparent)]
    Missing(#[from] MissingProgram),
    #[error(transparent)]
    System(#[from] ComparedSystemError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error("stopped")]
    Stopped,
}

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = match ComparisonArgs::try_parse() {
        Ok(arguments) => arguments,
        Err(error) => {
            // clap also returns the help text and the version as errors.
            let usage = error.use_stderr();
            return match error.print() {
                Ok(()) if !usage => ExitCode::SUCCESS,
                _ => ExitCode::FAILURE,
            };
        }
    };
    // Dropping the future stops all processes that it started.
    let result = tokio::select! {
        compared = run_comparison(&arguments) => compared,
        () = wait_for_stop_signal() => Err(ComparisonError::Stopped),
    };
    match result {
        Ok(report) if report.has_no_delivery_errors() => ExitCode::SUCCESS,
        Ok(_) => ExitCode::from(EXIT_STATUS_FAULTY),
        Err(failure) => {
            eprintln!("frontdesk-rivals: {failure}");
            ExitCode::FAILURE
        }
    }
}

async fn run_comparison(arguments: &ComparisonArgs) -> Result<ComparisonReport, ComparisonError> {
    let program_locations = build_program_locations(arguments)?;
    let systems = &match arguments.baseline_frontdesk {
        Some(_) => compared_systems::with_baselines(&arguments.systems),
        None => arguments.systems.clone(),
    };
    let program_versions =
        program_versions::find_installed_program_versions(systems, &program_locations)?;
    let load = build_comparison_load(arguments);
    let machine = resource_usage::read_machine_info(true);
    let synced_write_us = measure_synced_write_us(&program_locations.binary_folder)?;
    let started_at_unix = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |t| t.as_secs());

    let runs =
        comparison::run_all_rounds(systems, arguments.rounds, &program_locations, &load, print_run)
            .await?;
    let report = ComparisonReport {
        schema: comparison_report::REPORT_SCHEMA,
        system_results: comparison_report::summarize_systems(systems, &runs, machine.cores),
        started_at_unix,
        machine,
        synced_write_us,
        versions: program_versions,
        load,
        redis_adapter: arguments.redis_adapter,
        centrifugo_commands: arguments.centrifugo_commands,
        runs,
    };
    println!("\n{}", report.to_markdown());
    if let Some(folder) = &arguments.results {
        write_report(folder, &report)?;
    }
    Ok(report)
}

fn build_program_locations(arguments: &ComparisonArgs) -> io::Result<ProgramLocations> {
    let binary_folder = std::env::current_exe()?.parent().map(Path::to_owned).unwrap_or_default();
    Ok(ProgramLocations {
        frontdesk: arguments.frontdesk.clone().unwrap_or_else(|| binary_folder.join("frontdesk")),
        binary_folder,
        baseline_frontdesk: arguments.baseline_frontdesk.clone(),
        centrifugo: arguments.centrifugo.clone(),
        nats_server: arguments.nats_server.clone(),
        node_server_folder: arguments.node.clone(),
        redis_adapter: arguments.redis_adapter,
        centrifugo_commands: arguments.centrifugo_commands,
    })
}

fn build_comparison_load(arguments: &ComparisonArgs) -> ComparisonLoad {
    ComparisonLoad {
        pairs: arguments.pairs,
        agents: arguments.pairs.div_ceil(arguments.chats) as usize,
        unacknowledged_window: arguments.unacknowledged_messages,
        message_bytes: arguments.bytes.into(),
        warm_up: Duration::from_secs(arguments.warm_up),
        measured_time: Duration::from_secs(arguments.seconds),
        arrival_timeout: ARRIVAL_TIMEOUT,
    }
}

fn print_run(run: &SystemRun) {
    let driver_result = run.result();
    eprintln!(
        "round {}  {:<46}  {:>7.1} µs/message  {:>7.0} messages/s  server {:.2} cores  \
         generator {:.2} cores  stolen {:.1} %{}",
        run.round,
        run.system.display_name(),
        run.server_cpu_us_per_message(),
        run.messages_per_second(),
        run.server_cores_used(),
        run.generator_cores_used(),
        driver_result.machine_cpu_shares.stolen * 100.0,
        if driver_result.delivery_errors.total_errors() > 0 {
            format!("  {:?}", driver_result.delivery_errors)
        } else {
            String::new()
        },
    );
}

/// The median time of a 4 KiB write with fdatasync in this folder, in µs.
fn measure_synced_write_us(folder: &Path) -> io::Result<f64> {
    let mut file: File = tempfile::tempfile_in(folder)?;
    let mut times = Vec::new();
    for _ in 0..SYNCED_WRITE_SAMPLES {
        let started_at = Instant::now();
        file.write_all(&[0x5a; 4_096])?;
        file.sync_data()?;
        times.push(started_at.elapsed().as_secs_f64() * 1e6);
    }
    Ok(MedianAndRange::from_values(times).map_or(0.0, |median_and_range| median_and_range.median))
}

fn write_report(folder: &Path, report: &ComparisonReport) -> Result<(), ComparisonError> {
    fs::create_dir_all(folder)?;
    fs::write(folder.join("rivals.json"), serde_json::to_vec_pretty(report)?)?;
    Ok(fs::write(folder.join("rivals.md"), report.to_markdown())?)
}

/// Waits for a signal that asks this program to end.
async fn wait_for_stop_signal() {
    let Ok(mut terminated) = signal(SignalKind::terminate()) else {
        return std::future::pending().await;
    };
    tokio::select! {
        Some(()) = terminated.recv() => {}
        Ok(()) = tokio::signal::ctrl_c() => {}
    }
}
