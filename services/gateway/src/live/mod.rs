//! The room of open connections: transports, frames, requests, subscriptions and delivery.

pub(crate) mod agents;
pub(crate) mod connection;
pub(crate) mod delivery;
pub(crate) mod frames;
pub(crate) mod open_connections;
pub(crate) mod requests;
pub(crate) mod supervisor_board;
pub(crate) mod transports;
