//! The `find-limit` command: runs the steps that the search chooses, and reports the limit.

use super::input_output::{CliError, check_is_writable, print_to_stdout, write_text_file};
use super::own_site::OwnSite;
use super::run_command::{RunArgs, build_run_options, prepare_scenario_and_targets};
use clap::Args;
use frontdesk_loadtest::coordinator::{self, CoordinatorError, RunOptions};
use frontdesk_loadtest::limit_search::{LimitSearch, SearchMove, SearchRange, StepPlan, StepTimes};
use frontdesk_loadtest::results::{
    LimitOutcome, LimitResult, LimitStep, RunPurpose, StepVerdict, html_limit_report,
};
use frontdesk_loadtest::scenario::{Scenario, SiteSettings};
use frontdesk_loadtest::test_accounts::TestAccounts;
use futures::{FutureExt as _, StreamExt as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;
use tokio::runtime::Runtime;

/// Without `--to`, a site from `--pass` has this many times the scenario's agents. Accounts that no
/// step uses would make the site larger than the team that it stands for.
const DEFAULT_TEAM_GROWTH: f64 = 4.0;
const MAX_AGENTS: f64 = 10_000.0;

#[derive(Debug, Args)]
pub(super) struct FindLimitArgs {
    #[command(flatten)]
    run: RunArgs,
    /// Raise the number of agents, and all other users in proportion. By default only the visitors
    /// become more
    #[arg(long)]
    by_agents: bool,
    /// Load of the first step; by default half of the scenario's
    #[arg(long, value_name = "LOAD", value_parser = parse_positive_number)]
    from: Option<f64>,
    /// Highest load to try; by default as much as the test's agents can take. With --pass and
    /// --by-agents, that is four times the scenario's agents
    #[arg(long, value_name = "LOAD", value_parser = parse_positive_number)]
    to: Option<f64>,
    /// End when a load broke that is at most this much above one that held
    #[arg(long, value_name = "PERCENT", default_value = "5", value_parser = parse_positive_number)]
    precision: f64,
    /// Time for which a load must hold
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..))]
    hold_seconds: u32,
    /// Time before that; by default until the load has settled
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    warm_up_seconds: Option<u32>,
    /// Pause after a step that did not hold, in which the server works off its backlog
    #[arg(long, value_name = "N", default_value_t = 15)]
    rest_seconds: u64,
    /// Report a rough limit even if the load generator was too slow, as on a machine that the
    /// server fills
    #[arg(long)]
    allow_slow_generator: bool,
    /// Write the limit and the results of all steps as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Write an HTML report, with a plot of latency against load
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

fn parse_positive_number(text: &str) -> Result<f64, &'static str> {
    let number = text.parse::<f64>().ok();
    number.filter(|number| number.is_finite() && *number > 0.0).ok_or("use a number above 0")
}

pub(super) fn find_limit(mut args: FindLimitArgs) -> Result<ExitCode, CliError> {
    let scenario = prepare_scenario_and_targets(&mut args.run)?;
    let name = scenario.name.clone();
    let times =
        StepTimes { warm_up_seconds: args.warm_up_seconds, hold_seconds: args.hold_seconds };
    let largest_team = scale_to_largest_team(scenario.clone(), &args);
    let plan = StepPlan::new(scenario, args.by_agents, times)?;
    if args.from.zip(args.to).is_some_and(|(from, to)| from > to) {
        return Err("--from must not be higher than --to".into());
    }
    [&args.json, &args.html].into_iter().flatten().try_for_each(|path| check_is_writable(path))?;
    args.run.check_pass_lasts(args.hold_seconds)?;

    let _metrics_server = args.run.serve_live_metrics()?;
    let own_site = args.run.create_own_site(&largest_team.load)?;

    // An error ends the search, but the steps before it took minutes, so they are still reported.
    let mut steps = Vec::new();
    let searched = Runtime::new()?.block_on(run_steps(&args, &plan, own_site.as_ref(), &mut steps));
    drop(own_site);
    let outcome = match searched {
        Ok(outcome) => outcome,
        Err(error) if steps.is_empty() => return Err(error),
        Err(error) => LimitOutcome::Interrupted { reason: error.to_string() },
    };

    let result = LimitResult::new(name, plan.load_unit(), outcome, steps);
    print_to_stdout(&result.to_text())?;
    if let Some(path) = &args.json {
        write_text_file(path, &result.to_json())?;
    }
    if let Some(path) = &args.html {
        write_text_file(path, &html_limit_report(&result))?;
    }
    Ok(ExitCode::from(result.exit_status()))
}

