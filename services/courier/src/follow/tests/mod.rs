//! Tests the follower with real cursors, fake conversations and a paused clock.

mod fixture;

use super::{BatchOutcome, NextCall, Pace, SubscriberStart};
use crate::cursors::records::SkipExtent;
use fixture::{Fixture, MAX_CONCURRENCY, RARE_CHECK_SECS, Recorder, send_notice};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::{Command, ErasedReason};
use frontdesk_core::ids::Epoch;
use frontdesk_core::problem::Problem;
use frontdesk_core::time::Millis;
use frontdesk_fakes::{Fault, demo_site, new_message};
use frontdesk_rpc::api::courier::{Courier as _, HeadNotice};
use frontdesk_rpc::{ApiError, ShardHost as _};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Long enough for the checks that follow a start.
const SETTLING_TIME: Duration = Duration::from_secs(10);

fn prompt_recorder() -> Arc<Recorder> {
    Recorder::new("prompt", Pace::Prompt, SubscriberStart::Beginning)
}

fn lazy_recorder() -> Arc<Recorder> {
    Recorder::new("lazy", Pace::Lazy, SubscriberStart::Beginning)
}

fn seqs_from(first: u32, last: HeadNotice) -> Vec<u32> {
    (first..=last.head.get()).collect()
}

#[tokio::test(start_paused = true)]
async fn plain_messages_reach_only_prompt_subscribers_at_once() {
    let prompt = prompt_recorder();
    let lazy = lazy_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&prompt, &lazy]).await;
    let follower = test.start_follower().await;
    test.let_time_pass(SETTLING_TIME).await;
    let start = send_notice(&follower, test.start_chat(test.now())).await;
    let id = start.conversation;
    test.wait_until(async || prompt.has_reached(start) && lazy.has_reached(start)).await;

    for _ in 0..7 {
        let message = send_notice(&follower, test.send_message(id, test.now())).await;
        test.wait_until(async || prompt.has_reached(message)).await;
    }
    assert!(lazy.has_reached(start));

    let resolve = test.apply_command(id, &Command::RESOLVE, test.now());
    send_notice(&follower, resolve).await;
    test.wait_until(async || prompt.has_reached(resolve) && lazy.has_reached(resolve)).await;
    assert_eq!(prompt.handled_seqs(id), seqs_from(1, resolve));
    assert_eq!(lazy.handled_seqs(id), seqs_from(1, resolve));
}

#[tokio::test(start_paused = true)]
async fn checks_find_events_without_notices() {
    let lazy = lazy_recorder();
    let test = Fixture::new(5, &[&lazy]).await;
    let _follower = test.start_follower().await;
    // The commit lands half a minute after the time of its event.
    let start = test.start_chat(test.now() - Millis::from_secs(30));
    test.wait_until(async || lazy.has_reached(start)).await;
    test.let_time_pass(Duration::from_secs(60)).await;
    let message = test.send_message(start.conversation, test.now());
    test.wait_until(async || lazy.has_reached(message)).await;
    assert_eq!(lazy.handled_seqs(start.conversation), seqs_from(1, message));
    assert_eq!(lazy.batches.lock().len(), 2, "a check without news calls nobody");
}

#[tokio::test(start_paused = true)]
async fn deep_check_finds_events_of_a_clock_that_was_set_back() {
    let lazy = lazy_recorder();
    let test = Fixture::new(5, &[&lazy]).await;
    let _follower = test.start_follower().await;
    let start = test.start_chat(test.now() - Millis::from_mins(600));
    tokio::time::advance(Duration::from_secs(300)).await;
    test.wait_until(async || lazy.has_reached(start)).await;
}

#[tokio::test(start_paused = true)]
async fn next_owner_continues_from_stored_cursors() {
    let prompt = prompt_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&prompt]).await;
    let live = test.start_chat(test.now() - Millis::from_mins(600)).conversation;
    let follower = test.start_follower().await;
    let shards: Vec<_> = ShardId::all().collect();
    assert_eq!(test.job.running_singletons.load(Ordering::Relaxed), 1);
    test.run_with_time(follower.release_shards(&shards)).await;
    assert_eq!(test.job.running_singletons.load(Ordering::Relaxed), 0);

    let message = test.send_message(live, test.now());
    let start = test.start_chat(test.now());
    let rejected = follower.notice_new_heads(&demo_site(), vec![message]).await;
    assert_eq!(rejected, Err(ApiError::OwnedByOtherNode));
    tokio::time::advance(Duration::from_secs(3 * 24 * 3_600)).await;
    test.let_time_pass(SETTLING_TIME).await;
    assert!(!prompt.has_reached(message));
    let shards: Vec<_> = shards.into_iter().map(|shard| (shard, Epoch::new(2))).collect();
    follower.acquire_shards(&shards).await.unwrap();
    test.wait_until(async || prompt.has_reached(message) && prompt.has_reached(start)).await;
    assert_eq!(prompt.handled_seqs(live), seqs_from(1, message));
    assert_eq!(test.job.running_singletons.load(Ordering::Relaxed), 1);
}

