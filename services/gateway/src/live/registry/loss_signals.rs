//! Wakes the tasks of `delivery::loss_recovery` when the bus has lost deliveries.

use tokio::sync::Notify;

/// All losses during a round cause one further round. Each task begins with a round, because a
/// restart may have interrupted one.
#[derive(Default)]
pub(crate) struct LossRecovery {
    pub(crate) head_check_due: Notify,
    pub(crate) resend_due: Notify,
}

impl LossRecovery {
    pub(crate) fn request_rounds(&self) {
        self.head_check_due.notify_one();
        self.resend_due.notify_one();
    }
}
