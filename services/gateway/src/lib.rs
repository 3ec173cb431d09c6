//! The role that serves clients: gRPC, WebSocket and HTTP on one port.
//!
//! It authenticates clients and enforces limits. It forwards commands to the owners of
//! conversations, and delivers events to clients who may see them. It decides nothing about
//! conversations and stores nothing important: a client that reconnects to another gateway misses
//! nothing.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

mod accounts;
mod admin;
mod admin_stream;
mod agent_profiles;
mod api_keys;
mod audit;
mod auth;
mod browser_tokens;
mod busy_time;
mod call_traces;
mod client_json;
mod codec;
mod connection;
mod connection_inspector;
mod connection_table;
mod conversation_follower;
mod customers;
mod deps;
mod direct_delivery;
mod dispatch;
mod drain;
mod expensive_queries;
mod file_transfers;
mod following;
mod frame_queue;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
mod gateway_state;
mod grpc_auth;
mod history_budget;
mod http;
mod identity_secrets;
mod identity_token;
mod limiter;
mod listener;
mod login_throttle;
mod metrics;
mod oidc;
mod open_requests;
mod outbox;
mod page_origins;
mod passwords;
mod peer_address;
mod pollers;
mod proof_of_work;
mod reader_cursor;
mod recorded_arrivals;
mod registry;
mod request_handlers;
mod revoked_sessions;
mod route_explanation;
mod rule_counter;
mod server;
mod session_basis;
mod settings;
mod statistics_requests;
mod supervisor_board;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tls_tests;
mod token_lifetimes;
mod token_refusal;
mod tokens;
mod transports;
mod visitor_blocks;
mod visitor_export;

pub use connection_inspector::{
    ConnectionInspector, ConnectionStateStatistics, ConversationReader, SlowReader,
};
pub use deps::{AttachmentBlobs, FileChunks, GatewayDeps, ReadinessCheck};
pub use direct_delivery::{DirectDeliveryFallbackBus, count_presence_rejoins};
pub use oidc::{OidcSettings, SiteAccessGrant, StaffRole, check_oidc_provider};
pub use server::{Gateway, GatewayStartError, RunningGateway, TokenKeyring};
pub use settings::{DemoSettings, GatewaySettings, TokenAlgorithm, TokenKey};
pub use tokens::{TokenKeyError, check_token_keys};