#[tokio::test(start_paused = true)]
async fn backlog_is_complete_when_the_catch_up_ends() {
    let lazy = lazy_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&lazy]).await;
    let long_ago = test.now() - Millis::from_mins(100_000);
    let start_long_chat = |_| {
        let id = test.start_chat(long_ago).conversation;
        test.send_message(id, long_ago);
        test.apply_command(id, &Command::RESOLVE, long_ago)
    };
    *test.roles.sessions.page_length.lock() = 70;

    let chats: Vec<_> = (0..450).map(start_long_chat).collect();
    let _follower = test.start_follower().await;
    for chat in chats {
        assert_eq!(lazy.handled_seqs(chat.conversation), seqs_from(1, chat));
    }
    assert_eq!(lazy.most_running.load(Ordering::Relaxed), MAX_CONCURRENCY);
}

#[tokio::test(start_paused = true)]
async fn new_subscriber_gets_only_later_events_and_can_replay() {
    let test = Fixture::new(RARE_CHECK_SECS, &[]).await;
    let hours_ago = |hours: u64| test.now() - Millis::from_mins(hours * 60);
    let id = test.start_chat(hours_ago(9)).conversation;
    let messages = [8, 7, 6, 4, 3].map(|hours| test.send_message(id, hours_ago(hours)));
    let hook = Recorder::new("hook", Pace::Prompt, SubscriberStart::At(hours_ago(5)));
    let _follower = test.start_follower().await;
    test.configure_subscribers(&[&hook]).await;
    test.wait_for_catch_up().await;
    let first_run = seqs_from(messages[3].head.get(), messages[4]);
    assert_eq!(hook.handled_seqs(id), first_run);

    let cursors = &test.context.cursors;
    let site = demo_site();
    cursors.replay_from(&site, "hook", hours_ago(7) - Millis::from_mins(30)).await.unwrap();
    test.wait_for_catch_up().await;
    let replay = seqs_from(messages[1].head.get(), messages[4]);
    assert_eq!(hook.handled_seqs(id), [first_run, replay].concat());

    test.configure_subscribers(&[]).await;
    let store = &test.context.store;
    test.wait_until(async || store.list_subscriptions(&site).await == Ok(vec![])).await;
}

#[tokio::test(start_paused = true)]
async fn failing_conversation_waits_and_holds_up_no_other() {
    let prompt = prompt_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&prompt]).await;
    let broken = test.start_chat(test.now()).conversation;
    prompt.fail_in(broken, |batch| match batch.attempts {
        0 => NextCall::Retry {
            at: batch.now + Millis::from_secs(20),
            error: Problem::without_code("rejected"),
        },
        _ => NextCall::Stuck { error: Problem::without_code("refused again") },
    });
    let follower = test.start_follower().await;
    let message = send_notice(&follower, test.send_message(broken, test.now())).await;
    let other = send_notice(&follower, test.start_chat(test.now())).await;
    test.wait_until(async || prompt.has_reached(other)).await;
    let cursors = &test.context.cursors;
    let site = demo_site();
    test.wait_until(async || cursors.count(&site, "prompt").await.unwrap().stuck == 1).await;
    let mut calls = prompt.batches.lock().clone();
    calls.retain(|batch| batch.summary.id == broken);
    assert_eq!(calls.len(), 2);
    assert!(calls[1].now.since(calls[0].now) >= Millis::from_secs(20));
    assert_eq!(calls[1].failing_since, Some(calls[0].now));

    prompt.answer_with(BatchOutcome::done);
    assert_eq!(cursors.skip(&site, "prompt", None, SkipExtent::NextEvent).await, Ok(1));
    test.wait_until(async || prompt.has_reached(message)).await;
    assert_eq!(prompt.handled_seqs(broken), seqs_from(2, message));
}

#[tokio::test(start_paused = true)]
async fn repair_ends_the_pause_before_a_retry() {
    let prompt = prompt_recorder();
    let test = Fixture::new(5, &[&prompt]).await;
    let chat = test.start_chat(test.now());
    prompt.fail_in(chat.conversation, |batch| NextCall::Retry {
        at: batch.now + Millis::from_mins(1_000_000),
        error: Problem::without_code("away"),
    });
    let _follower = test.start_follower().await;
    let site = demo_site();
    test.wait_until(async || {
        test.context.cursors.count(&site, "prompt").await.unwrap().failing == 1
    })
    .await;

    prompt.answer_with(BatchOutcome::done);
    test.context.store.make_retries_due(&site, "prompt", test.now()).await.unwrap();

    test.wait_until(async || prompt.has_reached(chat)).await;
}