fn scale_to_largest_team(mut scenario: Scenario, args: &FindLimitArgs) -> Scenario {
    if args.by_agents {
        let usual_count = f64::from(scenario.load.agents.count) * DEFAULT_TEAM_GROWTH;
        scenario.scale_to_agents(args.to.unwrap_or(usual_count).min(MAX_AGENTS).ceil() as u32);
    }
    scenario
}

async fn run_steps(
    args: &FindLimitArgs,
    plan: &StepPlan,
    own_site: Option<&OwnSite>,
    steps: &mut Vec<LimitStep>,
) -> Result<LimitOutcome, CliError> {
    let unit = plan.load_unit();
    let mut shared = build_run_options(plan.build_step_scenario(1.0)?, &args.run, own_site)?;
    let range = choose_search_range(args, plan, &shared)?;
    promote_supervisors_once(&mut shared, plan, range).await?;
    let mut stop_requests = coordinator::listen_for_stop_requests()?;
    let mut search = LimitSearch::new(range);

    loop {
        let load = match search.next_move() {
            SearchMove::RunStep(load) => load,
            SearchMove::End(outcome) => return Ok(outcome),
        };
        if steps.last().is_some_and(|step| step.verdict != StepVerdict::Held) {
            let rest = Duration::from_secs(args.rest_seconds);
            if tokio::time::timeout(rest, stop_requests.next()).await.is_ok() {
                return Err(CoordinatorError::Stopped.into());
            }
        }

        let mut options = build_run_options(plan.build_step_scenario(load)?, &args.run, own_site)?;
        options.target_systems.clone_from(&shared.target_systems);
        options.scenario.load.site.promote_supervisors = false;
        if args.allow_slow_generator {
            options.scenario.purpose = RunPurpose::Function;
        }
        let step_name = format!("step {}, {}", steps.len() + 1, unit.format_load(load));
        eprintln!("\n{step_name}");
        args.run.check_pass_lasts(options.scenario.duration_seconds())?;
        let result = coordinator::run_load_test(options).await?;
        // A step that has lost its site says nothing about the server.
        args.run.check_pass_lasts(0)?;
        // The run has heard the same request, and its result is not that of a whole step.
        if stop_requests.next().now_or_never().is_some() {
            return Err(CoordinatorError::Stopped.into());
        }

        let step = LimitStep::new(load, result);
        let line = format!("{step_name}: {}  {}", step.verdict, step.describe_first_problem());
        eprintln!("{}", line.trim_end());
        search.record_step(load, step.verdict);
        steps.push(step);
    }
}

fn choose_search_range(
    args: &FindLimitArgs,
    plan: &StepPlan,
    options: &RunOptions,
) -> Result<SearchRange, CliError> {
    // Agents are spread evenly over separate servers, so the smallest file decides.
    let mut fewest_accounts = usize::MAX;
    for (_, accounts) in &options.target_systems {
        fewest_accounts =
            fewest_accounts.min(TestAccounts::parse_accounts(accounts)?.count_agents());
    }

    let possible_load = plan.highest_possible_load(fewest_accounts * options.target_systems.len());
    let highest_load = args.to.map_or(possible_load, |to| to.min(possible_load));
    Ok(SearchRange {
        unit: plan.load_unit(),
        first_load: args.from.unwrap_or(plan.scenario_load().min(highest_load) / 2.0),
        highest_load,
        precision: args.precision / 100.0,
    })
}

/// A promotion lasts, so a smaller step would use the supervisors of a larger one as its agents.
async fn promote_supervisors_once(
    options: &mut RunOptions,
    plan: &StepPlan,
    range: SearchRange,
) -> Result<(), CliError> {
    if options.scenario.load.site.promote_supervisors {
        options.scenario = plan.build_step_scenario(range.highest_load)?;
        options.scenario.load.site =
            SiteSettings { promote_supervisors: true, ..SiteSettings::default() };
        options.set_up_sites().await?;
    }
    Ok(())
}
