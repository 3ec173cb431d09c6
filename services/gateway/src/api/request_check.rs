//! Refuses requests that Protobuf would read in silence: with unknown fields or enum values, or
//! with impossible times. A misspelt `dry_run` must never erase anything.

use frontdesk_proto::api_methods::ApiMethod;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_rpc::ApiError;
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, ReflectMessage as _, Value};

/// The end of the year 9999.
const MAX_TIMESTAMP_SECONDS: i64 = 253_402_300_799;
const NANOS_PER_SECOND: i32 = 1_000_000_000;

pub(crate) fn check_request(
    method: &ApiMethod,
    request: &[u8],
) -> Result<DynamicMessage, ApiError> {
    let request = DynamicMessage::decode(method.descriptor.input(), request);
    let request = request.map_err(|error| ApiError::InvalidArgument(error.to_string()))?;
    check_fields(&request)?;
    Ok(request)
}

fn check_fields(message: &DynamicMessage) -> Result<(), ApiError> {
    if let Some(unknown) = message.unknown_fields().next() {
        let reason = format!("is not the number of a field of {}", message.descriptor().name());
        return Err(ApiError::invalid_field(&unknown.number().to_string(), reason));
    }
    message.fields().try_for_each(|(field, value)| check_value(&field, &field.kind(), value))
}

fn check_value(field: &FieldDescriptor, kind: &Kind, value: &Value) -> Result<(), ApiError> {
    let refuse = |reason: &str| Err(ApiError::invalid_field(field.name(), reason));
    match (value, kind) {
        (Value::List(items), _) => items.iter().try_for_each(|item| check_value(field, kind, item)),
        (Value::Map(entries), Kind::Message(entry)) => {
            let kind = entry.map_entry_value_field().kind();
            entries.values().try_for_each(|value| check_value(field, &kind, value))
        }
        (Value::EnumNumber(number), Kind::Enum(values)) if values.get_value(*number).is_none() => {
            refuse(&format!("{number} is not a value of {}", values.name()))
        }
        (Value::Message(time), _) if is_impossible_time(time) => {
            refuse("is not a time in the years 1970 to 9999")
        }
        (Value::Message(message), _) => check_fields(message),
        _ => Ok(()),
    }
}

fn is_impossible_time(message: &DynamicMessage) -> bool {
    let is_possible = |ProtoTimestamp { seconds, nanos }| {
        (0..=MAX_TIMESTAMP_SECONDS).contains(&seconds) && (0..NANOS_PER_SECOND).contains(&nanos)
    };
    message.descriptor().full_name() == "google.protobuf.Timestamp"
        && !message.transcode_to().is_ok_and(is_possible)
}
