//! The gRPC services of `sessions`, `queueing` and `routing`, and the one that takes pushes to the
//! courier. Each file has the client, the server and the messages of one file in
//! `proto/frontdesk/internal/v1`.

mod commit_log;
mod courier;
mod queueing;
#[cfg(test)]
mod round_trip_tests;
mod routing;
mod sessions;
mod statistics;
#[cfg(test)]
mod transport_tests;

pub(crate) use courier::CourierServer;
pub(crate) use queueing::QueueingServer;
pub(crate) use routing::RoutingServer;
pub(crate) use sessions::SessionsServer;
