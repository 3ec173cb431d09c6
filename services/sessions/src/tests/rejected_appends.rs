//! Tests of refused appends: answers stay correct, and retries never store a message twice.

use crate::testing::*;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Activity, Command, CommandOutcome, ConversationPhase};
use frontdesk_conversation_proto::{decode_event, encode_event};
use frontdesk_conversation_rpc::api::sessions::Sessions as _;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Origin;
use frontdesk_rpc::ApiError;
use frontdesk_store::journal::Record;
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for any answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);

async fn send_message_with_fault(
    fault: AppendFault,
) -> (SessionsFixture, Result<CommandOutcome, ApiError>) {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    fixture.journal.lock_state().faults = [fault].into();
    let reply = fixture.submit_command(id, &visitor, message_command("m1"));
    let reply = tokio::time::timeout(ANSWER_TIMEOUT, reply)
        .await
        .expect("the command was not answered in time");
    run_ready_tasks().await;
    (fixture, reply)
}

#[tokio::test(start_paused = true)]
async fn single_append_failure_is_retried_invisibly() {
    for fault in [
        AppendFault::Conflict,
        AppendFault::Unavailable,
        AppendFault::UnknownNotStored,
        AppendFault::UnknownButStored,
    ] {
        let (fixture, reply) = send_message_with_fault(fault).await;
        let Ok(CommandOutcome::Sent { seq, duplicate: false, .. }) = reply else {
            panic!("{fault:?}: {reply:?}")
        };
        assert_eq!(seq, Seq::new(5), "{fault:?}");
        assert_eq!(fixture.stored_event_count(conversation_id(1)), 5, "{fault:?}");
        assert_eq!(fixture.published_seqs(conversation_id(1)), [5], "{fault:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn unanswered_append_is_found_after_timeout() {
    let (fixture, reply) = send_message_with_fault(AppendFault::NoAnswer).await;
    let Ok(CommandOutcome::Sent { seq, .. }) = reply else { panic!("{reply:?}") };
    assert_eq!(seq, Seq::new(5));
    assert_eq!(fixture.published_seqs(conversation_id(1)), [5]);
    assert_eq!(fixture.send_message(conversation_id(1), &test_visitor(1), "m2").await, 6);
}

#[tokio::test(start_paused = true)]
async fn stored_command_is_not_repeated() {
    let fixture = SessionsFixture::start().await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    fixture.submit_command(id, &visitor, start_command()).await.unwrap();
    fixture.journal.hold_appends(true);
    fixture.journal.lock_state().faults = [AppendFault::UnknownButStored, AppendFault::None].into();
    let resolved = fixture.submit_command(id, &visitor, Command::RESOLVE);
    run_ready_tasks().await;

    let reopened = fixture.submit_command(id, &visitor, Command::Reopen);
    run_ready_tasks().await;
    fixture.journal.hold_appends(false);
    assert_eq!(resolved.await, Ok(CommandOutcome::Done));
    assert_eq!(reopened.await, Ok(CommandOutcome::Done));
    // Started, queued, resolved, reopened, queued.
    assert_eq!(fixture.stored_event_count(id), 5);
    assert_eq!(fixture.summary(id).await.phase, ConversationPhase::Waiting);
}

#[tokio::test(start_paused = true)]
async fn repeated_activity_is_stored_once() {
    let fixture = SessionsFixture::start().await;
    let id = conversation_id(1);
    fixture.submit_command(id, &test_visitor(1), start_command()).await.unwrap();

    let activity = Activity::for_staff("a".parse().unwrap(), "call", &[], "a call");
    let command = Command::RecordActivity(Box::new(activity));
    let submit = || fixture.submit_command(id, Origin::System, command.clone());
    // All three arrive in one turn.
    for (reply, is_repeated) in [(submit(), false), (submit(), true), (submit(), true)] {
        let outcome = reply.await;
        assert!(
            matches!(outcome, Ok(CommandOutcome::Sent { duplicate, .. }) if duplicate == is_repeated)
        );
    }
    // Started, queued, the activity.
    assert_eq!(fixture.stored_event_count(id), 3);
}

#[tokio::test(start_paused = true)]
async fn commands_after_rejected_append_retry_in_order() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.journal.hold_appends(true);
    fixture.journal.lock_state().faults = [AppendFault::Conflict].into();
    let mut replies = Vec::new();
    for n in 0..5 {
        replies.push(fixture.submit_command(id, &visitor, message_command(&format!("m{n}"))));
        run_ready_tasks().await;
    }
    fixture.journal.hold_appends(false);
    for (n, reply) in replies.into_iter().enumerate() {
        assert_eq!(sent_seq(reply.await) as usize, 5 + n);
    }
}

#[tokio::test(start_paused = true)]
async fn lasting_journal_failure_returns_unavailable_quickly() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.journal.lock_state().faults = [AppendFault::Unavailable; 64].into();
    let started_at = Instant::now();
    let reply = fixture.submit_command(id, &visitor, message_command("m1")).await;
    assert!(matches!(reply, Err(ApiError::Unavailable { .. })));
    assert!(started_at.elapsed() < Duration::from_secs(5));
    assert_eq!(fixture.stored_event_count(id), 4);
    fixture.journal.lock_state().faults.clear();
    assert_eq!(fixture.send_message(id, &visitor, "m1").await, 5);
}

