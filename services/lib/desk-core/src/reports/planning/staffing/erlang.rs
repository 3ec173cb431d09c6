//! Predicts waits, abandoned chats and occupancy for a load and a number of slots.

/// Terms of a distribution are left out if the logarithm of their share of the largest one is
/// lower.
const MIN_LOG_WEIGHT: f64 = -60.0;
/// Steps of a numerical integration. Must be even.
const INTEGRATION_STEPS: u32 = 2_000;

/// The arrivals, and how long each takes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ChatLoad {
    /// Arrivals per second.
    pub arrivals_per_second: f64,
    /// Mean time for which one arrival takes a slot, in seconds.
    pub handling_seconds: f64,
    /// Mean time after which a waiting visitor gives up, in seconds; `None`: never.
    pub patience_seconds: Option<f64>,
}

/// The expected result for a load.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct StaffingOutcome {
    /// Share of the arrivals that have to wait.
    pub waiting_share: f64,
    /// Share that is served within the given time.
    pub in_time_share: f64,
    /// Share that gives up.
    pub abandoned_share: f64,
    /// Mean wait in seconds, including visitors who give up. Infinite if the queue grows without
    /// end.
    pub mean_wait_seconds: f64,
    /// Share of the slots that is taken.
    pub occupancy: f64,
}

impl ChatLoad {
    /// Mean number of taken slots if everyone is served, in erlangs.
    pub fn offered_erlangs(&self) -> f64 {
        self.arrivals_per_second * self.handling_seconds
    }

    /// The result with this number of slots. `target_seconds` is the target for the waiting time.
    pub fn predict_outcome(&self, slots: u32, target_seconds: f64) -> StaffingOutcome {
        match self.patience_seconds {
            Some(patience) => self.erlang_a_outcome(slots, target_seconds, patience),
            None => self.erlang_c_outcome(slots, target_seconds),
        }
    }

    /// Erlang C, computed with the stable recursion for Erlang B.
    fn erlang_c_outcome(&self, slots: u32, target_seconds: f64) -> StaffingOutcome {
        let erlangs = self.offered_erlangs();
        let slots_f = f64::from(slots);
        if erlangs >= slots_f {
            let waiting_share = 1.0;
            let abandoned_share = 0.0;
            let mean_wait_seconds = f64::INFINITY;
            return StaffingOutcome {
                waiting_share,
                in_time_share: 0.0,
                abandoned_share,
                mean_wait_seconds,
                occupancy: 1.0,
            };
        }

        let blocked = (1..=slots).fold(1.0, |blocked, n| {
            let offered = erlangs * blocked;
            offered / (f64::from(n) + offered)
        });
        let occupancy = erlangs / slots_f;
        let waiting_share = blocked / (1.0 - occupancy * (1.0 - blocked));
        let spare = slots_f - erlangs;
        StaffingOutcome {
            waiting_share,
            in_time_share: 1.0
                - waiting_share * (-spare * target_seconds / self.handling_seconds).exp(),
            abandoned_share: 0.0,
            mean_wait_seconds: waiting_share * self.handling_seconds / spare,
            occupancy,
        }
    }

    /// Erlang A. Computes the stationary distribution of the number of conversations, relative to
    /// the state in which all slots are taken and nobody waits. It uses logarithms, because the
    /// values span hundreds of orders of magnitude.
    fn erlang_a_outcome(
        &self,
        slots: u32,
        target_seconds: f64,
        patience_seconds: f64,
    ) -> StaffingOutcome {
        let service_rate = 1.0 / self.handling_seconds;
        let abandon_rate = 1.0 / patience_seconds;
        let total_service_rate = f64::from(slots) * service_rate;
        // With k conversations, fewer than slots: p(k-1) = p(k) · k·service_rate / arrivals.
        let mut below = Vec::new();
        let mut log = 0.0;
        for k in (1..=slots).rev() {
            log += (f64::from(k) * service_rate / self.arrivals_per_second).ln();
            below.push(log);
            if log < MIN_LOG_WEIGHT && f64::from(k) < self.offered_erlangs() {
                break;
            }
        }

        // With j waiting conversations: p(j) = p(j-1) · arrivals / (total_service_rate +
        // j·abandon_rate).
        let mut waiting = vec![0.0];
        let mut log = 0.0_f64;
        let mut max_log = 0.0_f64;
        let mut j = 0.0;
        loop {
            j += 1.0;
            log += (self.arrivals_per_second / (total_service_rate + j * abandon_rate)).ln();
            max_log = max_log.max(log);
            waiting.push(log);
            if log < max_log + MIN_LOG_WEIGHT {
                break;
            }
        }

        let max_log = below.iter().copied().fold(max_log, f64::max);
        let share = |logs: &[f64]| logs.iter().map(|log| (log - max_log).exp()).sum::<f64>();
        let sum = share(&below) + share(&waiting);
        let lengths = waiting.iter().zip(0_u32..);
        let queue_length: f64 = lengths.map(|(log, j)| f64::from(j) * (log - max_log).exp()).sum();
        let queue_length = queue_length / sum;
        let waiting_share = share(&waiting) / sum;
        let abandoned_share = abandon_rate * queue_length / self.arrivals_per_second;

        // A visitor who arrives behind j others would be served after a time t. Its density over
        // all j is p(0)·S·exp(-S·t + arrivals/A·x), with S = total_service_rate, A = abandon_rate
        // and x = 1 - exp(-A·t). The visitor gives up before t with probability x.
        let log_first = (total_service_rate / abandon_rate).ln() - max_log - sum.ln();
        let service_density = |x: f64| {
            (log_first
                + total_service_rate / abandon_rate * (-x).ln_1p()
                + self.arrivals_per_second / abandon_rate * x)
                .exp()
        };
        let used_up = -(-abandon_rate * target_seconds).exp_m1();
        StaffingOutcome {
            waiting_share,
            in_time_share: (1.0 - waiting_share + integrate(service_density, used_up)).min(1.0),
            abandoned_share,
            mean_wait_seconds: queue_length / self.arrivals_per_second,
            occupancy: (self.arrivals_per_second * (1.0 - abandoned_share) / total_service_rate)
                .min(1.0),
        }
    }
}

/// From 0 to `end`, by Simpson's rule.
fn integrate(function: impl Fn(f64) -> f64, end: f64) -> f64 {
    let step = end / f64::from(INTEGRATION_STEPS);
    let inner: f64 = (1..INTEGRATION_STEPS)
        .map(|i| function(f64::from(i) * step) * if i % 2 == 1 { 4.0 } else { 2.0 })
        .sum();
    (function(0.0) + inner + function(end)) * step / 3.0
}
