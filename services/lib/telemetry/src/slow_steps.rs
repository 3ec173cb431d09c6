//! Logs the steps of a message that take over a second, so that a pause in a chat explains itself.
//! A step that is fast costs one comparison.

use crate::LogLimit;
use crate::metric_catalog;
use std::fmt::Display;
use std::time::Duration;
use strum::VariantNames as _;

pub use crate::message_step::MessageStep;

const SLOW_STEP: Duration = Duration::from_secs(1);

static LOG_LIMITS: [LogLimit; MessageStep::VARIANTS.len()] =
    [const { LogLimit::new() }; MessageStep::VARIANTS.len()];

impl MessageStep {
    /// `subject` is the kind and the id of what has waited, such as `("shard", 7)`.
    #[inline]
    pub fn report_if_slow(self, duration: Duration, subject: (&str, impl Display)) {
        if duration > SLOW_STEP {
            self.report_slow_step(duration, subject.0, &subject.1);
        }
    }

    #[cold]
    fn report_slow_step(self, duration: Duration, kind: &str, id: &dyn Display) {
        let step = Self::VARIANTS[self as usize];
        metric_catalog::SLOW_STEPS.with_labels([step]).increment(1);
        if let Some(skipped_lines) = LOG_LIMITS[self as usize].admit_line() {
            tracing::warn!(
                event = "message.slow_step",
                step,
                millis = u64::try_from(duration.as_millis()).unwrap_or(u64::MAX),
                subject = %format_args!("{kind} {id}"),
                skipped_lines,
                "a step took over a second, people have waited for messages"
            );
        }
    }
}
