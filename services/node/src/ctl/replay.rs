//! `frontdesk ctl replay`: simulates past conversations under other rules, and compares the result
//! with what happened. Changes nothing.

use super::configuration::{print_problems_and_build_error, read_document};
use super::statistics::{find_time_zone, parse_date_time_or_age};
use super::{ApiClient, CtlError, new_agent_shifts, print_answer, table};
use crate::cli::{OutputFormat, ReplayArgs};
use crate::plural::format_count;
use frontdesk_core::ids::{AgentId, QueueId, SiteId};
use frontdesk_core::planning::simulator::{
    ConcurrencySlowdown, QueueResult, RecordedArrival, RoutingStrategy, SimulatedAgent,
    SimulatedCentre, SimulatedQueue, SimulationResult, prepare_replay, results_by_queue,
};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::queue::routes::{self, VisitContext};
use frontdesk_core::statistics::{AgentActivity, AgentConcurrency, ConversationRecord, TimeRange};
use frontdesk_core::time::Timestamp;
use frontdesk_desk::{ConfigPreview, preview_config};
use frontdesk_proto::convert::{
    conversation_record_from_proto, timestamp_from_proto, timestamp_to_proto,
};
use frontdesk_proto::v1::ListRecordedArrivalsRequest;
use frontdesk_rpc::{AgentAccount, SiteConfig, convert::agent_account_from_proto};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The recorded conversations and accounts.
struct RecordedHistory {
    /// Each record, and whether the site's rules chose the queue of its first episode.
    records: Vec<(ConversationRecord, bool)>,
    accounts: Vec<AgentAccount>,
}

/// Fetches the recorded conversations, simulates them, and prints both results.
pub(super) async fn simulate_recorded_conversations(
    api: &ApiClient,
    output: OutputFormat,
    args: ReplayArgs,
) -> Result<(), CtlError> {
    let (name, document) = read_document(&args.rules)?;
    // The simulation stores nothing, so any id serves.
    let site: SiteId = "replay".parse()?;
    let (from, to) = parse_replay_period(&args)?;
    let history = fetch_recorded_history(api, &site, from, to).await?;
    let rules = preview_config(&document, &site, &history.accounts)
        .map_err(|problems| print_problems_and_build_error(&name, &problems))?;
    let report = simulate_and_compare_rules(&history, &rules, (from, to));
    print_answer(output, &report, print_replay_report)
}

fn parse_replay_period(args: &ReplayArgs) -> Result<TimeRange, CtlError> {
    let zone = find_time_zone(&args.time_zone)?;
    let parse_time = |text: &str| {
        let at = timestamp_from_proto(&parse_date_time_or_age(text, &zone)?);
        at.ok_or_else(|| CtlError::Usage(format!("{text:?} is before 1970")))
    };
    Ok((parse_time(&args.from)?, parse_time(args.to.as_deref().unwrap_or("0s"))?))
}

