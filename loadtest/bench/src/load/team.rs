//! `team`: the cost of a large team.
//!
//! The scenario `large-team` runs on a site with a long history. Its agents chat without workspaces
//! at first, so that one run shows what the workspaces add. In a cluster, a gateway is killed at
//! the end.

use super::chat_work::{WorkSample, work_figures};
use super::comparison::ComparedBuilds;
use super::generator::{
    ChatBench, SampledRun, count_troubles, mean_of_column, narrow_to_phase, read_metric,
    read_own_memory, time_figure,
};
use super::overload::{OverloadArgs, measure_overload};
use super::role_limit::measure_role_limit;
use super::scale_out::{measure_scale_out, measure_spread};
use super::scenario::{LoadSize, count_at, read_whole_scenario};
use crate::BenchResult;
use crate::api::text_at;
use crate::results::{Figure, Run};
use crate::server::{BenchServer, Database, RateLimits, ServerPlan, run_to_end};
use crate::site::{SitePlan, SiteShape};
use frontdesk_loadtest::results::{RunResult, Threshold};
use serde_json::{Value, json};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;
use tokio::time::sleep;

/// The visitors stand for many networks, so these have no limits.
const VISITOR_NETWORKS: &str = r#"["127.0.0.0/16"]"#;
/// It is outside those, and has the default limits.
const OFFICE_IP: &str = "127.1.0.1";
const SETTLE_SECONDS: u32 = 10;
/// The courier first sets up the subscriptions of each new site.
const SETUP_OF_A_SITE: Duration = Duration::from_millis(180);
/// All workspaces open within this time.
const OPENING_SECONDS: u32 = 25;
/// So long after the opening or the kill, the thresholds must hold again.
const RECOVERY_SECONDS: u32 = 30;
/// The last measured messages must have reached the search.
const SECONDS_BEFORE_KILL: u32 = 15;

#[derive(Debug, clap::Args)]
pub struct TeamArgs {
    #[command(flatten)]
    builds: ComparedBuilds,
    /// `cluster:AGENTS` with a process for each role, `nodes:AGENTS` on three nodes with all roles,
    /// `one-process:AGENTS`, `idle-sites:COUNT`, `conversation`, `overload`, or `spread:NODES`. The cases
    /// `scale-out`, `one-small-node`, `routing-limit` and `leader-limit` need root. It may be repeated
    #[arg(long, value_name = "CASE", default_values = [
        "cluster:250", "cluster:1000", "cluster:5000", "nodes:1000", "one-process:1000",
        "idle-sites:1000", "conversation", "overload",
    ])]
    only: Vec<TeamCase>,
    /// Resolved conversations for 5,000 agents
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    history: u32,
    /// New chats a second until all are open
    #[arg(long, value_name = "RATE", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    arrivals: u32,
    /// The length of the measured period
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = clap::value_parser!(u32).range(12..))]
    seconds: u32,
    /// Do not kill a gateway
    #[arg(long)]
    no_kill: bool,
    /// The CPU quota of each small node, and of the role whose limit is searched
    #[arg(long, value_name = "CORES", default_value_t = 0.1)]
    machine_cores: f64,
    /// The sizes that `scale-out` compares with the first of them
    #[arg(long, value_name = "NODES", value_delimiter = ',', default_value = "3,6,12")]
    machines: Vec<NonZeroUsize>,
    /// It gets the harness's report of each team
    #[arg(long, value_name = "FOLDER", default_value = "target/team-bench")]
    out: PathBuf,
    #[command(flatten)]
    size: LoadSize,
    #[command(flatten)]
    overload: OverloadArgs,
}

#[derive(Debug, Clone, Copy, derive_more::Display)]
enum TeamCase {
    #[display("cluster:{_0}")]
    Cluster(u32),
    #[display("nodes:{_0}")]
    Nodes(u32),
    #[display("one-process:{_0}")]
    OneProcess(u32),
    #[display("idle-sites:{_0}")]
    IdleSites(u32),
    #[display("conversation")]
    Conversation,
    #[display("overload")]
    Overload,
    #[display("scale-out")]
    ScaleOut,
    #[display("one-small-node")]
    OneSmallNode,
    #[display("spread:{_0}")]
    Spread(u32),
    #[display("routing-limit")]
    RoutingLimit,
    #[display("leader-limit")]
    LeaderLimit,
}

