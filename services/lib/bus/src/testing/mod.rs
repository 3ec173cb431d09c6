//! Real Redis servers for tests. Each has its own loopback port and folder, and stops when dropped.
//! These helpers panic on errors and block, so no running role may use them.

mod cluster;
mod sentinel;
mod server;

pub(crate) use cluster::RedisCluster;
pub(crate) use sentinel::RedisSentinels;
pub(crate) use server::RedisServer;

use crate::RedisSettings;
use std::time::{Duration, Instant};

/// The time limit for servers to become ready.
const READY_DEADLINE: Duration = Duration::from_secs(30);

/// Settings with short times, which keep tests of failures short.
fn settings_with_short_timeouts() -> RedisSettings {
    RedisSettings {
        probe_interval_ms: 100,
        probe_deadline_ms: 1_000,
        connect_timeout_ms: 1_000,
        publish_timeout_ms: 500,
        reconnect_pause_ms: 200,
        ..RedisSettings::default()
    }
}

/// Waits until the condition is true. Panics with `description` at the time limit.
fn wait_until(description: &str, mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(
            start.elapsed() < READY_DEADLINE,
            "timed out after {READY_DEADLINE:?}: {description}"
        );
        std::thread::sleep(Duration::from_millis(10));
    }
}
