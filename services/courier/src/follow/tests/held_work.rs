//! Tests the work of lists, search and reports that waits in memory. Each test runs for all three.

use super::fixture::{DELAY_SECS, Fixture, all_shards, list_seqs};
use super::recorder::Recorder;
use crate::cursors::positions::HeldWorkKind;
use crate::follow::{BatchOutcome, EventBatch, Follower, Pace, list_conversations_behind};
use frontdesk_conversation::{Command, ErasedReason};
use frontdesk_conversation_rpc::api::courier::PushedCommit;
use frontdesk_core::principal::Audience;
use frontdesk_fakes::{Fault, new_message};
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::sync::Arc;

const SECRET: &str = "My password is swordfish";
/// A result stays unsaved for this long.
const UNSAVED_SECS: u64 = 10 * DELAY_SECS;

fn held_paces() -> [Pace; 3] {
    HeldWorkKind::ALL.map(|kind| match kind {
        HeldWorkKind::Lists => Pace::ForLists,
        HeldWorkKind::Search => Pace::ForSearch,
        HeldWorkKind::Reports => Pace::WhenQuiet,
    })
}

/// Its start has been handled, and all positions have passed it.
async fn start_settled_chat(test: &Fixture, follower: &Follower) -> PushedCommit {
    let start = test.push(follower, test.start_chat()).await;
    test.let_seconds_pass(DELAY_SECS + 6).await;
    start
}

/// Saves only when it must, and then adds the events that it has gathered to `saved`.
fn gather_events(recorder: &Recorder, saved: &Arc<Mutex<Vec<u32>>>) {
    let saved = saved.clone();
    recorder.answer_with(move |batch: &EventBatch| {
        let mut gathered = batch.kept_value::<Vec<u32>>().as_deref().cloned().unwrap_or_default();
        gathered.extend(batch.events.iter().map(|event| event.seq.get()));
        if batch.may_stay_unsaved && batch.is_running_chat() {
            return BatchOutcome::unsaved(batch, Arc::new(gathered), 100);
        }
        saved.lock().extend(gathered);
        BatchOutcome::done(batch)
    });
}

#[tokio::test(start_paused = true)]
async fn messages_that_are_far_apart_need_no_row_and_no_journal_read() {
    let recorders = held_paces().map(Recorder::with_pace);
    let test = Fixture::new(&recorders.each_ref()).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;

    for _ in 0..3 {
        let message = test.push(&follower, test.send_message(id)).await;
        for _ in 0..DELAY_SECS + 2 {
            test.finish_next_round().await;
            assert_eq!(test.count_rows().await, 0);
        }
        assert!(recorders.iter().all(|one| one.handled_seqs(id) == list_seqs(&start, &message)));
    }
    assert_eq!(test.count_journal_reads(), 0);
}

#[tokio::test(start_paused = true)]
async fn push_that_comes_after_the_log_still_spares_the_read() {
    let recorders = held_paces().map(Recorder::with_pace);
    let test = Fixture::new(&recorders.each_ref()).await;
    let follower = test.start_follower().await;
    let id = start_settled_chat(&test, &follower).await.entry.conversation;

    let message = test.send_message(id);
    test.finish_next_round().await;
    let message = test.push(&follower, message).await;

    for recorder in &recorders {
        test.wait_for_commit(recorder, &message).await;
    }
    assert_eq!(test.count_journal_reads(), 0);
}

