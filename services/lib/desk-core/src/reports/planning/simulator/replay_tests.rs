//! Simulates a recorded day with the rules under which it was recorded, and with others.

use super::tests::{patient_arrival, single_queue_centre};
use super::*;
use crate::reports::statistics::{
    AgentActivity, CountStatistic, DurationStatistic, FigureCounter, StatisticsTable,
};
use frontdesk_conversation::conversation_record::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, RoutingFacts,
};
use frontdesk_conversation::{Event, EventBody, Outcome, QueuedReason};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, Seq};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentProfile;
use std::sync::Arc;
use uuid::Uuid;

fn only_queue() -> QueueId {
    "one".parse().unwrap()
}

fn agent_id(n: usize) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(n as u128 + 1))
}

fn centre_with_shifts(shifts: Vec<Vec<(Timestamp, Timestamp)>>) -> SimulatedCentre {
    let profile = AgentProfile { capacity: 1, ..AgentProfile::default() };
    let staff =
        shifts.into_iter().map(|shifts| SimulatedAgent { profile: profile.clone(), shifts });
    SimulatedCentre { agents: staff.collect(), ..single_queue_centre(0) }
}

/// Eight busy hours with impatient visitors, as the journal records them.
fn recorded_day(agents: usize) -> Vec<ConversationRecord> {
    let mut random = SeededRandom::new(5);
    let end = Timestamp::ZERO + Millis::from_mins(8 * 60);
    let mut now = Timestamp::ZERO;
    let mut arrivals = Vec::new();
    while now < end {
        now = now + random.next_exponential(20.0);
        let handling = random.next_exponential(240.0);
        let patience = Some(random.next_exponential(180.0));
        arrivals
            .push(SimulatedArrival { patience, ..patient_arrival(now, only_queue(), handling) });
    }

    let result = single_queue_centre(agents).simulate(&arrivals, &mut RoutingStrategy);
    arrivals
        .iter()
        .zip(&result.outcomes)
        .enumerate()
        .map(|(n, (a, outcome))| record_of_outcome(n, a, outcome))
        .collect()
}

fn record_of_outcome(
    n: usize,
    arrival: &SimulatedArrival,
    outcome: &ArrivalOutcome,
) -> ConversationRecord {
    let mut stints = Vec::new();
    let mut served = None;
    let ended = match outcome {
        ArrivalOutcome::Served(ServedArrival { wait, agent: agent_index, .. }) => {
            let from = arrival.at + *wait;
            let to = from + arrival.handling_time.max(Millis::new(1));
            served = Some((from, agent_id(*agent_index)));
            stints.push(AssignmentPeriod {
                agent: agent_id(*agent_index),
                queue: only_queue(),
                from,
                to: Some(to),
            });
            Some((to, EpisodeEnd::ByStaff))
        }
        ArrivalOutcome::GaveUp { after } => Some((arrival.at + *after, EpisodeEnd::ByVisitor)),
        ArrivalOutcome::TurnedAway { .. } | ArrivalOutcome::Waiting => None,
    };

    let episode = Episode {
        first_assigned: served,
        ended,
        assignments: stints,
        ..Episode::new(arrival.at, only_queue())
    };

    ConversationRecord {
        conversation: ConversationId::from_uuid(Uuid::from_u128(n as u128 + 1)),
        language: Arc::from(""),
        episodes: vec![episode],
        channel: Arc::from(""),
        routing_facts: RoutingFacts::default(),
    }
}

const TARGET: Millis = Millis::from_secs(30);

