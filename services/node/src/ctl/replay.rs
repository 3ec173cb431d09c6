//! `frontdesk ctl replay`: simulates past conversations under other rules, and compares the result
//! with what happened. Changes nothing.

use super::configuration::{call_with_document, read_document};
use super::statistics::statistics_request_for_period;
use super::{ApiClient, CtlError, print_answer, table};
use crate::cli::{OutputFormat, ReplayArgs};
use crate::plural::format_count;
use frontdesk_proto::v1::{
    ComparedFigures, QueueComparison, ReplayChatsRequest, ReplayChatsResponse,
};
use std::time::Duration;

const REPLAY_TIMEOUT: Duration = Duration::from_secs(310);

pub(super) async fn simulate_recorded_conversations(
    api: &ApiClient,
    output: OutputFormat,
    args: ReplayArgs,
) -> Result<(), CtlError> {
    let (name, document) = read_document(&args.rules)?;
    let period = statistics_request_for_period(&args.from, args.to.as_deref(), &args.time_zone)?;
    let request =
        ReplayChatsRequest { from: period.from, to: period.to, document, ..Default::default() };
    let report =
        call_with_document(&api.with_deadline(REPLAY_TIMEOUT), output, &name, request).await?;
    print_answer(output, &report, print_replay_report)
}

fn print_replay_report(report: &ReplayChatsResponse) {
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
    let row = |queue: &str, result: &str, statistics: Option<ComparedFigures>| {
        let statistics = statistics.unwrap_or_default();
        let seconds = |s: Option<f64>| s.map_or_else(|| "-".to_owned(), |s| format!("{s:.0}s"));
        vec![
            if queue.is_empty() { "all" } else { queue }.to_owned(),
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
            row(&comparison.queue, "real", comparison.real),
            row(&comparison.queue, "new rules", comparison.replayed),
        ]
    };
    let rows = report.queues.iter().chain(&report.total).flat_map(comparison_rows);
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
