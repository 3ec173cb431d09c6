//! Compares a run with a baseline and distinguishes real changes from random variation.

use crate::results::baseline::{
    Baseline, ExpectedMetric, describe_machine_differences, describe_scenario_differences,
};
use crate::results::baseline_metrics::BetterDirection;
use crate::results::metric::ResultMetric;
use crate::results::text_table::format_text_table;
use crate::results::{RunResult, RunVerdict, VerdictReason};
use comfy_table::CellAlignment::{Left, Right};
use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CompareError {
    #[error("cannot compare different scenarios: {0}")]
    DifferentScenario(String),
    /// The machines differ, and that was not allowed.
    #[error("cannot compare results of different machines: {0}; --any-machine allows it")]
    DifferentMachine(String),
    /// The measurements of the run are not valid.
    #[error("cannot compare: the run was {0}, so its measurements are not valid")]
    InvalidRun(RunVerdict),
}

/// Which machines may be compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum AllowedMachines {
    /// Only the machine of the baseline.
    #[default]
    Same,
    /// Any machine. The tolerances then do not describe random variation, and the comparison says
    /// so.
    Any,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum MetricChange {
    /// Better by more than the tolerance.
    Better,
    /// Within the tolerance.
    Same,
    /// Worse by more than the tolerance, or no longer measured.
    #[strum(to_string = "WORSE")]
    Worse,
}

/// One metric and its baseline, in the base unit as in [`ExpectedMetric`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MetricComparison {
    pub metric: ResultMetric,
    pub baseline_median: f64,
    /// A value may differ from the median by this much, in both directions.
    pub tolerance: f64,
    /// The run's value; `None` when it was not measured.
    pub new_value: Option<f64>,
    pub change: MetricChange,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BaselineComparison {
    pub scenario_name: String,
    /// Number of runs in the baseline.
    pub baseline_run_count: usize,
    pub run_id: String,
    /// Differences between the machines, in words; empty when there are none.
    pub machine_differences: Vec<String>,
    pub metric_comparisons: Vec<MetricComparison>,
}

pub fn compare_with_baseline(
    baseline: &Baseline,
    run: &RunResult,
    allowed_machines: AllowedMachines,
) -> Result<BaselineComparison, CompareError> {
    if matches!(run.verdict, RunVerdict::Violated | RunVerdict::Invalid) {
        return Err(CompareError::InvalidRun(run.verdict));
    }
    let scenario_differences = describe_scenario_differences(&baseline.scenario, &run.scenario);
    if !scenario_differences.is_empty() {
        return Err(CompareError::DifferentScenario(scenario_differences.join(", ")));
    }
    let machine_differences = describe_machine_differences(&baseline.machine, &run.machine);
    if allowed_machines == AllowedMachines::Same && !machine_differences.is_empty() {
        return Err(CompareError::DifferentMachine(machine_differences.join(", ")));
    }

    Ok(BaselineComparison {
        scenario_name: run.scenario.name.clone(),
        baseline_run_count: baseline.run_ids.len(),
        run_id: run.run_id.clone(),
        machine_differences,
        metric_comparisons: baseline
            .expected_metrics
            .iter()
            .map(|expected| compare_metric(expected, run))
            .collect(),
    })
}

fn compare_metric(expected: &ExpectedMetric, run: &RunResult) -> MetricComparison {
    let new_value = expected.metric.finite_value(run);
    let change = match (new_value.map(|new| new - expected.median), expected.better_direction) {
        (None, _) => MetricChange::Worse,
        (Some(difference), _) if difference.abs() <= expected.tolerance => MetricChange::Same,
        (Some(difference), BetterDirection::Lower) if difference < 0.0 => MetricChange::Better,
        (Some(difference), BetterDirection::Higher) if difference > 0.0 => MetricChange::Better,
        (Some(_), _) => MetricChange::Worse,
    };
    let metric = expected.metric.clone();
    let baseline_median = expected.median;
    let tolerance = expected.tolerance;
    MetricComparison { metric, baseline_median, tolerance, new_value, change }
}

impl BaselineComparison {
    /// Whether any metric is worse by more than its tolerance.
    pub fn has_regression(&self) -> bool {
        self.metric_comparisons.iter().any(|compared| compared.change == MetricChange::Worse)
    }

    /// One reason for each metric that is worse, for [`crate::results::determine_verdict`].
    pub fn regression_reasons(&self) -> Vec<VerdictReason> {
        let reason = |compared: &MetricComparison| VerdictReason {
            verdict: RunVerdict::Regressed,
            text: format!("{}: {}", compared.metric, compared.describe_values()),
        };
        let is_worse = |compared: &&MetricComparison| compared.change == MetricChange::Worse;
        self.metric_comparisons.iter().filter(is_worse).map(reason).collect()
    }
}

impl MetricComparison {
    /// The change as a share of the median. `None` when there is no value or the median is zero.
    pub fn relative_change(&self) -> Option<f64> {
        let new = self.new_value?;
        (self.baseline_median != 0.0).then(|| (new - self.baseline_median) / self.baseline_median)
    }

    /// The new value beside the baseline, in words.
    pub(crate) fn describe_values(&self) -> String {
        let [median, tolerance, new, _] = self.format_columns();
        format!("{new}, the baseline is {median} ± {tolerance}")
    }

