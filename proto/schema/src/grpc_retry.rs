//! How a gRPC status names the time to wait before the call is repeated.

use std::time::Duration;
use tonic::Status;

/// `Error.reason` when a new visitor must wait, because the server is overloaded.
pub const OVERLOADED_REASON: &str = "overloaded";
/// The standard name (gRFC A6), which gRPC libraries with a retry policy follow by themselves. The
/// value is a number of milliseconds.
pub const RETRY_DELAY_METADATA: &str = "grpc-retry-pushback-ms";

/// The time to wait before a failed gRPC call is repeated, if the server has named one.
pub fn grpc_retry_delay(status: &Status) -> Option<Duration> {
    let millis = status.metadata().get(RETRY_DELAY_METADATA)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_millis(millis))
}
