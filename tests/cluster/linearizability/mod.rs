//! Tests whether reservations are linearizable. Many clients use a presence group of real voters
//! over real connections while links fail, voters restart and the members change. Other tests check
//! that the checker finds wrong histories.
//!
//! `LINEARIZABILITY_SEED` repeats the faults and requests of a run, but not their exact times.

mod checker;
mod checker_tests;
mod fault_schedule;
mod faults;
mod presence_clients;
mod presence_group;
mod proxied_network;
