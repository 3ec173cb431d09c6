//! `frontdesk ctl staffing`: calculates how many agents a load needs. The load is measured, or
//! given on the command line.

use super::statistics::{duration_in_seconds, fetch_statistics, statistics_request_for_period};
use super::{ApiClient, CtlError, print_json, table};
use crate::cli::{OutputFormat, StaffingArgs};
use frontdesk_core::planning::simulator::ConcurrencySlowdown;
use frontdesk_core::planning::staffing::{ChatLoad, StaffingGoal, StaffingPlan, WebsiteTraffic};
use frontdesk_proto::v1::{GetStatisticsRequest, HandlingTimeByConcurrency, StatisticsRow};
use serde::Serialize;

/// Seconds in an hour.
const SECONDS_PER_HOUR: f64 = 3_600.0;

/// A load and the agents that it needs.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct StaffingRow {
    /// The hour, or empty for a load from the command line.
    interval: String,
    arrivals: f64,
    handling_seconds: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    patience_seconds: Option<f64>,
    /// Chats that an agent has at the same time.
    concurrency: u32,
    /// Assumes that no visitor leaves the queue (Erlang C).
    #[serde(skip_serializing_if = "Option::is_none")]
    without_abandonment: Option<StaffingEstimate>,
    /// Assumes that visitors leave as often as measured (Erlang A).
    #[serde(skip_serializing_if = "Option::is_none")]
    with_abandonment: Option<StaffingEstimate>,
    /// Result of the simulator, with the measured patience if there is any.
    #[serde(skip_serializing_if = "Option::is_none")]
    simulated: Option<StaffingEstimate>,
    /// Duration of a chat, by the number of chats that the agent had at the same time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    handling_by_concurrency: Vec<MeasuredConcurrencyLevel>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct MeasuredConcurrencyLevel {
    concurrency: u32,
    /// Number of chats that were measured.
    count: u32,
    handling_seconds: f64,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct StaffingEstimate {
    agents: u32,
    paid_agents: u32,
    service_level: f64,
    abandoned_share: f64,
    average_wait_seconds: f64,
    occupancy: f64,
}

impl From<StaffingPlan> for StaffingEstimate {
    fn from(plan: StaffingPlan) -> Self {
        Self {
            agents: plan.present_agents,
            paid_agents: plan.paid_agents,
            service_level: plan.outcome.in_time_share,
            abandoned_share: plan.outcome.abandoned_share,
            average_wait_seconds: plan.outcome.mean_wait_seconds,
            occupancy: plan.outcome.occupancy,
        }
    }
}

/// Calculates the staff for a load from the command line. `None` if the load must be measured.
pub(super) fn plan_staffing_for_given_load(
    args: &StaffingArgs,
    output: OutputFormat,
) -> Result<Option<()>, CtlError> {
    let period_seconds = args.period.as_secs_f64();
    let arrivals = match (args.arrivals, args.visits) {
        (Some(arrivals), _) => arrivals,
        (None, Some(visits)) => WebsiteTraffic {
            visits_per_second: visits,
            interested_share: args.interested_share,
            chatting_share: args.chat_share,
        }
        .chats_per_second(),
        (None, None) => return Ok(None),
    };
    let handling_time = args.handling_time.ok_or_else(|| {
        CtlError::Usage("add --handling-time, the average length of a chat".into())
    })?;
    let patience = args.patience.map(|patience| patience.as_secs_f64());
    let load = ChatLoad {
        arrivals_per_second: arrivals / period_seconds,
        handling_seconds: handling_time.as_secs_f64(),
        patience_seconds: patience,
    };
    let concurrency = args.concurrent_chats.unwrap_or(1);
    let line = plan_staffing_row(
        String::new(),
        period_seconds,
        StaffingLoad { load, levels: Vec::new() },
        concurrency,
        args,
    );
    if line.without_abandonment.is_none() && line.with_abandonment.is_none() {
        return Err(CtlError::Usage("no number of agents reaches this goal".into()));
    }
    print_staffing(vec![line], output).map(Some)
}

/// Calculates the staff for each measured hour.
pub(super) async fn plan_staffing_for_measured_load(
    api: &ApiClient,
    output: OutputFormat,
    args: StaffingArgs,
) -> Result<(), CtlError> {
    let by = vec!["hour".into(), "queue".into()];
    let time_zone = args.time_zone.clone();
    let period = statistics_request_for_period(&args.from, args.to.as_deref(), &time_zone)?;
    let answer = fetch_statistics(
        api,
        GetStatisticsRequest { group_by: by, time_zone, workload: true, ..period },
    )
    .await?;
    let of_queue = |row: &&StatisticsRow| match (&args.queue, row.key.get(1)) {
        (Some(wanted), Some(queue)) => wanted == queue,
        (None, _) => true,
        (Some(_), None) => false,
    };
    let mut lines: Vec<StaffingRow> = Vec::new();
    for row in answer.rows.iter().filter(of_queue) {
        let Some(load) = load_from_statistics_row(row) else { continue };
        let concurrency = args.concurrent_chats.unwrap_or_else(|| measured_concurrency(row));
        let staffing_load = StaffingLoad { load, levels: measured_concurrency_levels(row) };
        lines.push(plan_staffing_row(
            row.key.join(" "),
            SECONDS_PER_HOUR,
            staffing_load,
            concurrency,
            &args,
        ));
    }
    print_staffing(lines, output)
}

