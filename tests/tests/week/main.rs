//! A week at the desk: the real roles in one thread, on a paused clock. A seed chooses the settings
//! and the scenes, and a checker with its own ledger holds the desk to the guarantees P10 to P14.
//!
//! `SIM_SEED=n` with `--nocapture` prints the whole story of that seed.

// Only a debug build can inject the panics that restart a role.
#![cfg(debug_assertions)]

mod api;
mod articles;
mod calendar;
mod checker;
mod customers;
mod journal;
#[path = "../sim/engine/journal_lists.rs"]
mod journal_lists;
mod known_bugs;
mod ledger;
mod outside;
mod plan;
mod pushed_list;
mod retention;
mod role_restarts;
mod scenes;
#[path = "../sim/engine/seed_processes.rs"]
mod seed_processes;
mod server;
mod shop;
#[path = "../sim/engine/simulated_time_and_randomness.rs"]
mod simulated_time_and_randomness;
mod staff;
mod week;

use plan::WeekPlan;
use seed_processes::{assert_seeds_pass, run_and_read_line};
use week::{DIGEST_PREFIX, simulate_week};

#[test]
fn no_customer_is_left_behind() {
    assert_seeds_pass(2, |seed| simulate_week(WeekPlan::random_week(seed)));
}

#[test]
fn monday_shows_every_question_of_the_weekend() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::first_weekend(seed)));
}

#[test]
fn corrections_survive_crashes() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::day_of_corrections(seed)));
}

#[test]
fn own_mailbox_loses_no_email() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::day_with_own_mailbox(seed)));
}

#[test]
fn shop_hears_only_of_unread_replies() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::day_with_unread_replies(seed)));
}

#[test]
fn import_job_outlasts_crashes_and_rate_limits() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::day_with_an_import_job(seed)));
}

#[test]
fn website_is_crawled_every_day() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::days_with_a_website(seed)));
}

#[test]
fn only_confirmed_actions_write_despite_crashes_and_a_failing_model() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::day_of_actions(seed)));
}

#[test]
fn impostor_gets_nothing_at_any_entrance() {
    assert_seeds_pass(1, |seed| simulate_week(WeekPlan::day_of_the_impostor(seed)));
}

#[test]
fn same_seed_repeats_the_week() {
    let digest = |seed| run_and_read_line("no_customer_is_left_behind", seed, DIGEST_PREFIX);

    let first = digest(1);

    assert_eq!(first, digest(1), "the same seed must give the same week");
    assert_ne!(first, digest(2), "another seed must give another week");
}
