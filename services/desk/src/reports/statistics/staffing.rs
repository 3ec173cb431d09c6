//! Turns the figures of reports into loads, for which `desk-core` plans the agents.

use super::report::get_statistics;
use super::service::StatisticsService;
use crate::shared::api::CallTo;
use crate::shared::error::DeskError;
use frontdesk_desk_core::reports::planning::simulator::ConcurrencySlowdown;
use frontdesk_desk_core::reports::planning::staffing::{ChatLoad, StaffingGoal, StaffingPlan};
use frontdesk_proto::protobuf_time::ProtoDuration;
use frontdesk_proto::v1::{self, PlanStaffingRequest, StaffingRow, StatisticsRow};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;

const HOUR_SECONDS: f64 = 3_600.0;
const WEEK_SECONDS: f64 = 7.0 * 24.0 * HOUR_SECONDS;
/// Fewer measured chats than this have no meaningful average.
const MIN_CHATS_PER_LEVEL: u32 = 10;

pub(super) async fn plan_staffing(
    call: CallTo<StatisticsService>,
    request: PlanStaffingRequest,
) -> Result<v1::PlanStaffingResponse, DeskError> {
    if let Some(row) = plan_expected_load(&request)? {
        return Ok(v1::PlanStaffingResponse { rows: vec![row] });
    }

    let (goal, mut factor) = parse_goal(&request)?;
    let PlanStaffingRequest { from, to, time_zone, filters, typical_week, .. } = request;
    if typical_week {
        let (from, to) = call.feature.parse_statistics_period(from.as_ref(), to.as_ref())?;
        factor /= (to.since(from).to_duration().as_secs_f64() / WEEK_SECONDS).max(1.0);
    }

    let group_by = if typical_week { ["weekday", "hour_of_day"] } else { ["hour", "queue"] };
    let group_by = group_by.map(String::from).to_vec();
    let workload = true;
    let query = v1::GetStatisticsRequest {
        from,
        to,
        time_zone,
        filters,
        group_by,
        workload,
        ..Default::default()
    };

    let hours = get_statistics(call, query).await?.rows;
    let plan = move || {
        Vec::from_iter(measure_loads(&hours).into_iter().map(|row| plan_row(row, goal, factor)))
    };
    let rows = spawn_blocking(plan).await?;
    Ok(v1::PlanStaffingResponse { rows })
}

/// `None` if the load must be measured. `frontdesk ctl` calls it without a server.
pub fn plan_expected_load(request: &PlanStaffingRequest) -> Result<Option<StaffingRow>, ApiError> {
    let Some(load) = &request.expected_load else { return Ok(None) };
    let (goal, factor) = parse_goal(request)?;
    let row = StaffingRow {
        arrivals: load.arrivals_per_hour,
        handling_seconds: load.handling_seconds,
        patience_seconds: load.patience_seconds,
        concurrency: 1,
        ..Default::default()
    };
    let row = plan_row(row, goal, factor);
    if row.without_abandonment.or(row.with_abandonment).is_none() {
        return Err(ApiError::InvalidArgument("no number of agents reaches this goal".into()));
    }
    Ok(Some(row))
}

/// Checks a planned row with the simulator. That may take minutes, so only `frontdesk ctl` does it.
pub fn simulate_staffing_row(
    request: &PlanStaffingRequest,
    row: &StaffingRow,
) -> Option<v1::StaffingEstimate> {
    let first_guess = row.with_abandonment.or(row.without_abandonment)?.agents;
    let goal = StaffingGoal { chats_per_agent: row.concurrency, ..parse_goal(request).ok()?.0 };
    let alone = load_at_concurrency(row, 1);
    let percents = Vec::from_iter((1..=row.concurrency).map(|chats| {
        let ratio = load_at_concurrency(row, chats).handling_seconds / alone.handling_seconds;
        (ratio * 100.0).round().clamp(1.0, 10_000.0) as u32
    }));
    let slowdown = ConcurrencySlowdown::new(&percents);
    goal.plan_staff_by_simulation(&alone, &slowdown, first_guess).map(plan_to_proto)
}

/// Also returns the factor of the volume. The goal has 0 chats for each agent if they are measured.
fn parse_goal(request: &PlanStaffingRequest) -> Result<(StaffingGoal, f64), ApiError> {
    let check = |field: &str, value: f64, min: f64, max: f64| match (min..=max).contains(&value) {
        true => Ok(value),
        false => Err(ApiError::invalid_field(field, format!("must be from {min} to {max}"))),
    };
    let PlanStaffingRequest { service_level, within_seconds, max_occupancy, .. } = *request;
    check("concurrent_chats", request.concurrent_chats.into(), 0.0, 100.0)?;
    let goal = StaffingGoal {
        service_level: check("service_level", service_level.unwrap_or(0.8), 0.01, 0.999)?,
        target_seconds: check("within_seconds", within_seconds.unwrap_or(30.0), 0.0, 86_400.0)?,
        max_occupancy: check("max_occupancy", max_occupancy.unwrap_or(0.85), 0.1, 1.0)?,
        shrinkage: check("shrinkage", request.shrinkage, 0.0, 0.99)?,
        chats_per_agent: request.concurrent_chats,
    };
    Ok((goal, check("volume_factor", request.volume_factor.unwrap_or(1.0), 0.01, 100.0)?))
}

