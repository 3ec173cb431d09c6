//! Throttles failed sign-ins by network, for all accounts together: repeated failures
//! lengthen the wait. People in an office share an address, so successful sign-ins do not count.
//! Each gateway counts for itself. `desk` counts the failures per account for all gateways.

use frontdesk_core::limits::Network;
use frontdesk_core::limits::failure_throttle::{
    FailureThrottle as Failures, FailureThrottleLimits,
};
use parking_lot::Mutex;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::Instant;

/// The limits for one network. 100 attempts are free, because all running attempts of an office
/// count until they succeed. After that the waits are 1, 2, 4 … 900 s. 10,000 keys of about 60
/// bytes take 600 KB.
const NETWORK_THROTTLE: FailureThrottleLimits = FailureThrottleLimits {
    free_failures: 100,
    first_delay: Duration::from_secs(1),
    max_delay: Duration::from_secs(900),
    forget_after: Duration::from_secs(1_800),
    max_keys: 10_000,
};

#[derive(Debug)]
pub(crate) struct NetworkLoginThrottle {
    started_at: Instant,
    failures: Mutex<Failures<Network>>,
}

impl Default for NetworkLoginThrottle {
    fn default() -> Self {
        Self { started_at: Instant::now(), failures: Mutex::new(Failures::new(NETWORK_THROTTLE)) }
    }
}

impl NetworkLoginThrottle {
    /// Counts an attempt. Returns the time to wait when the address is throttled.
    pub(crate) fn begin_attempt(&self, address: IpAddr) -> Result<(), Duration> {
        self.failures.lock().begin_attempt(address.into(), self.started_at.elapsed())
    }

    /// Removes an attempt that succeeded or was never checked.
    pub(crate) fn forgive_attempt(&self, address: IpAddr) {
        self.failures.lock().take_back_attempt(&address.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn failed_sign_ins_throttle_the_whole_ipv6_network() {
        let throttle = NetworkLoginThrottle::default();
        let address: IpAddr = "2001:db8::1".parse().unwrap();
        let neighbour: IpAddr = "2001:db8::2:1".parse().unwrap();
        let other_network: IpAddr = "2001:db8:0:1::1".parse().unwrap();
        for _ in 0..=NETWORK_THROTTLE.free_failures {
            assert_eq!(throttle.begin_attempt(address), Ok(()));
        }
        assert_eq!(throttle.begin_attempt(neighbour), Err(NETWORK_THROTTLE.first_delay));
        assert_eq!(throttle.begin_attempt(other_network), Ok(()));
        tokio::time::advance(NETWORK_THROTTLE.first_delay).await;
        assert_eq!(throttle.begin_attempt(neighbour), Ok(()));
        assert_eq!(throttle.begin_attempt(address), Err(2 * NETWORK_THROTTLE.first_delay));
    }

    #[tokio::test(start_paused = true)]
    async fn successful_sign_ins_are_not_throttled() {
        let throttle = NetworkLoginThrottle::default();
        let office: IpAddr = "192.0.2.1".parse().unwrap();
        let mapped: IpAddr = "::ffff:192.0.2.1".parse().unwrap();
        for _ in 0..10 * NETWORK_THROTTLE.free_failures {
            assert_eq!(throttle.begin_attempt(office), Ok(()));
            throttle.forgive_attempt(mapped);
        }
    }
}
