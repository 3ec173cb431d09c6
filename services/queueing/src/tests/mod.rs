//! Tests of the role with simple replacements for the other roles.

mod alarms;
mod fairness;
mod fake_roles;
mod fixture;
mod queues;
mod unserved;