#[tokio::test(start_paused = true)]
async fn retry_lets_a_running_call_finish() {
    let prompt = prompt_recorder();
    let test = Fixture::new(5, &[&prompt]).await;
    let chat = test.start_chat(test.now());
    prompt.fail_in(chat.conversation, |batch| NextCall::Retry {
        at: batch.now + Millis::from_secs(1),
        error: Problem::without_code("away"),
    });
    let _follower = test.start_follower().await;
    test.wait_until(async || !prompt.batches.lock().is_empty()).await;
    prompt.is_held.send_replace(true);
    prompt.answer_with(BatchOutcome::done);
    test.wait_until(async || prompt.is_running()).await;

    assert_eq!(test.context.cursors.retry_now(&demo_site(), "prompt", None).await, Ok(1));
    test.let_time_pass(Duration::from_secs(1)).await;
    prompt.is_held.send_replace(false);

    test.wait_until(async || prompt.has_reached(chat)).await;
}

#[tokio::test(start_paused = true)]
async fn timer_survives_a_restart_and_repeats_kept_events() {
    let lazy = lazy_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&lazy]).await;
    let start = test.start_chat(test.now());
    let due = test.now() + Millis::from_mins(10);
    lazy.answer_with(move |batch| match batch.now < due {
        true => BatchOutcome { cursor: batch.cursor, next: NextCall::At(due) },
        false => BatchOutcome::done(batch),
    });

    let follower = test.start_follower().await;
    test.run_with_time(follower.stop_following()).await;
    let _follower = test.start_follower().await;
    test.let_time_pass(SETTLING_TIME).await;
    assert_eq!(lazy.batches.lock().len(), 1);
    tokio::time::advance(Duration::from_secs(600)).await;
    test.wait_until(async || lazy.has_reached(start)).await;
}

#[tokio::test(start_paused = true)]
async fn absence_of_sessions_is_no_failure_of_the_subscriber() {
    let prompt = prompt_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&prompt]).await;
    let follower = test.start_follower().await;
    test.roles.calls.inject("sessions", Fault::Unavailable);
    let start = send_notice(&follower, test.start_chat(test.now())).await;
    test.let_time_pass(SETTLING_TIME).await;
    test.roles.calls.heal();
    test.wait_until(async || prompt.has_reached(start)).await;
    assert!(prompt.batches.lock().iter().all(|batch| batch.attempts == 0));
}

#[tokio::test(start_paused = true)]
async fn erasure_is_delivered_once_and_its_cursor_settles() {
    let prompt = prompt_recorder();
    let test = Fixture::new(5, &[&prompt]).await;
    let id = test.start_chat(test.now()).conversation;
    let _follower = test.start_follower().await;
    let erase = Command::Erase { reason: ErasedReason::Request };
    let erasure = test.apply_command(id, &erase, test.now());
    test.wait_until(async || prompt.has_reached(erasure)).await;
    test.wait_for_stored_cursors("prompt").await;
    // Deep checks list the conversation again.
    for _ in 0..6 {
        tokio::time::advance(Duration::from_secs(24 * 3_600)).await;
        test.let_time_pass(SETTLING_TIME).await;
    }
    assert_eq!(prompt.handled_seqs(id), seqs_from(1, erasure));

    assert_eq!(test.context.store.list_busy_subscribers(&demo_site()).await, Ok(vec![]));
}

#[tokio::test(start_paused = true)]
async fn spike_delays_only_lists_and_search_and_costs_no_email() {
    let [lazy, email, lists, search] =
        [Pace::Lazy, Pace::ForEmail, Pace::ForLists, Pace::ForSearch]
            .map(|pace| Recorder::new(&format!("{pace:?}"), pace, SubscriberStart::Beginning));
    let test = Fixture::new(RARE_CHECK_SECS, &[&lazy, &email, &lists, &search]).await;
    *test.roles.sessions.page_length.lock() = 70;
    let follower = test.start_follower().await;
    test.let_time_pass(SETTLING_TIME).await;
    let [short, long] = [(); 2].map(|()| test.start_chat(test.now()));
    follower.notice_new_heads(&demo_site(), [short, long].repeat(200)).await.unwrap();
    test.wait_until(async || lazy.has_reached(short)).await;

    let end = test.apply_command(short.conversation, &Command::RESOLVE, test.now());
    send_notice(&follower, end).await;
    test.wait_until(async || lists.has_reached(long) && search.has_reached(end)).await;
    test.let_time_pass(SETTLING_TIME).await;
    assert_eq!([&email, &lists, &search].map(|one| one.batches.lock().len()), [0, 2, 1]);
    assert!(test.context.cursors.has_backlog(&demo_site(), "ForSearch", 100).await.unwrap());
    test.wait_until(async || search.has_reached(long)).await;
}

