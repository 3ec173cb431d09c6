//! Tests a change of shift while the leader fails. `--example shift` runs it in full size.

use frontdesk_tests::shift_change::{self, ShiftSize};
use std::time::Duration;

const SMALL_SHIFT: ShiftSize = ShiftSize {
    agent_count: 40,
    conversation_count: 600,
    sign_in_period: Duration::from_secs(10),
    handling_time: Duration::from_secs(2),
};

#[tokio::test(flavor = "multi_thread")]
async fn every_visitor_is_served_once_during_shift_change() {
    shift_change::run_shift(SMALL_SHIFT).await;
}
