//! The definitions of all statistics: what a record adds to each of them.

use super::record::{ConversationRecord, Episode, EpisodeEnd, RecordedOfferOutcome};
use crate::conversation::UnservedReason;
use crate::ids::{AgentId, QueueId};
use crate::time::{Millis, Timestamp};
use strum::{EnumCount, EnumIter, IntoEnumIterator as _, IntoStaticStr};

#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumCount, EnumIter, IntoStaticStr)]
#[repr(usize)]
#[strum(serialize_all = "snake_case")]
pub enum CountStatistic {
    Arrivals,
    Served,
    Abandoned,
    Unserved,
    #[strum(serialize = "in_target")]
    ServedInTarget,
    CountedForTarget,
    Transfers,
    #[strum(serialize = "agents_lost")]
    AgentLosses,
    Offers,
    Declined,
    Missed,
    VisitorMessages,
    StaffMessages,
    #[strum(serialize = "requeued")]
    Requeues,
    Resolved,
    #[strum(serialize = "bot_only")]
    BotOnlyEpisodes,
    Rated,
    NpsAnswers,
    /// Answers of 9 or 10.
    Promoters,
    /// Answers of 0 to 6.
    Detractors,
    /// The sum of the ratings.
    RatingSum,
}

impl CountStatistic {
    /// The counts that users see, with the names from the table in the module `statistics`.
    pub fn with_names() -> impl Iterator<Item = (&'static str, Self)> {
        Self::iter().filter(|count| *count != Self::RatingSum).map(|count| (count.into(), count))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumCount, EnumIter, IntoStaticStr)]
#[repr(usize)]
#[strum(serialize_all = "snake_case")]
pub enum DurationStatistic {
    Wait,
    AbandonedAfter,
    FirstResponse,
    Response,
    Handling,
    Resolution,
    RepeatedWait,
}

impl DurationStatistic {
    /// With the names from the table in the module `statistics`.
    pub fn with_names() -> impl Iterator<Item = (&'static str, Self)> {
        Self::iter().map(|duration| (duration.into(), duration))
    }
}

/// The parts of the configuration on which statistics depend.
pub trait StatisticsConfig {
    /// The time between two moments, as the queue counts it.
    fn counted_time_between(&self, queue: &QueueId, from: Timestamp, to: Timestamp) -> Millis;
    /// The time within which an agent should take a conversation of the queue.
    fn answer_time_target(&self, queue: &QueueId) -> Option<Millis>;
    /// The work of a bot does not count as the staff's.
    fn is_bot(&self, _agent: AgentId) -> bool {
        false
    }
    /// Slots that a conversation of the queue takes.
    fn slots_per_conversation(&self, _queue: &QueueId) -> u32 {
        1
    }
    /// Slots of an agent; `None` if unknown.
    fn agent_capacity(&self, _agent: AgentId) -> Option<u32> {
        None
    }
}

/// One contribution to the statistics.
#[derive(Debug, Clone, Copy)]
pub(super) struct StatisticContribution<'r> {
    pub(super) queue: &'r QueueId,
    pub(super) agent: Option<AgentId>,
    pub(super) value: ContributionValue,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum ContributionValue {
    Count(CountStatistic, u64),
    Duration(DurationStatistic, Millis),
    BusyPeriod(BusyPeriod),
}

/// The time during which an agent had a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct BusyPeriod {
    pub(super) agent: AgentId,
    pub(super) from: Timestamp,
    pub(super) to: Timestamp,
    /// Slots that the conversation took.
    pub(super) slots: u32,
}

/// Passes everything that an episode adds to `emit`. `is_last` is true for the last episode of a
/// conversation.
pub(super) fn emit_episode_statistics<'r>(
    episode: &'r Episode,
    is_last: bool,
    statistics_config: &dyn StatisticsConfig,
    emit: &mut dyn FnMut(StatisticContribution<'r>),
) {
    emit_first_wait_statistics(episode, is_last, statistics_config, emit);
    emit_answer_statistics(episode, statistics_config, emit);
    emit_handling_statistics(episode, statistics_config, emit);
    emit_transfer_statistics(episode, statistics_config, emit);
    emit_offer_statistics(episode, statistics_config, emit);
    emit_nps_statistics(episode, statistics_config, emit);
}

