//! Converts Rust types to Protobuf messages and back. No conversion may lose a value, and the way
//! back checks everything, because a journal outlives the binary that wrote it.
//!
//! The conversions of events, commands and summaries are in `frontdesk-conversation-proto`. Other
//! types get theirs from the macros in `declare.rs`.

#![allow(clippy::crate_in_macro_def, reason = "`crate::WireOwner` is that of the calling crate")]

mod conversion;
mod declare;
pub mod enums;
pub mod error;
mod values;

pub use conversion::{MALFORMED, Wire, read_field};
pub use error::ConvertError;
