//! `frontdesk-rivals`: compares the CPU time of a message in Frontdesk and in other systems.

use clap::Parser as _;
use frontdesk_loadtest::resource_usage;
use frontdesk_rivals::arguments::{ComparisonArgs, binary_folder};
use frontdesk_rivals::comparison::{self, SystemRun};
use frontdesk_rivals::comparison_report::{self, ComparisonReport};
use frontdesk_rivals::median_and_range::MedianAndRange;
use frontdesk_rivals::{ComparisonResult, binary_versions, compared_systems};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Instant, SystemTime, UNIX_EPOCH};
use tokio::signal::unix::{SignalKind, signal};

/// A message was lost, reordered, damaged or not acknowledged. The load-test program uses the same
/// exit status.
const EXIT_STATUS_FAULTY: u8 = 4;
/// Synced writes that the reported median is taken from.
const SYNCED_WRITE_SAMPLES: usize = 100;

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
        () = wait_for_stop_signal() => Err("stopped".into()),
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

async fn run_comparison(arguments: &ComparisonArgs) -> ComparisonResult<ComparisonReport> {
    let systems = &match arguments.baseline_frontdesk {
        Some(_) => compared_systems::with_baselines(&arguments.systems),
        None => arguments.systems.clone(),
    };
    let binary_versions = binary_versions::find_installed_binary_versions(systems, arguments)?;
    let machine = resource_usage::read_machine_info(true);
    let synced_write_us = measure_synced_write_us(&binary_folder())?;
    let started_at_unix = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |t| t.as_secs());

    let runs = comparison::run_all_rounds(systems, arguments, print_run).await?;
    let report = ComparisonReport {
        schema: comparison_report::REPORT_SCHEMA,
        system_results: comparison_report::summarize_systems(systems, &runs, machine.cores),
        started_at_unix,
        machine,
        synced_write_us,
        versions: binary_versions,
        load: arguments.build_comparison_load(),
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

fn print_run(run: &SystemRun) {
    let driver_result = &run.result;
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

fn write_report(folder: &Path, report: &ComparisonReport) -> ComparisonResult {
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
