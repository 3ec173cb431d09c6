//! Tests that nothing is answered or published before the commit, and that events of one turn are
//! committed and published together.

use crate::testing::*;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Command, CommandOutcome};
use frontdesk_conversation_rpc::api::sessions::Sessions as _;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::{Origin, Principal};
use frontdesk_rpc::ApiError;
use futures::FutureExt as _;

#[tokio::test(start_paused = true)]
async fn nothing_is_answered_or_published_before_commit() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    fixture.journal.hold_appends(true);

    let mut sent = fixture.submit_command(id, &visitor, message_command("m1"));
    let mut repeated = fixture.submit_command(id, &visitor, message_command("m1"));
    let mut read =
        fixture.submit_command(id, &test_agent(7), Command::MarkRead { seq: Seq::new(5) });
    let summary = fixture.sessions.read_conversation_summary(id, SystemRight::Maintenance.into());
    let agent = test_agent(7);
    let attached = fixture.attach_reader(id, &agent, 0);
    let mut summary = Box::pin(summary);
    let mut attached = Box::pin(attached);
    assert!(summary.as_mut().now_or_never().is_none());
    assert!(attached.as_mut().now_or_never().is_none());
    run_ready_tasks().await;
    for reply in [&mut sent, &mut repeated, &mut read] {
        assert!(reply.now_or_never().is_none(), "answered before the commit");
    }
    assert!(summary.as_mut().now_or_never().is_none());
    assert!(attached.as_mut().now_or_never().is_none());
    assert_eq!(fixture.published_seqs(id), [] as [u32; 0]);
    assert!(fixture.bus.published_hints().is_empty());

    fixture.journal.hold_appends(false);
    let Ok(CommandOutcome::Sent { seq, at, duplicate: false }) = sent.await else {
        panic!("the message was not sent")
    };
    assert_eq!(seq, Seq::new(5));
    assert_eq!(repeated.await, Ok(CommandOutcome::Sent { seq, at, duplicate: true }));
    assert_eq!(read.await, Ok(CommandOutcome::Done));
    assert_eq!(summary.await.unwrap().head_seq, seq);
    assert_eq!(attached.await.unwrap().visible_head, seq);
    run_ready_tasks().await;
    assert_eq!(fixture.published_seqs(id), [5]);
    assert_eq!(fixture.bus.published_hints().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn rejection_waits_for_commit_of_earlier_events() {
    let fixture = SessionsFixture::start().await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    fixture.submit_command(id, &visitor, start_command()).await.unwrap();
    fixture.journal.hold_appends(true);
    let resolved = fixture.submit_command(id, &visitor, Command::RESOLVE);
    let mut sent = fixture.submit_command(id, &visitor, message_command("m1"));
    run_ready_tasks().await;
    assert!((&mut sent).now_or_never().is_none());
    fixture.journal.hold_appends(false);
    assert_eq!(resolved.await, Ok(CommandOutcome::Done));
    assert!(matches!(sent.await, Err(ApiError::InvalidState(_))));
}

#[tokio::test(start_paused = true)]
async fn waiting_messages_share_one_append_and_publish() {
    let (fixture, id, visitor) = SessionsFixture::with_followed_chat().await;
    let before = (fixture.journal.lock_state().append_count, fixture.bus.published_batch_count());
    let replies: Vec<_> = (0..20)
        .map(|n| fixture.submit_command(id, &visitor, message_command(&format!("m{n}"))))
        .collect();
    for (n, reply) in replies.into_iter().enumerate() {
        assert_eq!(sent_seq(reply.await) as usize, 5 + n);
    }
    run_ready_tasks().await;
    let after = (fixture.journal.lock_state().append_count, fixture.bus.published_batch_count());
    assert_eq!(after, (before.0 + 1, before.1 + 1));
    assert_eq!(fixture.published_seqs(id), (5..25).collect::<Vec<_>>());
}

#[tokio::test(start_paused = true)]
async fn second_append_starts_before_first_finishes() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.journal.hold_appends(true);
    let before = fixture.journal.lock_state().append_count;
    let first = fixture.submit_command(id, &visitor, message_command("m1"));
    run_ready_tasks().await;
    let second = fixture.submit_command(id, &visitor, message_command("m2"));
    run_ready_tasks().await;
    assert_eq!(fixture.journal.lock_state().append_count, before + 2);
    fixture.journal.hold_appends(false);
    assert_eq!((sent_seq(first.await), sent_seq(second.await)), (5, 6));
}

#[tokio::test(start_paused = true)]
async fn observers_are_notified_after_commit() {
    let fixture = SessionsFixture::start().await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    fixture.journal.hold_appends(true);
    let started = fixture.submit_command(id, &visitor, start_command());
    run_ready_tasks().await;
    assert!(fixture.observer.observed_summaries().is_empty());

    fixture.journal.hold_appends(false);
    started.await.unwrap();
    run_ready_tasks().await;
    assert_eq!(fixture.observer.observed_summaries().len(), 1);

    // The first message changes the summary in lists, the second does not.
    fixture.send_message(id, &visitor, "m1").await;
    fixture.send_message(id, &visitor, "m2").await;
    run_ready_tasks().await;
    assert_eq!(fixture.observer.observed_summaries().len(), 2);
    fixture.submit_command(id, &visitor, Command::RESOLVE).await.unwrap();
    run_ready_tasks().await;
    assert_eq!(fixture.observer.observed_summaries().len(), 3);
}

