//! Follows the stream of all events for the subscribers, so that none of them misses one.
//!
//! Lists, reports, search, email, push, each messenger and each webhook must react to the events of
//! conversations. They are slow and may fail for days, so a chat can never wait for them. Each of
//! them is therefore a `Subscriber`, which is called after the commit, at its own pace.
//!
//! The stream reaches a courier in two ways. `sessions` pushes the committed events, which is fast
//! but may lose some. The journal's commit log is complete, and says which conversations have
//! advanced. The courier reads it once a second, or earlier when the `seq` of a push shows a gap.
//! Only events that no push has brought are read from the journal.
//!
//! For example, Ben resolves a chat on a site with a webhook. The push arrives, the webhook's
//! subscriber is called with its events, and its cursor moves on in memory. Nothing is written. Up
//! to a second later the courier finds the same commit in the log, sees that it is finished, and
//! stores its position in the log. That one write serves all conversations and subscribers.
//!
//! If the webhook had failed, the same transaction would have stored a row for its cursor. The
//! position thus passes only work that is finished or has such a row, and one conversation that
//! keeps failing holds up no other. Its later events wait behind its row. Timers, and the work
//! for which a slow subscriber has no room, wait in rows too.
//!
//! Lists, search and reports put most of their work off, and a row for each message would cost more
//! than the work itself. Their work therefore waits in memory, behind positions of their own
//! (`held_work`).
//!
//! After a crash the next owner of the shards goes on from the stored position, so the events of
//! the last second come again. Every subscriber must therefore tolerate repeats. If the position
//! lies outside the log, as after an hour without any courier or a failover that has lost commits,
//! the new owner scans the conversations that have changed since. That repeats about a minute.
//!
//! Each cursor belongs to a shard. That is usually the shard of its conversation, so the work of one
//! site spreads over all couriers (`WorkPlace`).
//!
//! `open_cursors` decides what is due, `stream_reader` moves the bytes for it, and
//! `cursors::positions` explains how shards change their owner.

mod call;
mod call_group;
mod call_load;
mod call_tasks;
mod delays;
mod follower;
mod held_work;
mod kept_values;
mod lag;
mod metrics;
mod open_cursor;
mod open_cursors;
mod pages;
mod pauses;
mod planned_call;
mod pushed_events;
mod scans;
mod site_catalog;
mod site_health;
mod site_task;
mod stream_link;
mod stream_reader;
mod subscriber;
mod subscription;
#[cfg(test)]
mod tests;

pub(crate) use call_group::CallGroup;
pub(crate) use follower::Follower;
pub(crate) use kept_values::KeptValues;
pub(crate) use lag::list_conversations_behind;
pub(crate) use pauses::{FailureStreak, SUBSCRIBER_BACKOFF};
pub(crate) use subscriber::{
    BatchOutcome, CourierJob, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile,
    SubscriberStart, WorkPlace,
};
