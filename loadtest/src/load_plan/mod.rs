//! Calculates from scenario and seed, before the run, when everything should happen. A slow server
//! therefore cannot slow down its own test. Every process calculates the same plan and uses its
//! part.

mod arrival_planning;
mod conversation_script;
mod message_schedule;
mod time_range;

pub use conversation_script::{ConversationScript, ScriptedEnding, ScriptedMessage};
pub use message_schedule::MessageSchedule;

use crate::message_payload::ChatSide;
use crate::random::ReproducibleRandom;
use crate::scenario::{LoadLevel, LoadPhase, MessagePace, Scenario};
use arrival_planning::{plan_arrival_times, plan_connection_periods};
use std::time::Duration;
pub use time_range::RunTimeRange;

/// Time between two conversations of a population that are resolved at the end of a run.
const CLOSING_INTERVAL: Duration = Duration::from_millis(1);

/// A time at which many connections are cut.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct MassDisconnect {
    pub at: Duration,
    /// Share of the connections, 0–1.
    pub share: f64,
}

/// A time in which connections are cut and reopened.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ConnectionChurn {
    pub period: RunTimeRange,
    /// Mean lifetime of a connection.
    pub mean_connection_lifetime: Duration,
}

#[derive(Debug, Clone, PartialEq)]
pub struct LoadPlan {
    pub duration: Duration,
    /// Arrival times of conversations, in order. The index is the conversation's number.
    pub arrival_times: Vec<Duration>,
    /// Slots of the population. With scripted conversations, each slot starts one conversation
    /// after the other.
    pub population_slots: Vec<RunTimeRange>,
    /// Visitors who are connected without a conversation.
    pub idle_connections: Vec<RunTimeRange>,
    pub mass_disconnects: Vec<MassDisconnect>,
    pub connection_churns: Vec<ConnectionChurn>,
}

impl LoadPlan {
    pub fn from_scenario(scenario: &Scenario) -> Self {
        let load = &scenario.load;
        let phases_with_level = |level_of: fn(&LoadPhase) -> LoadLevel| -> Vec<_> {
            scenario.phases.iter().map(|p| (p.kind, p.seconds, level_of(p))).collect()
        };
        let mut mass_disconnects = Vec::new();
        let mut connection_churns = Vec::new();
        for (start_second, phase) in scenario.phases_with_start_second() {
            let start = Duration::from_secs(start_second.into());
            let period =
                RunTimeRange { start, end: start + Duration::from_secs(phase.seconds.into()) };
            if phase.disconnected_share > 0.0 {
                mass_disconnects
                    .push(MassDisconnect { at: start, share: phase.disconnected_share });
            }
            if let Some(seconds) = phase.mean_connection_seconds {
                let mean_connection_lifetime = Duration::from_secs_f64(seconds);
                connection_churns.push(ConnectionChurn { period, mean_connection_lifetime });
            }
        }

        Self {
            duration: Duration::from_secs(scenario.duration_seconds().into()),
            arrival_times: plan_arrival_times(
                &phases_with_level(|p| p.conversations_per_second),
                load.arrival_pattern,
                scenario.seed,
            ),
            population_slots: plan_connection_periods(
                &phases_with_level(|p| p.concurrent_conversations),
                load.new_connections_per_second,
            ),
            idle_connections: plan_connection_periods(
                &phases_with_level(|p| p.idle_connections),
                load.new_connections_per_second,
            ),
            mass_disconnects,
            connection_churns,
        }
    }

    /// A population leaves over this time, because all at once would be a load test of its own.
    pub fn closing_period(&self) -> Duration {
        CLOSING_INTERVAL * self.population_slots.len() as u32
    }

    /// The turn of a conversation within the closing period.
    pub fn closing_delay(&self, conversation_number: u32) -> Duration {
        CLOSING_INTERVAL * (conversation_number % self.population_slots.len().max(1) as u32)
    }

