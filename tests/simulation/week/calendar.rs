//! The time of the week, which follows the runtime's paused clock. The shop's time zone is UTC.

use crate::simulated_time_and_randomness::{elapsed_ms, set_elapsed_ms, simulated_unix_ms};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use std::cell::Cell;
use tokio::time::Instant;

/// A duration, or a time since 1970.
pub(crate) type Seconds = u64;

pub(crate) const MINUTE: Seconds = 60;
pub(crate) const HOUR: Seconds = 60 * MINUTE;
pub(crate) const DAY: Seconds = 24 * HOUR;
/// The week begins on Thursday, 16 November 2023, so that the weekend lies in its middle.
pub(crate) const FIRST_DAY: Seconds = 1_700_092_800;

thread_local! {
    /// The start of the current runtime, and the milliseconds that had passed before.
    static RUNTIME_START: Cell<Option<(Instant, u64)>> = const { Cell::new(None) };
}

pub(crate) fn follow_this_runtime() {
    RUNTIME_START.set(Some((Instant::now(), elapsed_ms())));
}

pub(crate) fn stop_clock() {
    read_clock();
    RUNTIME_START.set(None);
}

/// Also sets the system's time for this thread.
pub(crate) fn read_clock() -> Timestamp {
    if let Some((start, earlier_ms)) = RUNTIME_START.get() {
        set_elapsed_ms(earlier_ms + start.elapsed().as_millis() as u64);
    }
    Timestamp::from_millis(simulated_unix_ms())
}

pub(crate) fn now() -> Seconds {
    read_clock().as_millis() / 1_000
}

fn weekday(at: Seconds) -> &'static str {
    ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"][(at / DAY % 7) as usize]
}

pub(crate) fn is_office_time(at: Seconds) -> bool {
    !matches!(weekday(at), "Sat" | "Sun") && (9 * HOUR..17 * HOUR).contains(&(at % DAY))
}

pub(crate) fn to_rfc3339(at: Seconds) -> String {
    let time = serde_json::json!(ProtoTimestamp { seconds: at as i64, nanos: 0 });
    time.as_str().expect("a time is a text").to_owned()
}

pub(crate) fn parse_time(time: &serde_json::Value) -> Seconds {
    let time: ProtoTimestamp = serde_json::from_value(time.clone()).expect("not a time");
    time.seconds as Seconds
}

/// Such as `Thu 16 09:30:00`.
pub(crate) fn describe_time(at: Seconds) -> String {
    format!("{} {}", weekday(at), to_rfc3339(at)[8..19].replace('T', " "))
}