/// The wait of an episode for its first human agent.
struct FirstWait {
    /// When the wait for a person began. A bot may have had the conversation before.
    since: Timestamp,
    assigned: Option<(Timestamp, AgentId)>,
    /// Only bots had the conversation.
    only_bots: bool,
}

impl FirstWait {
    fn first_wait_of_episode(episode: &Episode, rules: &dyn StatisticsConfig) -> Self {
        let first_person =
            episode.assignments.iter().position(|assignment| !rules.is_bot(assignment.agent));
        let bots = &episode.assignments[..first_person.unwrap_or(episode.assignments.len())];
        let left_bots_at = bots.last().and_then(|assignment| assignment.to);
        let ended = episode.ended.map(|(at, _)| at);
        Self {
            since: left_bots_at.unwrap_or(episode.began_at),
            assigned: first_person
                .map(|i| (episode.assignments[i].from, episode.assignments[i].agent)),
            only_bots: first_person.is_none() && left_bots_at.is_some() && left_bots_at == ended,
        }
    }
}

/// The result of the first wait.
fn emit_first_wait_statistics<'r>(
    episode: &'r Episode,
    is_last: bool,
    statistics_config: &dyn StatisticsConfig,
    emit: &mut dyn FnMut(StatisticContribution<'r>),
) {
    let queue = &episode.queue;
    let first_wait = FirstWait::first_wait_of_episode(episode, statistics_config);
    let elapsed = |to| {
        let counted = |from, to| statistics_config.counted_time_between(queue, from, to);
        let snoozes = episode.snoozes.iter();
        let snoozes = snoozes.filter(|(from, until)| *from >= first_wait.since && *until <= to);
        let snoozed = snoozes.map(|(from, until)| counted(*from, *until));
        snoozed.fold(counted(first_wait.since, to), Millis::saturating_sub)
    };
    let target = statistics_config.answer_time_target(queue);
    let agent = first_wait.assigned.map(|(_, agent)| agent);
    let mut add = |value| emit(StatisticContribution { queue, agent, value });
    add(ContributionValue::Count(CountStatistic::Arrivals, 1));
    let (mut counts_for_target, mut in_target) = (false, false);
    match (first_wait.assigned, episode.ended) {
        (Some((at, _)), _) => {
            add(ContributionValue::Count(CountStatistic::Served, 1));
            add(ContributionValue::Duration(DurationStatistic::Wait, elapsed(at)));
            (counts_for_target, in_target) =
                (true, target.is_some_and(|target| elapsed(at) <= target));
        }
        (None, Some(_)) if first_wait.only_bots => {
            add(ContributionValue::Count(CountStatistic::BotOnlyEpisodes, 1))
        }
        (None, Some((at, EpisodeEnd::ByVisitor | EpisodeEnd::VisitorLost))) => {
            add(ContributionValue::Count(CountStatistic::Abandoned, 1));
            add(ContributionValue::Duration(DurationStatistic::AbandonedAfter, elapsed(at)));
            counts_for_target = target.is_some_and(|target| elapsed(at) > target);
        }
        (None, Some((_, EpisodeEnd::Unserved(reason)))) => {
            add(ContributionValue::Count(CountStatistic::Unserved, 1));
            counts_for_target = reason != UnservedReason::OutOfHours;
        }
        (None, None | Some((_, EpisodeEnd::ByStaff))) => {}
    }
    if target.is_some() {
        add(ContributionValue::Count(
            CountStatistic::CountedForTarget,
            u64::from(counts_for_target),
        ));
        add(ContributionValue::Count(CountStatistic::ServedInTarget, u64::from(in_target)));
    }
    if let (Some(_), Some((at, _))) = (first_wait.assigned, episode.ended) {
        let agent =
            episode.last_agent().filter(|agent| !statistics_config.is_bot(*agent)).or(agent);
        let resolution = statistics_config.counted_time_between(queue, episode.began_at, at);
        emit(StatisticContribution {
            queue,
            agent,
            value: ContributionValue::Duration(DurationStatistic::Resolution, resolution),
        });
        emit(StatisticContribution {
            queue,
            agent,
            value: ContributionValue::Count(CountStatistic::Resolved, u64::from(is_last)),
        });
    }
}

