//! Measures how nodes share the whole chats of one site: how evenly at a fixed rate, and up to which
//! rate on small machines.

use super::chat_work::{WorkSample, work_figures};
use super::cpu_quota::SmallMachine;
use super::generator::{ChatBench, SearchArgs, narrow_to_phase, read_metric};
use super::scenario::{count_at, phases_of};
use crate::api::text_at;
use crate::results::Figure;
use crate::server::{BenchServer, ServerPlan, read_cpu_clock, run_to_end};
use crate::{BenchResult, wait_until};
use frontdesk_loadtest::results::LimitStep;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

/// Twelve nodes then leave some of two cores to the databases and the load generator.
const SPREAD_CHATS_PER_NODE: f64 = 3.0;
const SPREAD_PATIENCE: Duration = Duration::from_secs(300);
/// With less, the machines compete with each other and with the databases for the host's cores.
const MIN_IDLE_SHARE: f64 = 0.1;
/// A courier's own figure cannot show the events that it has not heard of yet, but a webhook does.
const COURIER_THRESHOLDS: [&str; 3] =
    ["server.courier_lag_growth < 2s", "webhooks.share > 90%", "webhook_lag.growth < 1s"];

pub(super) async fn measure_scale_out(
    bench: &ChatBench,
    plan: ServerPlan,
    machine_cores: f64,
    counts: &[usize],
    search: SearchArgs,
) -> BenchResult<Vec<Figure>> {
    let mut figures = Vec::new();
    let mut rate_of_first = None;
    // Only the length of the search depends on this guess.
    let mut guess_for_each = 40.0 * machine_cores;
    for count in counts.iter().copied() {
        println!("  {count} × {machine_cores} cores");
        let machines = (0..count).map(|number| SmallMachine::create(number, machine_cores));
        let machines = machines.collect::<BenchResult<Vec<_>>>()?;
        let first_rate = count as f64 * guess_for_each;
        let LimitStep { load, result, .. } =
            search_on_machines(bench, plan.clone(), &machines, first_rate, search).await?;
        guess_for_each = 0.85 * load / count as f64;

        let percents = result.processes.iter().map(|node| 100.0 * node.cores / machine_cores);
        let busiest = percents.clone().fold(f64::NAN, f64::max);
        let idle_share = result.generator.idle_cpu_share;
        let row = [
            Figure::number("resolved chats a second", load, ""),
            Figure::number(
                "against the smallest cluster",
                load / *rate_of_first.get_or_insert(load),
                "",
            ),
            Figure::number("the busiest machine uses", busiest, "%"),
            Figure::number("the idlest machine uses", percents.fold(f64::NAN, f64::min), "%"),
            Figure::number("idle CPU of the host", 100.0 * idle_share, "%"),
            Figure::aim("the host has CPU to spare", idle_share >= MIN_IDLE_SHARE),
        ];
        figures.extend(row.map(|figure| figure.in_row(&count.to_string())));
    }
    Ok(figures)
}

/// Without quotas, and with the same rate for each node whatever their number.
pub(super) async fn measure_spread(
    bench: &ChatBench,
    plan: ServerPlan,
    node_count: usize,
    seconds: u32,
) -> BenchResult<Vec<Figure>> {
    let (server, mut scenario) = start_nodes(bench, plan, node_count).await?;
    for phase in phases_of(&mut scenario) {
        phase["conversations_per_second"] = (SPREAD_CHATS_PER_NODE * node_count as f64).into();
    }
    scenario["phases"][1]["seconds"] = seconds.into();

    let take_sample = async || {
        let nodes = list_nodes(&server).unwrap_or_default().into_iter();
        let clocks = Vec::from_iter(nodes.filter_map(|(pid, _)| read_cpu_clock(pid)));
        (clocks, WorkSample::read(&server).await)
    };
    let run = bench.generator.run_and_sample(&server, &scenario, &[], take_sample).await?;
    let steady = narrow_to_phase(&run.result, "steady")?;

    let samples = Vec::from_iter(run.samples_in(&steady));
    let [(first, _), .., (last, _)] = samples[..] else {
        return Err("the run is too short".into());
    };
    let used = Vec::from_iter(first.iter().zip(last).map(|(first, last)| last.abs_diff(*first)));
    let mean = used.iter().sum::<Duration>() / node_count as u32;
    let shares = Vec::from_iter(used.iter().map(|time| time.div_duration_f64(mean)));
    println!("  each node against the mean: {shares:.2?}");

    let busiest = shares.into_iter().fold(f64::NAN, f64::max);
    let chat_ms = read_metric(&run.result, "server.cpu_per_conversation") / 1e3;
    let mut figures = vec![
        Figure::number("the busiest node against the mean", busiest, ""),
        Figure::number("CPU time of a whole chat", chat_ms, "ms"),
    ];
    figures.extend(work_figures(&run, &steady, |(_, work)| work));
    Ok(figures)
}

