//! The results of attacks as a Markdown table, followed by the details of each attack.

use super::attacker::AttackTally;
use super::bystanders::BystanderLog;
use std::fmt;
use std::time::Duration;

/// Further problems of one attack are only counted.
const MAX_PRINTED_PROBLEMS: usize = 5;

pub struct AttackReport {
    pub(super) name: &'static str,
    pub(super) duration: Duration,
    pub(super) tally: AttackTally,
    pub(super) quiet: BystanderLog,
    pub(super) attacked: BystanderLog,
    pub(super) peak_mib: u64,
    /// Everything besides the bystanders' failures.
    pub(super) problems: Vec<String>,
}

impl AttackReport {
    fn all_problems(&self) -> impl Iterator<Item = &String> {
        self.problems.iter().chain(&self.attacked.failures)
    }
}

pub struct AttackTable(pub Vec<AttackReport>);

impl AttackTable {
    pub fn is_harmless(&self) -> bool {
        self.0.iter().all(|report| report.all_problems().next().is_none())
    }
}

impl fmt::Display for AttackTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "| attack | attempts | refused | quiet p50 | quiet p99 | attacked p50 | attacked p99 \
             | bystanders refused | peak MiB |\n|---|--:|--:|--:|--:|--:|--:|--:|--:|"
        )?;

        for report in &self.0 {
            let AttackReport { name, tally, quiet, attacked, peak_mib, .. } = report;
            write!(
                f,
                "| `{name}` | {} | {} ",
                tally.accepted + tally.rejected(),
                tally.rejected()
            )?;
            for (log, percent) in [(quiet, 50), (quiet, 99), (attacked, 50), (attacked, 99)] {
                write!(f, "| {} ", format_percentile(log, percent))?;
            }
            writeln!(f, "| {} | {peak_mib} |", attacked.failures.len())?;
        }

        writeln!(f, "\nTimes are milliseconds from a visitor's message to the agent's answer.\n")?;
        for report in &self.0 {
            let name = report.name;
            let seconds = report.duration.as_secs_f64();
            writeln!(f, "- `{name}` ran {seconds:.1} s; refusals: {:?}", report.tally.rejections)?;
            for problem in report.all_problems().take(MAX_PRINTED_PROBLEMS) {
                writeln!(f, "  - FAILED: {problem}")?;
            }
        }
        Ok(())
    }
}

fn format_percentile(log: &BystanderLog, percent: usize) -> String {
    let mut times = log.round_trips.clone();
    times.sort_unstable();
    let rank = (times.len() * percent).div_ceil(100).saturating_sub(1);
    times.get(rank).map_or("–".to_owned(), |time| format!("{:.1}", time.as_secs_f64() * 1e3))
}
