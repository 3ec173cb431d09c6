//! Tests of the role with simple replacements for the other roles.

mod alarms;
mod fairness;
mod fixture;
mod queues;
mod snooze;
mod unserved;
