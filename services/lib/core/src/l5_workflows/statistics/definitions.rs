//! The definitions of all statistics: what a record adds to each of them.

use super::cells::{CellValues, write_key_part};
use super::record::{ConversationRecord, Episode, EpisodeEnd, EpisodeStart, RecordedOfferOutcome};
use super::table::Dimension;
use crate::conversation::{ASSISTANT_CONFIRMED, ASSISTANT_HANDED_OVER};
use crate::ids::{AgentId, QueueId};
use crate::inbox::ListFact;
use crate::site::SiteConfig;
use crate::time::Timestamp;
use std::collections::BTreeMap;
use strum::{EnumCount, EnumIter, IntoEnumIterator as _, IntoStaticStr};

/// The positions are stored, so a new one goes to the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumCount, EnumIter, IntoStaticStr)]
#[repr(usize)]
#[strum(serialize_all = "snake_case")]
pub enum CountStatistic {
    Conversations,
    WrittenFirst,
    Arrivals,
    LiveArrivals,
    Served,
    Abandoned,
    Unserved,
    AnswersDue,
    AnswersInTime,
    CountedForSla,
    WithinSla,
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
    /// Ratings of 4 or 5.
    Satisfied,
    NpsAnswers,
    /// Answers of 9 or 10.
    Promoters,
    /// Answers of 0 to 6.
    Detractors,
    /// The sum of the ratings.
    RatingSum,
    /// The assistant took part. The next three are its outcomes.
    WithAssistant,
    AssistantConfirmed,
    AssistantLeft,
    AssistantHandedOver,
    /// These two come from `review_cells`, not from events.
    Reviews,
    ReviewScoreSum,
}

impl CountStatistic {
    /// The counts that users see, with the names from the handbook.
    pub fn with_names() -> impl Iterator<Item = (&'static str, Self)> {
        let sums = [Self::RatingSum, Self::ReviewScoreSum];
        Self::iter().filter(move |count| !sums.contains(count)).map(|count| (count.into(), count))
    }
}

/// The positions are stored, so a new one goes to the end.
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
    /// With the names from the handbook.
    pub fn with_names() -> impl Iterator<Item = (&'static str, Self)> {
        Self::iter().map(|duration| (duration.into(), duration))
    }
}

/// The cells of each episode, by its beginning. They have digests of the tags, and no personal data.
/// `site` gives the opening hours and the weights of queues.
pub fn compute_shares(
    record: &ConversationRecord,
    site: &SiteConfig,
) -> BTreeMap<Timestamp, Vec<u8>> {
    let mut common_key = Vec::new();
    write_key_part(&mut common_key, Dimension::Language, record.language.as_bytes());
    write_key_part(&mut common_key, Dimension::Channel, record.channel.as_bytes());
    for tag in &record.tags {
        write_key_part(
            &mut common_key,
            Dimension::Tag,
            &ListFact::Tag.with_value(tag).0.to_be_bytes(),
        );
    }

    let mut shares = BTreeMap::<Timestamp, Vec<u8>>::new();
    for (index, episode) in record.episodes.iter().enumerate() {
        let mut share = EpisodeShare { episode, site, cells: BTreeMap::new() };
        share.count(episode.first_person, CountStatistic::Conversations, index == 0);
        share.add_arrival();
        share.add_answers();
        share.add_assistant_outcome();
        share.add_outcome(index + 1 == record.episodes.len());
        share.add_live_work();

        for ((queue, agent), values) in share.cells {
            let mut key = common_key.clone();
            write_key_part(&mut key, Dimension::Queue, queue.as_str().as_bytes());
            if let Some(agent) = agent {
                write_key_part(&mut key, Dimension::Agent, agent.as_uuid().as_bytes());
            }
            if !values.figures.is_empty() {
                values.write_cell(&key, shares.entry(episode.began_at).or_default());
            }
        }
    }
    shares
}

struct EpisodeShare<'r> {
    episode: &'r Episode,
    site: &'r SiteConfig,
    cells: BTreeMap<(&'r QueueId, Option<AgentId>), CellValues>,
}

