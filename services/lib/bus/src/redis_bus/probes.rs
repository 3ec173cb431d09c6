//! Checks whether a subscription works, by probes that it sends to itself.

use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// The number of unanswered probes that are remembered. Older ones are too late in any case.
const MAX_UNANSWERED_PROBES: usize = 64;

/// The probes of one subscription. This is pure logic: callers pass the time in.
#[derive(Debug)]
pub(super) struct ProbeTracker {
    deadline: Duration,
    next_number: u64,
    unanswered: VecDeque<(u64, Instant)>,
    /// When the latest probe that came back in time was sent.
    last_returned_sent_at: Option<Instant>,
}

impl ProbeTracker {
    /// Starts without probes. The numbers begin at a random value, so that probes of another
    /// process are not mistaken for these.
    pub(super) fn new(deadline: Duration) -> Self {
        Self {
            deadline,
            next_number: rand::random(),
            unanswered: VecDeque::new(),
            last_returned_sent_at: None,
        }
    }

    /// Registers a probe that is sent now, and returns its number.
    pub(super) fn register_probe(&mut self, now: Instant) -> u64 {
        let number = self.next_number;
        self.next_number = self.next_number.wrapping_add(1);
        if self.unanswered.len() == MAX_UNANSWERED_PROBES {
            self.unanswered.pop_front();
        }
        self.unanswered.push_back((number, now));
        number
    }

    /// Records a returned probe. Returns its round-trip time, or `None` when the probe is unknown
    /// or too late.
    pub(super) fn record_returned_probe(&mut self, number: u64, now: Instant) -> Option<Duration> {
        let index = self.unanswered.iter().position(|(sent, _)| *sent == number)?;
        let (_, sent_at) = self.unanswered.remove(index)?;
        let round_trip_time = now.saturating_duration_since(sent_at);
        if round_trip_time >= self.deadline {
            return None;
        }
        self.last_returned_sent_at = self.last_returned_sent_at.max(Some(sent_at));
        Some(round_trip_time)
    }

    /// Forgets all results, because their connection is gone.
    pub(super) fn forget_probes(&mut self) {
        self.unanswered.clear();
        self.last_returned_sent_at = None;
    }

    /// The age of the latest probe that came back.
    pub(super) fn last_returned_probe_age(&self, now: Instant) -> Option<Duration> {
        self.last_returned_sent_at.map(|sent| now.saturating_duration_since(sent))
    }

    /// The time until which the subscription counts as live; `None` when no probe has come back.
    pub(super) fn live_until(&self) -> Option<Instant> {
        self.last_returned_sent_at.map(|sent| sent + self.deadline)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DEADLINE: Duration = Duration::from_secs(3);

    #[test]
    fn subscription_is_live_while_probes_return() {
        let mut probes = ProbeTracker::new(DEADLINE);
        let start = Instant::now();
        assert_eq!((probes.live_until(), probes.last_returned_probe_age(start)), (None, None));
        let first = probes.register_probe(start);
        let second = probes.register_probe(start + Duration::from_secs(1));
        let returned_at = start + Duration::from_secs(2);
        assert_eq!(probes.record_returned_probe(second, returned_at), Some(Duration::from_secs(1)));
        assert_eq!(probes.live_until(), Some(start + Duration::from_secs(4)));
        assert_eq!(probes.last_returned_probe_age(returned_at), Some(Duration::from_secs(1)));
        // An older probe that returns later changes nothing.
        assert_eq!(probes.record_returned_probe(first, returned_at), Some(Duration::from_secs(2)));
        assert_eq!(probes.live_until(), Some(start + Duration::from_secs(4)));
        probes.forget_probes();
        assert_eq!(probes.live_until(), None);
    }

    #[test]
    fn unknown_repeated_and_late_probes_are_ignored() {
        let mut probes = ProbeTracker::new(DEADLINE);
        let start = Instant::now();
        let number = probes.register_probe(start);
        assert_eq!(probes.record_returned_probe(number.wrapping_add(1), start), None);
        assert_eq!(probes.record_returned_probe(number, start + DEADLINE), None);
        assert_eq!(probes.record_returned_probe(number, start), None);
        assert_eq!(probes.live_until(), None);
    }

    #[test]
    fn unanswered_probes_are_bounded() {
        let mut probes = ProbeTracker::new(DEADLINE);
        let now = Instant::now();
        let first = probes.register_probe(now);
        for _ in 0..MAX_UNANSWERED_PROBES {
            probes.register_probe(now);
        }
        assert_eq!(probes.unanswered.len(), MAX_UNANSWERED_PROBES);
        assert_eq!(probes.record_returned_probe(first, now), None);
    }
}
