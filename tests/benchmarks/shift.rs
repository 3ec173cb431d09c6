//! Runs a full-size change of shift on a local cluster: `shift [AGENTS [WAITING [SECONDS
//! [HANDLING_SECONDS]]]]` (2000, 20000, 60, 20). Prints a report, and fails when a
//! promise was broken.

use frontdesk_tests::shift_change::{self, ShiftSize};
use std::time::Duration;

#[tokio::main]
async fn main() {
    let numbers: Vec<u64> = std::env::args().skip(1).map_while(|a| a.parse().ok()).collect();
    let argument_or = |n: usize, default: u64| numbers.get(n).copied().unwrap_or(default);
    let shift = ShiftSize {
        agent_count: usize::try_from(argument_or(0, 2_000)).expect("the number is too large"),
        conversation_count: usize::try_from(argument_or(1, 20_000))
            .expect("the number is too large"),
        sign_in_period: Duration::from_secs(argument_or(2, 60)),
        handling_time: Duration::from_secs(argument_or(3, 20)),
    };
    shift_change::run_shift(shift).await;
}
