//! Follows conversations for the subscribers. No event may be missed, although notices may be lost.
//!
//! The table of cursors is the only queue. Notices from `sessions` and regular checks raise the
//! heads in it, which makes cursors due. One lane for each subscriber of a site reads the due
//! cursors, calls the subscriber, and stores the new cursors.

mod call;
mod catch_up;
mod checks;
mod followed_site;
mod follower;
mod lane;
mod metrics;
mod pages;
mod pauses;
mod site_health;
mod subscriber;
mod subscriptions;
#[cfg(test)]
mod tests;
mod write_group;

pub(crate) use follower::Follower;
pub(crate) use pauses::FailureStreak;
pub(crate) use subscriber::{
    BatchOutcome, EventBatch, NextCall, Pace, Subject, Subscriber, SubscriberProfile,
    SubscriberStart,
};
pub(crate) use write_group::WriteGroup;
