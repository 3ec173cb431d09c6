//! `try-all`: runs each measurement once at a tiny size, which shows that it still works.
//!
//! Such a run may miss its aims, because they are made for an optimised build at the full size.

use crate::measured_build::MeasuredBuild;
use crate::{BenchResult, EXIT_AIM_MISSED};
use std::time::Instant;
use tokio::process::Command;

/// The arguments of each run, without `--build`. The paths begin in the repository's root. A test
/// checks that every row of the table of measurements has a run here or in [`RUNS_AS_ROOT`].
pub const TINY_RUNS: &[&str] = &[
    "sweep --quick --only GetCustomer --conversations 20",
    "load --rounds 1 --size 0.01 --only saturate-with-rules --only steady-1k-with-webhook \
        --only idle --only idle-connections --only import",
    "load --rounds 1 --size 0.002 --only open-30k",
    "team --size 0.02 --seconds 12 --history 10000 --sustained-rate 1 --out target/tiny-runs \
        --only nodes:10 --only spread:2 --only idle-sites:3 --only conversation --only overload",
    "lists --conversations 50 --rounds 1",
    "import 20 --rounds 1 --size 0.05",
    "tables 10",
    "email --emails 3 --file-bytes 100000",
    "inbox 5 --rounds 5",
    "help-centre 5 --rounds 2",
    "channel 10 2 --customers 5",
    "indexing tests/models/tiny-bert --articles 1 --rounds 1 --size 0.05",
    "retention --daily 2 --days 8 --kept-days 2",
    "packages --only rust --messages 20 --rounds 1",
];

/// These set CPU quotas.
pub const RUNS_AS_ROOT: &[&str] = &[
    "limit --cores 0.05 --hold-seconds 8 --precision 100 --allow-slow-generator \
        --out target/tiny-runs",
    "team --only scale-out --size 0.1 --machine-cores 0.1 --hold-seconds 8 --precision 100 \
        --machines 1,2 --allow-slow-generator --out target/tiny-runs",
];

#[derive(Debug, clap::Args)]
pub struct TryAllArgs {
    #[command(flatten)]
    build: MeasuredBuild,
    /// Try only the measurements of these names
    names: Vec<String>,
    /// Also try those that set CPU quotas. They need root and an optimised build
    #[arg(long)]
    with_quotas: bool,
}

pub async fn try_all(arguments: TryAllArgs) -> BenchResult {
    let mut runs = TINY_RUNS.to_vec();
    if arguments.with_quotas {
        runs.extend(RUNS_AS_ROOT);
    }
    if !arguments.names.is_empty() {
        runs.retain(|run| arguments.names.iter().any(|name| run.split(' ').next() == Some(name)));
    }
    if runs.is_empty() {
        return Err("no tiny run has such a name".into());
    }

    let mut failures = Vec::new();
    for run in runs {
        println!("\n== {run}");
        let started_at = Instant::now();
        let mut command = Command::new(std::env::current_exe()?);
        command.args(run.split_whitespace()).arg("--build").arg(&arguments.build.folder);
        let status = command.status().await?;

        println!("== {status} after {} s", started_at.elapsed().as_secs());
        if !status.success() && status.code() != Some(EXIT_AIM_MISSED.into()) {
            failures.push(run);
        }
    }
    if !failures.is_empty() {
        return Err(format!("these runs failed:\n{}", failures.join("\n")).into());
    }
    Ok(())
}
