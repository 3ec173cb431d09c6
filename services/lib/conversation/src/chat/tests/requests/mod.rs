//! Tests of how a request begins, waits and ends.

mod absent_visitors;
mod begin;
mod promised_answers;
mod scheduled_replies;
mod start;
mod targets;
mod turns;
mod unseen_replies;
mod unserved;

use super::*;
