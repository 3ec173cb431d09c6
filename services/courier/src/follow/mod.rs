//! Follows conversations for the subscribers.

mod cursors;
mod follower;
mod subscriber;

pub(crate) use cursors::{CatchUpProgress, Cursors};
pub(crate) use follower::Follower;
pub(crate) use subscriber::{
    BatchOutcome, EventBatch, NextCall, Pace, Subject, Subscriber, SubscriberProfile,
    SubscriberStart,
};
