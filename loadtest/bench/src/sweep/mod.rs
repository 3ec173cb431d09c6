//! Runs every operation on a usual site and on one ten times as large, and reports those first
//! whose cost has grown the most beyond their job.
//!
//! Benchmarks time what somebody has thought of, so the slow operations hide among the others. The
//! sweep therefore takes its operations from the schema and from the program's list of commands,
//! and fails unless `cases/` has a case or a reason for each of them.
//!
//! Both sites get the same requests, each on a server of its own. A case first creates the things
//! that its requests name, and waits until the server is quiet. It then makes its calls, and waits
//! again, so that its cost includes the work in the background. Other work can only add to a cost,
//! so a case that misses its aim is measured again with longer waits, and its best attempt counts.

mod case_table;
mod command;
mod live_connection;
mod meter;
mod placeholders;
mod report;
mod stand_in;
mod steps;
mod swept_site;
mod verdict;

use crate::BenchResult;
use crate::api::ApiTransport;
use crate::results::Run;
use crate::server::Database;
use crate::site::SiteShape;
use case_table::{Case, CaseTable, Pace};
use meter::{Cost, Waiting};
use report::{SweepReport, summarize_comparison};
use stand_in::StandIn;
use std::path::PathBuf;
use std::time::Duration;
use steps::CaseRunner;
use swept_site::{LARGE_SCALE, SiteSettings};
use verdict::Comparison;

const TIMED_CONVERSATIONS: usize = 2_000;
const QUICK_CONVERSATIONS: usize = 100;
const TIMED_CALLS: usize = 3;
const TIMED_ATTEMPTS: usize = 2;
const QUICK_ATTEMPTS: usize = 4;
/// No stray work explains a call that takes so long, so a second attempt would only take time.
const CERTAINLY_SLOW: Duration = Duration::from_secs(1);

#[derive(Debug, clap::Args)]
pub struct SweepArgs {
    /// Folder with the program `frontdesk`
    #[arg(long, value_name = "FOLDER", default_value = "target/release")]
    build: PathBuf,
    /// Count SQL rows and statements on small sites, and time nothing
    #[arg(long)]
    quick: bool,
    /// Conversations of the usual site, from 20 to 100000 [default: 2000, or 100 with --quick]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(20..=100_000))]
    conversations: Option<u32>,
    /// The texts and the history of the sites follow from it
    #[arg(long, default_value_t = 1)]
    seed: u64,
    #[arg(long, value_enum, default_value_t = SiteShape::Shop)]
    shape: SiteShape,
    /// Give the large site ten times the agents too
    #[arg(long)]
    grow_team: bool,
    #[arg(long, value_enum, value_delimiter = ',', default_value = "sqlite,postgres")]
    database: Vec<Database>,
    /// The requests of a live connection use the WebSocket with `http`
    #[arg(long, value_enum, value_delimiter = ',', default_value = "http,grpc")]
    transport: Vec<ApiTransport>,
    /// Run only the cases whose name contains this text, in this spelling. May be repeated
    #[arg(long, value_name = "TEXT")]
    only: Vec<String>,
    /// Leave out the commands and the long jobs, which have no aim in milliseconds
    #[arg(long)]
    without_jobs: bool,
    /// Run the cases of this file instead of the built-in ones, whose subjects stay. May be repeated
    #[arg(long, value_name = "FILE")]
    cases: Vec<PathBuf>,
}

impl SweepArgs {
    /// Ends the name of a run, so that recording a part never replaces the whole.
    fn describe_selection(&self) -> String {
        let only = self.only.iter().map(|text| format!(":only-{text}"));
        let files = self.cases.iter().map(|path| format!(":cases-{}", path.display()));
        let jobs = self.without_jobs.then(|| ":without-jobs".to_owned());
        only.chain(files).chain(jobs).collect()
    }
}

