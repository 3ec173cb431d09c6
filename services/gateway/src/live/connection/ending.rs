//! The ways in which a connection ends, and what a client hears when it exceeds a limit.

use frontdesk_core::limits::{Counting, LimitExceeded};
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_rpc::ApiError;

#[derive(Debug)]
pub(super) enum ConnectionEnd {
    /// The client has disconnected.
    Disconnected,
    /// The client has closed its side and has received all answers.
    AllAnswered,
    /// The gateway ends the connection and sends the reason.
    ClosedByGateway(CloseCode, &'static str),
    /// The connection exceeds a limit.
    Rejected(Box<LimitExceeded>),
}

/// The protocol tells clients to wait at least this long after the close codes 4100 and 4101.
const MIN_RECONNECT_SECONDS: u64 = 5;

impl From<LimitExceeded> for ConnectionEnd {
    fn from(rejection: LimitExceeded) -> Self {
        Self::Rejected(Box::new(rejection))
    }
}

pub(super) fn rejection_close_code(rejection: &LimitExceeded) -> CloseCode {
    match rejection.limit.resource.counting() {
        Counting::Held => CloseCode::TooManyConnections,
        Counting::Rate(_) => CloseCode::Overloaded,
    }
}

pub(super) fn rejection_close_reason(rejection: &LimitExceeded) -> String {
    let seconds = ApiError::from(*rejection).retry_after_seconds().unwrap_or_default();
    let seconds = seconds.max(MIN_RECONNECT_SECONDS);
    format!("{rejection}, try again in {seconds} s")
}