#[tokio::test(start_paused = true)]
async fn messages_of_many_live_chats_reach_the_lists_with_their_history() {
    let lists = Recorder::new("lists", Pace::ForLists, SubscriberStart::Beginning);
    let test = Fixture::new(5, &[&lists]).await;
    *test.roles.sessions.page_length.lock() = 70;
    let starts = [(); 130].map(|()| test.start_chat(test.now()));
    let _follower = test.start_follower().await;
    let messages = starts.map(|start| test.send_message(start.conversation, test.now()));
    test.wait_until(async || messages.iter().all(|message| lists.has_reached(*message))).await;
    assert!(lists.batches.lock().iter().all(|b| b.earlier_events.len() == b.cursor.get() as usize));
}

#[tokio::test(start_paused = true)]
async fn only_pages_of_plain_messages_are_skipped() {
    let prompt = prompt_recorder();
    prompt.answer_with(BatchOutcome::skipping_plain_messages);
    let test = Fixture::new(RARE_CHECK_SECS, &[&prompt]).await;
    *test.roles.sessions.page_length.lock() = 10;
    let id = test.start_chat(test.now()).conversation;
    let follower = test.start_follower().await;
    test.let_time_pass(SETTLING_TIME).await;
    for (command, pages) in [(new_message("Bye"), 2), (Command::RESOLVE, 5)] {
        prompt.batches.lock().clear();
        let _ = [(); 45].map(|()| test.send_message(id, test.now()));
        let last = send_notice(&follower, test.apply_command(id, &command, test.now())).await;
        test.wait_until(async || prompt.has_reached(last)).await;
        assert_eq!(prompt.batches.lock().len(), pages);
    }
}

#[tokio::test(start_paused = true)]
async fn notice_causes_no_write_before_its_call_and_a_lost_call_is_repeated() {
    let held = prompt_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&held]).await;
    let follower = test.start_follower().await;
    test.let_time_pass(SETTLING_TIME).await;
    held.is_held.send_replace(true);

    let start = send_notice(&follower, test.start_chat(test.now())).await;
    test.wait_until(async || held.is_running()).await;
    test.run_with_time(follower.stop_following()).await;
    let stored =
        test.context.store.find_cursors(&demo_site(), "prompt", &[start.conversation]).await;
    assert!(stored.unwrap().is_empty());

    let successor = prompt_recorder();
    test.configure_subscribers(&[&successor]).await;
    let _follower = test.start_follower().await;
    test.wait_until(async || successor.has_reached(start)).await;
}

#[tokio::test(start_paused = true)]
async fn notices_beyond_one_round_wait_in_the_table() {
    let prompt = prompt_recorder();
    let test = Fixture::new(RARE_CHECK_SECS, &[&prompt]).await;
    let follower = test.start_follower().await;
    test.let_time_pass(SETTLING_TIME).await;
    let starts = Vec::from_iter((0..300).map(|_| test.start_chat(test.now())));
    prompt.is_held.send_replace(true);

    follower.notice_new_heads(&demo_site(), starts.clone()).await.unwrap();
    test.wait_until(async || prompt.is_running()).await;
    assert_eq!(test.context.cursors.count(&demo_site(), "prompt").await.unwrap().pending, 44);

    prompt.is_held.send_replace(false);
    test.wait_until(async || starts.iter().all(|start| prompt.has_reached(*start))).await;
    assert!(starts.iter().all(|one| prompt.handled_seqs(one.conversation) == seqs_from(1, *one)));
}

#[tokio::test(start_paused = true)]
async fn plain_messages_reach_search_together_and_never_the_assistant() {
    let search = Recorder::new("search", Pace::ForSearch, SubscriberStart::Beginning);
    let assistant = Recorder::new("assistant", Pace::ForAssistant, SubscriberStart::Beginning);
    let test = Fixture::new(RARE_CHECK_SECS, &[&search, &assistant]).await;
    *test.roles.sessions.page_length.lock() = 70;
    let id = test.start_chat(test.now()).conversation;
    let follower = test.start_follower().await;
    test.let_time_pass(SETTLING_TIME).await;
    let sent_at = test.now();

    send_notice(&follower, test.send_message(id, sent_at)).await;
    test.let_time_pass(Duration::from_secs(2)).await;
    let last = send_notice(&follower, test.send_message(id, test.now())).await;
    test.wait_until(async || search.has_reached(last)).await;

    assert!(test.now().since(sent_at) < Millis::from_secs(15));
    assert_eq!([&search, &assistant].map(|one| one.batches.lock().len()), [2, 0]);
}
