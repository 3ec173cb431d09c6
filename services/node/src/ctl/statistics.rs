//! `frontdesk ctl statistics`: prints statistics as a table, JSON or CSV.

use super::{ApiClient, CtlError, print_json, table};
use crate::cli::{OutputFormat, StatisticsArgs, StatisticsFormat};
use frontdesk_core::statistics::{CountStatistic, DurationStatistic};
use frontdesk_proto::protobuf_time::{ProtoDuration, ProtoTimestamp};
use frontdesk_proto::v1::{
    DurationDistribution, GetStatisticsRequest, GetStatisticsResponse, StatisticsRow,
};
use jiff::civil::Date;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use std::time::Duration;

pub(super) const STATISTICS_TIMEOUT: Duration = Duration::from_secs(70);

pub(super) async fn print_statistics(
    api: &ApiClient,
    output: OutputFormat,
    args: StatisticsArgs,
) -> Result<(), CtlError> {
    let StatisticsArgs { from, to, by, business_hours, workload, time_zone, format } = args;
    let period = statistics_request_for_period(&from, to.as_deref(), &time_zone)?;
    let request = GetStatisticsRequest {
        group_by: by.clone(),
        business_hours,
        workload,
        time_zone,
        ..period
    };

    let answer = api.with_deadline(STATISTICS_TIMEOUT).call(request).await?;
    match (format, output) {
        (Some(StatisticsFormat::Csv), _) => print!("{}", format_statistics_csv(&by, &answer)),
        (None, OutputFormat::Json) => print_json(&answer)?,
        (None, OutputFormat::Text) => print_statistics_table(&by, &answer),
    }
    Ok(())
}

/// Builds a request for a period, which may end now.
pub(super) fn statistics_request_for_period(
    from: &str,
    to: Option<&str>,
    time_zone: &str,
) -> Result<GetStatisticsRequest, CtlError> {
    let zone = find_time_zone(time_zone)?;
    let from = Some(parse_date_time_or_age(from, &zone)?);
    let to = to.map(|to| parse_date_time_or_age(to, &zone)).transpose()?;
    Ok(GetStatisticsRequest { from, to, ..Default::default() })
}

/// Finds a time zone by name, such as Europe/Berlin.
pub(super) fn find_time_zone(name: &str) -> Result<TimeZone, CtlError> {
    let found = TimeZoneDatabase::bundled().get(name);
    found.map_err(|_| {
        CtlError::Usage(format!("unknown time zone {name:?}: use a name such as Europe/Berlin"))
    })
}

/// Parses a date (its first moment), a time with offset, or a duration before now.
pub(super) fn parse_date_time_or_age(
    text: &str,
    zone: &TimeZone,
) -> Result<ProtoTimestamp, CtlError> {
    let at = if let Ok(ago) = humantime::parse_duration(text) {
        jiff::Timestamp::now().checked_sub(ago).ok()
    } else if let Ok(date) = text.parse::<Date>()
        && text.len() == 10
    {
        date.to_zoned_datetime(zone.clone()).ok().map(|begin| begin.timestamp())
    } else {
        text.parse::<jiff::Timestamp>().ok()
    };

    let at = at.ok_or_else(|| {
        CtlError::Usage(format!(
            "{text:?} is not a date (2026-11-24), a time (2026-11-24T09:00:00Z) or a duration \
             before now (7d)"
        ))
    })?;
    Ok(ProtoTimestamp { seconds: at.as_second(), nanos: at.subsec_nanosecond() })
}

fn format_dimension_cells(
    dimensions: &[String],
    row: &StatisticsRow,
    answer: &GetStatisticsResponse,
) -> Vec<String> {
    let cell = |(dimension, value): (&String, &String)| {
        let name = answer.agent_names.get(value).filter(|_| dimension == "agent");
        let label = name.unwrap_or(value);
        if label.is_empty() { "-".to_owned() } else { label.clone() }
    };
    dimensions.iter().zip(&row.key).map(cell).collect()
}

fn print_statistics_table(dimensions: &[String], answer: &GetStatisticsResponse) {
    let mut heading: Vec<String> = dimensions.iter().map(|name| name.to_uppercase()).collect();
    let columns = [
        "ARRIVALS",
        "SERVED",
        "ABANDONED",
        "UNSERVED",
        "ANSWERED",
        "NO REPLY",
        "MISSED",
        "WAIT P50",
        "WAIT P95",
        "FIRST RESPONSE P50",
        "HANDLING",
        "RESOLUTION P50",
        "IN TIME",
        "SLA MET",
        "CONCURRENCY",
        "OCCUPANCY",
        "RATING",
        "CSAT",
        "NPS",
    ];

    heading.extend(columns.map(str::to_owned));
    let rows = answer.rows.iter().map(|row| {
        let count = |name: &str| row.counts.get(name).copied().unwrap_or(0).to_string();
        let duration_cell =
            |name: &str, pick: fn(&DurationDistribution) -> Option<ProtoDuration>| {
                let duration = row.durations.get(name).and_then(pick);
                duration.map_or_else(
                    || "-".to_owned(),
                    |duration| format!("{:.0}s", duration_in_seconds(&duration)),
                )
            };
        let ratio = |value: Option<f64>, digits: usize| {
            value.map_or_else(|| "-".to_owned(), |value| format!("{value:.digits$}"))
        };
        let mut cells = format_dimension_cells(dimensions, row, answer);
        cells.extend(["arrivals", "served", "abandoned", "unserved"].map(count));
        cells.extend(
            ["outcome_answered", "outcome_closed_without_reply", "outcome_missed"].map(count),
        );
        cells.extend([
            duration_cell("wait", |d| d.p50),
            duration_cell("wait", |d| d.p95),
            duration_cell("first_response", |d| d.p50),
            duration_cell("handling", |d| d.mean),
            duration_cell("resolution", |d| d.p50),
            table::format_percent(row.answered_in_time),
            table::format_percent(row.sla_met),
            ratio(row.concurrency, 2),
            table::format_percent(row.occupancy),
            ratio(row.rating, 1),
            table::format_percent(row.csat),
            ratio(row.nps, 0),
        ]);
        cells
    });
    let heading: Vec<&str> = heading.iter().map(String::as_str).collect();
    table::print_table(&heading, rows.collect());
}