impl FromStr for TeamCase {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let count = text.rsplit(':').next().and_then(|count| count.parse().ok());
        let mut cases = vec![Self::Conversation, Self::Overload, Self::ScaleOut];
        cases.extend([Self::OneSmallNode, Self::RoutingLimit, Self::LeaderLimit]);
        if let Some(count @ 1..) = count {
            let kinds =
                [Self::Cluster, Self::Nodes, Self::OneProcess, Self::IdleSites, Self::Spread];
            cases.extend(kinds.map(|kind| kind(count)));
        }
        cases.into_iter().find(|case| case.to_string() == text).ok_or("there is no such case")
    }
}

pub async fn run_team(arguments: TeamArgs) -> BenchResult<Vec<Run>> {
    std::fs::create_dir_all(&arguments.out)?;
    let bench = ChatBench { generator: arguments.builds.generator(), size: arguments.size };
    let measure = async |case: &TeamCase, build: &Path| {
        Box::pin(measure_case(&arguments, &bench, *case, build)).await
    };
    arguments.builds.compare("team", &arguments.only, 1, measure).await
}

async fn measure_case(
    arguments: &TeamArgs,
    bench: &ChatBench,
    case: TeamCase,
    build: &Path,
) -> BenchResult<Vec<Figure>> {
    let plan = |database| {
        let plan = ServerPlan::new(build, database).with_cheap_passwords().with_local_receivers();
        plan.with_setting("gateway.unlimited_networks", VISITOR_NETWORKS)
    };
    let cluster = plan(Database::Postgres);
    let (cores, search) = (arguments.machine_cores, arguments.overload.search);

    // Two gateways must hold all connections, with 20,000 open files each.
    let (plan, agents, gateway) = match case {
        TeamCase::Cluster(agents) => {
            (cluster.with_arguments(&["--gateways", "3"]), agents, Some("gateway-2"))
        }
        TeamCase::Nodes(agents) => {
            (cluster.with_arguments(&["--nodes", "3"]), agents, Some("node-2"))
        }
        TeamCase::OneProcess(agents) => (plan(Database::Sqlite), agents, None),
        TeamCase::IdleSites(count) => {
            return measure_idle_sites(cluster, count, arguments.seconds).await;
        }
        TeamCase::Conversation => return bench.measure_whole_chats(cluster).await,
        TeamCase::Overload => {
            let seconds = Some(arguments.seconds);
            return measure_overload(bench, cluster, arguments.overload, seconds).await;
        }
        TeamCase::ScaleOut => {
            let counts = Vec::from_iter(arguments.machines.iter().map(|count| count.get()));
            return measure_scale_out(bench, cluster, cores, &counts, search).await;
        }
        TeamCase::OneSmallNode => {
            return measure_scale_out(bench, cluster, cores, &[1], search).await;
        }
        TeamCase::Spread(nodes) => {
            return measure_spread(bench, cluster, nodes as usize, arguments.seconds).await;
        }
        TeamCase::RoutingLimit => {
            return measure_role_limit(bench, cluster, "routing", cores, search).await;
        }
        TeamCase::LeaderLimit => {
            return measure_role_limit(bench, cluster, "presence", cores, search).await;
        }
    };

    let killed_gateway = if arguments.no_kill { None } else { gateway };
    let report = arguments.out.join(case.to_string().replace(':', "-"));
    measure_team(arguments, bench, plan, agents, killed_gateway, &report).await
}

