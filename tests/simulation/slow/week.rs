//! Tests the week itself: it must find each known bug, and repeat a seed exactly.

use crate::seed_processes::{assert_some_seed_breaks, run_and_read_line};
use crate::week::known_bugs::DeskBug;
use crate::week::plan::WeekPlan;
use crate::week::week_run::{DIGEST_PREFIX, simulate_week};

#[track_caller]
fn assert_week_finds(bug: DeskBug) {
    assert_some_seed_breaks(bug.expected_failure(), |seed| {
        let is_about_privacy = bug.expected_failure().starts_with("P14");
        let plan =
            if is_about_privacy { WeekPlan::day_of_the_impostor } else { WeekPlan::random_week };
        simulate_week(WeekPlan { bug: Some(bug), ..plan(seed) })
    });
}

#[test]
fn chat_resolved_after_its_visitor_left_is_found() {
    assert_week_finds(DeskBug::LeftChatIsResolved);
}

#[test]
fn channel_without_pushes_is_found() {
    assert_week_finds(DeskBug::OnlyWidgetPushes);
}

#[test]
fn returning_customer_without_a_route_is_found() {
    assert_week_finds(DeskBug::ReturnSkipsRoutes);
}

#[test]
fn reply_to_a_removed_address_is_found() {
    assert_week_finds(DeskBug::RemovedAddressStays);
}

#[test]
fn messenger_that_fails_in_silence_is_found() {
    assert_week_finds(DeskBug::FailedReceiptIsIgnored);
}

#[test]
fn code_in_the_chat_of_a_claimant_is_found() {
    assert_week_finds(DeskBug::CodeGoesToClaimant);
}

#[test]
fn reply_to_header_that_joins_a_record_is_found() {
    assert_week_finds(DeskBug::ReplyToJoinsRecord);
}

#[test]
fn export_with_a_linked_chat_is_found() {
    assert_week_finds(DeskBug::ExportFollowsLinks);
}

#[test]
fn same_seed_repeats_the_week() {
    let digest = |seed| run_and_read_line("week::no_customer_is_left_behind", seed, DIGEST_PREFIX);

    let first = digest(1);

    assert_eq!(first, digest(1), "the same seed must give the same week");
    assert_ne!(first, digest(2), "another seed must give another week");
}
