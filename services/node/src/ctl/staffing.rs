//! `frontdesk ctl staffing`: calculates how many agents a load needs. The load is measured, or
//! given on the command line.

use super::ApiClient;
use super::error::CtlError;
use crate::cli::{OutputFormat, StaffingArgs};
use crate::ctl::printing::output::print_json;
use crate::ctl::printing::table;
use crate::ctl::printing::times::{find_time_zone, parse_date_time_or_age};
use frontdesk_desk::{plan_expected_load, simulate_staffing_row};
use frontdesk_desk_core::reports::planning::staffing::WebsiteTraffic;
use frontdesk_proto::v1::{ExpectedLoad, PlanStaffingRequest, StaffingEstimate, StaffingRow};
use serde::Serialize;
use std::time::Duration;

const STATISTICS_TIMEOUT: Duration = Duration::from_secs(70);

#[derive(Debug, Serialize)]
struct PrintedStaffingRow {
    #[serde(flatten)]
    line: StaffingRow,
    #[serde(skip_serializing_if = "Option::is_none")]
    simulated: Option<StaffingEstimate>,
}

fn request_with_goal(args: &StaffingArgs) -> PlanStaffingRequest {
    PlanStaffingRequest {
        service_level: Some(args.service_level),
        within_seconds: Some(args.within.as_secs_f64()),
        max_occupancy: Some(args.max_occupancy),
        shrinkage: args.shrinkage,
        concurrent_chats: args.concurrent_chats.unwrap_or(0),
        ..Default::default()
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
    let expected_load = Some(ExpectedLoad {
        arrivals_per_hour: arrivals * 3_600.0 / period_seconds,
        handling_seconds: handling_time.as_secs_f64(),
        patience_seconds: args.patience.map(|patience| patience.as_secs_f64()),
    });
    let request = PlanStaffingRequest { expected_load, ..request_with_goal(args) };
    print_staffing(Vec::from_iter(plan_expected_load(&request)?), args, output).map(Some)
}

/// Calculates the staff for each measured hour.
pub(super) async fn plan_staffing_for_measured_load(
    api: &ApiClient,
    output: OutputFormat,
    args: StaffingArgs,
) -> Result<(), CtlError> {
    let zone = find_time_zone(&args.time_zone)?;
    let request = PlanStaffingRequest {
        from: Some(parse_date_time_or_age(&args.from, &zone)?),
        to: args.to.as_deref().map(|to| parse_date_time_or_age(to, &zone)).transpose()?,
        time_zone: args.time_zone.clone(),
        filters: args.queue.iter().map(|queue| format!("queue={queue}")).collect(),
        ..request_with_goal(&args)
    };
    let answer = api.with_deadline(STATISTICS_TIMEOUT).call(request).await?;
    print_staffing(answer.rows, &args, output)
}

fn print_staffing(
    rows: Vec<StaffingRow>,
    args: &StaffingArgs,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let goal = args.simulate.then(|| request_with_goal(args));
    let lines = Vec::from_iter(rows.into_iter().map(|line| PrintedStaffingRow {
        simulated: goal.as_ref().and_then(|goal| simulate_staffing_row(goal, &line)),
        line,
    }));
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
    let rows = lines.into_iter().map(|PrintedStaffingRow { line, simulated }| {
        let none = || "-".to_owned();
        let estimate_cell =
            |estimate: &Option<StaffingEstimate>, display: &dyn Fn(&StaffingEstimate) -> String| {
                estimate.as_ref().map_or_else(none, display)
            };
        vec![
            if line.key.is_empty() { none() } else { line.key.join(" ") },
            format!("{:.1}", line.arrivals),
            format!("{:.0}s", line.handling_seconds),
            line.concurrency.to_string(),
            estimate_cell(&line.without_abandonment, &|e| e.agents.to_string()),
            estimate_cell(&line.without_abandonment, &|e| e.paid_agents.to_string()),
            estimate_cell(&line.without_abandonment, &|e| percent(e.service_level)),
            estimate_cell(&line.without_abandonment, &|e| percent(e.occupancy)),
            estimate_cell(&line.with_abandonment, &|e| e.agents.to_string()),
            estimate_cell(&line.with_abandonment, &|e| percent(e.abandoned_share)),
            estimate_cell(&simulated, &|e| e.agents.to_string()),
            estimate_cell(&simulated, &|e| percent(e.service_level)),
        ]
    });
    table::print_table(&heading, rows.collect());
    Ok(())
}