impl<'r> EpisodeShare<'r> {
    fn cell(&mut self, queue: &'r QueueId, agent: Option<AgentId>) -> &mut CellValues {
        self.cells.entry((queue, agent)).or_default()
    }

    /// Counts for the first queue.
    fn count(&mut self, agent: Option<AgentId>, statistic: CountStatistic, count: impl Into<u64>) {
        let episode = self.episode;
        self.cell(&episode.queue, agent).add_count(statistic, count);
    }

    /// The milliseconds by the clock, and those in which the queue was open.
    fn measure(&self, queue: &QueueId, from: Timestamp, to: Timestamp) -> [u64; 2] {
        let hours = self.site.find_queue(queue).and_then(|q| self.site.opening_hours_of_queue(q));
        let while_open = hours.map_or(to.since(from), |hours| hours.open_time_between(from, to));
        [to.since(from).get(), while_open.get()]
    }

    /// The wait for a person, without the time with bots and without snoozes.
    fn measure_first_wait(&self, to: Timestamp) -> [u64; 2] {
        let Episode { queue, began_at, left_bots_at, snoozes, .. } = self.episode;
        let since = left_bots_at.unwrap_or(*began_at);
        let snoozes = snoozes.iter().filter(|(from, until)| *from >= since && *until <= to);
        snoozes.fold(self.measure(queue, since, to), |wait, (from, until)| {
            let snoozed = self.measure(queue, *from, *until);
            [wait[0].saturating_sub(snoozed[0]), wait[1].saturating_sub(snoozed[1])]
        })
    }

    fn add_arrival(&mut self) {
        let episode = self.episode;
        let queue = &episode.queue;
        let agent = episode.first_person;
        if episode.start == EpisodeStart::WrittenFirst {
            return self.count(agent, CountStatistic::WrittenFirst, true);
        }

        self.count(agent, CountStatistic::Arrivals, true);
        self.count(agent, CountStatistic::LiveArrivals, episode.start == EpisodeStart::Live);
        self.count(agent, CountStatistic::Served, agent.is_some());
        let mut assignments = episode.assignments.iter();
        let taken_at = assignments.find(|one| episode.is_person(one.agent)).map(|one| one.from);
        if let Some(at) = taken_at.filter(|at| episode.was_live_until(*at)) {
            let wait = self.measure_first_wait(at);
            self.cell(queue, agent).add_duration(DurationStatistic::Wait, wait);
        }

        match episode.ended.filter(|_| agent.is_none()) {
            Some(_) if episode.is_with_bot => {
                self.count(None, CountStatistic::BotOnlyEpisodes, true)
            }
            Some((at, EpisodeEnd::ByVisitor | EpisodeEnd::VisitorLost))
                if episode.was_live_until(at) =>
            {
                self.count(None, CountStatistic::Abandoned, true);
                let wait = self.measure_first_wait(at);
                self.cell(queue, None).add_duration(DurationStatistic::AbandonedAfter, wait);
            }
            Some((_, EpisodeEnd::Unserved(_))) => self.count(None, CountStatistic::Unserved, true),
            _ => {}
        }

        if let Some((at, author)) = episode.first_response {
            let time = self.measure(queue, episode.left_bots_at.unwrap_or(episode.began_at), at);
            self.cell(queue, Some(author)).add_duration(DurationStatistic::FirstResponse, time);
        }
        if let (Some(_), Some((at, _))) = (agent, episode.ended) {
            let time = self.measure(queue, episode.began_at, at);
            self.cell(queue, episode.last_person).add_duration(DurationStatistic::Resolution, time);
        }
    }

    fn add_answers(&mut self) {
        let episode = self.episode;
        for answer in &episode.answers {
            let time = self.measure(&episode.queue, answer.question_at, answer.at);
            let cell = self.cell(&episode.queue, Some(answer.agent));
            cell.add_duration(DurationStatistic::Response, time);
        }
        self.count(episode.last_person, CountStatistic::VisitorMessages, episode.visitor_messages);
        for (agent, messages) in &episode.staff_messages {
            self.count(Some(*agent), CountStatistic::StaffMessages, *messages);
        }
        if let Some(is_in_time) = episode.is_answered_in_time {
            self.count(episode.first_person, CountStatistic::AnswersDue, true);
            self.count(episode.first_person, CountStatistic::AnswersInTime, is_in_time);
        }
    }

