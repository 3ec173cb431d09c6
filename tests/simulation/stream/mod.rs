//! Attacks the stream of events, which `services/courier/src/follow` explains. The real `sessions`
//! commits the chats of two sites, and three real couriers share one desk database.
//!
//! Throughout each run, pushes are lost, repeated and overtaken, and one webhook rejects the events
//! of one conversation. A plan adds its own faults, in an order that the seed chooses. The checks
//! then compare the journal with two webhooks, the rows of the lists and the search index.
//!
//! A courier whose position has left the log repeats the last minute, which would hide an event
//! that another fault has lost. Only one of the plans therefore has such faults.

pub(crate) mod checks;
pub(crate) mod known_bugs;
pub(crate) mod plan;
mod processes;
mod receiver;
pub(crate) mod stream_run;
mod traffic;

use crate::seed_processes::assert_seeds_pass;
use plan::StreamPlan;
use stream_run::simulate_stream;

#[test]
fn orderly_moves_neither_lose_nor_repeat_an_event() {
    assert_seeds_pass(1, |seed| simulate_stream(StreamPlan::orderly_moves(seed)));
}

#[test]
fn crashes_lose_no_event() {
    assert_seeds_pass(1, |seed| simulate_stream(StreamPlan::crashes(seed)));
}

#[test]
fn crash_while_work_waits_in_memory_loses_nothing_and_repeats_no_webhook() {
    assert_seeds_pass(1, |seed| simulate_stream(StreamPlan::crashes_while_work_waits(seed)));
}

#[test]
fn position_outside_the_log_loses_no_event() {
    assert_seeds_pass(1, |seed| simulate_stream(StreamPlan::positions_outside_the_log(seed)));
}