/// Adds the answers of the staff. After a bot's answer, the visitor still waits for a person.
fn emit_answer_statistics<'r>(
    episode: &'r Episode,
    statistics_config: &dyn StatisticsConfig,
    emit: &mut dyn FnMut(StatisticContribution<'r>),
) {
    let queue = &episode.queue;
    let answers = episode.answers.iter().map(|a| (a.at, a.agent, Some(a.question_at)));
    let follow_ups = episode.follow_ups.iter().map(|(at, agent)| (*at, *agent, None));
    let mut replies: Vec<_> = answers.chain(follow_ups).collect();
    replies.sort_by_key(|(at, ..)| *at);
    let first =
        episode.first_response.into_iter().chain(replies.iter().map(|(at, by, _)| (*at, *by)));
    if let Some((at, agent)) = first.filter(|(_, agent)| !statistics_config.is_bot(*agent)).min() {
        let since = FirstWait::first_wait_of_episode(episode, statistics_config).since.min(at);
        let value = ContributionValue::Duration(
            DurationStatistic::FirstResponse,
            statistics_config.counted_time_between(queue, since, at),
        );
        emit(StatisticContribution { queue, agent: Some(agent), value });
    }
    let mut unanswered = None;
    for (at, agent, asked_at) in replies {
        unanswered = unanswered.or(asked_at);
        if statistics_config.is_bot(agent) {
            continue;
        }
        let Some(since) = unanswered.take() else { continue };
        let value = ContributionValue::Duration(
            DurationStatistic::Response,
            statistics_config.counted_time_between(queue, since, at),
        );
        emit(StatisticContribution { queue, agent: Some(agent), value });
    }
    let is_person = |agent: &AgentId| !statistics_config.is_bot(*agent);
    let visitor = ContributionValue::Count(
        CountStatistic::VisitorMessages,
        u64::from(episode.visitor_messages),
    );
    emit(StatisticContribution {
        queue,
        agent: episode.last_agent().filter(is_person),
        value: visitor,
    });
    for (agent, messages) in episode.staff_messages.iter().filter(|(agent, _)| is_person(agent)) {
        let value = ContributionValue::Count(CountStatistic::StaffMessages, u64::from(*messages));
        emit(StatisticContribution { queue, agent: Some(*agent), value });
    }
}

/// Adds the work of the agents who had the conversation.
fn emit_handling_statistics<'r>(
    episode: &'r Episode,
    statistics_config: &dyn StatisticsConfig,
    emit: &mut dyn FnMut(StatisticContribution<'r>),
) {
    for assignment in
        episode.assignments.iter().filter(|assignment| !statistics_config.is_bot(assignment.agent))
    {
        let Some(to) = assignment.to else { continue };
        let (queue, agent) = (&assignment.queue, Some(assignment.agent));
        let handling = statistics_config.counted_time_between(queue, assignment.from, to);
        emit(StatisticContribution {
            queue,
            agent,
            value: ContributionValue::Duration(DurationStatistic::Handling, handling),
        });
        let (agent, from, slots) =
            (assignment.agent, assignment.from, statistics_config.slots_per_conversation(queue));
        let busy = ContributionValue::BusyPeriod(BusyPeriod { agent, from, to, slots });
        emit(StatisticContribution { queue, agent: Some(agent), value: busy });
    }
    if let Some(rating) = episode.rating {
        let (queue, agent) = (&episode.queue, episode.surveyed_agent());
        let agent = agent.filter(|agent| !statistics_config.is_bot(*agent));
        emit(StatisticContribution {
            queue,
            agent,
            value: ContributionValue::Count(CountStatistic::Rated, 1),
        });
        emit(StatisticContribution {
            queue,
            agent,
            value: ContributionValue::Count(CountStatistic::RatingSum, u64::from(rating)),
        });
    }
}

