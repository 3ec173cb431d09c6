//! Determines the verdict of a run: the most serious of all problems found.

use crate::number_format::{format_micros, format_percent, group_thousands};
use crate::results::{
    AuditViolation, LoadModel, RunPurpose, RunResult, RunVerdict, Threshold, VerdictReason,
};

/// Above this share of stolen CPU time the results are invalid. Up to 5 % averages out in the
/// median of several runs, but not in a single run.
const MAX_STOLEN_CPU_SHARE: f64 = 0.05;

/// If messages were sent later than this (99th percentile, in microseconds), the generator was too
/// slow and the results are invalid. People notice delays of 100 ms; this is a fifth of that.
const MAX_SEND_DELAY_P99_US: u64 = 20_000;

/// If the generator's timers fired later than this (99th percentile, in microseconds), the measured
/// latencies could be the generator's own.
const MAX_TASK_LAG_P99_US: u64 = 50_000;

/// With less idle CPU time than this share, the machine is saturated.
const MIN_IDLE_CPU_SHARE: f64 = 0.02;

/// On a saturated machine, messages sent later than this (99th percentile, in microseconds) show
/// that the generator also waited for a CPU. A saturated machine alone is not a problem, because
/// some runs saturate the server on purpose.
const MAX_SATURATED_SEND_DELAY_P99_US: u64 = 5_000;

/// Evaluates the thresholds again and sets `reasons`, `verdict` and `exit_status` of `result`.
/// Earlier reasons are dropped. `extra_reasons` contains reasons from elsewhere, such as a
/// regression.
pub fn determine_verdict(result: &mut RunResult, extra_reasons: Vec<VerdictReason>) {
    result.reasons = violation_reasons(result);
    let reasons = [generator_reasons(result), evaluate_thresholds(result), extra_reasons];
    result.add_reasons(reasons.concat());
}

impl RunResult {
    /// Adds reasons, and sets the verdict and the exit status from the most serious of all.
    pub fn add_reasons(&mut self, reasons: Vec<VerdictReason>) {
        self.reasons.extend(reasons);
        // The most serious reason comes first; equal ones keep their order.
        self.reasons.sort_by_key(|reason| std::cmp::Reverse(reason.verdict));
        self.verdict = self.reasons.first().map_or(RunVerdict::Passed, |reason| reason.verdict);
        self.exit_status = self.verdict.exit_status();
    }
}

fn violation_reasons(result: &RunResult) -> Vec<VerdictReason> {
    let found_violations = result.audit.violations.iter().filter(|(_, count)| **count > 0);
    let reason = |(violation, count): (&AuditViolation, &u64)| {
        let count = group_thousands(*count);
        let meaning = violation.violation_meaning();
        let text = format!("{violation}: {count} ({meaning})");
        VerdictReason { verdict: RunVerdict::Violated, text }
    };
    found_violations.map(reason).collect()
}

/// Reasons why the generator or its machine makes the results invalid.
fn generator_reasons(result: &RunResult) -> Vec<VerdictReason> {
    if result.scenario.purpose == RunPurpose::Function {
        return Vec::new();
    }

    let mut texts = Vec::new();
    let generator = &result.generator;
    if generator.stolen_cpu_share > MAX_STOLEN_CPU_SHARE {
        let stolen = format_percent(generator.stolen_cpu_share);
        let limit = format_percent(MAX_STOLEN_CPU_SHARE);
        texts.push(format!(
            "the host gave {stolen} of the CPU time to other machines (limit {limit})"
        ));
    }

    // In a closed model messages have no planned time, so they cannot be late.
    if result.scenario.model == LoadModel::Open {
        let send_delay_p99_us = result.latencies.get("send_delay").map_or(0, |delay| delay.p99_us);
        if send_delay_p99_us > MAX_SEND_DELAY_P99_US {
            texts.push(format!(
                "the load generator sent messages too late: 99th percentile {} (limit {})",
                format_micros(send_delay_p99_us as f64),
                format_micros(MAX_SEND_DELAY_P99_US as f64)
            ));
        }

        let task_lag_p99_us = generator.timer_lag.p99_us;
        if task_lag_p99_us > MAX_TASK_LAG_P99_US {
            texts.push(format!(
                "the load generator's timers fired too late: 99th percentile {} (limit {})",
                format_micros(task_lag_p99_us as f64),
                format_micros(MAX_TASK_LAG_P99_US as f64)
            ));
        }

        if generator.idle_cpu_share < MIN_IDLE_CPU_SHARE
            && send_delay_p99_us > MAX_SATURATED_SEND_DELAY_P99_US
        {
            texts.push(format!(
                "the machine had too little idle CPU time ({}), so the load generator sent \
                 messages too late: 99th percentile {}",
                format_percent(generator.idle_cpu_share),
                format_micros(send_delay_p99_us as f64)
            ));
        }
    }
    texts.into_iter().map(|text| VerdictReason { verdict: RunVerdict::Invalid, text }).collect()
}

/// Evaluates each threshold and returns a reason for each that was missed.
fn evaluate_thresholds(result: &mut RunResult) -> Vec<VerdictReason> {
    let mut evaluated = std::mem::take(&mut result.thresholds);
    let mut missed = Vec::new();
    for threshold in &mut evaluated {
        let text = match threshold.threshold.parse::<Threshold>() {
            Ok(parsed) => {
                *threshold = parsed.evaluate(result);
                format!("{} ({})", threshold.threshold, threshold.format_measured_value())
            }
            // The result is from another version or was edited by hand.
            Err(error) => {
                (threshold.measured, threshold.met) = (None, false);
                error.to_string()
            }
        };
        if !threshold.met {
            let text = format!("threshold missed: {text}");
            missed.push(VerdictReason { verdict: RunVerdict::Failed, text });
        }
    }
    result.thresholds = evaluated;
    missed
}

