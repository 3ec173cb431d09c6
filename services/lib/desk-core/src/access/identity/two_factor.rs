//! Decides whether a code of two-factor authentication counts: each works once, and wrong ones
//! cause delays.

use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

const FAILURES_UNTIL_DELAY: u32 = 5;
const FIRST_DELAY_SECONDS: u64 = 30;
/// Allows 24 guesses a day, and 3 of a million codes are valid. Only somebody who has the password
/// or a password link can cause the delay.
const MAX_DELAY_SECONDS: u64 = 3_600;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TwoFactorState {
    /// SHA-256 of the unused recovery codes.
    pub recovery_hashes: Vec<String>,
    /// The time step of the newest accepted code.
    last_step: u64,
    failures: u32,
    delayed_until: Option<Timestamp>,
    /// The call that has passed last. A gateway may repeat it.
    last_call: Option<String>,
}

/// A code that a person has typed.
pub struct CodeAttempt {
    /// The same in each repetition of a call. No client can choose it.
    pub call: String,
    pub code_hash: String,
    /// The time step in which the authenticator app shows this code, if that is about now.
    pub step: Option<u64>,
    pub at: Timestamp,
}

impl TwoFactorState {
    /// Returns whether the code is accepted, or the remaining delay. Nobody can guess a recovery
    /// code, so it also works during a delay.
    pub fn try_code(&mut self, attempt: CodeAttempt) -> Result<bool, Millis> {
        if self.last_call.as_ref() == Some(&attempt.call) {
            return Ok(true);
        }

        if self.recovery_hashes.contains(&attempt.code_hash) {
            self.recovery_hashes.retain(|hash| *hash != attempt.code_hash);
        } else if let Some(end) = self.delayed_until.filter(|end| attempt.at < *end) {
            return Err(end.since(attempt.at));
        } else if let Some(step) = attempt.step.filter(|step| *step > self.last_step) {
            self.last_step = step;
        } else {
            self.failures += 1;
            self.delayed_until = self.failures.checked_sub(FAILURES_UNTIL_DELAY).map(|doublings| {
                let seconds = FIRST_DELAY_SECONDS.saturating_mul(2_u64.saturating_pow(doublings));
                attempt.at + Millis::from_secs(seconds.min(MAX_DELAY_SECONDS))
            });
            return Ok(false);
        }
        (self.failures, self.delayed_until, self.last_call) = (0, None, Some(attempt.call));
        Ok(true)
    }
}
