//! Typed calls between processes. `role_calls!` declares the calls of a role once and generates the
//! trait, its remote implementation and the gRPC service.
//!
//! A call is a gRPC method whose request and answer are JSON of plain Rust types, as in the journal
//! and the desk's storage. Frequent messages (commands, events, deliveries) have their own Protobuf
//! messages and streams.

mod answer_parts;
mod client;
mod codec;
mod declare;
mod route;
mod service;
mod shared_stream;
mod trace;

pub(crate) use client::{RpcMethod, call_once};
pub(crate) use codec::{decode_json, encode_json};
pub(crate) use declare::role_calls;
pub(crate) use route::{CallRoute, CallTarget};
pub(crate) use service::{RoleService, receive_updates};
pub(crate) use shared_stream::SharedStreams;
pub use trace::{CallTraceLabels, answer_traced_call, send_traced_call};

/// Limit for one message between processes. Answers to calls may be longer, see `answer_parts`.
pub const MAX_MESSAGE_BYTES: usize = 96 * 1024 * 1024;
