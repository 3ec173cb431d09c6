//! Tests statistics, the results of rules and the live board.

mod rule_results;
pub(crate) mod statistics;
mod supervisor_board;
