//! Tests of routing with the actual state machines of the other roles.

mod assignment;
mod crashes;
mod fixture;
mod pushes;
mod queue_rules;
mod setbacks;
mod snooze;
mod spike;
mod takeover;