/// The load of an hour; `None` if no conversation was served.
fn load_from_statistics_row(row: &StatisticsRow) -> Option<ChatLoad> {
    let total_seconds = |name: &str| {
        let figure = row.durations.get(name)?;
        Some(duration_in_seconds(figure.mean.as_ref()?) * f64::from(figure.count))
    };
    let handled = row.durations.get("handling")?;
    let handling = duration_in_seconds(handled.mean.as_ref()?);
    let arrivals = f64::from(row.counts.get("live_arrivals").copied().unwrap_or(0));
    let abandoned = f64::from(row.counts.get("abandoned").copied().unwrap_or(0));
    // The maximum-likelihood estimate for exponential patience: the total waiting time divided by
    // the number of visitors who left.
    let waited =
        total_seconds("wait").unwrap_or(0.0) + total_seconds("abandoned_after").unwrap_or(0.0);
    let patience = (abandoned > 0.0 && waited > 0.0).then(|| waited / abandoned);
    Some(ChatLoad {
        arrivals_per_second: arrivals / SECONDS_PER_HOUR,
        handling_seconds: handling,
        patience_seconds: patience,
    })
}

/// The measured number of chats that an agent has at the same time.
fn measured_concurrency(row: &StatisticsRow) -> u32 {
    row.concurrency.map_or(1, |average| average.round().clamp(1.0, 100.0) as u32)
}

/// Fewer measured chats than this have no meaningful average.
const MIN_CHATS_PER_LEVEL: u32 = 10;

fn measured_concurrency_levels(row: &StatisticsRow) -> Vec<MeasuredConcurrencyLevel> {
    let level = |level: &HandlingTimeByConcurrency| {
        let handling_seconds = duration_in_seconds(level.mean_handling_time.as_ref()?);
        Some(MeasuredConcurrencyLevel {
            concurrency: level.conversations_at_once,
            count: level.count,
            handling_seconds,
        })
    };
    row.handling_by_concurrency.iter().filter_map(level).collect()
}

/// The measured or given load.
struct StaffingLoad {
    load: ChatLoad,
    levels: Vec<MeasuredConcurrencyLevel>,
}

impl StaffingLoad {
    fn levels_with_enough_chats(&self) -> impl Iterator<Item = &MeasuredConcurrencyLevel> {
        self.levels.iter().filter(|level| level.count >= MIN_CHATS_PER_LEVEL)
    }

    /// Duration of a chat when the agent has `concurrency` chats. Uses the nearest lower level with
    /// enough data, or else the lowest one.
    fn handling_seconds_at_concurrency(&self, concurrency: u32) -> f64 {
        let below = self
            .levels_with_enough_chats()
            .take_while(|level| level.concurrency <= concurrency)
            .last();
        let level = below.or_else(|| self.levels_with_enough_chats().next());
        level.map_or(self.load.handling_seconds, |level| level.handling_seconds)
    }

    /// How much longer a chat takes when the agent has several chats at the same time.
    fn slowdown_by_concurrency(&self, concurrency: u32) -> ConcurrencySlowdown {
        let alone = self.handling_seconds_at_concurrency(1);
        let percent = |n| {
            (self.handling_seconds_at_concurrency(n) / alone * 100.0).round().clamp(1.0, 10_000.0)
                as u32
        };
        ConcurrencySlowdown::new(&(1..=concurrency).map(percent).collect::<Vec<_>>())
    }
}

fn plan_staffing_row(
    interval: String,
    period_seconds: f64,
    staffing_load: StaffingLoad,
    concurrency: u32,
    args: &StaffingArgs,
) -> StaffingRow {
    let load = ChatLoad {
        handling_seconds: staffing_load.handling_seconds_at_concurrency(concurrency),
        ..staffing_load.load
    };
    let goal = StaffingGoal {
        service_level: args.service_level,
        target_seconds: args.within.as_secs_f64(),
        max_occupancy: args.max_occupancy,
        chats_per_agent: concurrency,
        shrinkage: args.shrinkage,
    };
    let without_abandonment = goal.plan_staff(&ChatLoad { patience_seconds: None, ..load });
    let with_abandonment = load.patience_seconds.and_then(|_| goal.plan_staff(&load));
    let estimate = with_abandonment.or(without_abandonment).filter(|_| args.simulate);
    let simulated = estimate.and_then(|estimate| {
        let alone =
            ChatLoad { handling_seconds: staffing_load.handling_seconds_at_concurrency(1), ..load };
        goal.plan_staff_by_simulation(
            &alone,
            &staffing_load.slowdown_by_concurrency(concurrency),
            estimate.present_agents,
        )
    });
    StaffingRow {
        interval,
        arrivals: load.arrivals_per_second * period_seconds,
        handling_seconds: load.handling_seconds,
        patience_seconds: load.patience_seconds,
        concurrency,
        without_abandonment: without_abandonment.map(StaffingEstimate::from),
        with_abandonment: with_abandonment.map(StaffingEstimate::from),
        simulated: simulated.map(StaffingEstimate::from),
        handling_by_concurrency: staffing_load.levels,
    }
}

