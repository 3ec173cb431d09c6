//! The size and length of the load that every system gets.

use frontdesk_loadtest::message_payload::ChatSide;
use serde::Serialize;
use std::time::Duration;

/// The same load for every system.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct ComparisonLoad {
    pub pairs: u32,
    /// Each agent has one connection and an equal part of the pairs.
    pub agents: usize,
    /// Messages that each side may have in transit or unacknowledged.
    pub unacknowledged_window: u32,
    /// Length of each text.
    pub message_bytes: usize,
    /// Time at the beginning that is not measured.
    pub warm_up: Duration,
    pub measured_time: Duration,
    /// After the measurement, the last messages must arrive within this time.
    pub arrival_timeout: Duration,
}

impl ComparisonLoad {
    fn agent_of_pair(&self, pair: u32) -> usize {
        pair as usize % self.agents
    }

    /// Side, agent and pairs of each connection. The agents come first.
    pub(super) fn planned_connections(&self) -> impl Iterator<Item = (ChatSide, usize, Vec<u32>)> {
        let pairs_of =
            |agent| (0..self.pairs).filter(|pair| self.agent_of_pair(*pair) == agent).collect();
        let agents = (0..self.agents).map(move |agent| (ChatSide::Agent, agent, pairs_of(agent)));
        let visitor = |pair| (ChatSide::Visitor, self.agent_of_pair(pair), vec![pair]);
        agents.chain((0..self.pairs).map(visitor))
    }

    /// Two for each pair.
    pub(super) fn pair_side_count(&self) -> u64 {
        u64::from(self.pairs) * 2
    }
}
