//! Tests the follower with real cursors, fake conversations and a paused clock.

mod erased_content;
mod fixture;
mod hand_over;
mod held_work;
mod paces;
mod pushes_and_log;
mod recorder;
mod subscriptions;
mod waiting_work;