#[tokio::test(start_paused = true)]
async fn fenced_shard_rejects_all_requests() {
    let (fixture, reply) = send_message_with_fault(AppendFault::NewOwner).await;
    assert!(matches!(reply, Err(ApiError::OwnedByOtherNode)));
    assert_eq!(fixture.stored_event_count(conversation_id(1)), 4);
    let after =
        fixture.submit_command(conversation_id(1), &test_visitor(1), message_command("m2")).await;
    assert!(matches!(after, Err(ApiError::OwnedByOtherNode)));
    let summary = fixture
        .sessions
        .read_conversation_summary(conversation_id(1), SystemRight::Maintenance.into())
        .await;
    assert!(matches!(summary, Err(ApiError::OwnedByOtherNode)));
}

#[tokio::test(start_paused = true)]
async fn late_retry_returns_original_seq() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    let first = fixture.submit_command(id, &visitor, message_command("m0")).await.unwrap();
    let CommandOutcome::Sent { seq, at, .. } = first else { panic!("the message was not sent") };

    for n in 1..100 {
        fixture.send_message(id, &visitor, &format!("m{n}")).await;
    }
    let retried = Ok(CommandOutcome::Sent { seq, at, duplicate: true });
    assert_eq!(fixture.submit_command(id, &visitor, message_command("m0")).await, retried);

    // A retry also succeeds when the sender may no longer write.
    fixture.submit_command(id, &visitor, Command::RESOLVE).await.unwrap();
    assert_eq!(fixture.submit_command(id, &visitor, message_command("m0")).await, retried);
    let new = fixture.submit_command(id, &visitor, message_command("new")).await;
    assert!(matches!(new, Err(ApiError::InvalidState(_))));

    // Deduplication keys are separate for each sender.
    let other = fixture.submit_command(id, &test_agent(8), message_command("m0")).await;
    assert!(matches!(other, Err(ApiError::InvalidState(_))));
}

#[tokio::test(start_paused = true)]
async fn unanswered_appends_do_not_block_shard() {
    let settings =
        crate::SessionsSettings { appends_in_flight: 2.try_into().unwrap(), ..Default::default() };
    let (fixture, id, visitor) = SessionsFixture::with_settings_and_chat(settings).await;
    fixture.journal.lock_state().faults = [AppendFault::NoAnswer; 5].into();
    for n in 0..6 {
        let key = format!("m{n}");
        let sent =
            tokio::time::timeout(ANSWER_TIMEOUT, fixture.send_message(id, &visitor, &key)).await;
        assert_eq!(sent, Ok(5 + n));
    }
}

