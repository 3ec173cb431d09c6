//! The benchmark program: `frontdesk-bench NAME` runs one row of the table of measurements.

use clap::{Parser, Subcommand};
use frontdesk_bench::results::{ResultsFile, Run};
use frontdesk_bench::{BenchResult, EXIT_AIM_MISSED, documents, features, load, site, tiny_runs};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use tokio::signal::unix::{SignalKind, signal};

/// Measures builds of Frontdesk. The exit status is 2 if an aim is missed, and 1 after an error.
#[derive(Debug, Parser)]
#[command(version)]
struct Arguments {
    #[command(subcommand)]
    task: Task,
    /// Store the figures in the results file, in the place of earlier runs of the same name, and
    /// write the page beside it again
    #[arg(long, global = true)]
    record: bool,
    /// The results file
    #[arg(long, global = true, value_name = "FILE", default_value = "loadtest/results.toml")]
    results: PathBuf,
}

#[derive(Debug, Subcommand)]
enum Task {
    #[command(flatten)]
    Measure(Measurement),
    /// Write the tables and plots of README.md from the results file beside it
    Documents,
    /// Give a running server a year of resolved conversations
    Fill(site::FillArgs),
    /// Run each measurement once at a tiny size
    TryAll(tiny_runs::TryAllArgs),
}

/// The table of measurements. Each prints its own report, and returns its figures.
#[derive(Debug, Subcommand)]
enum Measurement {
    /// Find the operations whose cost grows with something that it should not depend on
    Sweep(frontdesk_bench::sweep::SweepArgs),
    /// The CPU time, the latency and the memory of messages, chats and connections
    Load(load::LoadArgs),
    /// The cost of a large team, of idle sites and of a traffic spike, and the gain of more machines
    Team(load::TeamArgs),
    /// Check that `find-limit` agrees with itself, against servers with a CPU quota. It needs root
    Limit(load::LimitArgs),
    /// Lists and reports on a site with a year of conversations
    Lists(features::ListsArgs),
    /// An import from another desk, beside live chats. It needs Node.js
    Import(features::ImportArgs),
    /// The import of customers from CSV, at two sizes
    Tables(features::TablesArgs),
    /// Emails on their way in and out, and very large ones
    Email(features::EmailArgs),
    /// Opening a customer's inbox, and the delay of a message in it
    Inbox(features::InboxArgs),
    /// The search and the pages of a large help centre
    HelpCentre(features::HelpCentreArgs),
    /// Messages from Telegram at a fixed rate
    Channel(features::ChannelArgs),
    /// Live chats while the assistant indexes many articles
    Indexing(features::IndexingArgs),
    /// The growth of SQLite's files over months. It needs faketime
    Retention(features::RetentionArgs),
    /// Messages a second and latency through each client package, against the raw protocol
    Packages(frontdesk_bench::packages::PackagesArgs),
}

impl Measurement {
    async fn run(self) -> BenchResult<Vec<Run>> {
        match self {
            Self::Sweep(arguments) => frontdesk_bench::sweep::run_sweep(arguments).await,
            Self::Load(arguments) => load::run_load(arguments).await,
            Self::Team(arguments) => load::run_team(arguments).await,
            Self::Limit(arguments) => load::run_limit(arguments).await,
            Self::Lists(arguments) => features::run_lists(arguments).await,
            Self::Import(arguments) => features::run_import(arguments).await,
            Self::Tables(arguments) => features::run_tables(arguments).await,
            Self::Email(arguments) => features::run_email(arguments).await,
            Self::Inbox(arguments) => features::run_inbox(arguments).await,
            Self::HelpCentre(arguments) => features::run_help_centre(arguments).await,
            Self::Channel(arguments) => features::run_channel(arguments).await,
            Self::Indexing(arguments) => features::run_indexing(arguments).await,
            Self::Retention(arguments) => features::run_retention(arguments).await,
            Self::Packages(arguments) => frontdesk_bench::packages::run_packages(arguments).await,
        }
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(error) => {
            // Printing can only fail when the terminal is gone.
            let _ = error.print();
            return if error.use_stderr() { ExitCode::FAILURE } else { ExitCode::SUCCESS };
        }
    };
    match run_task(arguments).await {
        Ok(status) => status,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run_task(arguments: Arguments) -> BenchResult<ExitCode> {
    let Arguments { task, record, results } = arguments;
    match task {
        Task::Measure(measurement) => return measure(measurement, record, &results).await,
        Task::Documents => documents::write_documents(&results)?,
        Task::Fill(arguments) => site::run_fill(arguments).await?,
        Task::TryAll(arguments) => tiny_runs::try_all(arguments).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn measure(measurement: Measurement, records: bool, path: &Path) -> BenchResult<ExitCode> {
    if records {
        check_results_file(path)?;
    }

    let mut interrupts = signal(SignalKind::interrupt())?;
    let mut terminations = signal(SignalKind::terminate())?;
    // A signal drops the measurement, which stops its servers and removes their folders.
    let runs = tokio::select! {
        runs = Box::pin(measurement.run()) => runs?,
        _ = interrupts.recv() => return Err("interrupted".into()),
        _ = terminations.recv() => return Err("terminated".into()),
    };

    let has_missed_aim = runs.iter().any(Run::has_missed_aim);
    if records {
        let mut results = ResultsFile::read(path)?;
        results.replace_runs(runs);
        results.write(path)?;
        println!("The figures are in {}.", path.display());
        // A results file elsewhere has no page.
        if documents::has_page(path) {
            documents::write_documents(path)?;
        }
    }
    Ok(if has_missed_aim { ExitCode::from(EXIT_AIM_MISSED) } else { ExitCode::SUCCESS })
}

/// A measurement can take an hour, so a wrong path must show before it.
fn check_results_file(path: &Path) -> BenchResult {
    if documents::has_page(path) {
        return documents::write_documents(path);
    }
    ResultsFile::read(path)?.write(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_bench::tiny_runs::{RUNS_AS_ROOT, TINY_RUNS};

    #[test]
    fn each_measurement_has_a_tiny_run_and_a_line_in_make_bench() {
        let runs = [TINY_RUNS, RUNS_AS_ROOT].concat();
        for run in &runs {
            let words = format!("frontdesk-bench {run} --build target/debug");
            Arguments::try_parse_from(words.split_whitespace()).unwrap();
        }

        let script = include_str!("../../../tests/benchmarks/run.sh");
        let table = Measurement::augment_subcommands(clap::Command::new("table"));
        for row in table.get_subcommands().filter(|row| !row.is_hide_set()) {
            let name = row.get_name();
            assert!(runs.iter().any(|run| run.starts_with(&format!("{name} "))), "{name}");
            assert!(script.contains(&format!("\n#   {name} ")), "run.sh lacks {name}");
        }
    }
}
