//! The generated types of the internal schema, the public ones of `frontdesk-schema`, the
//! conversions of ids, times and errors, and the mapping of errors to what clients see. The
//! conversions of the conversation are in `frontdesk-conversation-proto`.
//!
//! Nothing here decides anything.

#![warn(missing_docs)]

pub mod client_errors;
pub mod convert;
mod error;
mod role_request;
mod times;
pub mod wire;

pub use error::ApiError;
pub use frontdesk_schema::{
    FILE_DESCRIPTOR_SET, LOAD_TEST_PASS_HEADER, grpc_error, method, protobuf_time, raw_codec, v1,
};
pub use role_request::RoleRequest;

/// Marks the implementations of `Wire` in this crate.
pub struct WireOwner;

/// The messages that nodes exchange.
#[allow(missing_docs, reason = "generated; the documentation is in the .proto files")]
#[allow(clippy::all, clippy::allow_attributes_without_reason, reason = "generated")]
pub mod internal {
    tonic::include_proto!("frontdesk.internal.v1");
    include!(concat!(env!("OUT_DIR"), "/role_requests.rs"));

    /// The internal schema with its imports.
    pub const FILE_DESCRIPTOR_SET: &[u8] =
        include_bytes!(concat!(env!("OUT_DIR"), "/internal.bin"));
}