/// Also returns the scenario, whose site has a webhook.
async fn start_nodes(
    bench: &ChatBench,
    plan: ServerPlan,
    count: usize,
) -> BenchResult<(BenchServer, Value)> {
    let mut scenario = bench.size.read_scenario("whole-chats")?;
    scenario["site"] = json!({ "webhook_seconds": 0.01 });

    let mut plan = plan.with_arguments(&["--nodes", &count.to_string()]).with_one_thread();
    plan.extra_agents = count_at(&scenario, "/agents/count");
    let server = plan.start().await?;
    wait_for_settled_shards(&server, count).await?;
    Ok((server, scenario))
}

async fn search_on_machines(
    bench: &ChatBench,
    plan: ServerPlan,
    machines: &[SmallMachine],
    first_rate: f64,
    search: SearchArgs,
) -> BenchResult<LimitStep> {
    let (server, mut scenario) = start_nodes(bench, plan, machines.len()).await?;
    let thresholds = scenario["thresholds"].as_array_mut().ok_or("there are no thresholds")?;
    thresholds.extend(COURIER_THRESHOLDS.map(Value::from));

    let nodes = list_nodes(&server)?;
    let mut options = vec![format!("--from={first_rate}")];
    for (machine, (pid, metrics_page)) in machines.iter().zip(&nodes) {
        machine.take_process(*pid)?;
        options.push(format!("--server-metrics={metrics_page}"));
    }
    let step = bench.generator.find_limit(&server, &scenario, search, &options).await?;

    if list_nodes(&server)? != nodes {
        return Err("a node has ended, and its successor ran without a quota".into());
    }
    Ok(step)
}

/// The id of each node's process, and its metrics page as the harness takes it.
fn list_nodes(server: &BenchServer) -> BenchResult<Vec<(u32, String)>> {
    let nodes = server.processes()?.into_iter().filter_map(|process| {
        Some((process.pid?, format!("{}=http://{}", process.name, process.health?)))
    });
    Ok(nodes.collect())
}

/// The first node that joins gets all shards, and only a tenth of them move at once.
async fn wait_for_settled_shards(server: &BenchServer, node_count: usize) -> BenchResult {
    let settings = text_at(&server.announcement, "/settings")?;
    let mut earlier = Vec::new();
    wait_until("the shards have settled", SPREAD_PATIENCE, async || {
        // Several plans pass between two looks.
        tokio::time::sleep(Duration::from_secs(1)).await;
        let mut command = server.command();
        command.args(["ctl", "-o", "json", "placement", "--config", settings]);
        let shards: Vec<Value> = serde_json::from_str(&run_to_end(&mut command).await?)?;

        let nodes = BTreeSet::from_iter(shards.iter().map(|shard| shard["node"].to_string()));
        let is_settled = nodes.len() == node_count
            && shards == earlier
            && shards.iter().all(|shard| shard.get("movingTo").is_none());
        earlier = shards;
        Ok(is_settled.then_some(()))
    })
    .await
}
