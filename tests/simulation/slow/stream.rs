//! Tests the attacks on the stream themselves: they must find each known bug, and repeat a seed
//! exactly. Each bug is put into a plan that passes without it.

use crate::seed_processes::{assert_some_seed_breaks, run_and_read_line};
use crate::stream::checks::{
    LATE_EVENT, LEFTOVER_ROWS, MISSING_EVENT, MISSING_WORDS, OUTDATED_LIST_ROW, REPEATED_EVENT,
};
use crate::stream::known_bugs::StreamBug;
use crate::stream::plan::StreamPlan;
use crate::stream::stream_run::{STREAM_DIGEST_PREFIX, simulate_stream};

#[track_caller]
fn assert_stream_finds(bug: StreamBug, plan: fn(u64) -> StreamPlan, promise: &str) {
    assert_some_seed_breaks(promise, |seed| {
        simulate_stream(StreamPlan { bug: Some(bug), ..plan(seed) })
    });
}

#[test]
fn log_that_skips_an_entry_is_found() {
    assert_stream_finds(StreamBug::LogSkipsAnEntry, StreamPlan::orderly_moves, MISSING_EVENT);
}

#[test]
fn unnoticed_failover_is_found() {
    assert_stream_finds(StreamBug::DatabaseRunNeverChanges, StreamPlan::crashes, MISSING_EVENT);
}

#[test]
fn unnoticed_position_outside_the_log_is_found() {
    let plan = StreamPlan::positions_outside_the_log;
    assert_stream_finds(StreamBug::PositionIsNeverOutside, plan, MISSING_EVENT);
}

#[test]
fn position_that_is_not_stored_is_found() {
    assert_stream_finds(StreamBug::PositionIsNotStored, StreamPlan::orderly_moves, REPEATED_EVENT);
}

#[test]
fn lost_waiting_rows_are_found_in_each_subscriber() {
    for promise in [MISSING_EVENT, OUTDATED_LIST_ROW, MISSING_WORDS] {
        assert_stream_finds(StreamBug::WaitingRowsAreNotStored, StreamPlan::orderly_moves, promise);
    }
}

#[test]
fn lagging_positions_that_are_not_stored_are_found() {
    let plan = StreamPlan::crashes_while_work_waits;
    for promise in [OUTDATED_LIST_ROW, MISSING_WORDS] {
        assert_stream_finds(StreamBug::LaggingPositionsAreNotStored, plan, promise);
    }
}

#[test]
fn finished_rows_that_stay_are_found() {
    assert_stream_finds(StreamBug::FinishedRowsStay, StreamPlan::orderly_moves, LEFTOVER_ROWS);
}

#[test]
fn failure_that_holds_up_others_is_found() {
    assert_stream_finds(StreamBug::FailureHoldsUpOthers, StreamPlan::orderly_moves, LATE_EVENT);
}

#[test]
fn same_seed_repeats_the_stream() {
    let digest =
        |seed| run_and_read_line("stream::crashes_lose_no_event", seed, STREAM_DIGEST_PREFIX);

    let first = digest(1);

    assert_eq!(first, digest(1), "the same seed must give the same run");
    assert_ne!(first, digest(2), "another seed must give another run");
}