    /// The messages of a conversation and their times.
    pub fn generate_conversation_script(
        &self,
        scenario: &Scenario,
        conversation_number: u32,
    ) -> ConversationScript {
        let mut script = ConversationScript::generate_script(
            &scenario.load.conversation,
            ReproducibleRandom::for_purpose(scenario.seed, "script", conversation_number),
        );

        let is_first_in_slot = (conversation_number as usize) < self.population_slots.len();
        if scenario.load.steady_state && is_first_in_slot {
            let mut random =
                ReproducibleRandom::for_purpose(scenario.seed, "skip", conversation_number);
            script.skip_beginning(random.draw_uniform());
        }
        script
    }

    /// The numbers and times of a slot's conversations in a steady state. Each arrives when the one
    /// before should end.
    pub fn plan_visits_of_slot(&self, scenario: &Scenario, slot: u32) -> Vec<(u32, RunTimeRange)> {
        let first_visit = self.population_slots.get(slot as usize).map(|period| (slot, *period));
        let visits = std::iter::successors(first_visit, |&(number, period)| {
            let ending = self.generate_conversation_script(scenario, number).ending?;
            let start =
                period.start + scenario.load.conversation.first_reply_after + ending.resolve_at;
            let next_number = number.checked_add(self.population_slots.len() as u32)?;
            (start < period.end).then_some((next_number, RunTimeRange { start, ..period }))
        });
        visits.collect()
    }

    /// The schedule of one side when messages are sent at a rate.
    pub fn message_schedule_of_side(
        scenario: &Scenario,
        conversation_number: u32,
        side: ChatSide,
    ) -> Option<MessageSchedule> {
        let MessagePace::Rate { per_second, pattern: arrivals } = scenario.load.conversation.pace
        else {
            return None;
        };
        let random =
            ReproducibleRandom::for_purpose(scenario.seed, side.as_str(), conversation_number);
        // Each side sends half of the messages. With even intervals the sides alternate.
        let mean_interval = Duration::from_secs_f64(2.0 / per_second);
        let offset = if side == ChatSide::Agent { 0.5 } else { 0.0 };
        Some(MessageSchedule::new(arrivals, mean_interval, offset, random))
    }

    /// The highest number of conversations at the same time. Scripted conversations are estimated
    /// by their mean length.
    pub fn max_concurrent_conversations(&self, scenario: &Scenario) -> usize {
        let conversation_seconds = scenario.load.conversation.mean_conversation_seconds();
        let length = Duration::from_secs_f64(conversation_seconds);
        let open_at_each_arrival =
            self.arrival_times.iter().enumerate().map(|(n, now)| {
                n + 1 - self.arrival_times.partition_point(|at| *at + length < *now)
            });
        self.population_slots.len() + open_at_each_arrival.max().unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steady_state_has_the_long_term_rates_right_after_the_warm_up() {
        let text = include_str!("../../scenarios/large-team.toml");
        let mut scenario = Scenario::parse_scenario("large-team", text).unwrap();
        scenario.scale_to_agents(1_000);
        let plan = LoadPlan::from_scenario(&scenario);
        let is_measured = |at: Duration| scenario.is_measured_second(at.as_secs() as u32);

        let mut chats = 0;
        let mut replies = 0;
        for (number, visit) in (0..4_000).flat_map(|slot| plan.plan_visits_of_slot(&scenario, slot))
        {
            let messages = plan.generate_conversation_script(&scenario, number).messages;
            chats += usize::from(is_measured(visit.start));
            replies += messages.iter().filter(|m| is_measured(visit.start + m.send_at)).count();
        }

        // In a minute, each chat has one message, and a twelfth of the chats are new.
        assert_eq!(plan.population_slots.len(), 4_000);
        assert!((270..400).contains(&chats), "{chats}");
        assert!((3_800..4_200).contains(&(chats + replies)), "{replies}");
    }
}