#[tokio::test(start_paused = true)]
async fn unpublished_events_are_sent_after_failed_load() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    fixture.journal.lock_state().faults = [AppendFault::UnknownButStored].into();
    fixture.journal.lock_state().loads_to_fail = 3;
    let reply = fixture.submit_command(id, &visitor, message_command("m1")).await;
    assert!(matches!(reply, Err(ApiError::Unavailable { .. })));
    assert_eq!(fixture.published_seqs(id), [] as [u32; 0]);
    // Readers receive the event although no request follows.
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(fixture.published_seqs(id), [5]);
    assert_eq!(fixture.send_message(id, &visitor, "m1").await, 5);
    assert_eq!(fixture.send_message(id, &visitor, "m2").await, 6);
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [5, 6]);
}

#[tokio::test(start_paused = true)]
async fn late_append_is_published_once() {
    let (fixture, reply) = send_message_with_fault(AppendFault::StoredLate).await;
    let id = conversation_id(1);
    assert!(matches!(reply, Err(ApiError::Unavailable { .. })));
    assert_eq!(fixture.summary(id).await.head_seq, Seq::new(4));
    // Readers receive the event although no request follows.
    tokio::time::sleep(STALL_TIME).await;
    assert_eq!(fixture.published_seqs(id), [5]);
    assert_eq!(fixture.summary(id).await.head_seq, Seq::new(5));
    assert!(fixture.attach_reader(id, &test_visitor(1), 5).await.is_ok());
    assert_eq!(fixture.send_message(id, &test_visitor(1), "m1").await, 5);
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [5]);
}

#[tokio::test(start_paused = true)]
async fn cursor_at_late_append_is_accepted_before_the_owner_knows_it() {
    let (fixture, _) = send_message_with_fault(AppendFault::StoredLate).await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    while fixture.stored_event_count(id) < 5 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert!(fixture.attach_reader(id, &visitor, 5).await.is_ok());
    // A record that the journal has stored without an answer.
    append_foreign_event(&fixture, id);
    assert!(fixture.attach_reader(id, &visitor, 6).await.is_ok());
    let beyond = fixture.attach_reader(id, &visitor, 7).await;
    assert!(matches!(beyond, Err(ApiError::InvalidArgument(_))));
}

#[tokio::test(start_paused = true)]
async fn retry_finds_its_own_late_append() {
    let (fixture, reply) = send_message_with_fault(AppendFault::StoredLate).await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    assert!(matches!(reply, Err(ApiError::Unavailable { .. })));
    let retried = fixture.submit_command(id, &visitor, message_command("m1")).await;
    assert!(
        matches!(retried, Ok(CommandOutcome::Sent { seq, duplicate: true, .. }) if seq == Seq::new(5))
    );
    tokio::time::sleep(STALL_TIME).await;
    assert_eq!(fixture.published_seqs(id), [5]);
}

#[tokio::test(start_paused = true)]
async fn old_retry_does_not_block_new_messages() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    for n in 0..50 {
        fixture.send_message(id, &visitor, &format!("m{n}")).await;
    }

    let appends = fixture.journal.lock_state().append_count;
    let replies = ["new1", "m0", "new2", "m1"]
        .map(|key| fixture.submit_command(id, &visitor, message_command(key)));
    let mut seqs = Vec::new();
    for reply in replies {
        let Ok(CommandOutcome::Sent { seq, duplicate, .. }) = reply.await else {
            panic!("the message was not sent")
        };
        seqs.push((seq.get(), duplicate));
    }
    assert_eq!(seqs, [(55, false), (5, true), (56, false), (6, true)]);
    assert_eq!(
        fixture.journal.lock_state().append_count,
        appends + 2,
        "one append was refused, the next one leaves out the old messages"
    );
}

#[tokio::test(start_paused = true)]
async fn damaged_conversation_is_not_reloaded_forever() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    {
        let mut stored = fixture.journal.lock_state();
        (stored.loads_report_damage, stored.faults) =
            (true, [AppendFault::UnknownButStored].into());
    }
    let reply = fixture.submit_command(id, &visitor, message_command("m1")).await;
    assert!(matches!(reply, Err(ApiError::Internal(_))));
    let loads = fixture.journal.lock_state().load_count;
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(fixture.journal.lock_state().load_count, loads);
}