async fn measure_team(
    arguments: &TeamArgs,
    bench: &ChatBench,
    plan: ServerPlan,
    agents: u32,
    killed_gateway: Option<&str>,
    report: &Path,
) -> BenchResult<Vec<Figure>> {
    let mut scenario = read_whole_scenario("large-team")?;
    let scale = f64::from(agents) / f64::from(count_at(&scenario, "/agents/count"));
    let scaled = |count: u32| (f64::from(count) * scale).ceil() as u32;
    let staff = agents + scaled(count_at(&scenario, "/supervisors/count"));
    let open_chats = scaled(count_at(&scenario, "/phases/0/conversations"));
    plan_phases(&mut scenario, arguments, open_chats, killed_gateway);

    let limits = RateLimits::Default;
    let server =
        ServerPlan { extra_agents: staff, limits, sheds_load: true, ..plan }.start().await?;
    let history = scaled(arguments.history) as usize;
    let site = SitePlan::new(1, SiteShape::Shop, history).only_resolved(1);
    site.import_history(async || server.administrator().await, |n| site.conversation(n)).await?;

    let options = [
        format!("--agents={agents}"),
        format!("--staff-source-ip={OFFICE_IP}"),
        format!("--html={}.html", report.display()),
    ];
    let take_sample = async || (read_own_memory(&server), WorkSample::read(&server).await);
    let run = bench.generator.run_and_sample(&server, &scenario, &options, take_sample).await?;
    std::fs::write(report.with_extension("json"), run.result.to_json())?;

    let mut figures = vec![Figure::number("resolved conversations", history as f64, "")];
    figures.extend(steady_figures(&run, staff)?);
    figures.extend(judge_recovery("all workspaces open", &run.result, "opening", "steady")?);
    if killed_gateway.is_some() {
        figures.extend(kill_figures(&run.result)?);
        figures.extend(judge_recovery("a gateway dies", &run.result, "kill", "after-kill")?);
    }
    figures.extend(count_troubles(&server, &run.result));
    Ok(figures)
}

/// Only the phases `steady` and `after-kill` are measured.
fn plan_phases(
    scenario: &mut Value,
    arguments: &TeamArgs,
    open_chats: u32,
    killed_gateway: Option<&str>,
) {
    let [warm_up, measured] = [0, 1].map(|index| scenario["phases"][index].clone());
    let phase = |model: &Value, name: &str, seconds: u32| {
        let mut phase = model.clone();
        phase["name"] = name.into();
        phase["seconds"] = seconds.into();
        phase
    };
    let seconds = arguments.seconds;
    let arrival_seconds = (open_chats * 11).div_ceil(arguments.arrivals * 10) + SETTLE_SECONDS;
    let mut phases = vec![
        phase(&warm_up, "arrive", arrival_seconds),
        phase(&warm_up, "without", seconds / 2),
        phase(&warm_up, "opening", OPENING_SECONDS + RECOVERY_SECONDS),
        phase(&measured, "steady", seconds),
    ];

    if let Some(gateway) = killed_gateway {
        let steady_ends_at: u32 = phases.iter().map(|phase| count_at(phase, "/seconds")).sum();
        scenario["faults"] = json!([{
            "name": "kill",
            "at_seconds": steady_ends_at + SECONDS_BEFORE_KILL,
            "command": format!("$LOADTEST_SIGNAL kill {gateway}"),
        }]);
        phases.push(phase(&warm_up, "kill", SECONDS_BEFORE_KILL + RECOVERY_SECONDS));
        phases.push(phase(&measured, "after-kill", seconds));
    }

    let opening_at = arrival_seconds + seconds / 2;
    let opening = json!({ "from": opening_at, "to": opening_at + OPENING_SECONDS });
    scenario["agents"]["workspace_after_seconds"] = opening;
    scenario["new_connections_per_second"] = arguments.arrivals.into();
    scenario["phases"] = phases.into();
}

