//! Rejects requests that Protobuf would read in silence: with unknown fields or enum values, or
//! with impossible times. A misspelt `dry_run` must never erase anything.

use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_rpc::ApiError;
use prost::DecodeError;
use prost::encoding::{DecodeContext, decode_key, decode_varint, skip_field};
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, ReflectMessage as _, Value};

/// The end of the year 9999.
const MAX_TIMESTAMP_SECONDS: i64 = 253_402_300_799;
const NANOS_PER_SECOND: i32 = 1_000_000_000;
/// Enough for two tokens.
const MAX_REQUEST_BYTES: usize = 32 * 1024;
/// Enough for a site's document.
const MAX_LARGE_REQUEST_BYTES: usize = 4 * 1024 * 1024;
/// Enough for an import of 5,000 messages, with 26 bytes for each.
const MAX_BYTES_OUTSIDE_TEXTS: usize = 128 * 1024;

pub(super) fn max_request_bytes(method: &ApiMethod) -> usize {
    if method.rules.large_request { MAX_LARGE_REQUEST_BYTES } else { MAX_REQUEST_BYTES }
}

/// Only texts may make a request large, because parsing multiplies the size of everything else.
pub(super) fn check_bytes_outside_texts(bytes: usize) -> Result<(), ApiError> {
    if bytes > MAX_BYTES_OUTSIDE_TEXTS {
        return Err(ApiError::InvalidArgument("the request has too many values".into()));
    }
    Ok(())
}

fn count_bytes_outside_texts(method: &ApiMethod, request: &[u8]) -> Result<usize, DecodeError> {
    let mut messages = vec![(method.descriptor.input(), request)];
    let mut count = 0;
    while let Some((message, mut rest)) = messages.pop() {
        while !rest.is_empty() && count <= MAX_BYTES_OUTSIDE_TEXTS {
            let (number, wire_type) = decode_key(&mut rest)?;
            let start = rest;
            skip_field(wire_type, number, &mut rest, DecodeContext::default())?;
            let mut value = &start[..start.len() - rest.len()];
            count += match message.get_field(number).map(|field| field.kind()) {
                Some(Kind::String | Kind::Bytes) => 1,
                Some(Kind::Message(nested)) => {
                    decode_varint(&mut value)?;
                    messages.push((nested, value));
                    2
                }
                _ => 1 + value.len(),
            };
        }
    }
    Ok(count)
}

pub(crate) fn check_request(
    method: &ApiMethod,
    request: &[u8],
) -> Result<DynamicMessage, ApiError> {
    let malformed = |error: DecodeError| ApiError::InvalidArgument(error.to_string());
    check_bytes_outside_texts(count_bytes_outside_texts(method, request).map_err(malformed)?)?;
    let request = DynamicMessage::decode(method.descriptor.input(), request).map_err(malformed)?;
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
    let reject = |reason: &str| Err(ApiError::invalid_field(field.name(), reason));
    match (value, kind) {
        (Value::List(items), _) => items.iter().try_for_each(|item| check_value(field, kind, item)),
        (Value::Map(entries), Kind::Message(entry)) => {
            let kind = entry.map_entry_value_field().kind();
            entries.values().try_for_each(|value| check_value(field, &kind, value))
        }
        (Value::EnumNumber(number), Kind::Enum(values)) if values.get_value(*number).is_none() => {
            reject(&format!("{number} is not a value of {}", values.name()))
        }
        (Value::Message(time), _) if is_impossible_time(time) => {
            reject("is not a time in the years 1970 to 9999")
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