#[tokio::test(start_paused = true)]
async fn crash_loses_no_held_work_and_repeats_nothing_for_a_webhook() {
    for pace in held_paces() {
        let test = Fixture::new(&[&Recorder::with_pace(pace), &Recorder::prompt()]).await;
        let follower = test.start_follower().await;
        let id = start_settled_chat(&test, &follower).await.entry.conversation;
        let message = test.push(&follower, test.send_message(id)).await;
        test.finish_next_round().await;
        assert_eq!(test.count_rows().await, 0);

        test.crash_follower().await;
        let [held, webhook] = [Recorder::with_pace(pace), Recorder::prompt()];
        let _successor = test.start_other_follower(&[&held, &webhook], &all_shards()).await;

        test.wait_for_commit(&held, &message).await;
        assert_eq!(held.handled_seqs(id), list_seqs(&message, &message));
        assert_eq!(webhook.count_calls(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn wait_for_the_first_call_does_not_put_off_the_saving() {
    let (saved, recorder) = (Arc::default(), Recorder::with_pace(Pace::WhenQuiet));
    gather_events(&recorder, &saved);
    let test = Fixture::new(&[&recorder]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;

    test.let_seconds_pass(UNSAVED_SECS - 2).await;
    assert!(recorder.has_reached(&start) && saved.lock().is_empty());
    test.let_seconds_pass(4).await;
    assert_eq!(*saved.lock(), list_seqs(&start, &start));
}

#[derive(Debug, Clone, Copy)]
enum Interruption {
    TimeRunsOut,
    ChatEnds,
    Crash,
    CrashAndTrimmedLog,
    PlannedMove,
    FailedCall,
    FailedRead,
    Replay,
}

#[tokio::test(start_paused = true)]
async fn unsaved_result_is_saved_whatever_interrupts_it() {
    use Interruption::*;
    let all = [
        TimeRunsOut,
        ChatEnds,
        Crash,
        CrashAndTrimmedLog,
        PlannedMove,
        FailedCall,
        FailedRead,
        Replay,
    ];
    for interruption in all {
        let saved = Arc::default();
        let [first, second] = [(); 2].map(|()| Recorder::with_pace(Pace::ForSearch));
        gather_events(&first, &saved);
        gather_events(&second, &saved);
        let test = Fixture::new(&[&first]).await;
        let follower = test.start_follower().await;
        let start = start_settled_chat(&test, &follower).await;
        let id = start.entry.conversation;
        let mut last = test.push(&follower, test.send_message(id)).await;
        test.let_seconds_pass(DELAY_SECS + 6).await;
        assert!(first.has_reached(&last) && saved.lock().is_empty());
        assert_eq!(test.count_rows().await, 0);

        match interruption {
            TimeRunsOut => {}
            ChatEnds => {
                last = test.push(&follower, test.apply_command(id, &Command::RESOLVE)).await
            }
            Crash | CrashAndTrimmedLog => {
                test.crash_follower().await;
                if matches!(interruption, CrashAndTrimmedLog) {
                    test.roles.sessions.forget_commit_log();
                }
                test.start_other_follower(&[&second], &all_shards()).await;
            }
            PlannedMove => {
                test.run_with_time(follower.stop_following()).await;
                assert_eq!(test.count_rows().await, 1);
                test.start_other_follower(&[&second], &all_shards()).await;
            }
            FailedCall => {
                let away = || Err(ApiError::unavailable("away"));
                first.answer_with(move |batch| BatchOutcome::done_or_retried(batch, away()));
                last = test.push(&follower, test.send_message(id)).await;
                test.let_seconds_pass(DELAY_SECS + 2).await;
                gather_events(&first, &saved);
            }
            FailedRead => {
                test.roles.calls.inject("follow_event_page", Fault::Unavailable);
                last = test.send_message(id);
                test.let_seconds_pass(DELAY_SECS + 3).await;
                test.roles.calls.heal();
            }
            Replay => {
                let cursors = &test.context.cursors;
                cursors.replay_from(&test.site, "ForSearch", test.now()).await.unwrap();
            }
        }

        test.let_seconds_pass(UNSAVED_SECS).await;
        assert_eq!(*saved.lock(), list_seqs(&start, &last), "{interruption:?}");
        assert_eq!(test.count_rows().await, 0, "{interruption:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn planned_move_repeats_no_finished_work() {
    for pace in held_paces() {
        let first = Recorder::with_pace(pace);
        let test = Fixture::new(&[&first]).await;
        let follower = test.start_follower().await;
        let id = start_settled_chat(&test, &follower).await.entry.conversation;
        let message = test.push(&follower, test.send_message(id)).await;
        let other = test.push(&follower, test.start_chat()).await.entry.conversation;
        test.push(&follower, test.apply_command(other, &Command::RESOLVE)).await;

        test.run_with_time(follower.stop_following()).await;
        let second = Recorder::with_pace(pace);
        let _successor = test.start_other_follower(&[&second], &all_shards()).await;

        test.wait_for_commit(&second, &message).await;
        assert_eq!(*second.begun.lock(), [id]);
    }
}

#[tokio::test(start_paused = true)]
async fn held_message_is_read_from_the_journal_after_a_change_whose_push_was_lost() {
    for (pace, change, can_read_log) in
        held_paces().into_iter().flat_map(|pace| (0..4).map(move |n| (pace, n % 2, n < 2)))
    {
        let recorder = Recorder::with_pace(pace);
        let test = Fixture::new(&[&recorder]).await;
        let follower = test.start_follower().await;
        let id = start_settled_chat(&test, &follower).await.entry.conversation;
        let secret = test.push(&follower, test.apply_command(id, &new_message(SECRET))).await;
        test.finish_next_round().await;
        if !can_read_log {
            test.roles.calls.inject("read_commit_log", Fault::Unavailable);
        }

        let changes = [
            Command::Erase { reason: ErasedReason::Request },
            Command::RemoveMessage { seq: secret.entry.head, audience: Audience::Public },
        ];
        let last = test.apply_command(id, &changes[change]);
        test.context.sessions.erase_next_events(id, secret.entry.after).await.unwrap();

        test.wait_for_commit(&recorder, &last).await;
        assert!(!recorder.has_seen_message(SECRET), "{pace:?}, {:?}", changes[change]);
    }
}

#[tokio::test(start_paused = true)]
async fn call_that_hangs_gets_a_row() {
    for pace in held_paces() {
        let recorder = Recorder::with_pace(pace);
        let test = Fixture::new(&[&recorder]).await;
        let follower = test.start_follower().await;
        recorder.is_held.send_replace(true);
        let start = test.push(&follower, test.start_chat()).await;

        test.let_seconds_pass(DELAY_SECS + 8).await;
        assert_eq!(test.count_rows().await, 1);

        recorder.is_held.send_replace(false);
        test.let_seconds_pass(2).await;
        assert_eq!(recorder.handled_seqs(start.entry.conversation), list_seqs(&start, &start));
        assert_eq!(test.count_rows().await, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn conversation_counts_as_behind_while_its_change_is_held_but_not_for_an_unsaved_result() {
    let search = Recorder::with_pace(Pace::ForSearch);
    gather_events(&search, &Arc::default());
    let test = Fixture::new(&[&search]).await;
    let follower = test.start_follower().await;
    let subscriber = ("ForSearch", HeldWorkKind::Search);
    let list_behind = async || {
        list_conversations_behind(&test.context, &test.site, subscriber, 10).await.unwrap().unwrap()
    };

    let start = test.push(&follower, test.start_chat()).await;
    test.finish_next_round().await;
    assert_eq!(list_behind().await, [start.entry.conversation].into());

    test.let_seconds_pass(DELAY_SECS + 6).await;
    assert_eq!(list_behind().await, [].into());
}