fn print_staffing(lines: Vec<StaffingRow>, output: OutputFormat) -> Result<(), CtlError> {
    if let OutputFormat::Json = output {
        return Ok(print_json(&lines)?);
    }
    let heading = [
        "INTERVAL",
        "ARRIVALS",
        "HANDLING",
        "CONCURRENCY",
        "AGENTS",
        "PAID AGENTS",
        "SERVICE LEVEL",
        "OCCUPANCY",
        "AGENTS IF SOME GIVE UP",
        "ABANDONED",
        "SIMULATED AGENTS",
        "SIMULATED SERVICE LEVEL",
    ];
    let percent = |share: f64| format!("{:.0}%", share * 100.0);
    let rows = lines.into_iter().map(|line| {
        let none = || "-".to_owned();
        let estimate_cell =
            |estimate: &Option<StaffingEstimate>, display: &dyn Fn(&StaffingEstimate) -> String| {
                estimate.as_ref().map_or_else(none, display)
            };
        vec![
            if line.interval.is_empty() { none() } else { line.interval },
            format!("{:.1}", line.arrivals),
            format!("{:.0}s", line.handling_seconds),
            line.concurrency.to_string(),
            estimate_cell(&line.without_abandonment, &|e| e.agents.to_string()),
            estimate_cell(&line.without_abandonment, &|e| e.paid_agents.to_string()),
            estimate_cell(&line.without_abandonment, &|e| percent(e.service_level)),
            estimate_cell(&line.without_abandonment, &|e| percent(e.occupancy)),
            estimate_cell(&line.with_abandonment, &|e| e.agents.to_string()),
            estimate_cell(&line.with_abandonment, &|e| percent(e.abandoned_share)),
            estimate_cell(&line.simulated, &|e| e.agents.to_string()),
            estimate_cell(&line.simulated, &|e| percent(e.service_level)),
        ]
    });
    table::print_table(&heading, rows.collect());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_proto::protobuf_time::ProtoDuration as Wire;
    use frontdesk_proto::v1::DurationDistribution;

    #[test]
    fn statistics_row_becomes_hourly_load() {
        let figure = |count, secs| DurationDistribution {
            count,
            mean: Some(Wire { seconds: secs, nanos: 0 }),
            ..DurationDistribution::default()
        };
        let row = StatisticsRow {
            counts: [("live_arrivals".into(), 36), ("abandoned".into(), 6)].into(),
            durations: [
                ("handling".into(), figure(30, 240)),
                ("wait".into(), figure(30, 20)),
                ("abandoned_after".into(), figure(6, 50)),
            ]
            .into(),
            concurrency: Some(2.6),
            ..StatisticsRow::default()
        };
        let load = load_from_statistics_row(&row).expect("conversations were served");
        assert_eq!(
            (load.arrivals_per_second, load.handling_seconds, load.patience_seconds),
            (0.01, 240.0, Some(150.0))
        );
        assert_eq!(measured_concurrency(&row), 3);
        assert_eq!(load_from_statistics_row(&StatisticsRow::default()), None);
    }

    #[test]
    fn handling_time_depends_on_concurrent_chats() {
        let load =
            ChatLoad { arrivals_per_second: 0.01, handling_seconds: 250.0, patience_seconds: None };
        let level = |concurrency, count, handling_seconds| MeasuredConcurrencyLevel {
            concurrency,
            count,
            handling_seconds,
        };
        let levels = vec![level(1, 40, 200.0), level(2, 30, 240.0), level(3, 2, 900.0)];
        let staffing_load = StaffingLoad { load, levels };
        assert_eq!(
            [1, 2, 3].map(|n| staffing_load.handling_seconds_at_concurrency(n)),
            [200.0, 240.0, 240.0],
            "two measured chats are too few"
        );
        assert_eq!(
            staffing_load.slowdown_by_concurrency(3),
            ConcurrencySlowdown::new(&[100, 120, 120])
        );
        let unknown = StaffingLoad { load, levels: Vec::new() };
        assert_eq!(
            (unknown.handling_seconds_at_concurrency(2), unknown.slowdown_by_concurrency(2)),
            (250.0, ConcurrencySlowdown::new(&[100, 100]))
        );
    }
}
