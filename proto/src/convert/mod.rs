//! Between the wire types and those of `core` and `presence-core`, in both directions.
//!
//! To the wire nothing can fail; from the wire everything is checked, because
//! journals outlive programs.

mod failure;
mod trace;

pub use crate::error::problem_to_cause;
pub use crate::times::{
    duration_to_proto, millis_from_proto, millis_to_proto, timestamp_from_proto, timestamp_to_proto,
};
pub use crate::wire::enums::WireEnum;
pub use crate::wire::error::ConvertError;
pub use failure::{
    FAILURE_TRAILER, error_from_failure, error_from_rpc_status, error_to_failure,
    error_to_rpc_status,
};
pub use trace::{trace_context_from_proto, trace_context_to_proto};
