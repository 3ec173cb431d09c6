//! Counts events and records latencies by second. An event counts in the second in which it
//! happened; a latency counts in the second in which the action was planned, so that a stall
//! appears where it began.

use crate::results::latency::SerializableHistogram;
use crate::results::{CountedEvent, LatencyDistribution, MeasuredLatency};
use hdrhistogram::Histogram;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;
use strum::VariantArray as _;

/// Separately locked parts, which reduce waiting.
const RECORDER_SHARDS: usize = 4;

/// The counters and latencies of one second.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MeasurementBucket {
    event_counts: Vec<u64>,
    latency_histograms: Vec<Option<SerializableHistogram>>,
}

impl Default for MeasurementBucket {
    fn default() -> Self {
        Self {
            event_counts: vec![0; CountedEvent::VARIANTS.len()],
            latency_histograms: vec![None; MeasuredLatency::VARIANTS.len()],
        }
    }
}

impl MeasurementBucket {
    fn count_event(&mut self, event: CountedEvent) {
        self.event_counts[event as usize] += 1;
    }

    fn record_latency(&mut self, latency: MeasuredLatency, duration: Duration) {
        let micros = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX).max(1);
        let histogram = self.latency_histograms[latency as usize]
            .get_or_insert_with(|| SerializableHistogram(LatencyDistribution::new_histogram()));
        histogram.0.record(micros).expect("a growing histogram accepts any value");
    }

    pub fn event_count(&self, event: CountedEvent) -> u64 {
        self.event_counts[event as usize]
    }

    /// In microseconds; `None` when there are no values.
    pub fn latency_histogram(&self, latency: MeasuredLatency) -> Option<&Histogram<u64>> {
        self.latency_histograms[latency as usize].as_ref().map(|histogram| &histogram.0)
    }

    pub fn add_measurements(&mut self, other: &Self) {
        for (own, added) in self.event_counts.iter_mut().zip(&other.event_counts) {
            *own += added;
        }
        for (own, added) in self.latency_histograms.iter_mut().zip(&other.latency_histograms) {
            match (own, added) {
                (Some(into), Some(from)) => {
                    into.0.add(&from.0).expect("a growing histogram accepts any value");
                }
                (into @ None, Some(from)) => *into = Some(from.clone()),
                (_, None) => {}
            }
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct MeasurementRecorder {
    shards: [Mutex<BTreeMap<u32, MeasurementBucket>>; RECORDER_SHARDS],
}

impl MeasurementRecorder {
    /// Counts an event at `now`, the time since the start of the run.
    pub(crate) fn count_event(&self, shard: u32, event: CountedEvent, now: Duration) {
        self.update_bucket(shard, now, |bucket| bucket.count_event(event));
    }

    /// Records the duration of an action that was planned for `planned_at`.
    pub(crate) fn record_latency(
        &self,
        shard: u32,
        latency: MeasuredLatency,
        planned_at: Duration,
        duration: Duration,
    ) {
        self.update_bucket(shard, planned_at, |bucket| bucket.record_latency(latency, duration));
    }

    fn update_bucket(
        &self,
        shard: u32,
        time: Duration,
        update: impl FnOnce(&mut MeasurementBucket),
    ) {
        let shard = &self.shards[shard as usize % RECORDER_SHARDS];
        let second = u32::try_from(time.as_secs()).unwrap_or(u32::MAX);
        update(shard.lock().entry(second).or_default());
    }

    pub(crate) fn take_all_buckets(&self) -> BTreeMap<u32, MeasurementBucket> {
        let mut buckets: BTreeMap<u32, MeasurementBucket> = BTreeMap::new();
        for shard in &self.shards {
            let taken = std::mem::take(&mut *shard.lock());
            for (second, bucket) in taken {
                buckets.entry(second).or_default().add_measurements(&bucket);
            }
        }
        buckets
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_are_merged_over_shards_and_survive_encoding() {
        let recorder = MeasurementRecorder::default();
        for user_number in 0..8 {
            let at = Duration::from_millis(1_500);
            recorder.count_event(user_number, CountedEvent::MessageSent, at);
            recorder.record_latency(
                user_number,
                MeasuredLatency::PlannedToAcknowledged,
                at,
                Duration::from_micros(100 + u64::from(user_number)),
            );
        }

        recorder.count_event(0, CountedEvent::ConversationResolved, Duration::from_secs(3));
        let buckets = recorder.take_all_buckets();
        assert_eq!(buckets.keys().copied().collect::<Vec<_>>(), [1, 3]);

        let json = serde_json::to_string(&buckets[&1]).unwrap();
        let decoded: MeasurementBucket = serde_json::from_str(&json).unwrap();
        assert_eq!(
            (
                decoded.event_count(CountedEvent::MessageSent),
                decoded.event_count(CountedEvent::ConversationResolved)
            ),
            (8, 0)
        );
        assert_eq!(
            decoded.latency_histogram(MeasuredLatency::PlannedToAcknowledged).unwrap().len(),
            8
        );
        assert!(decoded.latency_histogram(MeasuredLatency::PlannedToSent).is_none());
        assert!(recorder.take_all_buckets().is_empty());
    }
}
