//! The result of one check.

use crate::ctl::printing::table;
use frontdesk_core::time::Timestamp;
use serde::Serialize;
use std::time::Duration;

/// A larger clock difference causes a warning or a failure, because certificates, tokens and
/// timestamps depend on the time.
const CLOCK_WARN_MS: u64 = 500;
const CLOCK_FAIL_MS: u64 = 5_000;

/// Ordered from harmless to serious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum DoctorVerdict {
    Ok,
    /// It works, but has a problem or will soon have one.
    Warn,
    /// It does not work, or it is not safe.
    Fail,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct DoctorFinding {
    pub(super) check: String,
    pub(super) verdict: DoctorVerdict,
    /// The result of the check and, if there is a problem, the remedy.
    pub(super) detail: String,
}

impl DoctorFinding {
    pub(super) fn new(
        check: impl Into<String>,
        verdict: DoctorVerdict,
        detail: impl Into<String>,
    ) -> Self {
        Self { check: check.into(), verdict, detail: detail.into() }
    }

    pub(super) fn new_passed(check: impl Into<String>, detail: impl Into<String>) -> Self {
        Self::new(check, DoctorVerdict::Ok, detail)
    }

    pub(super) fn new_warning(check: impl Into<String>, detail: impl Into<String>) -> Self {
        Self::new(check, DoctorVerdict::Warn, detail)
    }

    pub(super) fn new_failed(check: impl Into<String>, detail: impl Into<String>) -> Self {
        Self::new(check, DoctorVerdict::Fail, detail)
    }

    /// Compares another clock with this machine's. `local_time` and `remote_time` were read at
    /// about the same time; `uncertainty` is the possible error caused by the network.
    pub(super) fn compare_clocks(
        check: impl Into<String>,
        local_time: Timestamp,
        remote_time: Timestamp,
        uncertainty: Duration,
    ) -> Self {
        let uncertainty_ms = u64::try_from(uncertainty.as_millis()).unwrap_or(u64::MAX);
        let difference_ms = local_time.as_millis().abs_diff(remote_time.as_millis());
        let verdict = match difference_ms.saturating_sub(uncertainty_ms) {
            CLOCK_FAIL_MS.. => DoctorVerdict::Fail,
            CLOCK_WARN_MS.. => DoctorVerdict::Warn,
            _ => DoctorVerdict::Ok,
        };
        let advice =
            if verdict == DoctorVerdict::Ok { "" } else { ": synchronise the clocks (NTP)" };
        Self::new(check, verdict, format!("{difference_ms} ms off this machine's clock{advice}"))
    }
}

/// Prints a table for people.
pub(super) fn print_findings(findings: &[DoctorFinding]) {
    let result = |verdict| match verdict {
        DoctorVerdict::Ok => "ok",
        DoctorVerdict::Warn => "WARN",
        DoctorVerdict::Fail => "FAIL",
    };
    let rows = findings
        .iter()
        .map(|f| vec![result(f.verdict).to_owned(), f.check.clone(), f.detail.clone()])
        .collect();
    table::print_table(&["RESULT", "CHECK", "DETAILS"], rows);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_check_subtracts_uncertainty() {
        let verdict = |difference_ms: u64, uncertainty_ms| {
            let local_time = Timestamp::from_millis(1_000_000);
            let remote_time = Timestamp::from_millis(1_000_000 - difference_ms);
            let uncertainty = Duration::from_millis(uncertainty_ms);
            DoctorFinding::compare_clocks("x", local_time, remote_time, uncertainty).verdict
        };
        assert_eq!(verdict(100, 0), DoctorVerdict::Ok);
        assert_eq!(verdict(600, 0), DoctorVerdict::Warn);
        assert_eq!(verdict(600, 200), DoctorVerdict::Ok, "the answer was slow");
        assert_eq!(verdict(6_000, 100), DoctorVerdict::Fail);
    }
}
