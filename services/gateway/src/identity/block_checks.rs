//! Gathers the questions whether visitors are blocked into few calls to the desk.

use crate::admission::AdmissionState;
use crate::deps::with_deadline;
use frontdesk_core::limits::visitor_block::WriteAttempt;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::CallGatherer;
use std::sync::Arc;
use std::time::Duration;

/// After this time the visitor counts as not blocked, because chats must start without a desk.
pub(super) const BLOCK_CHECK_DEADLINE: Duration = Duration::from_secs(2);

/// A busy gateway asks for all its visitors together, at this interval.
const BLOCK_CHECK_INTERVAL: Duration = Duration::from_millis(50);

pub(super) type BlockChecks = CallGatherer<WriteAttempt, bool, ApiError>;

pub(super) fn start_block_checks(shared: Arc<AdmissionState>) -> BlockChecks {
    CallGatherer::start("gateway.block_checks", BLOCK_CHECK_INTERVAL, move |attempts| {
        let desk = shared.deps.desk.clone();
        let now = shared.now();
        async move {
            with_deadline(BLOCK_CHECK_DEADLINE, "desk", desk.are_visitors_blocked(attempts, now))
                .await
        }
    })
}
