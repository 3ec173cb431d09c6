//! The values that all parts of Frontdesk share: ids, time, shards, limits and errors.
//!
//! Nothing here is async, reads a clock, draws a random number or does I/O. The same holds for the
//! rules that build on this crate: `frontdesk-presence-core`, `frontdesk-conversation` and
//! `frontdesk-desk-core`.
//!
//! | to learn about | begin with |
//! |---|---|
//! | the timers that wait for people, and what an outage does to them | `silence` |
//! | rate limits and load shedding | `limits` |
//! | the sizes of texts and lists, and how to shorten one | `size_limits` and `shortened` |

pub mod addresses;
pub mod cluster;
pub mod command_error;
pub mod format;
pub mod health_kind;
pub mod ids;
pub mod language;
pub mod limits;
pub mod principal;
pub mod problem;
pub mod protocol_limits;
pub mod public_addresses;
pub mod rejection;
pub mod setting_schema;
pub mod shortened;
pub mod silence;
pub mod size_limits;
pub mod stable_hash;
pub mod time;
pub mod visitor_ids;
