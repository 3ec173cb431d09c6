//! Follows conversations for the subscribers, so that none of them misses an event.
//!
//! Lists, search, email, push, each messenger and each webhook must react to the events of
//! conversations. They are slow and may fail for days, so a chat can never wait for them. Each of
//! them is therefore a `Subscriber` that reads the journal at its own pace, and has a stored cursor
//! for each conversation.
//!
//! For example, Ben resolves a conversation on a site with a webhook. After the commit, `sessions`
//! sends the courier a notice. The webhook's lane, which is one task for each subscriber of a site,
//! reads the cursor, calls the subscriber with the events after it, and stores the new cursor. That
//! is the only write, and concurrent calls share their queries and commits. If the lane is full or
//! the call fails, the work waits in the table of cursors instead, as timers do, and the lane reads
//! it when it is due.
//!
//! Notices live only in memory, so a crash may lose them. `checks` therefore lists the changed
//! summaries once a minute, and finds the events of which no notice has arrived. A courier may also
//! crash after a call and before it has stored the cursor. The site's next owner then repeats that
//! call, so every subscriber must tolerate repeats. Each cursor has a revision, which rejects the
//! late write of a former owner.
//!
//! Following must stay cheap beside the chats. The notice of a plain message waits 3 s unless the
//! site has a webhook or a push key. Email has no cursor until a conversation has an address or an
//! event that concerns email, and the assistant has none until it is asked. On a busy site, lists,
//! reports and search fall behind on purpose (`site_load`).

mod call;
mod call_group;
mod catch_up;
mod checks;
mod followed_site;
mod follower;
mod lane;
mod lane_handle;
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
pub(crate) use pauses::{FailureStreak, SUBSCRIBER_BACKOFF};
pub(crate) use subscriber::{
    BatchOutcome, CourierJob, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile,
    SubscriberStart,
};