#[tokio::test(start_paused = true)]
async fn only_own_visitor_can_repeat_start() {
    let fixture = SessionsFixture::start().await;
    let id = conversation_id(1);
    let absent = fixture.submit_command(id, &test_visitor(1), message_command("m1")).await;
    assert!(matches!(absent, Err(ApiError::NotFound(_))));
    for _ in 0..2 {
        let started = fixture.submit_command(id, &test_visitor(1), start_command()).await;
        assert_eq!(started, Ok(CommandOutcome::Done));
    }
    let other = fixture.submit_command(id, &test_visitor(2), start_command()).await;
    assert!(matches!(other, Err(ApiError::NotFound(_))));
    assert_eq!(fixture.stored_event_count(id), 2);
    let unknown_result =
        fixture.submit_command(conversation_id(2), Origin::System, Command::RESOLVE).await;
    assert!(matches!(unknown_result, Err(ApiError::NotFound(_))));
}

#[tokio::test(start_paused = true)]
async fn full_mailbox_returns_unavailable() {
    let settings =
        crate::SessionsSettings { mailbox_commands: 2.try_into().unwrap(), ..Default::default() };
    let fixture = SessionsFixture::start_with_settings(settings).await;
    let id = conversation_id(1);
    let replies: Vec<_> =
        (0..4).map(|_| fixture.submit_command(id, &test_visitor(1), start_command())).collect();
    let replies = futures::future::join_all(replies).await;
    assert!(replies[..2].iter().all(Result::is_ok));
    assert!(replies[2..].iter().all(|r| matches!(r, Err(ApiError::Unavailable { .. }))));
}

/// The journal answers nothing, so the busy site's appends stay in flight and its mailbox is full.
#[tokio::test(start_paused = true)]
async fn busy_site_neither_crowds_out_nor_delays_another_site() {
    let fixture = SessionsFixture::start().await;
    let shard = ShardId::of_conversation(conversation_id(0));
    let mut ids = (0..).map(conversation_id).filter(|id| ShardId::of_conversation(*id) == shard);
    let mut start_next =
        |visitor: &Principal| fixture.submit_command(ids.next().unwrap(), visitor, start_command());
    fixture.journal.hold_appends(true);
    let mut busy_replies: Vec<_> = (0..100).map(|_| start_next(&test_visitor(1))).collect();
    run_ready_tasks().await;
    busy_replies.extend((0..1_024).map(|_| start_next(&test_visitor(1))));
    run_ready_tasks().await;
    let rejected = start_next(&test_visitor(1)).now_or_never();
    assert!(matches!(rejected, Some(Err(ApiError::Unavailable { .. }))), "{rejected:?}");

    let quiet_reply = start_next(&Principal { site: "quiet".parse().unwrap(), ..test_visitor(2) });
    run_ready_tasks().await;
    assert_eq!(fixture.journal.lock_state().append_count, 101);
    fixture.journal.hold_appends(false);
    assert!(quiet_reply.await.is_ok());
    assert!(futures::future::join_all(busy_replies).await.iter().all(Result::is_ok));
}

#[tokio::test(start_paused = true)]
async fn loads_of_a_busy_site_do_not_delay_another_site() {
    let fixture = SessionsFixture::start().await;
    let shard = ShardId::of_conversation(conversation_id(0));
    let mut ids = (0..).map(conversation_id).filter(|id| ShardId::of_conversation(*id) == shard);
    let mut load_next = |visitor: &Principal| {
        fixture.submit_command(ids.next().unwrap(), visitor, Command::RESOLVE)
    };
    fixture.journal.lock_state().load_delay = std::time::Duration::from_millis(10);
    let busy_replies: Vec<_> = (0..1_000).map(|_| load_next(&test_visitor(1))).collect();
    run_ready_tasks().await;

    let quiet_visitor = Principal { site: "quiet".parse().unwrap(), ..test_visitor(2) };
    load_next(&quiet_visitor).await.unwrap_err();
    let loads = fixture.journal.lock_state().load_count;
    assert!(loads <= crate::load_turns::MAX_JOURNAL_LOADS_PER_SITE + 1, "{loads}");
    let replies = futures::future::join_all(busy_replies).await;
    assert!(replies.iter().all(|reply| matches!(reply, Err(ApiError::NotFound(_)))));
}

#[tokio::test(start_paused = true)]
async fn start_cannot_take_over_a_conversation_that_is_not_in_memory() {
    let first_owner = SessionsFixture::start().await;
    let id = conversation_id(1);
    first_owner.submit_command(id, &test_visitor(1), start_command()).await.unwrap();
    let fixture = first_owner.start_next_owner().await;
    fixture.journal.hold_appends(true);
    let started = fixture.submit_command(id, &test_visitor(2), start_command());
    run_ready_tasks().await;

    // Its append would expect exactly the stored head.
    let sent = fixture.submit_command(id, &test_visitor(2), message_command("m1"));
    run_ready_tasks().await;
    fixture.journal.hold_appends(false);
    for reply in [started.await, sent.await] {
        assert!(matches!(reply, Err(ApiError::NotFound(_))), "{reply:?}");
    }
    assert_eq!(fixture.stored_event_count(id), 2);
    assert!(fixture.observer.observed_summaries().is_empty());
}

#[tokio::test(start_paused = true)]
async fn lost_push_is_reported_as_one_gap_when_the_observer_is_back() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    run_ready_tasks().await;
    assert_eq!(fixture.observer.observed_gap_count(), 0);

    *fixture.observer.rejection.lock().unwrap() = Some(ApiError::unavailable("it is busy"));
    fixture.submit_command(id, &visitor, Command::RESOLVE).await.unwrap();
    tokio::time::sleep(std::time::Duration::from_secs(30)).await;
    *fixture.observer.rejection.lock().unwrap() = None;

    for seconds in [3, 30] {
        tokio::time::sleep(std::time::Duration::from_secs(seconds)).await;
        assert_eq!(fixture.observer.observed_gap_count(), 1);
    }
}