async fn fetch_recorded_history(
    api: &ApiClient,
    site: &SiteId,
    from: Timestamp,
    to: Timestamp,
) -> Result<RecordedHistory, CtlError> {
    let request = ListRecordedArrivalsRequest {
        from: Some(timestamp_to_proto(from)),
        to: Some(timestamp_to_proto(to)),
    };
    let mut pages = api.stream(request).await?;
    let mut history = RecordedHistory { records: Vec::new(), accounts: Vec::new() };
    let invalid_answer = |e: frontdesk_proto::convert::ConvertError| {
        CtlError::Usage(format!("cannot read the server's answer: {e}"))
    };
    while let Some(page) = pages.message().await? {
        for conversation in &page.conversations {
            history
                .records
                .push(conversation_record_from_proto(conversation).map_err(invalid_answer)?);
        }
        for agent in &page.agents {
            history.accounts.push(agent_account_from_proto(agent, site).map_err(invalid_answer)?);
        }
    }
    Ok(history)
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ReplayReport {
    conversations: usize,
    agents: usize,
    /// The number of these agents that the document would create.
    new_agents: usize,
    queues: Vec<QueueComparison>,
    total: QueueComparison,
    /// The share of the agents' capacity that was in use while they were present.
    #[serde(skip_serializing_if = "Option::is_none")]
    occupancy: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    replayed_occupancy: Option<f64>,
    transfers: u64,
    replayed_transfers: u64,
}

#[derive(Debug, Serialize)]
struct QueueComparison {
    queue: String,
    real: ComparedQueueStatistics,
    replayed: ComparedQueueStatistics,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ComparedQueueStatistics {
    arrivals: u64,
    served: u64,
    abandoned: u64,
    /// Conversations that the queue ended because it was closed, full or too slow.
    unserved: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    wait_p50_seconds: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    wait_p95_seconds: Option<f64>,
    /// Measured with the target of the tested rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    service_level: Option<f64>,
    average_slots_in_use: f64,
}

fn simulate_and_compare_rules(
    history: &RecordedHistory,
    rules: &ConfigPreview,
    (from, to): TimeRange,
) -> ReplayReport {
    let site = &rules.site;
    let (mut agent_ids, mut agents) = simulated_agents_from_records(history, rules);
    let recorded_agent_count = agent_ids.len();
    for account in rules.new_accounts.iter().filter(|account| !account.disabled) {
        agent_ids.push(account.id);
        agents.push(new_agent_shifts::simulated_agent_from_opening_hours(
            site,
            &account.profile,
            (from, to),
        ));
    }
    let episode_queues: Vec<Vec<QueueId>> = history
        .records
        .iter()
        .map(|(record, routed)| choose_episode_queues(site, record, *routed))
        .collect();
    let mut recorded_episodes = Vec::new();
    for ((record, _), queues) in history.records.iter().zip(&episode_queues) {
        let episodes = record.episodes.iter().zip(queues);
        let conversation = record.conversation;
        recorded_episodes.extend(episodes.map(|(episode, queue)| RecordedArrival {
            conversation,
            episode,
            queue,
        }));
    }
    let weight = |queue: &QueueId| site.find_queue(queue).map_or(1, |queue| queue.weight);
    let recorded = prepare_replay(
        &recorded_episodes,
        to,
        &agent_ids,
        |queue| queue_or_default(site, queue),
        weight,
    );
    let (real_capacity, simulated_capacity) = (
        total_present_slot_millis(&agents[..recorded_agent_count]),
        total_present_slot_millis(&agents),
    );
    let simulated_centre = build_simulated_centre(site, agents);
    let simulated = simulated_centre.simulate(&recorded.arrivals, &mut RoutingStrategy);
    let target = |queue: &QueueId| site.find_queue(queue)?.answer_within;
    let real = results_by_queue(&recorded.arrival_queues, &recorded.real_result, target);
    let replayed = results_by_queue(recorded.arrivals.iter().map(|a| &a.queue), &simulated, target);
    let period_ms = to.since(from).get().max(1) as f64;
    let comparison = |name: String, real: &QueueResult, replayed: &QueueResult| QueueComparison {
        queue: name,
        real: queue_result_to_statistics(real, period_ms),
        replayed: queue_result_to_statistics(replayed, period_ms),
    };
    let names: BTreeSet<&QueueId> = real.keys().chain(replayed.keys()).collect();
    let no_conversations = QueueResult::default();
    let result_of_queue = |lines: &BTreeMap<QueueId, QueueResult>, queue| {
        lines.get(queue).unwrap_or(&no_conversations).clone()
    };
    let queues = names.into_iter().map(|q| {
        comparison(q.to_string(), &result_of_queue(&real, q), &result_of_queue(&replayed, q))
    });
    let occupancy = |result: &SimulationResult, capacity: u64| {
        (capacity > 0).then(|| result.busy_slot_millis.iter().sum::<u64>() as f64 / capacity as f64)
    };
    ReplayReport {
        conversations: history.records.len(),
        agents: agent_ids.len(),
        new_agents: agent_ids.len() - recorded_agent_count,
        queues: queues.collect(),
        total: comparison("all".into(), &sum_queue_results(&real), &sum_queue_results(&replayed)),
        occupancy: occupancy(&recorded.real_result, real_capacity),
        replayed_occupancy: occupancy(&simulated, simulated_capacity),
        transfers: recorded.real_result.transfers,
        replayed_transfers: simulated.transfers,
    }
}

fn sum_queue_results(lines: &BTreeMap<QueueId, QueueResult>) -> QueueResult {
    lines.values().fold(QueueResult::default(), |mut total, line| {
        total.add_queue_result(line);
        total
    })
}

fn queue_result_to_statistics(line: &QueueResult, period_ms: f64) -> ComparedQueueStatistics {
    let seconds = |percent| line.wait_percentile(percent).map(|wait| wait.get() as f64 / 1_000.0);
    ComparedQueueStatistics {
        arrivals: line.arrivals,
        served: line.served,
        abandoned: line.gave_up,
        unserved: line.turned_away,
        wait_p50_seconds: seconds(50),
        wait_p95_seconds: seconds(95),
        service_level: line.service_level(),
        average_slots_in_use: line.busy_slot_millis as f64 / period_ms,
    }
}

/// Returns the queue to use, because the recorded queue may no longer exist.
fn queue_or_default(site: &SiteConfig, queue: &QueueId) -> QueueId {
    if site.find_queue(queue).is_some() { queue.clone() } else { site.default_queue.clone() }
}

/// Returns the queue of each episode. The tested rules choose again where rules chose before. A
/// queue named by a page stays.
fn choose_episode_queues(
    site: &SiteConfig,
    record: &ConversationRecord,
    chosen_by_rules: bool,
) -> Vec<QueueId> {
    let facts = &record.routing_facts;
    let visit = VisitContext {
        page: &facts.page,
        language: &record.language,
        attributes: &facts.attributes,
        text: &facts.first_message,
        channel: &record.channel,
        now: record.episodes.first().map_or(Timestamp::ZERO, |episode| episode.began_at),
        calendars: &site.calendars,
    };
    let first = record.episodes.first().map(|episode| &episode.queue);
    let chosen = routes::choose_route(&site.routes, &visit).route.map(|route| &route.queue);
    let chosen = chosen.unwrap_or(&site.default_queue);
    let queue_of_episode = |queue: &QueueId| {
        if chosen_by_rules && first == Some(queue) {
            chosen.clone()
        } else {
            queue_or_default(site, queue)
        }
    };
    record.episodes.iter().map(|episode| queue_of_episode(&episode.queue)).collect()
}

/// Agents who were present and may sign in under the tested rules.
fn simulated_agents_from_records(
    history: &RecordedHistory,
    rules: &ConfigPreview,
) -> (Vec<AgentId>, Vec<SimulatedAgent>) {
    let mut activity = AgentActivity::default();
    let mut served: BTreeMap<AgentId, BTreeSet<QueueId>> = BTreeMap::new();
    let mut assignments = Vec::new();
    for episode in history.records.iter().flat_map(|(record, _)| &record.episodes) {
        activity.add_episode(episode);
        for assignment in &episode.assignments {
            served.entry(assignment.agent).or_default().insert(assignment.queue.clone());
            let end = assignment.to.unwrap_or(assignment.from);
            assignments.push((assignment.agent, (assignment.from, end)));
        }
    }
    let concurrency = AgentConcurrency::from_conversation_times(assignments);
    // For a deleted account, capacity and queues are derived from the recorded work.
    let profile_from_records = |agent: AgentId| AgentProfile {
        capacity: u32::try_from(concurrency.max_concurrency(agent)).unwrap_or(u32::MAX).max(1),
        queues: served.get(&agent).into_iter().flatten().cloned().collect(),
        ..AgentProfile::default()
    };
    let simulated_agent = |(agent, shifts): (AgentId, Vec<TimeRange>)| {
        let account = rules.existing_accounts.iter().find(|account| account.id == agent);
        let profile = match account {
            Some(account) if account.disabled => return None,
            Some(account) => account.profile.clone(),
            None => profile_from_records(agent),
        };
        Some((agent, SimulatedAgent { profile, shifts }))
    };
    activity.presence_periods().into_iter().filter_map(simulated_agent).unzip()
}

/// The agents' total capacity: slots × milliseconds of presence.
fn total_present_slot_millis(agents: &[SimulatedAgent]) -> u64 {
    let agent_capacity = |agent: &SimulatedAgent| -> u64 {
        let length = |(from, to): &TimeRange| to.since(*from).get();
        agent.shifts.iter().map(length).sum::<u64>() * u64::from(agent.profile.capacity)
    };
    agents.iter().map(agent_capacity).sum()
}

fn build_simulated_centre(site: &SiteConfig, agents: Vec<SimulatedAgent>) -> SimulatedCentre {
    let queue = |queue: &frontdesk_rpc::QueueConfig| {
        let hours = site.opening_hours_of_queue(queue).cloned();
        let (priority_minutes, weight) = (queue.priority_minutes, queue.weight);
        let (wrap_up, rules, limits) = (queue.wrap_up, queue.rules.clone(), queue.limits.clone());
        (
            queue.id.clone(),
            SimulatedQueue { priority_minutes, weight, wrap_up, rules, hours, limits },
        )
    };
    SimulatedCentre {
        queues: site.queues.iter().map(queue).collect(),
        agents,
        unskilled_time_percent: 100,
        unskilled_transfer_after: None,
        slowdown: ConcurrencySlowdown::default(),
    }
}

fn print_replay_report(report: &ReplayReport) {
    let heading = [
        "QUEUE",
        "RESULT",
        "ARRIVALS",
        "SERVED",
        "ABANDONED",
        "UNSERVED",
        "WAIT P50",
        "WAIT P95",
        "SERVICE LEVEL",
        "SLOTS IN USE",
    ];
    let row = |queue: &str, result: &str, statistics: &ComparedQueueStatistics| {
        let seconds = |s: Option<f64>| s.map_or_else(|| "-".to_owned(), |s| format!("{s:.0}s"));
        vec![
            queue.to_owned(),
            result.to_owned(),
            statistics.arrivals.to_string(),
            statistics.served.to_string(),
            statistics.abandoned.to_string(),
            statistics.unserved.to_string(),
            seconds(statistics.wait_p50_seconds),
            seconds(statistics.wait_p95_seconds),
            table::format_percent(statistics.service_level),
            format!("{:.2}", statistics.average_slots_in_use),
        ]
    };
    let comparison_rows = |comparison: &QueueComparison| {
        [
            row(&comparison.queue, "real", &comparison.real),
            row(&comparison.queue, "new rules", &comparison.replayed),
        ]
    };
    let rows = report.queues.iter().chain([&report.total]).flat_map(comparison_rows);
    table::print_table(&heading, rows.collect());
    println!(
        "{}, {}, {} of them new; occupancy {} -> {}, transfers {} -> {}",
        format_count(report.conversations, "conversation"),
        format_count(report.agents, "agent"),
        report.new_agents,
        table::format_percent(report.occupancy),
        table::format_percent(report.replayed_occupancy),
        report.transfers,
        report.replayed_transfers,
    );
}
