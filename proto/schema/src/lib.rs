//! The generated types of the public protocol of Frontdesk. They encode as Protobuf (`prost`) and
//! as canonical JSON (`serde`). This crate must not depend on any part of the server.

#![warn(missing_docs)]

pub mod grpc_error;
pub mod grpc_retry;
pub mod method;
pub mod protobuf_time;
pub mod raw_codec;

/// The client protocol, version 1.
#[allow(missing_docs, reason = "generated; the documentation is in the .proto files")]
#[allow(clippy::all, clippy::allow_attributes_without_reason, reason = "generated")]
pub mod v1 {
    tonic::include_proto!("frontdesk.v1");
    include!(concat!(env!("OUT_DIR"), "/frontdesk.v1.serde.rs"));
    include!(concat!(env!("OUT_DIR"), "/event_types.rs"));
    include!(concat!(env!("OUT_DIR"), "/requests.rs"));
    #[cfg(feature = "schemars")]
    include!(concat!(env!("OUT_DIR"), "/json_schemas.rs"));
}

/// The header in which each request of a load test shows its pass.
pub const LOAD_TEST_PASS_HEADER: &str = "frontdesk-load-test-pass";

/// The schema as an encoded `FileDescriptorSet`, with its comments and options.
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/frontdesk.bin"));
