//! Tests of the role with simple replacements for the other roles.

mod alarms;
mod fairness;
mod fake_roles;
mod fixture;
mod parking;
mod queues;
mod unserved;