fn to_seconds(duration: Option<ProtoDuration>) -> f64 {
    duration.map_or(0.0, |duration| duration.seconds as f64 + f64::from(duration.nanos) / 1e9)
}

/// The sum of the durations in seconds, and their number.
fn sum_durations(hours: &[StatisticsRow], name: &str) -> (f64, f64) {
    let figures = hours.iter().filter_map(|hour| hour.durations.get(name));
    figures.fold((0.0, 0.0), |(sum, count), figure| {
        (sum + to_seconds(figure.mean) * f64::from(figure.count), count + f64::from(figure.count))
    })
}

/// An hour in which nobody was served gets the mean handling time of all hours.
fn measure_loads(hours: &[StatisticsRow]) -> Vec<StaffingRow> {
    let mean = |(sum, count): (f64, f64)| (sum > 0.0 && count > 0.0).then(|| sum / count);
    let usual_handling = mean(sum_durations(hours, "handling"));
    let measure = |hour: &StatisticsRow| {
        let sum = |name: &str| sum_durations(std::slice::from_ref(hour), name);
        let (waited_in_vain, missed) = sum("missed_after");
        Some(StaffingRow {
            key: hour.key.clone(),
            arrivals: hour.counts.get("live_chats").copied().filter(|count| *count > 0)?.into(),
            handling_seconds: mean(sum("handling")).or(usual_handling)?,
            // The most likely mean of an exponential patience.
            patience_seconds: mean((sum("wait").0 + waited_in_vain, missed)),
            concurrency: hour.concurrency.map_or(1, |chats| chats.round().clamp(1.0, 100.0) as u32),
            handling_by_concurrency: hour.handling_by_concurrency.clone(),
            ..Default::default()
        })
    };
    hours.iter().filter_map(measure).collect()
}

/// Uses the handling time of the nearest lower level with enough chats, or else of the lowest.
fn load_at_concurrency(row: &StaffingRow, chats: u32) -> ChatLoad {
    let mut levels =
        row.handling_by_concurrency.iter().filter(|one| one.count >= MIN_CHATS_PER_LEVEL);
    let level = levels.clone().rfind(|one| one.conversations_at_once <= chats).or(levels.next());
    ChatLoad {
        arrivals_per_second: row.arrivals / HOUR_SECONDS,
        handling_seconds: level
            .map_or(row.handling_seconds, |one| to_seconds(one.mean_handling_time)),
        patience_seconds: row.patience_seconds,
    }
}

fn plan_row(mut row: StaffingRow, mut goal: StaffingGoal, volume_factor: f64) -> StaffingRow {
    if goal.chats_per_agent == 0 {
        goal.chats_per_agent = row.concurrency;
    }
    row.arrivals *= volume_factor;
    let load = load_at_concurrency(&row, goal.chats_per_agent);
    let plan = |load: ChatLoad| goal.plan_staff(&load).map(plan_to_proto);
    StaffingRow {
        concurrency: goal.chats_per_agent,
        handling_seconds: load.handling_seconds,
        without_abandonment: plan(ChatLoad { patience_seconds: None, ..load }),
        with_abandonment: load.patience_seconds.and_then(|_| plan(load)),
        ..row
    }
}

fn plan_to_proto(plan: StaffingPlan) -> v1::StaffingEstimate {
    v1::StaffingEstimate {
        agents: plan.present_agents,
        paid_agents: plan.paid_agents,
        service_level: plan.outcome.in_time_share,
        abandoned_share: plan.outcome.abandoned_share,
        average_wait_seconds: plan.outcome.mean_wait_seconds,
        occupancy: plan.outcome.occupancy,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hour_without_agents_has_a_load_too() {
        let hours = r#"[
            { "counts": { "live_chats": 36 }, "concurrency": 2.6, "durations": {
                "handling": { "count": 30, "mean": "240s" },
                "wait": { "count": 30, "mean": "20s" },
                "missed_after": { "count": 6, "mean": "50s" } } },
            { "counts": { "live_chats": 2 } },
            { "counts": { "live_chats": 0 } }
        ]"#;
        let loads = measure_loads(&serde_json::from_str::<Vec<StatisticsRow>>(hours).unwrap());
        let loads = loads
            .iter()
            .map(|l| (l.arrivals, l.handling_seconds, l.patience_seconds, l.concurrency));
        assert_eq!(Vec::from_iter(loads), [(36.0, 240.0, Some(150.0), 3), (2.0, 240.0, None, 1)]);
    }

    #[test]
    fn handling_time_depends_on_concurrent_chats() {
        let row = r#"{ "handlingByConcurrency": [
            { "conversationsAtOnce": 1, "count": 40, "meanHandlingTime": "200s" },
            { "conversationsAtOnce": 2, "count": 30, "meanHandlingTime": "240s" },
            { "conversationsAtOnce": 3, "count": 2, "meanHandlingTime": "900s" }
        ] }"#;
        let row: StaffingRow = serde_json::from_str(row).unwrap();
        let times = [1, 2, 3].map(|chats| load_at_concurrency(&row, chats).handling_seconds);
        assert_eq!(times, [200.0, 240.0, 240.0], "two measured chats are too few");
    }
}
