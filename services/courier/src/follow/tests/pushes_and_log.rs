//! Tests that each event arrives in its order, whatever happens to pushes, the log or a database.

use super::fixture::{Fixture, list_seqs};
use super::recorder::{Recorder, prompt_profile};
use crate::follow::{BatchOutcome, NextCall, SubscriberProfile, SubscriberStart};
use frontdesk_conversation::Command;
use frontdesk_core::time::Millis;
use frontdesk_desk_store::sql;
use frontdesk_fakes::{Fault, new_message, start_request};

#[tokio::test(start_paused = true)]
async fn pushed_events_come_at_once_and_need_no_journal_read_and_no_row() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;

    for command in [new_message("One"), new_message("Two"), Command::RESOLVE] {
        let commit = test.push(&follower, test.apply_command(id, &command)).await;
        assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &commit));
        assert_eq!(test.list_rows().await, []);

        test.finish_next_round().await;
        assert_eq!(test.list_rows().await, []);
    }

    assert_eq!(prompt.count_calls(), 4);
    assert!(prompt.has_seen_message("One") && prompt.has_seen_message("Two"));
    assert_eq!(test.count_journal_reads(), 0);
}

#[tokio::test(start_paused = true)]
async fn lost_pushes_are_found_in_the_log_whatever_their_time() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    *test.roles.sessions.page_length.lock() = 2;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;

    let [.., last] = [(); 5].map(|()| test.send_message(id));
    let with_wrong_clock =
        test.start_chat_at(start_request("sales"), test.now() - Millis::from_mins(600));
    test.wait_for_commit(&prompt, &last).await;
    test.wait_for_commit(&prompt, &with_wrong_clock).await;

    let calls = prompt.count_calls();
    test.let_seconds_pass(3).await;
    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &last));
    assert_eq!(prompt.count_calls(), calls, "a round without news calls nobody");
}

#[tokio::test(start_paused = true)]
async fn push_after_a_gap_makes_the_read_early_and_overtakes_nothing() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    let pushed_at = test.now();

    test.send_message(id);
    let end = test.push(&follower, test.apply_command(id, &Command::RESOLVE)).await;
    test.wait_for_commit(&prompt, &end).await;

    assert!(test.now().since(pushed_at) < Millis::new(700));
    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &end));
}

#[tokio::test(start_paused = true)]
async fn repeated_or_late_push_calls_nobody() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    let message = test.push(&follower, test.send_message(id)).await;

    test.push_all(&follower, &[message.clone(), start.clone()]).await;
    let late = test.send_message(id);
    test.wait_for_commit(&prompt, &late).await;
    test.push_all(&follower, &[start, message, late]).await;
    test.let_seconds_pass(2).await;

    assert_eq!(prompt.count_calls(), 3);
}

#[tokio::test(start_paused = true)]
async fn absence_of_sessions_is_no_failure_of_the_subscriber() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    test.roles.calls.inject("sessions", Fault::Unavailable);
    test.finish_next_round().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    assert!(prompt.has_reached(&start), "a push needs no other role");

    let message = test.send_message(id);
    test.roles.calls.heal();
    test.roles.calls.inject("follow_event_page", Fault::Unavailable);
    test.wait_until(async || test.count_journal_reads() >= 2).await;
    test.roles.calls.heal();

    test.wait_for_commit(&prompt, &message).await;
    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &message));
    assert!(prompt.batches.lock().iter().all(|batch| batch.attempts == 0));
}

#[tokio::test(start_paused = true)]
async fn position_outside_the_log_leads_to_a_scan_that_new_events_do_not_overtake() {
    let prompt = Recorder::prompt();
    let start = SubscriberStart::Beginning;
    let search = Recorder::new(SubscriberProfile { start, ..prompt_profile("search") });
    let test = Fixture::new(&[&prompt, &search]).await;
    let follower = test.start_follower().await;
    let old = test.start_chat_at(start_request("sales"), test.now() - Millis::from_mins(10));
    let old = test.push(&follower, old).await;
    let id = old.entry.conversation;
    // So old a start is left to the log. One round finds it, and the next stores that it is done.
    test.let_seconds_pass(3).await;

    // Only the list of live chats has the first of these, because it leaves the summary as it is.
    test.send_message(id);
    let new_chat = test.start_chat();
    test.roles.sessions.forget_commit_log();
    test.roles.calls.inject("follow_event_page", Fault::Unavailable);
    test.wait_until(async || test.list_rows().await.len() == 2).await;
    let last = test.push(&follower, test.send_message(id)).await;
    test.let_seconds_pass(2).await;
    test.roles.calls.heal();

    test.wait_for_commit(&prompt, &new_chat).await;
    test.wait_for_commit(&prompt, &last).await;
    test.wait_for_commit(&search, &last).await;
    assert_eq!(prompt.handled_seqs(id), list_seqs(&old, &last));
    assert_eq!(search.handled_seqs(id), [list_seqs(&old, &old), list_seqs(&old, &last)].concat());
}

#[tokio::test(start_paused = true)]
async fn event_that_takes_the_seq_of_a_lost_commit_comes_after_the_journal_has_restarted() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let id = test.push(&follower, test.start_chat()).await.entry.conversation;
    test.finish_next_round().await;
    let lost = test.push(&follower, test.build_commit_that_gets_lost(id)).await;
    assert!(prompt.has_reached(&lost));

    test.roles.sessions.restart_database();
    test.push(&follower, test.apply_command(id, &new_message("Again"))).await;
    test.let_seconds_pass(4).await;

    assert!(prompt.has_seen_message("Again"));
    assert_eq!(prompt.count_calls(), 3);
}

/// The desk may have a database of its own, which keeps the row when the journal loses the commit.
#[tokio::test(start_paused = true)]
async fn row_that_knows_of_a_lost_commit_hides_no_later_event() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let id = test.push(&follower, test.start_chat()).await.entry.conversation;
    let timer = test.now() + Millis::from_secs(5);
    prompt.answer_with(move |batch| {
        BatchOutcome::new(
            batch.last_seq(),
            if batch.now < timer { NextCall::At(timer) } else { NextCall::OnNewEvents },
        )
    });
    test.push(&follower, test.build_commit_that_gets_lost(id)).await;
    test.finish_next_round().await;
    test.roles.sessions.restart_database();
    test.let_seconds_pass(8).await;

    test.push(&follower, test.apply_command(id, &new_message("Again"))).await;
    test.let_seconds_pass(3).await;

    assert!(prompt.has_seen_message("Again"));
}

#[tokio::test(start_paused = true)]
async fn events_come_again_when_the_desk_has_lost_saves() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    test.finish_next_round().await;

    let lose_saves = sql!("UPDATE stream_positions SET database_run = 1, log_position = NULL");
    test.context.store.execute(lose_saves).await.unwrap();
    let message = test.push(&follower, test.send_message(id)).await;
    test.let_seconds_pass(4).await;

    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &message).repeat(2));
}
