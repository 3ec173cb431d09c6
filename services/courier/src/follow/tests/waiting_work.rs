//! Tests the work that waits in rows: failures, timers, and calls for which there is no room.

use super::fixture::{Fixture, list_seqs};
use super::recorder::{MAX_CONCURRENCY, Recorder};
use crate::cursors::records::SkipExtent;
use crate::follow::{BatchOutcome, EventBatch, NextCall};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::problem::Problem;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::team::health::HealthSubject;
use std::time::Duration;

fn retry_after(batch: &EventBatch, seconds: u64) -> NextCall {
    let at = batch.now + Millis::from_secs(seconds);
    NextCall::Retry { at, error: Problem::without_code("away") }
}

fn give_up(_: &EventBatch) -> NextCall {
    NextCall::Stuck { error: Problem::without_code("rejected") }
}

#[tokio::test(start_paused = true)]
async fn failing_conversation_holds_up_no_other_and_its_later_events_wait() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.start_chat();
    let broken = start.entry.conversation;
    prompt.fail_in(broken, |batch| retry_after(batch, 4));

    let start = test.push(&follower, start).await;
    let message = test.push(&follower, test.send_message(broken)).await;
    let other = test.push(&follower, test.start_chat()).await;
    assert!(prompt.has_reached(&other));
    test.finish_next_round().await;
    assert_eq!(test.context.cursors.count(&test.site, "prompt").await.unwrap().failing, 1);

    prompt.answer_with(BatchOutcome::done);
    test.wait_for_commit(&prompt, &message).await;
    let calls = prompt.batches.lock().clone();
    let [failed, _of_other, retried] = &calls[..] else { panic!("{} calls", calls.len()) };
    assert!(retried.now.since(failed.now) >= Millis::from_secs(4));
    assert_eq!((retried.attempts, retried.failing_since), (1, Some(failed.now)));
    assert_eq!(prompt.handled_seqs(broken), list_seqs(&start, &message));

    test.finish_next_round().await;
    test.finish_next_round().await;
    assert_eq!(test.list_rows().await, []);
}

#[tokio::test(start_paused = true)]
async fn operator_skips_one_event_or_all_of_a_stuck_conversation() {
    for extent in [SkipExtent::NextEvent, SkipExtent::AllEvents] {
        let prompt = Recorder::prompt();
        let test = Fixture::new(&[&prompt]).await;
        let follower = test.start_follower().await;
        let start = test.start_chat();
        let id = start.entry.conversation;
        prompt.fail_in(id, give_up);
        test.push(&follower, start).await;
        test.finish_next_round().await;
        let behind = test.push(&follower, test.send_message(id)).await;
        test.finish_next_round().await;
        let cursors = &test.context.cursors;
        assert_eq!(cursors.count(&test.site, "prompt").await.unwrap().stuck, 1);
        assert_eq!(prompt.count_calls(), 1);

        prompt.answer_with(BatchOutcome::done);
        assert_eq!(cursors.skip(&test.site, "prompt", None, extent).await, Ok(1));
        let last = test.push(&follower, test.send_message(id)).await;
        test.wait_for_commit(&prompt, &last).await;

        let skipped = if extent == SkipExtent::NextEvent { 1 } else { behind.entry.head.get() };
        assert_eq!(prompt.handled_seqs(id), Vec::from_iter(skipped + 1..=last.entry.head.get()));
    }
}

#[tokio::test(start_paused = true)]
async fn repair_ends_the_pause_before_a_retry() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.start_chat();
    prompt.fail_in(start.entry.conversation, |batch| retry_after(batch, 86_400));
    let start = test.push(&follower, start).await;
    test.finish_next_round().await;

    prompt.answer_with(BatchOutcome::done);
    test.context.store.make_retries_due(&test.site, "prompt", test.now()).await.unwrap();

    test.wait_for_commit(&prompt, &start).await;
}

