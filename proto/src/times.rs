//! Converts times and durations to and from Protobuf.

use crate::protobuf_time;
use frontdesk_core::time::{Millis, Timestamp};
use std::time::Duration;

/// To the wire.
pub fn timestamp_to_proto(t: Timestamp) -> protobuf_time::ProtoTimestamp {
    let millis = t.as_millis();
    protobuf_time::ProtoTimestamp {
        seconds: i64::try_from(millis / 1_000).unwrap_or(i64::MAX),
        nanos: (millis % 1_000) as i32 * 1_000_000,
    }
}

/// From the wire; `None` before 1970.
pub fn timestamp_from_proto(t: &protobuf_time::ProtoTimestamp) -> Option<Timestamp> {
    let seconds = u64::try_from(t.seconds).ok()?;
    let nanos = u64::try_from(t.nanos).ok()?;
    Some(Timestamp::from_millis(seconds.checked_mul(1_000)?.checked_add(nanos / 1_000_000)?))
}

/// To the wire.
pub fn duration_to_proto(d: Duration) -> protobuf_time::ProtoDuration {
    protobuf_time::ProtoDuration {
        seconds: i64::try_from(d.as_secs()).unwrap_or(i64::MAX),
        nanos: d.subsec_nanos() as i32,
    }
}

/// To the wire.
pub fn millis_to_proto(m: Millis) -> protobuf_time::ProtoDuration {
    duration_to_proto(m.to_duration())
}

/// From the wire; `None` if it is negative.
pub fn millis_from_proto(duration: &protobuf_time::ProtoDuration) -> Option<Millis> {
    let seconds = u64::try_from(duration.seconds).ok()?;
    let nanos = u64::try_from(duration.nanos).ok()?;
    Some(Millis::new(seconds.checked_mul(1_000)?.checked_add(nanos / 1_000_000)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_round_trip() {
        for millis in [0, 1, 999, 1_000, 1_763_877_600_123] {
            let t = Timestamp::from_millis(millis);
            assert_eq!(timestamp_from_proto(&timestamp_to_proto(t)), Some(t));
        }
        let before = protobuf_time::ProtoTimestamp { seconds: -1, nanos: 0 };
        assert_eq!(timestamp_from_proto(&before), None);
    }
}
