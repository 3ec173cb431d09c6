//! Message times of one side of a conversation that sends at a rate.

use crate::random::ReproducibleRandom;
use crate::scenario::ArrivalPattern;
use std::time::Duration;

/// Endless message times since the side started to send. The same random seed gives the same times.
#[derive(Debug)]
pub struct MessageSchedule {
    random: ReproducibleRandom,
    arrivals: ArrivalPattern,
    mean_interval: Duration,
    next_message_at: Duration,
}

impl MessageSchedule {
    /// One message every `mean_interval` on average. With even intervals, the first message comes
    /// after a random part of `mean_interval`, and `offset` delays it by a further part.
    pub(super) fn new(
        arrivals: ArrivalPattern,
        mean_interval: Duration,
        offset: f64,
        mut random: ReproducibleRandom,
    ) -> Self {
        let next_message_at = match arrivals {
            ArrivalPattern::Even => {
                mean_interval.mul_f64((random.draw_uniform() / 2.0 + offset).fract())
            }
            ArrivalPattern::Poisson => mean_interval.mul_f64(random.draw_exponential()),
        };
        Self { random, arrivals, mean_interval, next_message_at }
    }
}

impl Iterator for MessageSchedule {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        let message_at = self.next_message_at;
        self.next_message_at += match self.arrivals {
            ArrivalPattern::Even => self.mean_interval,
            ArrivalPattern::Poisson => self.mean_interval.mul_f64(self.random.draw_exponential()),
        };
        Some(message_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn schedule_with_seed(arrivals: ArrivalPattern, seed: u64, n: u32) -> MessageSchedule {
        MessageSchedule::new(
            arrivals,
            Duration::from_millis(200),
            0.0,
            ReproducibleRandom::for_purpose(seed, "visitor", n),
        )
    }

    #[test]
    fn schedule_keeps_the_mean_rate() {
        for arrivals in [ArrivalPattern::Poisson, ArrivalPattern::Even] {
            let count_messages = |n| {
                schedule_with_seed(arrivals, 7, n)
                    .take_while(|t| *t < Duration::from_secs(100))
                    .count()
            };
            let count = (0..40).map(count_messages).sum::<usize>() as f64;
            // 20,000 messages are expected; five standard deviations are about 700.
            assert!((count - 20_000.0).abs() < 700.0, "{arrivals:?}: {count}");
        }
    }

    proptest! {
        #[test]
        fn times_are_sorted_and_depend_only_on_the_seed(seed: u64, n in 0u32..100) {
            let first_times = |n| schedule_with_seed(ArrivalPattern::Poisson, seed, n).take(200).collect::<Vec<_>>();
            prop_assert!(first_times(n).is_sorted());
            prop_assert_eq!(first_times(n), first_times(n));
            prop_assert_ne!(first_times(n), first_times(n + 1));
        }
    }
}