    /// Silence is no success, and neither is a conversation that needed a person in the end.
    fn add_assistant_outcome(&mut self) {
        let Episode { assistant_step, first_person, ended, .. } = self.episode;
        let Some(step) = assistant_step.as_deref() else { return };
        self.count(None, CountStatistic::WithAssistant, true);
        if step == ASSISTANT_HANDED_OVER || first_person.is_some() {
            self.count(None, CountStatistic::AssistantHandedOver, true);
        } else if step == ASSISTANT_CONFIRMED {
            self.count(None, CountStatistic::AssistantConfirmed, true);
        } else {
            self.count(None, CountStatistic::AssistantLeft, ended.is_some());
        }
    }

    fn add_outcome(&mut self, is_last_episode: bool) {
        let Episode { last_person, agent_at_survey, ended, .. } = *self.episode;
        let is_resolved = is_last_episode && ended.is_some() && last_person.is_some();
        self.count(last_person, CountStatistic::Resolved, is_resolved);
        if let Some(is_met) = self.episode.has_met_targets {
            self.count(last_person, CountStatistic::CountedForSla, true);
            self.count(last_person, CountStatistic::WithinSla, is_met);
        }
        if let Some(rating) = self.episode.rating {
            self.count(agent_at_survey, CountStatistic::Rated, true);
            self.count(agent_at_survey, CountStatistic::Satisfied, rating >= 4);
            self.count(agent_at_survey, CountStatistic::RatingSum, rating);
        }
        if let Some(score) = self.episode.nps {
            self.count(agent_at_survey, CountStatistic::NpsAnswers, true);
            self.count(agent_at_survey, CountStatistic::Promoters, score >= 9);
            self.count(agent_at_survey, CountStatistic::Detractors, score <= 6);
        }
    }

    /// This work counts for the queue in which it was done.
    fn add_live_work(&mut self) {
        let episode = self.episode;
        for assignment in episode.assignments.iter().filter(|one| episode.is_person(one.agent)) {
            let Some(to) = assignment.to else { continue };
            let time = self.measure(&assignment.queue, assignment.from, to);
            let slots = self.site.find_queue(&assignment.queue).map_or(1, |queue| queue.weight);
            let cell = self.cell(&assignment.queue, Some(assignment.agent));
            cell.add_duration(DurationStatistic::Handling, time);
            cell.add_busy_period(assignment.agent, (assignment.from, to), slots);
        }

        for wait in &episode.repeated_waits {
            if let Some((at, agent)) = wait.assigned.filter(|(_, agent)| episode.is_person(*agent))
            {
                let time = self.measure(&wait.queue, wait.from, at);
                self.cell(&wait.queue, Some(agent))
                    .add_duration(DurationStatistic::RepeatedWait, time);
            }
        }

        for (count, moves) in [
            (CountStatistic::Transfers, &episode.transfers),
            (CountStatistic::AgentLosses, &episode.agent_losses),
        ] {
            for (_, agent, queue) in moves.iter().filter(|(_, agent, _)| episode.is_person(*agent))
            {
                self.cell(queue, Some(*agent)).add_count(count, true);
            }
        }

        for (_, queue) in &episode.requeues {
            self.cell(queue, None).add_count(CountStatistic::Requeues, true);
        }

        for offer in episode.offers.iter().filter(|offer| episode.is_person(offer.agent)) {
            let cell = self.cell(&offer.queue, Some(offer.agent));
            let ended_as = |outcome| offer.outcome == Some(outcome);
            cell.add_count(CountStatistic::Offers, true);
            cell.add_count(CountStatistic::Declined, ended_as(RecordedOfferOutcome::Declined));
            cell.add_count(CountStatistic::Missed, ended_as(RecordedOfferOutcome::Missed));
        }
    }
}
