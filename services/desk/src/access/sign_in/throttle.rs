//! Delays sign-ins to an account after wrong passwords, whichever gateway they come through.
//! Email addresses without an account are treated in the same way, so the delay does not reveal
//! which accounts exist.
//!
//! Browsers and networks that have signed in to the account before have their own allowance of
//! failures, so a stranger cannot lock the owner out.
//!
//! The counts are in memory: a restart clears them, and each desk process has its own.

use frontdesk_core::limits::Network;
use frontdesk_core::limits::failure_throttle::{FailureThrottle, FailureThrottleLimits};
use frontdesk_core::shortened::Shortened;
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// After 5 failures, the next attempts are delayed by 1, 2, 4 … 60 s. This allows about 1,500
/// attempts a day. The delays are not longer, because anybody can cause them for another person's
/// account. 10,000 keys of about 100 bytes take 1 MB.
const ACCOUNT_THROTTLE_LIMITS: FailureThrottleLimits = FailureThrottleLimits {
    free_failures: 5,
    first_delay: Duration::from_secs(1),
    max_delay: Duration::from_secs(60),
    forget_after: FORGET_FAILURES_AFTER,
    max_keys: 10_000,
};
/// After this time without a failure, counting starts again.
pub(crate) const FORGET_FAILURES_AFTER: Duration = Duration::from_secs(15 * 60);
/// Limit for the typed site and address together.
const MAX_THROTTLE_KEY_BYTES: usize = 320;

/// Time after which clients may retry if there were too many concurrent sign-ins.
pub(crate) const RETRY_AFTER_OVERLOAD: Duration = Duration::from_secs(1);

/// The clients who share one count of failures for an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum SignInAllowance {
    /// One count for all of them. Otherwise somebody who once knew the password could collect
    /// browser tokens, and guess with each.
    KnownBrowsers,
    KnownNetwork(Network),
    Strangers,
}

/// The key by which failures are counted.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct SignInThrottleKey {
    /// From `typed_account_name`.
    pub(crate) account: String,
    pub(crate) allowance: SignInAllowance,
}

/// Failed sign-ins by account.
#[derive(Debug)]
pub(crate) struct AccountLoginThrottle {
    started_at: Instant,
    failures: Mutex<FailureThrottle<SignInThrottleKey>>,
}

impl Default for AccountLoginThrottle {
    fn default() -> Self {
        Self {
            started_at: Instant::now(),
            failures: Mutex::new(FailureThrottle::new(ACCOUNT_THROTTLE_LIMITS)),
        }
    }
}

impl AccountLoginThrottle {
    /// Starts an attempt. If it is too early, returns the remaining delay.
    pub(crate) fn begin_attempt(&self, key: &SignInThrottleKey) -> Result<(), Duration> {
        self.failures.lock().begin_attempt(key.clone(), self.started_at.elapsed())
    }

    /// Returns whether this rejection is the first of its series.
    pub(crate) fn mark_rejection_reported(&self, key: &SignInThrottleKey) -> bool {
        self.failures.lock().mark_rejection_reported(key)
    }

    /// Clears the failures after a correct password.
    pub(crate) fn clear_failures(&self, key: &SignInThrottleKey) {
        self.failures.lock().clear_failures(key);
    }

    /// The attempt does not count as failed, for example because the password was not checked.
    pub(crate) fn take_back_attempt(&self, key: &SignInThrottleKey) {
        self.failures.lock().take_back_attempt(key);
    }

    pub(crate) fn take_back_when_dropped<'a>(
        &'a self,
        key: &'a SignInThrottleKey,
    ) -> UncheckedAttempt<'a> {
        UncheckedAttempt { throttle: self, key: Some(key) }
    }
}

/// An attempt whose password has not been looked at yet.
pub(crate) struct UncheckedAttempt<'a> {
    throttle: &'a AccountLoginThrottle,
    key: Option<&'a SignInThrottleKey>,
}

impl UncheckedAttempt<'_> {
    pub(crate) fn keep_attempt(mut self) {
        self.key = None;
    }
}

impl Drop for UncheckedAttempt<'_> {
    fn drop(&mut self) {
        if let Some(key) = self.key {
            self.throttle.take_back_attempt(key);
        }
    }
}

/// The site and the address as one text, whether or not such an account exists.
pub(crate) fn typed_account_name(site: &str, email: &str) -> String {
    let key = format!("{site}/{}", email.trim().to_lowercase());
    Shortened::to_bytes(&key, MAX_THROTTLE_KEY_BYTES).sample().to_owned()
}
