//! A baseline: the expected results of a scenario on one machine, calculated from several runs. One
//! run is not enough, because it does not show how much results vary.
//!
//! A result may differ from the median by three standard deviations. The standard deviation is
//! estimated from the range of the runs with the factor d₂ of Shewhart's control charts, which
//! suits such small samples. When the runs were unusually close together, the minimum values in
//! `baseline_metrics.rs` apply instead.

use crate::results::baseline_metrics::{BaselineMetric, BetterDirection, baseline_metrics};
use crate::results::metric::ResultMetric;
use crate::results::{MachineInfo, RESULT_SCHEMA, RunResult, RunVerdict, ScenarioInfo};
use serde::{Deserialize, Serialize};

/// Identifies the JSON format.
const BASELINE_SCHEMA: &str = "frontdesk-loadtest/baseline/v1";

/// Fewer runs do not show how much results vary.
const MIN_BASELINE_RUNS: usize = 3;

#[derive(Debug, thiserror::Error)]
pub enum BaselineError {
    #[error("a baseline needs at least {MIN_BASELINE_RUNS} runs, but {0} were given")]
    TooFewRuns(usize),
    #[error("run {0} was given twice: a baseline needs different runs")]
    DuplicateRun(String),
    #[error("run {run_id} was {verdict}, so its measurements are not valid")]
    InvalidRun {
        run_id: String,
        /// Violated or invalid.
        verdict: RunVerdict,
    },
    #[error("runs {first_run_id} and {other_run_id} cannot be combined: {differences}")]
    DifferentRuns {
        first_run_id: String,
        other_run_id: String,
        /// A description in words.
        differences: String,
    },
    /// A plain result was given where a baseline is needed.
    #[error(
        "this is the result of a single run: create a baseline from at least {MIN_BASELINE_RUNS} \
         runs of the scenario"
    )]
    SingleRunResult,
    /// The JSON has another format or version.
    #[error("not a baseline: its schema is \"{0}\" instead of \"{BASELINE_SCHEMA}\"")]
    UnknownSchema(String),
    /// Not JSON, or fields are missing.
    #[error("not a baseline: {0}")]
    InvalidJson(#[from] serde_json::Error),
}

/// Expected results of one scenario on one machine.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Baseline {
    /// Always [`BASELINE_SCHEMA`].
    pub schema: String,
    /// Program version of the first run.
    pub version: String,
    pub scenario: ScenarioInfo,
    pub machine: MachineInfo,
    pub run_ids: Vec<String>,
    /// One entry for each metric.
    pub expected_metrics: Vec<ExpectedMetric>,
}

/// The expected value of one metric in its base unit: microseconds, per second, a share of one, or
/// bytes; `server.resident_mib` is in mebibytes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ExpectedMetric {
    pub metric: ResultMetric,
    /// Whether lower or higher values are better.
    pub better_direction: BetterDirection,
    /// The value of each run, in the order of `run_ids`.
    pub run_values: Vec<f64>,
    pub median: f64,
    /// Standard deviation, estimated from the range of the values.
    pub standard_deviation: f64,
    /// A value may differ from the median by this much, in both directions.
    pub tolerance: f64,
}

impl Baseline {
    /// Combines results of the same scenario and machine. Leaves out metrics that a run did not
    /// measure and percentiles of too few values.
    pub fn from_runs(runs: &[RunResult]) -> Result<Self, BaselineError> {
        let [first, others @ ..] = runs else { return Err(BaselineError::TooFewRuns(0)) };
        if runs.len() < MIN_BASELINE_RUNS {
            return Err(BaselineError::TooFewRuns(runs.len()));
        }

        for (index, run) in runs.iter().enumerate() {
            if matches!(run.verdict, RunVerdict::Violated | RunVerdict::Invalid) {
                return Err(BaselineError::InvalidRun {
                    run_id: run.run_id.clone(),
                    verdict: run.verdict,
                });
            }
            if runs[..index].iter().any(|earlier| earlier.run_id == run.run_id) {
                return Err(BaselineError::DuplicateRun(run.run_id.clone()));
            }
        }

        for other in others {
            let mut differences = describe_scenario_differences(&first.scenario, &other.scenario);
            differences.extend(describe_machine_differences(&first.machine, &other.machine));
            if !differences.is_empty() {
                return Err(BaselineError::DifferentRuns {
                    first_run_id: first.run_id.clone(),
                    other_run_id: other.run_id.clone(),
                    differences: differences.join(", "),
                });
            }
        }

        let expected = |metric| compute_expected_metric(metric, runs);
        Ok(Self {
            schema: BASELINE_SCHEMA.to_owned(),
            version: first.version.clone(),
            scenario: first.scenario.clone(),
            machine: first.machine.clone(),
            run_ids: runs.iter().map(|run| run.run_id.clone()).collect(),
            expected_metrics: baseline_metrics().into_iter().filter_map(expected).collect(),
        })
    }