/// Formats the answer as CSV (RFC 4180), with durations in seconds.
fn format_statistics_csv(dimensions: &[String], answer: &GetStatisticsResponse) -> String {
    let mut heading: Vec<String> = dimensions.to_vec();
    let has_agent_dimension = dimensions.iter().any(|dimension| dimension == "agent");
    heading.extend(has_agent_dimension.then(|| "agent_name".to_owned()));
    heading.extend(CountStatistic::with_names().map(|(name, _)| name.to_owned()));
    for (name, _) in DurationStatistic::with_names() {
        let parts = ["count", "mean_s", "p50_s", "p90_s", "p95_s", "max_s"];
        heading.extend(parts.map(|part| format!("{name}_{part}")));
    }

    heading.extend(
        ["answered_in_time", "sla_met", "csat", "rating", "concurrency", "occupancy", "nps", "iqs"]
            .map(str::to_owned),
    );

    // Without the byte-order mark, Excel does not read the names as UTF-8.
    let mut lines = vec!["\u{feff}".to_owned(), format_csv_line(&heading)];
    for row in &answer.rows {
        let mut cells = row.key.clone();
        if has_agent_dimension {
            let agent =
                dimensions.iter().zip(&row.key).find(|(dimension, _)| *dimension == "agent");
            let name = agent.and_then(|(_, id)| answer.agent_names.get(id));
            cells.push(name.cloned().unwrap_or_default());
        }
        let count = |name: &str| row.counts.get(name).copied().unwrap_or(0).to_string();
        cells.extend(CountStatistic::with_names().map(|(name, _)| count(name)));

        for (name, _) in DurationStatistic::with_names() {
            let figure = row.durations.get(name).copied().unwrap_or_default();
            let spans = [figure.mean, figure.p50, figure.p90, figure.p95, figure.max];
            cells.push(figure.count.to_string());
            cells.extend(
                spans.map(|s| s.map_or_else(String::new, |s| duration_in_seconds(&s).to_string())),
            );
        }

        let ratios = [
            row.answered_in_time,
            row.sla_met,
            row.csat,
            row.rating,
            row.concurrency,
            row.occupancy,
            row.nps,
            row.iqs,
        ];
        cells.extend(ratios.map(|ratio| ratio.map_or_else(String::new, |r| format!("{r:.4}"))));
        lines.push(format_csv_line(&cells));
    }
    lines.concat()
}

fn format_csv_line(cells: &[String]) -> String {
    let quoted = |cell: &String| {
        // The quote stops spreadsheets from running the text as a formula.
        let is_formula =
            cell.starts_with(['=', '+', '-', '@', '\t', '\r']) && !is_negative_number(cell);
        let cell = if is_formula { format!("'{cell}") } else { cell.clone() };
        if cell.contains([',', '"', '\n', '\r']) {
            format!("\"{}\"", cell.replace('"', "\"\""))
        } else {
            cell
        }
    };
    let cells: Vec<String> = cells.iter().map(quoted).collect();
    cells.join(",") + "\r\n"
}

fn is_negative_number(cell: &str) -> bool {
    let is_digit_or_point = |byte: u8| byte.is_ascii_digit() || byte == b'.';
    cell.strip_prefix('-')
        .is_some_and(|rest| !rest.is_empty() && rest.bytes().all(is_digit_or_point))
}

pub(super) fn duration_in_seconds(duration: &ProtoDuration) -> f64 {
    duration.seconds as f64 + f64::from(duration.nanos) / 1e9
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_cells_are_quoted_and_formulas_disarmed() {
        let cells = ["a,b", "say \"hi\"", "=1+1", "plain", ""].map(str::to_owned);
        assert_eq!(format_csv_line(&cells), "\"a,b\",\"say \"\"hi\"\"\",'=1+1,plain,\r\n");
        assert_eq!(format_csv_line(&["-12.5".to_owned()]), "-12.5\r\n");
        let formulas = ["+1", "-2+3", "@SUM(A1)", "\t=1", "\r=1"].map(str::to_owned);
        assert_eq!(format_csv_line(&formulas), "'+1,'-2+3,'@SUM(A1),'\t=1,\"'\r=1\"\r\n");
    }

    #[test]
    fn date_time_or_age_is_parsed() {
        let berlin =
            TimeZoneDatabase::bundled().get("Europe/Berlin").expect("the time zone exists");
        let at = |text: &str| parse_date_time_or_age(text, &berlin).map(|at| at.seconds).ok();
        assert_eq!(at("1970-01-02"), Some(86_400 - 3_600));
        assert_eq!(at("1970-01-02T00:00:00Z"), Some(86_400));
        assert!(at("7d").is_some_and(|at| at > 1_600_000_000));
        for bad in ["", "yesterday", "2026-02-30", "2026-11-24T09:00:00"] {
            assert_eq!(at(bad), None, "{bad:?}");
        }
    }
}
