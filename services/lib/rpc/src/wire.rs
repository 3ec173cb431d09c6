//! The pieces of `frontdesk_proto::wire` that the calls between roles use.

use frontdesk_proto::ApiError;

pub use frontdesk_proto::wire::{Wire, read_field};
pub use frontdesk_proto::{wire_enum, wire_oneof, wire_struct, wire_tuple, wire_wrapper};

/// Marks the implementations of `Wire` in this crate.
pub struct WireOwner;

/// The sender is a process of this cluster, so a malformed message is a bug.
pub fn decoding_error(error: impl std::fmt::Display) -> ApiError {
    ApiError::Internal(format!("cannot decode a message from another process: {error}"))
}
