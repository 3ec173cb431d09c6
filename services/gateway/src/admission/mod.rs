//! The lowest room: the listener, the budgets, and the form of refusals.

pub(crate) mod busy_time;
pub(crate) mod call_traces;
pub(crate) mod client_json;
pub(crate) mod file_transfers;
pub(crate) mod http_error;
pub(crate) mod limiter;
pub(crate) mod listener;
pub(crate) mod login_throttle;
pub(crate) mod peer_address;
pub(crate) mod proof_of_work;
pub(crate) mod response_headers;
pub(crate) mod small_bodies;
#[cfg(test)]
mod tls_tests;
pub(crate) mod token_refusal;
