//! Waits for conditions with a time limit. Tests never wait for a fixed time instead.

use std::fmt::Display;
use std::future::Future;
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::{Instant, sleep, timeout};

/// Time limit for one step of a test. It is long because a debug build shares two cores with other
/// tests. A successful step does not wait for it.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(30);

/// Time between two checks of a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Runs one step. Panics with `description` when it takes longer than [`STEP_TIMEOUT`].
pub async fn with_step_timeout<T>(description: impl Display, future: impl Future<Output = T>) -> T {
    with_timeout(STEP_TIMEOUT, description, future).await
}

/// Runs a future. Panics with `description` when it takes longer than `limit`.
pub async fn with_timeout<T>(
    limit: Duration,
    description: impl Display,
    future: impl Future<Output = T>,
) -> T {
    match timeout(limit, future).await {
        Ok(output) => output,
        Err(_) => panic!("timed out after {limit:?}; expected: {description}"),
    }
}

/// Calls `check` repeatedly until it returns a value, for at most [`STEP_TIMEOUT`].
pub async fn wait_until<T, F>(description: impl Display, mut check: impl FnMut() -> F) -> T
where
    F: Future<Output = Option<T>>,
{
    let deadline = Instant::now() + STEP_TIMEOUT;
    loop {
        if let Some(value) = check().await {
            return value;
        }
        assert!(
            Instant::now() < deadline,
            "timed out after {STEP_TIMEOUT:?}; expected: {description}"
        );
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits for the next hour or day of UTC if the current one ends within `needed`. Reports count by
/// these periods, so a test that straddles two of them would find only a part of its figures.
pub async fn avoid_end_of_period(period: Duration, needed: Duration) {
    let now = UNIX_EPOCH.elapsed().expect("the clock is before 1970");
    let left = Duration::from_secs(period.as_secs() - now.as_secs() % period.as_secs());
    if left <= needed {
        sleep(left).await;
    }
}
