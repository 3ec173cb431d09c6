//! Tests which events a subscriber gets when it is added, replayed or removed.

use super::fixture::{Fixture, list_seqs};
use super::recorder::{Recorder, prompt_profile};
use crate::follow::{SubscriberProfile, SubscriberStart};
use frontdesk_conversation::Command;
use frontdesk_core::ids::Seq;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_fakes::{new_message, start_request};

async fn replay_to_the_end(test: &Fixture, name: &str, from: Timestamp) {
    let cursors = &test.context.cursors;
    cursors.replay_from(&test.site, name, from).await.unwrap();
    test.wait_until(async || cursors.has_caught_up(&test.site, name).await == Ok(true)).await;
}

#[tokio::test(start_paused = true)]
async fn new_subscriber_gets_the_commits_since_the_last_round_before_its_change_is_announced() {
    let prompt = Recorder::prompt();
    let added = Recorder::new(prompt_profile("added"));
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    test.finish_next_round().await;

    let before = test.push(&follower, test.send_message(id)).await;
    test.store_subscribers(&[&prompt, &added]).await;
    let after = test.push(&follower, test.send_message(id)).await;

    test.wait_for_commit(&added, &after).await;
    assert_eq!(added.handled_seqs(id), list_seqs(&before, &after));
    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &after));
}

#[tokio::test(start_paused = true)]
async fn subscriber_with_a_start_time_gets_earlier_events_only_by_a_replay() {
    let test = Fixture::new(&[]).await;
    let _follower = test.start_follower().await;
    let now = test.now();
    let hours_ago = |hours: u64| now - Millis::from_mins(hours * 60);
    let start = SubscriberStart::At(hours_ago(4));
    let hook = Recorder::new(SubscriberProfile { start, ..prompt_profile("hook") });
    test.configure_subscribers(&[&hook]).await;

    let id = test.start_chat_at(start_request("sales"), hours_ago(9)).entry.conversation;
    let [_, first_replayed, _, first_wanted, last] = [8, 6, 5, 4, 3]
        .map(|hours| test.apply_command_at(id, &new_message("Hi"), hours_ago(hours)));
    test.wait_for_commit(&hook, &last).await;
    let first_run = list_seqs(&first_wanted, &last);
    assert_eq!(hook.handled_seqs(id), first_run);

    replay_to_the_end(&test, "hook", hours_ago(7)).await;
    assert_eq!(hook.handled_seqs(id), [first_run, list_seqs(&first_replayed, &last)].concat());
}

#[tokio::test(start_paused = true)]
async fn backlog_and_replay_have_all_pages_of_all_conversations() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    *test.roles.sessions.page_length.lock() = 4;
    let chats = [(); 30].map(|()| {
        let start = test.start_chat();
        let id = start.entry.conversation;
        for _ in 0..3 {
            test.send_message(id);
        }
        (start, test.apply_command(id, &Command::RESOLVE))
    });

    let _follower = test.start_follower().await;
    for (_, end) in &chats {
        test.wait_for_commit(&prompt, end).await;
    }
    replay_to_the_end(&test, "prompt", Timestamp::ZERO).await;

    for (start, end) in &chats {
        assert_eq!(prompt.handled_seqs(start.entry.conversation), list_seqs(start, end).repeat(2));
    }
}

#[tokio::test(start_paused = true)]
async fn job_sees_the_unfinished_work_of_a_removed_subscriber() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    test.push(&follower, test.start_chat()).await;
    prompt.is_held.send_replace(true);
    let unfinished = test.push(&follower, test.start_chat()).await.entry.conversation;

    test.configure_subscribers(&[]).await;
    let store = &test.context.store;
    test.wait_until(async || store.list_subscriptions(&test.site).await == Ok(vec![])).await;

    let left = Vec::from_iter(test.job.left_rows.lock().iter().map(|c| (c.conversation, c.seq)));
    assert_eq!(left, [(unfinished, Seq::ZERO)]);
    assert_eq!(test.list_rows().await, []);
}
