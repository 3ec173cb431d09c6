//! Computes the number of agents from a load and a goal.

use super::erlang::{ChatLoad, StaffingOutcome};

/// More slots than this are not considered.
const MAX_SLOTS: u32 = 100_000;

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct StaffingGoal {
    /// Share of conversations to be served within the target, below 1.
    pub service_level: f64,
    /// The target, in seconds.
    pub target_seconds: f64,
    /// Share of the slots that may be taken on average, up to 1.
    pub max_occupancy: f64,
    /// Chats that an agent has at once.
    pub chats_per_agent: u32,
    /// Share of paid time during which an agent is absent, below 1.
    pub shrinkage: f64,
}

/// The agents that a load needs.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct StaffingPlan {
    /// Agents who are present at the same time.
    pub present_agents: u32,
    /// Agents who must be paid for that.
    pub paid_agents: u32,
    /// The expected result with these agents.
    pub outcome: StaffingOutcome,
}

/// The visits of a website, from which the load is estimated.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct WebsiteTraffic {
    /// Visits per second.
    pub visits_per_second: f64,
    /// Share of the visits that see a page which may raise a question.
    pub interested_share: f64,
    /// Share of those visits that open a chat.
    pub chatting_share: f64,
}

impl WebsiteTraffic {
    /// Chats per second.
    pub fn chats_per_second(&self) -> f64 {
        self.visits_per_second * self.interested_share * self.chatting_share
    }
}

impl StaffingGoal {
    /// The fewest agents that reach the goal. `None` if no realistic number does, or if a value is
    /// out of range.
    pub fn plan_staff(&self, load: &ChatLoad) -> Option<StaffingPlan> {
        let share = 0.0..1.0;
        let is_valid = share.contains(&self.service_level)
            && share.contains(&self.shrinkage)
            && self.max_occupancy > 0.0
            && self.target_seconds >= 0.0
            && self.chats_per_agent > 0
            && [
                load.arrivals_per_second,
                load.handling_seconds,
                load.patience_seconds.unwrap_or(1.0),
            ]
            .iter()
            .all(|value| value.is_finite() && *value > 0.0)
            && load.offered_erlangs() < f64::from(MAX_SLOTS);
        if !is_valid {
            return None;
        }

        let outcome_with = |agents: u32| {
            load.predict_outcome(agents.saturating_mul(self.chats_per_agent), self.target_seconds)
        };
        let is_reached = |outcome: &StaffingOutcome| {
            outcome.in_time_share >= self.service_level && outcome.occupancy <= self.max_occupancy
        };
        // More agents never serve worse, so the search halves the range between too few and enough.
        let mut too_few = 0;
        let mut enough = 1;
        while !is_reached(&outcome_with(enough)) {
            if enough >= MAX_SLOTS {
                return None;
            }
            (too_few, enough) = (enough, enough * 2);
        }

        while enough - too_few > 1 {
            let middle = too_few + (enough - too_few) / 2;
            if is_reached(&outcome_with(middle)) { enough = middle } else { too_few = middle }
        }
        let paid_agents = self.paid_agents_for(enough);
        Some(StaffingPlan { present_agents: enough, paid_agents, outcome: outcome_with(enough) })
    }

    /// The number of agents to pay, so that `agents` of them are present.
    pub(super) fn paid_agents_for(&self, agents: u32) -> u32 {
        let paid_agents = (f64::from(agents) / (1.0 - self.shrinkage)).ceil();
        // Below 2³² because of the limits above, unless the shrinkage is near 1.
        paid_agents.min(f64::from(u32::MAX)) as u32
    }
}