#[tokio::test(start_paused = true)]
async fn retry_of_an_operator_lets_a_running_call_finish() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.start_chat();
    let id = start.entry.conversation;
    prompt.fail_in(id, |batch| retry_after(batch, 1));
    let start = test.push(&follower, start).await;
    prompt.is_held.send_replace(true);
    prompt.answer_with(BatchOutcome::done);
    test.wait_until(async || prompt.running.lock().contains(&id)).await;

    assert_eq!(test.context.cursors.retry_now(&test.site, "prompt", None).await, Ok(1));
    test.let_seconds_pass(2).await;
    assert_eq!(prompt.begun.lock().len(), 2);
    prompt.is_held.send_replace(false);

    test.let_seconds_pass(4).await;
    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &start));
    assert_eq!(test.list_rows().await, []);
}

#[tokio::test(start_paused = true)]
async fn timer_survives_a_restart_and_repeats_kept_events() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let due_at = test.now() + Millis::from_mins(10);
    prompt.answer_with(move |batch| {
        if batch.now < due_at {
            BatchOutcome::new(batch.cursor, NextCall::At(due_at))
        } else {
            BatchOutcome::done(batch)
        }
    });
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;

    test.run_with_time(follower.stop_following()).await;
    let _follower = test.start_follower().await;
    tokio::time::advance(due_at.since(test.now()).to_duration() - Duration::from_secs(2)).await;
    test.wait_for_commit(&prompt, &start).await;

    assert_eq!(prompt.count_calls(), 2);
    assert!(test.now().since(due_at) < Millis::from_secs(2));
    assert_eq!(prompt.handled_seqs(start.entry.conversation), list_seqs(&start, &start));
}

#[tokio::test(start_paused = true)]
async fn calls_without_room_wait_in_the_table_and_all_get_their_turn() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let starts = Vec::from_iter((0..300).map(|_| test.start_chat()));
    prompt.is_held.send_replace(true);

    test.push_all(&follower, &starts).await;
    test.finish_next_round().await;
    assert_eq!(prompt.running.lock().len(), MAX_CONCURRENCY);
    assert_eq!(test.list_rows().await.len(), starts.len());

    prompt.is_held.send_replace(false);
    for start in &starts {
        test.wait_for_commit(&prompt, start).await;
    }
    test.let_seconds_pass(2).await;
    assert_eq!(prompt.count_calls(), starts.len());
    assert_eq!(test.list_rows().await, []);
    // Only the calls that have waited in memory still had their pushed events.
    assert!((1..100).contains(&test.count_journal_reads()));
}

#[tokio::test(start_paused = true)]
async fn panic_of_a_subscriber_postpones_only_its_conversation_and_is_reported() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let starts = [test.start_chat(), test.start_chat()];
    let [broken, other] = &starts;
    prompt.fail_in(broken.entry.conversation, |_| panic!("the subscriber panics on purpose"));

    test.push_all(&follower, &starts).await;
    test.let_seconds_pass(3).await;
    assert!(prompt.has_reached(other));
    assert_eq!(prompt.begun.lock().len(), 2);
    let bug = HealthSubject::of_site(&test.site, HealthKind::Bug, "");
    assert!(test.context.store.find_health_entry(&bug).await.unwrap().is_some());

    prompt.answer_with(BatchOutcome::done);
    tokio::time::advance(Duration::from_secs(600)).await;
    test.wait_for_commit(&prompt, broken).await;
}

#[tokio::test(start_paused = true)]
async fn health_names_a_subscriber_that_does_not_keep_up() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let subject = HealthSubject::of_site(&test.site, HealthKind::Processing, "");
    let read_health = async || test.context.store.find_health_entry(&subject).await.unwrap();
    prompt.is_held.send_replace(true);

    test.push(&follower, test.start_chat()).await;
    test.wait_until(async || read_health().await.is_some_and(|entry| entry.failures > 0)).await;
    assert_eq!(read_health().await.unwrap().words, "the subscriber prompt does not keep up");

    prompt.is_held.send_replace(false);
    test.wait_until(async || read_health().await.is_some_and(|entry| entry.failures == 0)).await;
}
