//! Tests of routing with the actual state machines of the other roles.

mod assignment;
mod crashes;
mod fixture;
mod queue_rules;
mod rush;
mod setbacks;
mod snooze;
mod takeover;
