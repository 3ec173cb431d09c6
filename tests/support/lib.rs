//! Shared helpers for tests of the whole program: they start, kill and restart the real binary,
//! connect to it over every transport, and provide real dialogues.
//!
//! These are black-box tests. They use only the server's protocol, its standard output and its data
//! folder. They wait for conditions with a time limit, and panic when a promise is broken.

pub mod attack;
pub mod binary_paths;
pub mod caller;
pub mod cluster;
pub mod deadline;
pub mod dialogue_corpus;
pub mod documented_commands;
pub mod fake_clock;
pub mod frames_client;
pub mod gateway;
pub mod http_client;
pub mod jwt;
pub mod load_test;
pub mod log_warnings;
pub mod mail_server;
pub mod parallel_openings;
pub mod process;
pub mod push_counter;
pub mod ready_message;
pub mod rejection;
pub mod second_cluster;
pub mod server;
pub mod shift_change;
pub mod task_panics;
pub mod test_connection;
pub mod trace_collector;
pub mod webhook_receiver;
