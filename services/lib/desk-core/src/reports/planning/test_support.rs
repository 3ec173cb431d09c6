//! A value that the tests of several plans need.

use super::staffing::ChatLoad;

pub(crate) const fn chat_load(per_second: f64, seconds: f64, patience: Option<f64>) -> ChatLoad {
    ChatLoad {
        arrivals_per_second: per_second,
        handling_seconds: seconds,
        patience_seconds: patience,
    }
}
