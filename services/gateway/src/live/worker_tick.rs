//! Wakes the runtime's threads only once a tick while many clients are active. Each wake-up then
//! serves several clients, whose calls and writes are joined. A thread with work never waits here.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

const TICK_MICROS: u64 = 8_000;
/// One client that sends without a pause would gain nothing from ticks.
const MIN_CLIENT_SILENCE: Duration = Duration::from_millis(100);
/// Credit runs out as time passes, so it grows only above 200 inputs a second.
const CREDIT_PER_INPUT_MICROS: u64 = 5_000;
const BUSY_CREDIT_MICROS: u64 = 500_000;

static CREDIT_ENDS_AT_MICROS: AtomicU64 = AtomicU64::new(0);

pub(super) fn count_input_after(silence: Duration) {
    if silence >= MIN_CLIENT_SILENCE {
        let ends_at = add_credit(CREDIT_ENDS_AT_MICROS.load(Relaxed), now_micros());
        CREDIT_ENDS_AT_MICROS.store(ends_at, Relaxed);
    }
}

/// The runtime calls this when a thread has run out of work.
pub fn wait_for_tick_if_busy() {
    if let Some(pause) = time_to_tick(CREDIT_ENDS_AT_MICROS.load(Relaxed), now_micros()) {
        std::thread::sleep(pause);
    }
}

fn add_credit(ends_at: u64, now: u64) -> u64 {
    ends_at.clamp(now, now + 2 * BUSY_CREDIT_MICROS) + CREDIT_PER_INPUT_MICROS
}

fn time_to_tick(credit_ends_at: u64, now: u64) -> Option<Duration> {
    let is_busy = credit_ends_at > now + BUSY_CREDIT_MICROS;
    is_busy.then(|| Duration::from_micros(TICK_MICROS - now % TICK_MICROS))
}

fn now_micros() -> u64 {
    static FIRST_USE: LazyLock<Instant> = LazyLock::new(Instant::now);
    FIRST_USE.elapsed().as_micros() as u64
}

#[test]
fn threads_wait_only_while_inputs_are_frequent() {
    let credit_after = |gap_micros| (0..10_000_000).step_by(gap_micros).fold(0, add_credit);
    assert_eq!(time_to_tick(credit_after(6_000), 10_001_000), None);
    assert_eq!(time_to_tick(credit_after(4_000), 10_001_000), Some(Duration::from_millis(7)));
    assert_eq!(time_to_tick(credit_after(100), 10_600_000), None);
}
