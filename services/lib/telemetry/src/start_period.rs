//! The processes of a cluster start in any order, so at first each misses the others. That is worth
//! a warning only if it lasts.

use std::sync::OnceLock;
use std::time::Duration;
use tokio::time::Instant;

/// Shorter than the 60 s for which a start waits for PostgreSQL, so that a warning comes first.
const START_PERIOD: Duration = Duration::from_secs(50);

/// Belongs to the whole process, like its log.
static STARTED_AT: OnceLock<Instant> = OnceLock::new();

pub fn begin_start_period() {
    STARTED_AT.get_or_init(Instant::now);
}

pub fn is_in_start_period() -> bool {
    STARTED_AT.get().is_some_and(|at| at.elapsed() < START_PERIOD)
}

/// Logs that another process does not answer: as INFO in the start period, and then as WARN. The
/// caller must log again while the failure lasts.
#[macro_export]
macro_rules! warn_after_start {
    ($($line:tt)+) => {
        if $crate::is_in_start_period() {
            tracing::event!(tracing::Level::INFO, $($line)+)
        } else {
            tracing::event!(tracing::Level::WARN, $($line)+)
        }
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn start_period_ends() {
        begin_start_period();
        assert!(is_in_start_period());
        tokio::time::advance(START_PERIOD).await;
        assert!(!is_in_start_period());
    }
}
