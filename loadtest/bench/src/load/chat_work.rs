//! Counts the work that a loaded server does for each chat, whatever its cause. Unlike a time, such a
//! count hardly depends on the machine.

use super::generator::{SampledRun, read_metric};
use crate::results::Figure;
use crate::server::{BenchServer, Counters};
use frontdesk_loadtest::results::RunResult;
use std::time::Instant;

/// The name of a figure, its metric, and the label with the value that a series must have.
type CountedWork = (&'static str, &'static str, Option<(&'static str, &'static str)>);

const COUNTED_WORK: [CountedWork; 5] = [
    ("statements for a chat", "frontdesk_sql_statements_total", None),
    ("commits for a chat", "frontdesk_sql_commits_total", None),
    ("rows for a chat", "frontdesk_sql_rows_total", None),
    ("calls for a chat", "frontdesk_role_calls_total", Some(("network", "yes"))),
    ("publishes for a chat", "frontdesk_bus_publishes_total", Some(("mode", "redis"))),
];

pub(super) struct WorkSample {
    read_at: Instant,
    totals: [f64; COUNTED_WORK.len()],
}

impl WorkSample {
    /// `None` while a process does not answer.
    pub(super) async fn read(server: &BenchServer) -> Option<Self> {
        let counters = server.read_counters().await.ok()?;
        let totals = COUNTED_WORK.map(|work| sum_series(&counters, work));
        Some(Self { read_at: Instant::now(), totals })
    }
}

fn sum_series(counters: &Counters, (_, metric, label): CountedWork) -> f64 {
    let mut all = counters.series(metric);
    all.retain(|series| label.is_none_or(|(name, value)| series.label(name) == Some(value)));
    all.iter().map(|series| series.value).sum()
}

/// Empty if the phase has fewer than two samples.
pub(super) fn work_figures<T>(
    run: &SampledRun<T>,
    phase: &RunResult,
    work_of: impl Fn(&T) -> &Option<WorkSample>,
) -> Vec<Figure> {
    let samples = Vec::from_iter(run.samples_in(phase).filter_map(|one| work_of(one).as_ref()));
    let [first, .., last] = samples[..] else { return Vec::new() };

    let seconds = (last.read_at - first.read_at).as_secs_f64();
    let chats = seconds * read_metric(phase, "started.rate");
    let counts = first.totals.iter().zip(last.totals).map(|(first, last)| (last - first) / chats);
    COUNTED_WORK
        .iter()
        .zip(counts)
        .map(|((name, ..), count)| Figure::number(*name, count, ""))
        .collect()
}
