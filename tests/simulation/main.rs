//! Runs the real roles in one thread, with simulated time, randomness and surroundings, so that one
//! seed determines a whole run. `cluster` checks the engine under faults, `stream` the couriers,
//! and `week` the desk.

// Only a debug build can inject the panics that restart a role.
#![cfg(debug_assertions)]

mod cluster;
mod journal_lists;
mod memory_journal;
mod seed_processes;
mod simulated_time_and_randomness;
mod slow;
mod stream;
mod week;