/// Each sample begins with the memory in KiB.
fn steady_figures(
    run: &SampledRun<(f64, Option<WorkSample>)>,
    staff: u32,
) -> BenchResult<Vec<Figure>> {
    let steady = narrow_to_phase(&run.result, "steady")?;
    let without = narrow_to_phase(&run.result, "without")?;
    let mean = |name, column, unit| Figure::number(name, mean_of_column(&steady, column), unit);
    let metric = |name, metric| Figure::number(name, read_metric(&steady, metric), "");
    let cores_without = mean_of_column(&without, "server_cores_used");
    let memory_in = |phase| run.median_in(phase, |(kib, _)| *kib);
    let workspace_kib = (memory_in(&steady) - memory_in(&without)) / f64::from(staff);

    let mut figures = vec![
        mean("open chats", "conversations", ""),
        metric("new chats a second", "started.rate"),
        metric("messages a second", "sent.rate"),
        mean("server cores", "server_cores_used", ""),
        Figure::number("server cores before the workspaces open", cores_without, ""),
        mean("generator cores", "generator_cores_used", ""),
        time_figure("a message, p99", &steady, "receipt.p99"),
        time_figure("an assignment, p99", &steady, "assignment.p99"),
        time_figure("a change shows in lists, p99", &steady, "list_lag.p99"),
        time_figure("webhooks behind, p99", &steady, "webhook_lag.p99"),
        time_figure("webhooks fall behind by", &steady, "webhook_lag.growth"),
        time_figure("search behind, p99", &steady, "search_lag.p99"),
        time_figure("the search falls behind by", &steady, "search_lag.growth"),
        metric("calls for lists", "list_calls.count"),
        metric("failed calls for lists", "failed_list_calls.count"),
        metric("failed searches", "failed_searches.count"),
        metric("repeated requests", "retried.count"),
        metric("rejected attempts in the steady state", "turned_away.count"),
        Figure::number("memory for a workspace", workspace_kib, "KiB"),
        Figure::number("memory of all roles", memory_in(&steady) / 1_024.0, "MiB"),
        mean("memory with code and databases", "server_mib", "MiB"),
    ];
    figures.extend(work_figures(run, &steady, |(_, work)| work));
    Ok(figures)
}

fn kill_figures(result: &RunResult) -> BenchResult<Vec<Figure>> {
    let kill = narrow_to_phase(result, "kill")?;
    let after = narrow_to_phase(result, "after-kill")?;
    let returned = kill.latencies.get("workspace_return").map_or(0, |returns| returns.count);
    let slowest_seconds = read_metric(&kill, "workspace_return.max") / 1e6;
    Ok(vec![
        Figure::number("workspaces that come back after the kill", returned as f64, ""),
        Figure::number("all workspaces are back after the kill", slowest_seconds, "s"),
        time_figure("a message half a minute after the kill, p99", &after, "receipt.p99"),
    ])
}

fn judge_recovery(
    event: &str,
    result: &RunResult,
    during: &str,
    after: &str,
) -> BenchResult<[Figure; 2]> {
    let phases = [narrow_to_phase(result, during)?, narrow_to_phase(result, after)?];
    let serves_all = phases.iter().all(|phase| read_metric(phase, "turned_away.count") == 0.0);

    let mut holds = true;
    for threshold in &result.thresholds {
        let judged = threshold.threshold.parse::<Threshold>()?.evaluate(&phases[1]);
        if !judged.met {
            println!("  {after} missed {}: {}", judged.threshold, judged.format_measured_value());
            holds = false;
        }
    }
    Ok([
        Figure::aim(format!("{event}: no visitor is rejected"), serves_all),
        Figure::aim(format!("{event}: the thresholds hold {RECOVERY_SECONDS} s later"), holds),
    ])
}

/// The new sites have an administrator, and no conversations.
async fn measure_idle_sites(
    plan: ServerPlan,
    count: u32,
    seconds: u32,
) -> BenchResult<Vec<Figure>> {
    let server = ServerPlan { extra_agents: 0, ..plan }.start().await?;
    let one_site = measure_idle_percent(&server, seconds / 4).await?;

    let settings = text_at(&server.announcement, "/settings")?;
    for number in 1..=count {
        let mut command = server.command();
        command.args(["sites", "create", &format!("site-{number}"), "--config", settings]);
        run_to_end(command.args(["--admin-email", &format!("admin@{number}.example")])).await?;
    }
    sleep(SETUP_OF_A_SITE * count).await;
    let all_sites = measure_idle_percent(&server, seconds).await?;

    Ok(vec![
        Figure::number("the idle cluster uses", one_site, "% of a core"),
        Figure::number("the sites add", all_sites - one_site, "% of a core"),
    ])
}

async fn measure_idle_percent(server: &BenchServer, seconds: u32) -> BenchResult<f64> {
    sleep(Duration::from_secs(SETTLE_SECONDS.into())).await;
    Ok(100.0 * server.measure_used_cores(Duration::from_secs(seconds.into())).await?)
}
