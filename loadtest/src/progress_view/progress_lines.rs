//! Describes a run in lines: one every five seconds, with aligned columns, and one for each notable
//! event. It reads no clock and writes nothing.

use crate::number_format::{format_count_with_noun, format_elapsed_time, format_number};
use crate::progress_view::run_overview::{ProgressUpdate, RunOverview};
use crate::results::LoadModel;
use std::time::Duration;

const SECONDS_PER_LINE: usize = 5;

pub(super) struct ProgressLines {
    overview: RunOverview,
    /// End of the last second received.
    run_time: Duration,
    violation_count: u64,
    /// The seconds since the last progress line.
    updates: Vec<ProgressUpdate>,
}

impl ProgressLines {
    pub(super) fn new(overview: RunOverview) -> Self {
        Self { overview, run_time: Duration::ZERO, violation_count: 0, updates: Vec::new() }
    }

    pub(super) fn describe_planned_run(&self) -> Vec<String> {
        let RunOverview { scenario, targets, worker_count } = &self.overview;
        let model = match scenario.open_or_closed_model() {
            LoadModel::Open => "open model",
            LoadModel::Closed => "closed model",
        };

        let length = format_time(self.overview.total_duration());
        let workers = format_count_with_noun(u64::from(*worker_count), "worker");
        let phases = self.overview.timed_phases().map(|(time, phase)| {
            format!("{} {}–{}", phase.name, format_time(time.start), format_time(time.end))
        });
        let mut lines = vec![
            format!("{}  {}", scenario.name, scenario.description),
            format!("{model}, {length}, {workers}, against {}", targets.join(", ")),
            format!("phases: {}", phases.collect::<Vec<_>>().join(", ")),
        ];
        if !scenario.faults.is_empty() {
            let faults = scenario.faults.iter();
            let faults =
                faults.map(|fault| format!("{} {}", fault.name, format_time(fault.planned_at)));
            lines.push(format!("faults: {}", faults.collect::<Vec<_>>().join(", ")));
        }
        lines
    }

    /// Adds one second of the run, and returns the lines that are due.
    pub(super) fn add_update(&mut self, update: ProgressUpdate) -> Vec<String> {
        self.run_time = update.run_time;
        let mut lines: Vec<_> = update.notes.iter().map(|note| self.format_note(note)).collect();
        if update.violation_count > 0 && self.violation_count == 0 {
            let violation = update.first_violation.as_deref().unwrap_or("see the result");
            lines.push(self.format_note(&format!("VIOLATION: {violation}")));
        }
        self.violation_count = update.violation_count;
        self.updates.push(update);
        if self.updates.len() == SECONDS_PER_LINE {
            lines.extend(self.take_progress_line());
        }
        lines
    }

    pub(super) fn format_note(&self, text: &str) -> String {
        format!("{:>7}  ! {text}", format_time(self.run_time))
    }

    /// The phase in which the last second began.
    pub(super) fn phase_name(&self) -> String {
        let second_start = self.run_time.saturating_sub(Duration::from_secs(1));
        let phase = self.overview.timed_phases().find(|(time, _)| time.contains(&second_start));
        phase.map_or("–", |(_, phase)| &phase.name).replace(char::is_control, " ")
    }

    pub(super) fn describe_violations(&self) -> String {
        match self.violation_count {
            0 => "no violations".to_owned(),
            count => format_count_with_noun(count, "violation").to_uppercase(),
        }
    }

    /// Sums up the seconds since the last line, if there are any. Rates show their mean, levels
    /// their last value, and latencies their worst second, because percentiles have no mean.
    pub(super) fn take_progress_line(&mut self) -> Option<String> {
        let updates = Some(std::mem::take(&mut self.updates)).filter(|all| !all.is_empty())?;
        let values = |column: &'static str| {
            updates.iter().filter_map(move |update| update.column_values.get(column).copied())
        };
        let format = |value: Option<f64>| format_number(value.unwrap_or(f64::NAN));
        let mean = |name| format_number(values(name).sum::<f64>() / values(name).count() as f64);
        let worst = |name| format(values(name).reduce(f64::max));
        let last = |name| format(values(name).next_back());
        let server = values("server_mib").next().map(|_| {
            format!("server {:>5} cores {:>6} MiB  ", mean("server_cores_used"), last("server_mib"))
        });
        Some(format!(
            "{:>7}  {:<12}  sent {:>7}/s  delivered {:>7}/s  receipt p50 {:>6} p99 {:>6} ms  \
             connections {:>7}  waiting {:>6}  {}{}",
            format_time(self.run_time),
            self.phase_name(),
            mean("sent_per_s"),
            mean("delivered_per_s"),
            worst("receipt_p50_ms"),
            worst("receipt_p99_ms"),
            last("connections"),
            last("waiting"),
            server.unwrap_or_default(),
            self.describe_violations(),
        ))
    }
}

fn format_time(time: Duration) -> String {
    format_elapsed_time(time.as_secs_f64())
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::scenario::Scenario;

    const FAILOVER_SCENARIO: &str = r#"
        name = "failover"
        agents.count = 1
        conversation.messages = 8
        [[phases]]
        name = "steady"
        kind = "steady"
        seconds = 20
        conversations_per_second = 5
        [[faults]]
        name = "kill-owner"
        at_seconds = 15
        command = "true"
    "#;

    pub(crate) fn sample_overview() -> RunOverview {
        RunOverview {
            scenario: Scenario::parse_scenario("failover", FAILOVER_SCENARIO).unwrap(),
            targets: vec!["http://127.0.0.1:8080".into()],
            worker_count: 2,
        }
    }

    pub(crate) fn sample_update(second: u64) -> ProgressUpdate {
        let columns = [
            ("delivered_per_s", 4_000.0 + second as f64),
            ("receipt_p99_ms", if second == 3 { 250.0 } else { 12.0 }),
            ("connections", second as f64 * 100.0),
        ];
        ProgressUpdate {
            run_time: Duration::from_secs(second),
            column_values: columns.map(|(name, value)| (name.to_owned(), value)).into(),
            ..ProgressUpdate::default()
        }
    }

    /// The lines of these updates, without the padding of their columns.
    fn describe_updates(updates: impl Iterator<Item = ProgressUpdate>) -> Vec<String> {
        let mut lines = ProgressLines::new(sample_overview());
        let lines = updates.flat_map(|update| lines.add_update(update));
        lines.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
    }

    #[test]
    fn line_shows_mean_rate_worst_latency_and_last_level_of_five_seconds() {
        assert_eq!(
            describe_updates((1..=10).map(sample_update)),
            [
                "0:05 steady sent –/s delivered 4,003/s receipt p50 – p99 250 ms \
                 connections 500 waiting – no violations",
                "0:10 steady sent –/s delivered 4,008/s receipt p50 – p99 12 ms \
                 connections 1,000 waiting – no violations",
            ]
        );
    }

    #[test]
    fn notes_are_shown_at_once_and_violations_announced_once() {
        let mut updates: Vec<_> = (1..=5).map(sample_update).collect();
        updates[1].notes.push("fault kill-owner".into());
        for update in &mut updates[1..] {
            update.violation_count = 2;
            update.first_violation = Some("lost: conversation 1".into());
        }
        let lines = describe_updates(updates.into_iter());
        assert_eq!(
            lines[..2],
            ["0:02 ! fault kill-owner", "0:02 ! VIOLATION: lost: conversation 1"]
        );
        assert!(lines[2].ends_with(" 2 VIOLATIONS"), "{lines:?}");
    }
}
