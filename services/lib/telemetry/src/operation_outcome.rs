//! The ways in which a request, a call or a statement ends, as metrics name them.

use strum::VariantNames;

#[derive(Debug, Clone, Copy, PartialEq, Eq, VariantNames)]
#[strum(serialize_all = "snake_case")]
pub enum OperationOutcome {
    Ok,
    /// The answer was "no", for example to an invalid request. Nothing is broken.
    Rejected,
    Failed,
    /// The caller stopped waiting before the answer.
    Cancelled,
}

impl OperationOutcome {
    /// For an operation that rejects nothing.
    pub fn ok_or_failed<T, E>(result: &Result<T, E>) -> Self {
        if result.is_ok() { Self::Ok } else { Self::Failed }
    }
}
