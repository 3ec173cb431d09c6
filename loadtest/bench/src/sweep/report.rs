//! Prints the outcome of a sweep with the worst case first, and picks its figures for the results.

use super::meter::Cost;
use super::swept_site::SiteSettings;
use super::verdict::{Comparison, to_ms};
use crate::results::{Figure, Run};
use comfy_table::CellAlignment::{Left, Right};
use frontdesk_loadtest::number_format::format_number;
use frontdesk_loadtest::results::format_text_table;

/// The results file gets only the worst cases.
const RECORDED_CASES: usize = 20;

pub(super) struct SweepReport {
    title: String,
    is_timed: bool,
    unmeasured_count: usize,
    /// The worst first.
    comparisons: Vec<Comparison>,
    /// The name of each case that has no measurement, with its error.
    failures: Vec<(String, String)>,
}

impl SweepReport {
    pub(super) fn new(settings: &SiteSettings, unmeasured_count: usize) -> Self {
        let (title, is_timed) = (settings.describe(), settings.is_timed);
        Self { title, is_timed, unmeasured_count, comparisons: Vec::new(), failures: Vec::new() }
    }

    pub(super) fn add_comparison(&mut self, comparison: Comparison) {
        let place = self.comparisons.partition_point(|other| other.score >= comparison.score);
        self.comparisons.insert(place, comparison);
    }

    pub(super) fn add_failure(&mut self, name: String, error: String) {
        self.failures.push((name, error));
    }

    pub(super) fn format_text(&self) -> String {
        let table = if self.is_timed { self.format_times() } else { self.format_counts() };
        let mut text = format!("{} (usual site → large site)\n{table}\n", self.title);

        for comparison in self.comparisons.iter().filter(|comparison| comparison.is_miss()) {
            let Comparison { name, tightest_aim, .. } = comparison;
            text += &match &comparison.known_gap {
                Some(cause) => format!("known gap: {name}: {cause}\n"),
                None => format!("MISSED: {name}: {tightest_aim}\n"),
            };
        }
        for (name, error) in &self.failures {
            text += &format!("FAILED: {name}: {error}\n");
        }
        text += &format!(
            "{} cases measured, {} of them above an aim, {} failed.",
            self.comparisons.len(),
            self.count_misses(),
            self.failures.len(),
        );
        match self.unmeasured_count {
            0 => text,
            count => {
                format!("{text} The table leaves out {count} operations, each with its reason.")
            }
        }
    }

    fn count_misses(&self) -> usize {
        self.comparisons.iter().filter(|comparison| comparison.is_miss()).count()
    }

    fn format_counts(&self) -> String {
        let header = [
            ("case", Left),
            ("score", Right),
            ("grows with", Left),
            ("statements", Right),
            ("rows", Right),
        ];
        let rows = self.comparisons.iter().map(|one| {
            [
                one.name.clone(),
                format!("{:.2}", one.score),
                describe_growth(one),
                format_pair(one, |cost| cost.statements),
                format_pair(one, |cost| cost.rows.unwrap_or(f64::NAN)),
            ]
        });
        format_text_table(header, rows)
    }

    fn format_times(&self) -> String {
        let header = [
            ("case", Left),
            ("score", Right),
            ("aim", Left),
            ("grows with", Left),
            ("CPU ms", Right),
            ("of it databases", Right),
            ("wall ms", Right),
            ("slowest ms", Right),
            ("MiB", Right),
            ("statements", Right),
            ("rows", Right),
        ];
        let rows = self.comparisons.iter().map(|one| {
            [
                one.name.clone(),
                format!("{:.2}", one.score),
                one.tightest_aim.to_owned(),
                describe_growth(one),
                format_pair(one, |cost| to_ms(cost.cpu_time)),
                format_pair(one, |cost| to_ms(cost.database_cpu_time)),
                format_pair(one, |cost| to_ms(cost.wall_time)),
                format_number(to_ms(one.large.slowest_call)),
                format_pair(one, |cost| (cost.memory_kib / 1_024) as f64),
                format_pair(one, |cost| cost.statements),
                format_pair(one, |cost| cost.rows.unwrap_or(f64::NAN)),
            ]
        });
        format_text_table(header, rows)
    }

    pub(super) fn to_run(&self, selection: &str) -> Run {
        let has_new_miss = self.comparisons.iter().any(Comparison::is_unexpected_miss);
        let mut figures = vec![
            Figure::number("cases", self.comparisons.len() as f64, ""),
            Figure::number("cases above an aim", self.count_misses() as f64, ""),
            Figure::aim("no call was rejected", self.failures.is_empty()),
            Figure::aim("only known gaps are above an aim", !has_new_miss),
        ];

        for comparison in self.comparisons.iter().take(RECORDED_CASES) {
            let mut cells = vec![Figure::number("score", comparison.score, "")];
            for (site, cost) in [("usual", comparison.usual), ("large", comparison.large)] {
                if self.is_timed {
                    cells.push(Figure::number(format!("CPU, {site}"), to_ms(cost.cpu_time), "ms"));
                }
                if let Some(rows) = cost.rows {
                    cells.push(Figure::number(format!("rows, {site}"), rows, ""));
                }
            }
            figures.extend(cells.into_iter().map(|cell| cell.in_row(&comparison.name)));
        }
        Run::new("sweep", &format!("{}{selection}", self.title), figures)
    }
}

/// One line about a case, while the sweep still runs.
pub(super) fn summarize_comparison(comparison: &Comparison) -> String {
    let figure: fn(&Cost) -> f64 = match comparison.tightest_aim {
        "statements" => |cost| cost.statements,
        "rows" => |cost| cost.rows.unwrap_or(f64::NAN),
        "memory" => |cost| (cost.memory_kib / 1_024) as f64,
        _ => |cost| to_ms(cost.cpu_time),
    };
    let Comparison { score, tightest_aim, .. } = comparison;
    format!("{score:.2} ({tightest_aim}: {})", format_pair(comparison, figure))
}

fn describe_growth(comparison: &Comparison) -> String {
    comparison.grows_with.map(|growth| format!("{growth:?}")).unwrap_or_default()
}

fn format_pair(comparison: &Comparison, figure: fn(&Cost) -> f64) -> String {
    [&comparison.usual, &comparison.large].map(|cost| format_number(figure(cost))).join(" → ")
}
