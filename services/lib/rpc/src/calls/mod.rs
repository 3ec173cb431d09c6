//! Carries RPCs between processes, alone or in batches, with their deadlines, traces and metrics.
//!
//! The four roles of the engine have Protobuf messages, see `services`. For the other roles,
//! `role_calls!` declares gRPC methods whose requests and answers are JSON of plain Rust types.

mod answer_parts;
mod client;
mod codec;
mod declare;
mod metering;
mod method;
mod process_channel;
mod route;
mod senders;
mod service;
mod shared_stream;
mod trace;

pub(crate) use client::{call_once, receive_updates};
pub use codec::{decode_json, encode_json};
pub use metering::{CallMeters, outcome_of_answer, outcome_of_error};
pub use metering::{CallPath, begin_attempt, finish_timer, report_call_path};
pub use method::{CallEncoding, RpcMethod};
pub(crate) use process_channel::OwnRoutes;
pub use process_channel::{OwnServices, ProcessChannel};
pub use route::{CallRoute, CallTarget};
pub use senders::send_protobuf_call;
pub use senders::{CallSender, EncodedAnswerFuture, JsonCallSender, ToCluster, ToProcess};
pub use service::RoleService;
pub(crate) use shared_stream::SharedStreams;
pub use shared_stream::{answer_batches, answer_in_time};
pub use trace::{TracedMethod, answer_traced_call, trace_direct_call};

/// Limit for one message between processes. Answers to calls may be longer, see `answer_parts`.
pub const MAX_MESSAGE_BYTES: usize = 96 * 1024 * 1024;
