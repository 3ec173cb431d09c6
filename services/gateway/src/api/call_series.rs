//! Remembers which sign-ins are in the middle of an export or an import. Such work takes many calls
//! and may take hours, so only its first call needs a recent sign-in.

use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;
use uuid::Uuid;

const MAX_PAUSE: Duration = Duration::from_secs(300);

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct CallSeriesKey {
    pub(super) account: Uuid,
    /// So that a thief's older token cannot join the series of the account's owner.
    pub(super) signed_in_at_millis: u64,
    pub(super) service: String,
}

/// Has only the series of the last minutes, and each has needed a recent sign-in.
#[derive(Default)]
pub(super) struct CallSeries(Mutex<HashMap<CallSeriesKey, Instant>>);

impl CallSeries {
    /// Returns false, and changes nothing, unless the series has begun and has not paused for long.
    pub(super) fn continue_series(&self, key: &CallSeriesKey, recent_time: Duration) -> bool {
        let mut last_calls = self.0.lock();
        last_calls.retain(|_, last_call| last_call.elapsed() < MAX_PAUSE.min(recent_time));
        let Some(last_call) = last_calls.get_mut(key) else { return false };
        *last_call = Instant::now();
        true
    }

    pub(super) fn begin_series(&self, key: CallSeriesKey) {
        self.0.lock().insert(key, Instant::now());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn series_lasts_until_it_pauses() {
        let series = CallSeries::default();
        let key =
            CallSeriesKey { account: Uuid::nil(), signed_in_at_millis: 2, service: "a".into() };
        let continues = |key: &CallSeriesKey| series.continue_series(key, Duration::MAX);
        assert!(!continues(&key));

        series.begin_series(key.clone());
        for _ in 0..100 {
            tokio::time::advance(MAX_PAUSE / 2).await;
            assert!(continues(&key));
        }
        assert!(!continues(&CallSeriesKey { signed_in_at_millis: 1, ..key.clone() }));

        tokio::time::advance(MAX_PAUSE).await;
        assert!(!continues(&key));
    }
}
