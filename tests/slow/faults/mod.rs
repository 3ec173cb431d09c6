//! Tests that a cluster under load loses nothing while its processes die, freeze or are replaced.

mod courier_kills;
mod process_failures;
mod rolling_restart;
mod shift_change;
mod task_panics;
mod unreliable_surroundings;
