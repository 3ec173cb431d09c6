//! The role that serves clients: gRPC, WebSocket and HTTP on one port.
//!
//! It authenticates clients and enforces limits. It forwards commands to the owners of
//! conversations, and delivers events to clients who may see them. It decides nothing about
//! conversations and stores nothing important: a client that reconnects to another gateway misses
//! nothing.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

mod admission;
mod api;
mod deps;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
mod gateway_state;
mod identity;
mod live;
mod metrics;
mod pages;
mod routes;
mod server;
mod settings;
#[cfg(test)]
mod testing;

pub use deps::{AttachmentBlobs, FileChunks, GatewayDeps, ReadinessCheck};
pub use identity::oidc::{OidcSettings, SiteAccessGrant, StaffRole, check_oidc_provider};
pub use identity::tokens::{TokenKeyError, check_token_keys};
pub use live::delivery::direct_delivery::{DirectDeliveryFallbackBus, count_presence_rejoins};
pub use live::open_connections::connection_inspector::{
    ConnectionInspector, ConnectionStateStatistics, ConversationReader, SlowReader,
};
pub use server::{Gateway, GatewayStartError, RunningGateway, TokenKeyring};
pub use settings::{DemoSettings, GatewaySettings, TokenAlgorithm, TokenKey};