    /// The baseline, the tolerance, the new value and the change.
    pub(crate) fn format_columns(&self) -> [String; 4] {
        let [median, tolerance] =
            [self.baseline_median, self.tolerance].map(|v| self.metric.format_value(v));
        let new = self.new_value.map_or("not measured".into(), |new| self.metric.format_value(new));
        [median, tolerance, new, self.format_relative_change()]
    }

    pub(crate) fn format_relative_change(&self) -> String {
        self.relative_change()
            .map_or_else(|| "–".to_owned(), |part| format!("{:+.1} %", part * 100.0))
    }
}

/// A table and a line with the verdict. Each line ends with a line break.
impl fmt::Display for BaselineComparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = self.baseline_run_count;
        writeln!(
            f,
            "{}: run {} compared with a baseline of {runs} runs",
            self.scenario_name, self.run_id
        )?;
        for difference in &self.machine_differences {
            writeln!(f, "another machine, so the tolerances do not apply: {difference}")?;
        }

        let header = [
            ("metric", Left),
            ("baseline", Right),
            ("tolerance ±", Right),
            ("new", Right),
            ("change", Right),
            ("", Left),
        ];

        let rows = self.metric_comparisons.iter().map(|compared| {
            let [median, tolerance, new, share] = compared.format_columns();
            [
                compared.metric.to_string(),
                median,
                tolerance,
                new,
                share,
                compared.change.to_string(),
            ]
        });

        write!(f, "\n{}\n", format_text_table(header, rows))?;
        f.write_str(match self.has_regression() {
            true => "REGRESSED: worse than the baseline by more than the tolerance\n",
            false => "not worse than the baseline\n",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::{determine_verdict, sample_results};

    fn sample_day_baseline() -> Baseline {
        sample_results::baseline_of([10_000, 10_050, 10_100].map(run_with_ack_latency))
    }

    fn run_with_ack_latency(micros: u64) -> RunResult {
        let mut run = sample_results::support_day_result();
        run.set_latency("ack", &[micros; 1_000]);
        run
    }

    fn ack_p99_change(comparison: &BaselineComparison) -> MetricChange {
        let found =
            comparison.metric_comparisons.iter().find(|c| c.metric.to_string() == "ack.p99");
        found.unwrap().change
    }

    #[test]
    fn change_beyond_tolerance_is_better_or_worse() {
        let baseline = sample_day_baseline();
        let compared = |micros| {
            compare_with_baseline(&baseline, &run_with_ack_latency(micros), AllowedMachines::Same)
                .unwrap()
        };
        for (micros, change) in [
            (10_050, MetricChange::Same),
            (10_900, MetricChange::Same),
            (11_200, MetricChange::Worse),
            (8_900, MetricChange::Better),
        ] {
            let comparison = compared(micros);
            assert_eq!(ack_p99_change(&comparison), change, "{micros}\n{comparison}");
            assert_eq!(comparison.has_regression(), change == MetricChange::Worse);
        }

        let mut worse = run_with_ack_latency(11_200);
        determine_verdict(&mut worse, compared(11_200).regression_reasons());
        assert_eq!((worse.verdict, worse.exit_status), (RunVerdict::Regressed, 3));
        assert!(compared(11_200).to_string().ends_with("by more than the tolerance\n"));
    }

    #[test]
    fn lower_throughput_or_missing_metric_is_worse() {
        let baseline = sample_day_baseline();
        let mut slower = run_with_ack_latency(10_050);
        let delivered = slower.counters["delivered"];
        slower.counters.insert("delivered".into(), delivered * 9 / 10);
        let comparison = compare_with_baseline(&baseline, &slower, AllowedMachines::Same).unwrap();
        assert_eq!(comparison.metric_comparisons[0].change, MetricChange::Worse);
        assert!((comparison.metric_comparisons[0].relative_change().unwrap() + 0.1).abs() < 1e-3);

        let mut without_server_usage = run_with_ack_latency(10_050);
        without_server_usage.server = None;
        let reasons =
            compare_with_baseline(&baseline, &without_server_usage, AllowedMachines::Same)
                .unwrap()
                .regression_reasons();
        assert_eq!(reasons.len(), 3);
        assert!(reasons[0].text.starts_with("server.cpu_per_message: not measured"));
    }

    #[test]
    fn other_scenarios_and_unapproved_machines_are_rejected() {
        let baseline = sample_day_baseline();
        let mut other = run_with_ack_latency(10_050);
        other.machine.cores = 8;
        assert!(matches!(
            compare_with_baseline(&baseline, &other, AllowedMachines::Same),
            Err(CompareError::DifferentMachine(text)) if text == "CPUs 2 and 8"
        ));
        let allowed = compare_with_baseline(&baseline, &other, AllowedMachines::Any).unwrap();
        assert!(allowed.to_string().contains("another machine"));

        other.scenario.digest = "0".repeat(32);
        let rejected = compare_with_baseline(&baseline, &other, AllowedMachines::Any);
        assert!(matches!(rejected, Err(CompareError::DifferentScenario(_))));
        other.verdict = RunVerdict::Invalid;
        let rejected = compare_with_baseline(&baseline, &other, AllowedMachines::Any);
        assert_eq!(rejected, Err(CompareError::InvalidRun(RunVerdict::Invalid)));
    }
}