pub async fn run_sweep(arguments: SweepArgs) -> BenchResult<Vec<Run>> {
    let table = if arguments.cases.is_empty() {
        let table = CaseTable::built_in()?;
        table.check_coverage(&command::list_commands(&arguments.build).await?)?;
        table
    } else {
        CaseTable::read_files(&arguments.cases)?
    };

    for text in &arguments.only {
        if !table.cases.iter().any(|case| case.name().contains(text)) {
            return Err(format!("no case has `{text}` in its name").into());
        }
    }

    let stand_in = StandIn::start().await?;
    let default_size = if arguments.quick { QUICK_CONVERSATIONS } else { TIMED_CONVERSATIONS };
    let mut runs = Vec::new();
    for &database in &arguments.database {
        // Cases erase and change things, so each transport gets new sites.
        for &transport in &arguments.transport {
            let settings = SiteSettings {
                build: arguments.build.clone(),
                database,
                transport,
                seed: arguments.seed,
                shape: arguments.shape,
                usual_conversations: arguments.conversations.map_or(default_size, |n| n as usize),
                grows_team: arguments.grow_team,
                is_timed: !arguments.quick,
                stand_in_url: stand_in.url.clone(),
                smtp_url: stand_in.smtp_url.clone(),
            };
            let report = sweep_two_sites(&settings, &table, &arguments).await?;
            println!("{}", report.format_text());
            runs.push(report.to_run(&arguments.describe_selection()));
        }
    }
    Ok(runs)
}

async fn sweep_two_sites(
    settings: &SiteSettings,
    table: &CaseTable,
    arguments: &SweepArgs,
) -> BenchResult<SweepReport> {
    let SweepArgs { only, without_jobs, .. } = arguments;
    let mut cases = Vec::from_iter(&table.cases);
    cases.retain(|case| {
        let is_chosen = only.is_empty() || only.iter().any(|text| case.name().contains(text));
        let fits_database = case.only_on.is_none_or(|database| database == settings.database);
        let fits_form = settings.is_timed || !case.is_timed_only;
        let is_unwanted_job = *without_jobs && case.pace() == Pace::Job;
        is_chosen && fits_database && fits_form && !is_unwanted_job
    });
    if cases.is_empty() {
        return Err("no case fits the options".into());
    }

    eprintln!("filling the sites: {}", settings.describe());
    let (mut usual, mut large) = tokio::try_join!(
        CaseRunner::start(settings, 1, table),
        CaseRunner::start(settings, LARGE_SCALE, table),
    )?;

    let mut report = SweepReport::new(settings, table.count_unmeasured());
    for (index, case) in cases.iter().enumerate() {
        eprint!("{}/{} {}: ", index + 1, cases.len(), case.name());
        match compare_sites(case, &mut usual, &mut large, settings).await {
            Ok(comparison) => {
                eprintln!("{}", summarize_comparison(&comparison));
                report.add_comparison(comparison);
            }
            Err(error) => {
                eprintln!("failed: {error}");
                report.add_failure(case.name(), error.to_string());
            }
        }
    }
    Ok(report)
}

/// A failure is tried again too, because a busy machine can make a call miss its deadline.
async fn compare_sites(
    case: &Case,
    usual: &mut CaseRunner<'_>,
    large: &mut CaseRunner<'_>,
    settings: &SiteSettings,
) -> BenchResult<Comparison> {
    let (is_timed, growth) =
        (settings.is_timed, case.find_growth(settings.usual_conversations, settings.grows_team));
    let calls = if is_timed && !case.runs_once() { TIMED_CALLS } else { 1 };
    let mut attempt = async |waiting| -> BenchResult<Comparison> {
        let (usual_cost, large_cost) =
            tokio::join!(usual.measure(case, calls, waiting), large.measure(case, calls, waiting));
        let (mut usual_cost, mut large_cost) = (usual_cost?, large_cost?);
        if case.removes_words && settings.database == Database::Sqlite {
            (usual_cost.rows, large_cost.rows) = (None, None);
        }
        Ok(Comparison::new(case, growth, usual_cost, large_cost, is_timed))
    };

    let first_waiting = if !is_timed || case.only_reads() {
        Waiting::Short
    } else if case.has_deferred_work {
        Waiting::Long
    } else {
        Waiting::Medium
    };
    let mut best = attempt(first_waiting).await;
    for _ in 1..if is_timed { TIMED_ATTEMPTS } else { QUICK_ATTEMPTS } {
        if let Ok(comparison) = &best {
            let Cost { cpu_time, wall_time, .. } = comparison.large;
            let is_certain = is_timed && cpu_time.min(wall_time) > CERTAINLY_SLOW;
            if !comparison.is_unexpected_miss() || is_certain {
                break;
            }
        }
        best = match (best, attempt(Waiting::Long).await) {
            (Ok(earlier), Ok(later)) => Ok(earlier.keep_better(later)),
            (Ok(comparison), Err(_)) | (Err(_), Ok(comparison)) => Ok(comparison),
            (Err(first_error), Err(_)) => return Err(first_error),
        };
    }
    best
}