#[tokio::test(start_paused = true)]
async fn command_completes_after_caller_disconnects() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.journal.lock_state().faults = [AppendFault::Conflict].into();
    drop(fixture.submit_command(id, &visitor, message_command("m1")));
    run_ready_tasks().await;
    assert_eq!(fixture.stored_event_count(id), 5);
}

#[tokio::test(start_paused = true)]
async fn appends_run_singly_while_late_append_is_possible() {
    let (fixture, reply) = send_message_with_fault(AppendFault::StoredLate).await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    assert!(matches!(reply, Err(ApiError::Unavailable { .. })));

    // If both were in flight when the late append is applied and the first of them is lost, the
    // second would find the head it expects.
    fixture.journal.lock_state().faults.extend([AppendFault::UnknownNotStored]);
    let first = fixture.submit_command(id, &visitor, message_command("m2"));
    run_ready_tasks().await;

    let second = fixture.submit_command(id, &visitor, message_command("m3"));
    let first = first.await.unwrap();
    let second = second.await.unwrap();
    for (outcome, expected_seq, key) in [(first, 6, "m2"), (second, 7, "m3")] {
        assert!(
            matches!(outcome, CommandOutcome::Sent { seq, .. } if seq == Seq::new(expected_seq)),
            "{key}"
        );
        let stored = fixture.journal.lock_state();
        let dedup =
            stored.content.records[&id][expected_seq as usize - 1].dedup_key.clone().unwrap();
        assert_eq!(&*dedup.client_msg_id, key);
    }
    assert_eq!(fixture.published_seqs(id), [5, 6, 7]);
}

#[tokio::test(start_paused = true)]
async fn late_append_during_load_is_published() {
    let settings = crate::SessionsSettings { conversations_per_shard: 0, ..Default::default() };
    let (fixture, id, visitor) = SessionsFixture::with_settings_and_chat(settings).await;
    fixture.attach_reader(id, &visitor, 0).await.unwrap();
    fixture.journal.lock_state().faults = [AppendFault::StoredLate].into();
    let reply = fixture.submit_command(id, &visitor, message_command("m1"));
    assert!(matches!(reply.await, Err(ApiError::Unavailable { .. })));
    // The conversation was evicted. Its next load starts before the late append is applied, and
    // reads after it.
    tokio::time::sleep(Duration::from_millis(1_200)).await;
    fixture.journal.lock_state().load_delay = Duration::from_secs(1);
    assert_eq!(fixture.send_message(id, &visitor, "m2").await, 6);
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [5, 6]);
}

/// Appends an event that did not come from this node.
fn append_foreign_event(fixture: &SessionsFixture, id: ConversationId) {
    let mut stored = fixture.journal.lock_state();
    let records = stored.content.records.get_mut(&id).unwrap();
    let last = records.last().unwrap().clone();
    let mut event = decode_event(&last.payload, last.previous_public_seq).unwrap();
    (event.seq, event.previous_public_seq) = (last.seq.next(), last.seq);
    let seq = event.seq;
    let previous_public_seq = event.previous_public_seq;
    records.push(Record { seq, previous_public_seq, payload: encode_event(&event), ..last });
}

#[tokio::test(start_paused = true)]
async fn later_answers_do_not_depend_on_lost_append() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.journal.hold_appends(true);
    fixture.journal.lock_state().faults = [AppendFault::UnknownNotStored].into();
    let lost = fixture.submit_command(id, &visitor, message_command("m1"));
    run_ready_tasks().await;
    let following = fixture.submit_command(id, &visitor, message_command("m2"));
    let retried = fixture.submit_command(id, &visitor, message_command("m1"));
    run_ready_tasks().await;
    // The second append finds the head it expects, but through a foreign event.
    append_foreign_event(&fixture, id);
    fixture.journal.hold_appends(false);
    let seqs =
        futures::future::join_all([lost, following, retried]).await.into_iter().map(sent_seq);
    assert_eq!(seqs.collect::<Vec<_>>(), [7, 6, 7]);
}
