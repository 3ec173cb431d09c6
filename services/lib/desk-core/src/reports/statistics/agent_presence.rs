//! Estimates when agents were present. The journal does not record when agents come and go, only
//! their actions. An agent counts as present from one action to the next, unless `ABSENT_AFTER` or
//! more lies between them. Time before the first action and longer idle times are not counted.

use frontdesk_conversation::conversation_record::{Episode, RecordedOfferOutcome};
use frontdesk_core::ids::AgentId;
use frontdesk_core::time::{Millis, TimeRange, Timestamp};
use std::collections::BTreeMap;

/// After this time without an action, an agent counts as absent.
pub const ABSENT_AFTER: Millis = Millis::from_mins(60);

/// The times of each agent's actions.
#[derive(Debug, Clone, Default)]
pub struct AgentActivity(BTreeMap<AgentId, Vec<TimeRange>>);

impl AgentActivity {
    /// Adds the actions of an episode: having the conversation and answering offers. An agent who
    /// missed an offer need not have been present.
    pub fn add_episode(&mut self, episode: &Episode) {
        for assignment in &episode.assignments {
            let to = assignment.to.unwrap_or(assignment.from);
            self.0.entry(assignment.agent).or_default().push((assignment.from, to));
        }
        for offer in episode
            .offers
            .iter()
            .filter(|offer| offer.outcome == Some(RecordedOfferOutcome::Declined))
        {
            self.0.entry(offer.agent).or_default().push((offer.at, offer.at));
        }
    }

    /// When each agent was present, in order of time.
    pub fn presence_periods(&self) -> BTreeMap<AgentId, Vec<TimeRange>> {
        let merge_actions =
            |actions: &Vec<TimeRange>| merge_close_ranges(actions.clone(), ABSENT_AFTER);
        self.0.iter().map(|(agent, actions)| (*agent, merge_actions(actions))).collect()
    }
}

/// Sorts the ranges and joins those with less than `gap` between them.
pub(crate) fn merge_close_ranges(mut ranges: Vec<TimeRange>, gap: Millis) -> Vec<TimeRange> {
    ranges.sort_unstable();
    let mut merged: Vec<TimeRange> = Vec::new();
    for (from, to) in ranges {
        match merged.last_mut() {
            Some((_, end)) if from <= *end || from.since(*end) < gap => *end = to.max(*end),
            _ => merged.push((from, to)),
        }
    }
    merged
}

/// How many conversations each agent had at once, at any time.
#[derive(Debug, Clone, Default)]
pub struct AgentConcurrency(BTreeMap<AgentId, Vec<ConcurrencyChange>>);

/// The number of conversations of an agent from `from` on.
#[derive(Debug, Clone, Copy)]
struct ConcurrencyChange {
    from: Timestamp,
    count: u64,
    /// Conversations × milliseconds before this moment.
    conversation_millis_before: u64,
}

impl AgentConcurrency {
    pub fn from_conversation_times(
        busy_ranges: impl IntoIterator<Item = (AgentId, TimeRange)>,
    ) -> Self {
        let mut changes: BTreeMap<AgentId, Vec<(Timestamp, bool)>> = BTreeMap::new();
        for (agent, (from, to)) in busy_ranges {
            changes.entry(agent).or_default().extend([(from, true), (to, false)]);
        }

        let levels = |mut changes: Vec<(Timestamp, bool)>| {
            // Beginnings come before ends of the same moment, so that the count never falls below
            // 0.
            changes.sort_unstable_by_key(|(at, begins)| (*at, !begins));
            let mut levels: Vec<ConcurrencyChange> = Vec::with_capacity(changes.len());
            for (at, begins) in changes {
                let last = levels.last().copied();
                let conversation_millis_before = last.map_or(0, |last| {
                    last.conversation_millis_before + last.count * at.since(last.from).get()
                });
                let count = last.map_or(0, |last| last.count);
                let count = if begins { count + 1 } else { count.saturating_sub(1) };
                levels.push(ConcurrencyChange { from: at, count, conversation_millis_before });
            }
            levels
        };
        Self(changes.into_iter().map(|(agent, changes)| (agent, levels(changes))).collect())
    }

    /// How many conversations the agent had at once during this time, on average. At least 1.
    pub fn mean_concurrency(&self, agent: AgentId, (from, to): TimeRange) -> f64 {
        let length = to.since(from).get();
        let Some(levels) = self.0.get(&agent).filter(|_| length > 0) else { return 1.0 };
        let conversation_millis_until = |at: Timestamp| {
            let after = levels.partition_point(|level| level.from <= at);
            let Some(level) = after.checked_sub(1).map(|i| levels[i]) else { return 0 };
            level.conversation_millis_before + level.count * at.since(level.from).get()
        };
        ((conversation_millis_until(to) - conversation_millis_until(from)) as f64 / length as f64)
            .max(1.0)
    }

    /// The most conversations that the agent ever had at once; 0 for an unknown agent.
    pub fn max_concurrency(&self, agent: AgentId) -> u64 {
        let levels = self.0.get(&agent).into_iter().flatten();
        // Levels without a duration are skipped: the next level begins at the same moment.
        let lasting_levels = levels.clone().zip(levels.skip(1)).filter(|(a, b)| a.from < b.from);
        lasting_levels.map(|(level, _)| level.count).max().unwrap_or(0)
    }
}