fn compare_with_replay(
    records: &[ConversationRecord],
    extra_agents: usize,
) -> (QueueResult, QueueResult) {
    let mut activity = AgentActivity::default();
    let episodes = || records.iter().flat_map(|r| r.episodes.iter().map(|e| (r.conversation, e)));
    episodes().for_each(|(_, episode)| activity.add_episode(episode));
    let (staff, mut shifts): (Vec<_>, Vec<_>) = activity.presence_periods().into_iter().unzip();
    shifts.extend(vec![shifts[0].clone(); extra_agents]);

    let one = only_queue();
    let arrivals: Vec<RecordedArrival<'_>> = episodes()
        .map(|(conversation, episode)| RecordedArrival { conversation, episode, queue: &one })
        .collect();
    let until = Timestamp::ZERO + Millis::from_mins(24 * 60);
    let input = prepare_replay(&arrivals, until, &staff, Clone::clone, |_| 1);
    let result = centre_with_shifts(shifts).simulate(&input.arrivals, &mut RoutingStrategy);
    let result_of_queue = |result: &SimulationResult| {
        results_by_queue(&input.arrival_queues, result, |_| Some(TARGET)).remove(&one).unwrap()
    };
    (result_of_queue(&input.real_result), result_of_queue(&result))
}

#[test]
fn replay_with_same_rules_matches_reality() {
    let (real, replayed) = compare_with_replay(&recorded_day(12), 0);
    assert!(real.arrivals > 1_000 && real.gave_up > 50, "{real:?}");
    assert_eq!(real.arrivals, replayed.arrivals);
    let abandoned_share = |line: &QueueResult| line.gave_up as f64 / line.arrivals as f64;
    let gave_up = abandoned_share(&real) - abandoned_share(&replayed);
    let service = real.service_level().unwrap();
    let service = service - replayed.service_level().unwrap();
    println!("gave up {gave_up:+.4}, service level {service:+.4}");
    // In both cases the first free agent takes a conversation, so the results agree except for the
    // first minutes of a shift.
    assert!(gave_up.abs() < 0.02 && service.abs() < 0.04, "{gave_up} {service}");
}

#[test]
fn more_agents_serve_sooner() {
    let (real, more) = compare_with_replay(&recorded_day(12), 3);
    assert!(more.gave_up < real.gave_up && more.wait_percentile(95) < real.wait_percentile(95));
    assert!(more.service_level() > real.service_level());
}

/// Counts the events that would have made this record.
fn count_record(record: &ConversationRecord) -> FigureCounter {
    let episode = &record.episodes[0];
    let queued = EventBody::Queued { queue: only_queue(), reason: QueuedReason::Started };
    let mut events = vec![(episode.began_at, queued)];
    events.extend(episode.first_assigned.map(|(at, agent)| {
        (at, EventBody::Assigned { agent: Participant::agent_participant(agent, "") })
    }));
    events.extend(episode.ended.map(|(at, end)| {
        let outcome =
            if end == EpisodeEnd::ByStaff { Outcome::Answered } else { Outcome::Withdrawn };
        (at, EventBody::Resolved { outcome })
    }));

    let conversation = record.conversation;
    let mut counter = FigureCounter::new(conversation);
    for (at, body) in events {
        let by = Participant::system_participant();
        let seq = Seq::ZERO;
        counter.apply_event(&Event { conversation, seq, previous_public_seq: seq, at, by, body });
    }
    counter
}

#[test]
fn real_result_matches_statistics() {
    let mut records = recorded_day(12);
    let resolved_by_staff = records
        .iter_mut()
        .flat_map(|record| &mut record.episodes)
        .find(|episode| matches!(episode.ended, Some((_, EpisodeEnd::ByVisitor))))
        .unwrap();
    resolved_by_staff.ended = resolved_by_staff.ended.map(|(at, _)| (at, EpisodeEnd::ByStaff));

    let (real, _) = compare_with_replay(&records, 0);
    let mut table = StatisticsTable::new(vec![]);
    let site = Default::default();
    for (at, share) in records.iter().flat_map(|record| count_record(record).list_shares(&site)) {
        table.add_cells(at, &share.cells).unwrap();
    }

    let (_, row) = table.rows().next().flatten().unwrap();
    let [new, missed] = [CountStatistic::New, CountStatistic::Missed].map(|one| row.count_of(one));
    let waits = row.duration_distribution(DurationStatistic::Wait, false);
    assert_eq!([real.arrivals, real.served, real.gave_up], [new, waits.count, missed]);
    let reported = waits.p95.get();
    assert!(real.wait_percentile(95).unwrap().get().abs_diff(reported) < reported / 20);
}
