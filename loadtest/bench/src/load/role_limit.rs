//! Finds the rate of new chats at which one role ends, although it cannot share its work: the routing of
//! one site, or the Raft leader. A whole core of it would need a larger machine for all other roles,
//! so its processes get a small CPU quota.

use super::cpu_quota::SmallMachine;
use super::generator::{ChatBench, SearchArgs};
use super::scenario::count_at;
use crate::BenchResult;
use crate::results::Figure;
use crate::server::ServerPlan;
use frontdesk_loadtest::results::LimitStep;

/// With less, another part of the cluster has ended the search.
const MIN_USED_QUOTA: f64 = 0.75;
/// Only the length of the search depends on this guess.
const FIRST_RATE_PER_CORE: f64 = 1_000.0;

pub(super) async fn measure_role_limit(
    bench: &ChatBench,
    plan: ServerPlan,
    role: &str,
    cores: f64,
    search: SearchArgs,
) -> BenchResult<Vec<Figure>> {
    // Messages pass neither role, and would only fill the machine.
    let mut scenario = bench.size.read_scenario("whole-chats")?;
    scenario["conversation"]["messages"] = 2.into();

    // The machines must outlast the server.
    let mut machines = Vec::new();
    let extra_agents = count_at(&scenario, "/agents/count");
    let server = ServerPlan { extra_agents, ..plan.with_one_thread() }.start().await?;
    let mut options = vec![format!("--from={}", FIRST_RATE_PER_CORE * cores)];
    for process in server.processes()?.into_iter().filter(|process| process.kind == role) {
        let (pid, health) = process.pid.zip(process.health).ok_or("a process has ended")?;
        let machine = SmallMachine::create(machines.len(), cores)?;
        machine.take_process(pid)?;
        machines.push(machine);
        options.push(format!("--server-metrics={}=http://{health}", process.name));
    }

    let LimitStep { load, result, .. } =
        bench.generator.find_limit(&server, &scenario, search, &options).await?;
    let used_quota = result.processes.iter().map(|one| one.cores / cores).fold(f64::NAN, f64::max);
    Ok(vec![
        Figure::number("CPU quota", cores, "cores"),
        Figure::number("new chats a second", load, ""),
        Figure::number("new chats a second for each core", load / cores, ""),
        Figure::number("the busiest process uses", 100.0 * used_quota, "%"),
        Figure::aim("the role has used its quota", used_quota >= MIN_USED_QUOTA),
    ])
}