    pub fn from_json(text: &str) -> Result<Self, BaselineError> {
        let json: serde_json::Value = serde_json::from_str(text)?;
        match json.get("schema").and_then(serde_json::Value::as_str).unwrap_or_default() {
            BASELINE_SCHEMA => Ok(serde_json::from_value(json)?),
            RESULT_SCHEMA => Err(BaselineError::SingleRunResult),
            other => Err(BaselineError::UnknownSchema(other.to_owned())),
        }
    }

    /// Indented, with a line break at the end.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a baseline can always be written as JSON") + "\n"
    }
}

fn compute_expected_metric(metric: BaselineMetric, runs: &[RunResult]) -> Option<ExpectedMetric> {
    let value_in = |run| metric.metric.finite_value(run).filter(|_| metric.has_enough_values(run));
    let run_values: Vec<f64> = runs.iter().map(value_in).collect::<Option<_>>()?;
    let median = median(&run_values);
    let standard_deviation = estimate_standard_deviation(&run_values);
    let tolerance = (3.0 * standard_deviation)
        .max(metric.min_relative_tolerance * median.abs())
        .max(metric.min_absolute_tolerance);
    Some(ExpectedMetric {
        metric: metric.metric,
        better_direction: metric.better_direction,
        run_values,
        median,
        standard_deviation,
        tolerance,
    })
}

/// For an even number of values, the mean of the two in the middle. `values` must not be empty.
pub fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let middle = sorted.len() / 2;
    match sorted.len() % 2 {
        1 => sorted[middle],
        _ => f64::midpoint(sorted[middle - 1], sorted[middle]),
    }
}

/// Estimates the standard deviation from the range.
fn estimate_standard_deviation(values: &[f64]) -> f64 {
    /// d₂ for 3 to 10 values: the mean range of that many normally distributed values, in standard
    /// deviations. For more values the last factor is used, which gives too high an estimate.
    const MEAN_RANGE_FACTORS: [f64; 8] = [1.693, 2.059, 2.326, 2.534, 2.704, 2.847, 2.970, 3.078];
    let least = values.iter().copied().fold(f64::INFINITY, f64::min);
    let most = values.iter().copied().fold(f64::NEG_INFINITY, f64::max);
    (most - least)
        / MEAN_RANGE_FACTORS
            [values.len().saturating_sub(MIN_BASELINE_RUNS).min(MEAN_RANGE_FACTORS.len() - 1)]
}

/// The differences between two scenarios, in words.
pub(crate) fn describe_scenario_differences(
    one: &ScenarioInfo,
    other: &ScenarioInfo,
) -> Vec<String> {
    let mut differences = Vec::new();
    if one.model != other.model {
        differences.push(format!("model {:?} and {:?}", one.model, other.model).to_lowercase());
    }
    if one.digest != other.digest {
        let name = &one.name;
        let other_name = &other.name;
        differences.push(format!(
            "scenario {name} ({}) and {other_name} ({})",
            shorten_digest(&one.digest),
            shorten_digest(&other.digest)
        ));
    }
    differences
}

/// The differences between two machines, in words.
pub(crate) fn describe_machine_differences(one: &MachineInfo, other: &MachineInfo) -> Vec<String> {
    let mut differences = Vec::new();
    let mut add_difference = |label: &str, one: String, other: String| {
        if one != other {
            differences.push(format!("{label} {one} and {other}"));
        }
    };
    add_difference("CPU", one.cpu.clone(), other.cpu.clone());
    add_difference("CPUs", one.cores.to_string(), other.cores.to_string());
    add_difference("kernel", one.kernel.clone(), other.kernel.clone());

    let server_location = |machine: &MachineInfo| match machine.server_is_local {
        true => "on this machine".to_owned(),
        false => "elsewhere".to_owned(),
    };
    add_difference("server", server_location(one), server_location(other));

    // The kernel reserves slightly different amounts of memory at each boot.
    if one.memory_mib.abs_diff(other.memory_mib) > one.memory_mib / 50 {
        add_difference(
            "memory",
            format!("{} MiB", one.memory_mib),
            format!("{} MiB", other.memory_mib),
        );
    }
    differences
}

