//! Decides whether an import repeats a failed request, and when.

use crate::problem::{self, Problem};
use crate::time::Millis;
use serde::{Deserialize, Serialize};

const SHORTEST_WAIT: Millis = Millis::from_secs(1);

/// Its words may reach the report, so they must name no customer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
#[error("{}", self.to_problem())]
pub enum OldDeskFailure {
    TokenRejected,
    /// Another status that a repetition would not change.
    Status(u16),
    /// A rate limit.
    Busy {
        retry_after: Option<Millis>,
    },
    /// A timeout, a lost connection or an error of the server.
    Unreachable(String),
    PrivateAddress,
    Unusable(String),
}

/// The server that has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportHost {
    OldDesk,
    /// It only has files, and may have been gone for years.
    Other,
}

impl OldDeskFailure {
    pub fn to_problem(&self) -> Problem {
        match self {
            Self::TokenRejected => problem::old_desk_rejects_token(),
            Self::Status(status) => problem::old_desk_status(status),
            Self::Busy { .. } => problem::old_desk_busy(),
            Self::Unreachable(cause) | Self::Unusable(cause) => problem::old_desk_failed(cause),
            Self::PrivateAddress => problem::receiver_not_public(),
        }
    }

    pub fn is_about_token(&self) -> bool {
        matches!(self, Self::TokenRejected | Self::Status(403))
    }

    /// `None` if the request is given up.
    pub fn wait_before_retry(&self, host: ImportHost, earlier_failures: u32) -> Option<Millis> {
        let (max_retries, longest_wait) = match (self, host) {
            (Self::Busy { .. }, ImportHost::OldDesk) => (50, Millis::from_mins(24 * 60)),
            (Self::Unreachable(_), ImportHost::OldDesk) => (7, Millis::from_mins(2)),
            (Self::Busy { .. } | Self::Unreachable(_), _) => (3, Millis::from_mins(2)),
            _ => return None,
        };

        let wait = match self {
            Self::Busy { retry_after: Some(asked) } => SHORTEST_WAIT.max(*asked),
            _ => Millis::new(SHORTEST_WAIT.get() << earlier_failures.min(6)),
        };
        (earlier_failures < max_retries && wait <= longest_wait).then_some(wait)
    }
}
