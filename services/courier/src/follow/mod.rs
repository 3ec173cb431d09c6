//! Follows conversations for the subscribers. No event may be missed, although notices may be lost.
//!
//! One lane for each subscriber of a site takes the notices from `sessions`, calls the subscriber,
//! and stores the new cursors. All work that cannot begin at once waits in the table of cursors:
//! timers, retries, a backlog, and the events that a regular check has found.

mod call;
mod call_group;
mod catch_up;
mod checks;
mod followed_site;
mod follower;
mod lane;
mod metrics;
mod noticed_heads;
mod pages;
mod pauses;
mod site_health;
mod site_load;
mod subscriber;
mod subscriptions;
#[cfg(test)]
mod tests;

pub(crate) use call_group::CallGroup;
pub(crate) use follower::Follower;
pub(crate) use pauses::FailureStreak;
pub(crate) use subscriber::{
    BatchOutcome, EventBatch, NextCall, Pace, Subject, Subscriber, SubscriberProfile,
    SubscriberStart,
};