fn shorten_digest(digest: &str) -> &str {
    digest.get(..12).unwrap_or(digest)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::{LoadModel, sample_results};

    /// Runs with these delivery rates.
    fn runs_with_delivery_rates(delivered: &[u64]) -> Vec<RunResult> {
        let run = |(index, delivered): (usize, &u64)| {
            let mut run = sample_results::empty_result();
            run.run_id = format!("{index:08x}");
            run.counters.insert("sent".into(), 530_000);
            run.counters.insert("delivered".into(), delivered * 530);
            run
        };
        delivered.iter().enumerate().map(run).collect()
    }

    fn expected_delivery_rate(baseline: &Baseline) -> &ExpectedMetric {
        baseline.expected_metrics.iter().find(|e| e.metric.to_string() == "delivered.rate").unwrap()
    }

    #[test]
    fn tolerance_is_three_deviations_or_the_minimum() {
        let wide = Baseline::from_runs(&runs_with_delivery_rates(&[900, 1_000, 1_100])).unwrap();
        assert_eq!(expected_delivery_rate(&wide).median, 1_000.0);
        assert!((expected_delivery_rate(&wide).tolerance - 3.0 * 200.0 / 1.693).abs() < 1e-6);
        let narrow =
            Baseline::from_runs(&runs_with_delivery_rates(&[1_000, 1_000, 1_001, 1_001])).unwrap();
        assert_eq!(expected_delivery_rate(&narrow).median, 1_000.5);
        assert!((expected_delivery_rate(&narrow).tolerance - 0.02 * 1_000.5).abs() < 1e-6);
        assert!(
            !narrow.expected_metrics.iter().any(|e| e.metric.to_string().starts_with("server"))
        );
    }

    #[test]
    fn percentiles_need_enough_values_above_them() {
        let mut runs = runs_with_delivery_rates(&[1_000, 1_000, 1_000]);
        for run in &mut runs {
            run.set_latency("ack", &[1_000; 1_000]);
        }
        runs[0].set_latency("receipt", &[1_000; 1_000]);
        let baseline = Baseline::from_runs(&runs).unwrap();
        let names: Vec<_> =
            baseline.expected_metrics.iter().map(|e| e.metric.to_string()).collect();
        assert!(names.contains(&"ack.p50".into()) && names.contains(&"ack.p99".into()));
        assert!(!names.contains(&"ack.p99.9".into()) && !names.contains(&"receipt.p50".into()));
    }

    #[test]
    fn unsuitable_runs_are_rejected_with_reason() {
        let assert_rejected = |change: fn(&mut Vec<RunResult>), expected_text: &str| {
            let mut runs = runs_with_delivery_rates(&[1_000, 1_000, 1_000]);
            change(&mut runs);
            let error = Baseline::from_runs(&runs).unwrap_err().to_string();
            assert!(error.contains(expected_text), "{error}");
        };
        assert_rejected(|runs| runs.truncate(2), "at least 3 runs, but 2 were given");
        assert_rejected(Vec::clear, "but 0 were given");
        assert_rejected(|runs| runs[2].run_id = runs[0].run_id.clone(), "00000000 was given twice");
        assert_rejected(|runs| runs[1].verdict = RunVerdict::Invalid, "run 00000001 was invalid");
        assert_rejected(|runs| runs[1].verdict = RunVerdict::Violated, "was violated");
        assert_rejected(|runs| runs[2].scenario.digest = "0".repeat(32), "(000000000000)");
        assert_rejected(|runs| runs[2].scenario.model = LoadModel::Closed, "model open and closed");
        assert_rejected(|runs| runs[2].machine.cores = 64, "CPUs 2 and 64");
        assert_rejected(
            |runs| runs[2].machine.server_is_local = false,
            "server on this machine and",
        );
        assert_rejected(|runs| runs[2].machine.memory_mib /= 2, "memory 7936 MiB and 3968 MiB");
    }

    #[test]
    fn baseline_json_round_trips_and_other_files_are_rejected() {
        let baseline =
            Baseline::from_runs(&runs_with_delivery_rates(&[1_000, 1_000, 1_000])).unwrap();
        assert_eq!(Baseline::from_json(&baseline.to_json()).unwrap(), baseline);
        let one_run = Baseline::from_json(&sample_results::empty_result().to_json()).unwrap_err();
        assert!(one_run.to_string().contains("create a baseline from at least 3 runs"));
        assert!(matches!(Baseline::from_json("{}"), Err(BaselineError::UnknownSchema(_))));
        assert!(matches!(Baseline::from_json("?"), Err(BaselineError::InvalidJson(_))));
    }
}
