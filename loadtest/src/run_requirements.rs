//! Calculates what a scenario needs before anything is started.

use crate::load_plan::LoadPlan;
use crate::scenario::{MessagePace, Scenario};
use std::fmt;

/// Connections of one worker process. This stays below a limit of 20,000 open files, because
/// sign-in and uploads also need some.
const MAX_CONNECTIONS_PER_WORKER: usize = 16_000;
/// Connections from one source address to one gateway. Linux has 28,232 ports for them
/// (`net.ipv4.ip_local_port_range`, 32768–60999). Finding a free one gets slow long before all
/// are taken.
const MAX_CONNECTIONS_PER_SOURCE: usize = 8_000;
/// Measured memory of the generator for one connection: mostly session buffers and the task.
const GENERATOR_KIB_PER_CONNECTION: usize = 24;
/// Memory of the audit for one conversation until it is read back.
const AUDIT_BYTES_PER_CONVERSATION: usize = 600;

const BYTES_PER_MIB: usize = 1 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RunRequirements {
    /// Includes the warm-up.
    pub duration_seconds: u32,
    /// An estimate when a population has scripted conversations.
    pub conversations: usize,
    /// The highest number at the same time.
    pub max_concurrent_conversations: usize,
    /// `None` when the server's speed decides how many are sent.
    pub messages: Option<u64>,
    /// The highest number at the same time.
    pub max_concurrent_connections: usize,
    pub workers: usize,
    /// Source addresses needed for one gateway.
    pub source_addresses: usize,
    /// Files that each worker must be able to open.
    pub open_files_per_worker: usize,
    /// Memory of all workers and the coordinator, in MiB.
    pub memory_mib: usize,
    /// Chats that each agent must be able to have when all have the same number.
    pub max_chats_per_agent: usize,
}

impl RunRequirements {
    /// `gateways` is the number of gateways that the load is spread over.
    pub fn estimate_requirements(scenario: &Scenario, plan: &LoadPlan, gateways: usize) -> Self {
        let load = &scenario.load;
        let concurrent_conversations = plan.max_concurrent_conversations(scenario);
        let staff = (load.agents.count + load.supervisors.count) as usize;
        let connections = concurrent_conversations + plan.idle_connections.len() + staff;
        let conversations = estimate_conversations(scenario, plan);
        let workers = connections.div_ceil(MAX_CONNECTIONS_PER_WORKER).max(1);
        let audit_mib = conversations * AUDIT_BYTES_PER_CONVERSATION / BYTES_PER_MIB;
        Self {
            duration_seconds: scenario.duration_seconds(),
            conversations,
            max_concurrent_conversations: concurrent_conversations,
            messages: estimate_messages(scenario, plan, conversations),
            max_concurrent_connections: connections,
            workers,
            source_addresses: connections
                .div_ceil(gateways.max(1))
                .div_ceil(MAX_CONNECTIONS_PER_SOURCE)
                .max(1),
            open_files_per_worker: connections.div_ceil(workers) + 64,
            memory_mib: connections * GENERATOR_KIB_PER_CONNECTION * 1_024 / BYTES_PER_MIB
                + audit_mib
                + 40 * (workers + 1),
            max_chats_per_agent: concurrent_conversations
                .div_ceil(load.agents.count.max(1) as usize),
        }
    }
}

fn slot_seconds(plan: &LoadPlan) -> impl Iterator<Item = f64> {
    plan.population_slots.iter().map(|period| (period.end - period.start).as_secs_f64())
}

fn estimate_conversations(scenario: &Scenario, plan: &LoadPlan) -> usize {
    let slot_conversations = match scenario.load.conversation.pace {
        MessagePace::Scripted { .. } => {
            let seconds_per_conversation =
                scenario.load.conversation.mean_conversation_seconds().max(0.1);
            slot_seconds(plan)
                .map(|seconds| (seconds / seconds_per_conversation).ceil().max(1.0) as usize)
                .sum()
        }
        _ => plan.population_slots.len(),
    };
    plan.arrival_times.len() + slot_conversations
}

fn estimate_messages(scenario: &Scenario, plan: &LoadPlan, conversations: usize) -> Option<u64> {
    let conversations = conversations as f64;
    let count = match scenario.load.conversation.pace {
        MessagePace::UnacknowledgedWindow(_) => return None,
        MessagePace::Silent => conversations,
        MessagePace::Scripted { messages, .. } => conversations * messages.mean_value(),
        MessagePace::Rate { per_second, .. } => {
            conversations + slot_seconds(plan).sum::<f64>() * per_second
        }
    };
    Some(count.round() as u64)
}

impl fmt::Display for RunRequirements {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "time           {} s, including the warm-up", self.duration_seconds)?;
        let all = self.conversations;
        let at_once = self.max_concurrent_conversations;
        writeln!(f, "conversations  about {all}, at most {at_once} at once")?;
        match self.messages {
            Some(messages) => writeln!(f, "messages       about {messages}")?,
            None => writeln!(f, "messages       as many as the server can handle (closed model)")?,
        }

        writeln!(f, "connections    {} at most", self.max_concurrent_connections)?;
        writeln!(
            f,
            "agents         each must be able to have {} chats at once",
            self.max_chats_per_agent
        )?;
        writeln!(f, "workers        {} processes", self.workers)?;
        writeln!(f, "open files     {} for each worker (ulimit -n)", self.open_files_per_worker)?;
        writeln!(f, "addresses      {} local addresses to connect from", self.source_addresses)?;
        write!(f, "memory         about {} MiB for the load generator", self.memory_mib)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    fn requirements_of_scenario(name: &str, gateways: usize) -> RunRequirements {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios").join(name);
        let scenario = Scenario::read_scenario_file(&path).unwrap();
        RunRequirements::estimate_requirements(
            &scenario,
            &LoadPlan::from_scenario(&scenario),
            gateways,
        )
    }

    #[test]
    fn connections_are_spread_over_workers_and_addresses() {
        let idle = requirements_of_scenario("idle-50k.toml", 4);
        assert_eq!(
            (idle.max_concurrent_connections, idle.workers, idle.source_addresses),
            (50_000, 4, 2)
        );
        assert!(idle.open_files_per_worker < 20_000, "{idle:?}");
        assert_eq!(requirements_of_scenario("idle-50k.toml", 1).source_addresses, 7);
        let smoke = requirements_of_scenario("smoke.toml", 1);
        assert_eq!((smoke.workers, smoke.source_addresses), (1, 1));
    }

    #[test]
    fn planned_messages_and_conversations_are_estimated() {
        let steady = requirements_of_scenario("steady-1k.toml", 1);
        let messages = steady.messages.unwrap();
        assert!((38_000..=41_000).contains(&messages), "{messages}");
        assert_eq!((steady.conversations, steady.max_chats_per_agent), (200, 20));
        assert_eq!(requirements_of_scenario("saturate.toml", 1).messages, None);
        let day = requirements_of_scenario("support-day.toml", 1);
        assert!((2_200..2_600).contains(&day.conversations), "{day:?}");
        assert!((100..400).contains(&day.max_concurrent_conversations), "{day:?}");
    }
}