/// Adds transfers, lost agents, and the waits after them.
fn emit_transfer_statistics<'r>(
    episode: &'r Episode,
    statistics_config: &dyn StatisticsConfig,
    emit: &mut dyn FnMut(StatisticContribution<'r>),
) {
    for repeated_wait in &episode.repeated_waits {
        let Some((at, agent)) =
            repeated_wait.assigned.filter(|(_, agent)| !statistics_config.is_bot(*agent))
        else {
            continue;
        };
        let value = ContributionValue::Duration(
            DurationStatistic::RepeatedWait,
            statistics_config.counted_time_between(&repeated_wait.queue, repeated_wait.from, at),
        );
        emit(StatisticContribution { queue: &repeated_wait.queue, agent: Some(agent), value });
    }
    for (count, moves) in [
        (CountStatistic::Transfers, &episode.transfers),
        (CountStatistic::AgentLosses, &episode.agent_losses),
    ] {
        for (_, agent, queue) in
            moves.iter().filter(|(_, agent, _)| !statistics_config.is_bot(*agent))
        {
            emit(StatisticContribution {
                queue,
                agent: Some(*agent),
                value: ContributionValue::Count(count, 1),
            });
        }
    }
    for (_, queue) in &episode.requeues {
        emit(StatisticContribution {
            queue,
            agent: None,
            value: ContributionValue::Count(CountStatistic::Requeues, 1),
        });
    }
}

/// Adds the offers.
fn emit_offer_statistics<'r>(
    episode: &'r Episode,
    statistics_config: &dyn StatisticsConfig,
    emit: &mut dyn FnMut(StatisticContribution<'r>),
) {
    for offer in episode.offers.iter().filter(|offer| !statistics_config.is_bot(offer.agent)) {
        let (queue, agent) = (&offer.queue, Some(offer.agent));
        emit(StatisticContribution {
            queue,
            agent,
            value: ContributionValue::Count(CountStatistic::Offers, 1),
        });
        let refused = match offer.outcome {
            Some(RecordedOfferOutcome::Declined) => CountStatistic::Declined,
            Some(RecordedOfferOutcome::Missed) => CountStatistic::Missed,
            Some(RecordedOfferOutcome::Accepted | RecordedOfferOutcome::Withdrawn) | None => {
                continue;
            }
        };
        emit(StatisticContribution { queue, agent, value: ContributionValue::Count(refused, 1) });
    }
}

/// Adds the answer from 0 to 10.
fn emit_nps_statistics<'r>(
    episode: &'r Episode,
    statistics_config: &dyn StatisticsConfig,
    emit: &mut dyn FnMut(StatisticContribution<'r>),
) {
    let Some(score) = episode.nps else { return };
    let agent = episode.surveyed_agent().filter(|agent| !statistics_config.is_bot(*agent));
    for (count, applies) in [
        (CountStatistic::NpsAnswers, true),
        (CountStatistic::Promoters, score >= 9),
        (CountStatistic::Detractors, score <= 6),
    ] {
        let value = ContributionValue::Count(count, u64::from(applies));
        emit(StatisticContribution { queue: &episode.queue, agent, value });
    }
}

pub(super) fn agent_names(record: &ConversationRecord) -> impl Iterator<Item = (AgentId, &str)> {
    let assignments = record.episodes.iter().flat_map(|episode| &episode.assignments);
    assignments.map(|assignment| (assignment.agent, &*assignment.name))
}
