//! The role's metrics.

use frontdesk_telemetry::metric_catalog;

#[derive(Debug, Clone, Copy, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum SignInOutcome {
    Ok,
    /// Wrong site, address or password, or a disabled account.
    Rejected,
    /// Rejected because too many sign-ins are in progress.
    Overloaded,
    /// Rejected because of earlier failures.
    Throttled,
}

pub(crate) fn count_sign_in(outcome: SignInOutcome) {
    metric_catalog::DESK_SIGN_INS.with_labels([outcome.into()]).increment(1);
}

/// Counts data that was erased after its retention time. `data_kind` is `conversations` or
/// `attachments`.
pub(crate) fn count_erased_expired_data(data_kind: &'static str, count: u32) {
    metric_catalog::DESK_EXPIRED_DATA_ERASED.with_labels([data_kind]).increment(count.into());
}
