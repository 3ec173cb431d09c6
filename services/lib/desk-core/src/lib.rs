//! The rules of the support desk as pure, deterministic state machines.
//!
//! As in `frontdesk-core`, nothing here is async, reads a clock, draws a random number or does I/O.
//! The features are in the folders of their families, which ARCHITECTURE.md lists.
//! `sites/configuration` assembles their settings into a site's configuration, and the features that
//! work with a whole site, such as `inbox`, `search` and `statistics`, build on it.
//!
//! Some subjects have their rules here and act in a role under another name:
//!
//! - Limited agents are `sites/configuration/queue_limit.rs`, and the gateway's
//!   `live/requests/request_scopes.rs`.
//! - Staffing plans and the simulation of past chats are `planning`, and the desk's `statistics`.
//! - Emails to agents who have not looked are `notifications`, and the courier's
//!   `channels/email/outgoing/notifications.rs`.
//! - The help centre is `help`, the desk's `help`, and the gateway's `pages/help`.

pub mod access;
pub mod channels;
pub mod conversations;
pub mod customers;
pub mod integrations;
pub mod knowledge;
pub mod reports;
pub mod shared;
pub mod sites;
pub mod team;

#[cfg(test)]
#[allow(dead_code, reason = "the tests of the engine use the rest")]
#[path = "../../conversation/src/test_support.rs"]
mod test_support;
