//! The closed vocabulary of failures between roles; mapped to clients in `client_errors`.

use crate::v1::{FieldProblem, ProblemCause};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::InvalidId;
use frontdesk_core::limits::{LimitExceeded, LimitScope};
use frontdesk_core::problem::Problem;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::size_limits::SizeExceeded;
use std::time::Duration;

const MAX_PROBLEM_TEXT_BYTES: usize = 200;

/// Why a call failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApiError {
    /// Malformed, or breaks a documented limit. Final.
    #[error("invalid argument: {0}")]
    InvalidArgument(String),
    /// Like `InvalidArgument`, for a person to read. Final.
    #[error("invalid argument: {0}")]
    InvalidValue(Box<Problem>),
    /// Like `InvalidArgument`, with the invalid fields. Final.
    #[error("invalid argument: {}", summarize_problems(.0))]
    InvalidFields(Vec<FieldProblem>),
    /// No token, or a bad or expired one.
    #[error("not signed in: {0}")]
    Unauthenticated(String),
    /// The role may not do this. Final.
    #[error("not allowed: {0}")]
    Forbidden(String),
    /// The staff has blocked the caller. Only gateways return it. Final.
    #[error("not allowed: the visitor is blocked")]
    VisitorBlocked,
    /// Absent for this caller. Final.
    #[error("not found: {0}")]
    NotFound(String),
    /// Not in this state. Final.
    #[error("not now: {0}")]
    InvalidState(String),
    /// Like `InvalidState`, for a person to read. Final.
    #[error("not now: {0}")]
    Conflict(Box<Problem>),
    /// Too many requests; nothing was done.
    #[error("too many requests")]
    RateLimited {
        /// Wait at least this long.
        retry_after: Duration,
    },
    /// A full queue or a part that is away; nothing was done, or it is not known.
    #[error("unavailable: {reason}")]
    Unavailable {
        /// Which part, for the logs.
        reason: String,
        /// Wait at least this long.
        retry_after: Duration,
    },
    /// Another node owns it now, and nothing was done here: look at the placement
    /// and ask there.
    #[error("owned by another node")]
    OwnedByOtherNode,
    /// Unknown kind of request. Final.
    #[error("unimplemented: {0}")]
    Unimplemented(String),
    /// A defect.
    #[error("internal error: {0}")]
    Internal(String),
}

impl ApiError {
    /// Its kind in one word, for labels and traces.
    pub const fn metric_label(&self) -> &'static str {
        match self {
            Self::InvalidArgument(_) | Self::InvalidValue(_) | Self::InvalidFields(_) => "invalid",
            Self::Unauthenticated(_) => "unauthenticated",
            Self::Forbidden(_) | Self::VisitorBlocked => "forbidden",
            Self::NotFound(_) => "not_found",
            Self::InvalidState(_) | Self::Conflict(_) => "state",
            Self::RateLimited { .. } => "rate_limited",
            Self::Unavailable { .. } => "unavailable",
            Self::OwnedByOtherNode => "moved",
            Self::Unimplemented(_) => "unimplemented",
            Self::Internal(_) => "internal",
        }
    }

    /// One field of a request is at fault.
    pub fn invalid_field(field: &str, reason: impl ToString) -> Self {
        Self::field_problem(field, &Problem::without_code(reason))
    }

    /// Like `invalid_field`, for a person to read.
    pub fn field_problem(field: &str, problem: &Problem) -> Self {
        // Both may quote a client's input.
        let cut = |text: &str| {
            Shortened::to_bytes(text, MAX_PROBLEM_TEXT_BYTES).with_ellipsis().into_owned()
        };
        Self::InvalidFields(vec![FieldProblem {
            field: cut(field),
            reason: cut(&problem.text),
            cause: problem_to_cause(problem),
            line: 0,
            column: 0,
        }])
    }

    /// A part is away or full: try again in about 200 ms.
    pub fn unavailable(reason: impl Into<String>) -> Self {
        Self::Unavailable { reason: reason.into(), retry_after: Duration::from_millis(200) }
    }

    /// Whether the same request may succeed later.
    pub fn is_retryable(&self) -> bool {
        self.retry_after().is_some()
    }

    /// How long to wait before the retry, in whole milliseconds and never zero.
    ///
    /// A budget knows its wait to the nanosecond, but headers and calls between roles carry
    /// coarser units. The wait is rounded up here, because an earlier retry would be rejected again.
    pub fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::RateLimited { retry_after } | Self::Unavailable { retry_after, .. } => {
                let millis = retry_after.as_nanos().div_ceil(1_000_000).max(1);
                Some(Duration::from_millis(u64::try_from(millis).unwrap_or(u64::MAX)))
            }
            Self::OwnedByOtherNode => Some(Duration::from_millis(200)),
            Self::Internal(_) => Some(Duration::from_secs(1)),
            _ => None,
        }
    }

    /// The same wait in whole seconds, rounded up, as in the header `Retry-After`.
    pub fn retry_after_seconds(&self) -> Option<u64> {
        self.retry_after().map(|wait| wait.as_secs() + u64::from(wait.subsec_nanos() > 0))
    }
}

fn summarize_problems(problems: &[FieldProblem]) -> String {
    let Some(FieldProblem { line, field, reason, .. }) = problems.first() else {
        return String::new();
    };
    let count = (problems.len() > 1).then(|| format!("first of {} problems", problems.len()));
    let line = (*line > 0).then(|| format!("line {line}"));
    let field = (!field.is_empty()).then(|| field.clone());
    [count, line, field, Some(reason.clone())].into_iter().flatten().collect::<Vec<_>>().join(": ")
}

impl From<CommandError> for ApiError {
    fn from(reject: CommandError) -> Self {
        match reject {
            CommandError::NotFound => Self::NotFound("conversation".into()),
            CommandError::Forbidden(reason) => Self::Forbidden(reason.into()),
            CommandError::Invalid(reason) => Self::InvalidArgument(reason.into()),
            CommandError::TooLarge(exceeded) => exceeded.into(),
            CommandError::InvalidState(reason) => Self::InvalidState(reason.into()),
            CommandError::OutOfOrder(reason) => {
                Self::Unavailable { reason: reason.into(), retry_after: Duration::from_millis(50) }
            }
        }
    }
}

impl From<SizeExceeded> for ApiError {
    fn from(exceeded: SizeExceeded) -> Self {
        Self::field_problem(exceeded.field, &exceeded.limit.describe_excess())
    }
}

impl From<LimitExceeded> for ApiError {
    fn from(rejection: LimitExceeded) -> Self {
        let retry_after = rejection.retry_after;
        match rejection.limit.scope {
            // The client is not at fault, and another process may have room.
            LimitScope::Process => Self::Unavailable { reason: rejection.to_string(), retry_after },
            _ => Self::RateLimited { retry_after },
        }
    }
}

impl From<InvalidId> for ApiError {
    fn from(e: InvalidId) -> Self {
        Self::InvalidArgument(e.to_string())
    }
}

/// `None` for a problem without a code.
pub fn problem_to_cause(problem: &Problem) -> Option<ProblemCause> {
    (!problem.code.is_empty()).then(|| ProblemCause {
        code: problem.code.clone(),
        arguments: problem.arguments.clone().into_iter().collect(),
    })
}