impl AuditViolation {
    /// Explains the violation.
    pub fn violation_meaning(self) -> &'static str {
        match self {
            Self::Lost => "an acknowledged message was not stored",
            Self::Undelivered => "an acknowledged message was not received until the run ended",
            Self::Duplicated => "a message was received or stored more than once",
            Self::Reordered => "a message was received after a later one of the same sender",
            Self::UnknownMessage => "a message was damaged, or never sent in this run",
            Self::Misrouted => "a message was received in another conversation",
            Self::Gap => "events are missing in the middle of a conversation",
            Self::WrongSeq => "a message was stored at another position (seq) than acknowledged",
            Self::TwoAgents => "a conversation was assigned to two agents at once",
            Self::OverCapacity => "an agent had more chats than their capacity",
            Self::Leaked => "a visitor received an internal event",
            Self::WrongList => "a list or a count in a workspace stayed wrong",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::sample_results;

    fn judge_changed_sample(change: impl FnOnce(&mut RunResult)) -> RunResult {
        let mut result = sample_results::support_day_result();
        change(&mut result);
        determine_verdict(&mut result, Vec::new());
        result
    }

    #[track_caller]
    fn assert_verdict(verdict: RunVerdict, change: impl FnOnce(&mut RunResult)) {
        let result = judge_changed_sample(change);
        assert_eq!(result.reasons.is_empty(), verdict == RunVerdict::Passed);
        assert_eq!((result.verdict, result.exit_status), (verdict, verdict.exit_status()));
    }

    #[test]
    fn functional_run_ignores_generator_problems() {
        let mut result = crate::results::sample_results::empty_result();
        result.generator.stolen_cpu_share = 0.5;
        determine_verdict(&mut result, vec![]);
        assert_eq!(result.verdict, RunVerdict::Invalid);
        result.scenario.purpose = RunPurpose::Function;
        determine_verdict(&mut result, vec![]);
        assert_ne!(result.verdict, RunVerdict::Invalid);
    }

    #[test]
    fn earlier_reasons_are_dropped() {
        let stale = VerdictReason { verdict: RunVerdict::Violated, text: "stale".into() };
        assert_verdict(RunVerdict::Passed, |result| result.reasons.push(stale));
    }

    #[test]
    fn missed_or_unreadable_threshold_fails_the_run() {
        assert_verdict(RunVerdict::Failed, |r| {
            r.thresholds = vec![sample_results::unmeasured_threshold("receipt.p99 < 1us")]
        });
        let unreadable = judge_changed_sample(|r| {
            r.thresholds = vec![sample_results::unmeasured_threshold("rejected.count == 0")];
            r.thresholds[0].threshold = "nonsense < 1".into();
            r.thresholds[0].met = true;
        });
        assert_eq!((unreadable.verdict, unreadable.exit_status), (RunVerdict::Failed, 2));
        assert!(!unreadable.thresholds[0].met);
    }

    #[test]
    fn overloaded_generator_makes_run_invalid() {
        assert_verdict(RunVerdict::Invalid, |r| r.generator.stolen_cpu_share = 0.051);
        assert_verdict(RunVerdict::Invalid, |r| r.set_latency("send_delay", &[20_100; 100]));
        let lagging = |r: &mut RunResult| {
            r.generator.timer_lag = sample_results::latency_distribution_of_micros(&[51_000; 100])
        };
        assert_verdict(RunVerdict::Invalid, lagging);
        assert_eq!(judge_changed_sample(lagging).exit_status, 5);
        assert_verdict(RunVerdict::Passed, |r| r.generator.idle_cpu_share = 0.0);
        let saturated = |r: &mut RunResult| {
            r.generator.idle_cpu_share = 0.01;
            r.set_latency("send_delay", &[6_000; 100]);
        };
        assert_verdict(RunVerdict::Invalid, saturated);
        assert_verdict(RunVerdict::Passed, |r| r.generator.stolen_cpu_share = MAX_STOLEN_CPU_SHARE);
    }

    #[test]
    fn closed_model_ignores_send_delay() {
        let closed = |r: &mut RunResult| {
            r.scenario.model = LoadModel::Closed;
            r.generator.timer_lag = sample_results::latency_distribution_of_micros(&[51_000; 100]);
            r.generator.idle_cpu_share = 0.0;
            r.set_latency("send_delay", &[500_000; 100]);
        };
        assert_verdict(RunVerdict::Passed, closed);
    }

    #[test]
    fn most_serious_reason_decides_and_comes_first() {
        let mut result = sample_results::support_day_result();
        result.audit.violations.insert(AuditViolation::Lost, 2);
        result.audit.violations.insert(AuditViolation::Gap, 0);
        result.generator.stolen_cpu_share = 0.5;
        result.thresholds = vec![sample_results::unmeasured_threshold("receipt.p99 < 1us")];

        let regressed = VerdictReason { verdict: RunVerdict::Regressed, text: "slower".into() };
        determine_verdict(&mut result, vec![regressed.clone()]);
        let verdicts: Vec<_> = result.reasons.iter().map(|reason| reason.verdict).collect();
        assert_eq!(
            verdicts,
            [RunVerdict::Violated, RunVerdict::Invalid, RunVerdict::Failed, RunVerdict::Regressed]
        );
        assert_eq!((result.verdict, result.exit_status), (RunVerdict::Violated, 4));
        assert_eq!(result.reasons[0].text, "lost: 2 (an acknowledged message was not stored)");

        let mut good = sample_results::support_day_result();
        determine_verdict(&mut good, vec![regressed]);
        assert_eq!((good.verdict, good.exit_status), (RunVerdict::Regressed, 3));
    }
}
