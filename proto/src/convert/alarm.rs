//! Alarms, in both directions.

use super::enums::{WireEnum as _, required_enum};
use super::event::{parse_field, required_timestamp};
use super::{ConvertError, millis_to_proto, timestamp_to_proto};
use crate::{protobuf_time, v1};
use frontdesk_core::conversation::RaisedAlarm;
use frontdesk_core::time::Millis;

/// To the wire.
pub fn raised_alarm_to_proto(raised: &RaisedAlarm) -> v1::AlarmRaised {
    v1::AlarmRaised {
        kind: raised.kind.to_proto().into(),
        queue: raised.queue.to_string(),
        after: Some(millis_to_proto(raised.after)),
        since: Some(timestamp_to_proto(raised.since)),
    }
}

/// From the wire.
pub fn raised_alarm_from_proto(raised: v1::AlarmRaised) -> Result<RaisedAlarm, ConvertError> {
    Ok(RaisedAlarm {
        kind: required_enum(raised.kind(), "alarm_raised.kind")?,
        queue: parse_field(&raised.queue, "alarm_raised.queue")?,
        after: raised
            .after
            .as_ref()
            .and_then(millis_from_proto)
            .ok_or(ConvertError::InvalidField("alarm_raised.after"))?,
        since: required_timestamp(raised.since.as_ref(), "alarm_raised.since")?,
    })
}

/// From the wire; `None` if it is negative.
pub fn millis_from_proto(duration: &protobuf_time::ProtoDuration) -> Option<Millis> {
    let seconds = u64::try_from(duration.seconds).ok()?;
    let nanos = u64::try_from(duration.nanos).ok()?;
    Some(Millis::new(seconds.checked_mul(1_000)?.checked_add(nanos / 1_000_000)?))
}
