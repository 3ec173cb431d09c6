//! The calls to the roles that work with conversations: `sessions`, `queueing` and `routing`, and
//! the pushes to the courier. `frontdesk-rpc` carries them.
//!
//! `api` declares the trait of each role, and `services` connects it with its gRPC service.
//! `commands`, `remote_observer` and `courier_pushes` have the clients for roles in other processes.
//! The other calls need no tasks, so `ClusterClient` itself implements them. `local_roles` serves
//! this process's roles to others. This crate contains no business rules.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

pub mod api;
mod commands;
mod courier_pushes;
pub mod local_roles;
mod metrics;
mod remote_observer;
mod services;

pub use commands::RemoteSessions;
pub use courier_pushes::RemoteCourier;
pub use remote_observer::RemoteConversationObserver;

/// Marks the implementations of `Wire` in this crate.
pub struct WireOwner;
