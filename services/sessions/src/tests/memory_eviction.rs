//! Tests that conversations are loaded once, are evicted from memory when idle, and then take no
//! memory.

use crate::SessionsSettings;
use crate::testing::*;
use frontdesk_conversation::Command;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::{ConversationFilter, Sessions as _};
use frontdesk_core::ids::{AgentId, Seq};
use frontdesk_rpc::ApiError;
use frontdesk_store::journal::Snapshot;
use std::time::Duration;

async fn wait_until_evicted(fixture: &SessionsFixture) {
    tokio::time::sleep(SessionsSettings::default().idle_time() * 2).await;
    run_ready_tasks().await;
    fixture.journal.lock_state().load_count = 0;
}

#[tokio::test(start_paused = true)]
async fn waiting_requests_share_one_load() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    wait_until_evicted(&fixture).await;
    let replies =
        (0..50).map(|n| fixture.submit_command(id, &visitor, message_command(&format!("m{n}"))));
    let replies = futures::future::join_all(replies).await;
    for (n, reply) in replies.into_iter().enumerate() {
        assert_eq!(sent_seq(reply) as usize, 5 + n, "messages must keep the order of the calls");
    }
    assert_eq!(fixture.journal.lock_state().load_count, 1);
    assert_eq!(fixture.stored_event_count(id), 54);
}

#[tokio::test(start_paused = true)]
async fn excess_requests_during_load_are_rejected() {
    let settings =
        SessionsSettings { mailbox_commands: 4_096.try_into().unwrap(), ..Default::default() };
    let fixture = SessionsFixture::start_with_settings(settings).await;
    let id = conversation_id(1);
    let visitor = test_visitor(1);
    let replies = (0..2_000).map(|_| fixture.submit_command(id, &visitor, start_command()));
    let replies = futures::future::join_all(replies).await;
    let rejected = replies.iter().filter(|r| matches!(r, Err(ApiError::Unavailable { .. })));
    // During the load 128 requests per batch may wait, 1,024 in total. The load ends meanwhile.
    assert!(rejected.count() < 2_000 - 128);
    assert!(replies[..128].iter().all(Result::is_ok));
}

#[tokio::test(start_paused = true)]
async fn idle_conversation_is_evicted_and_restored_unchanged() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    for n in 0..60 {
        fixture.send_message(id, &visitor, &format!("m{n}")).await;
    }
    let before = fixture.summary(id).await;
    assert!(!fixture.journal.lock_state().content.snapshots.contains_key(&id));
    wait_until_evicted(&fixture).await;
    assert_eq!(fixture.journal.lock_state().content.snapshots[&id].seq, Seq::new(64));
    assert_eq!(fixture.summary(id).await, before);
    assert_eq!(fixture.journal.lock_state().load_count, 1);
}

#[tokio::test(start_paused = true)]
async fn long_conversation_gets_periodic_snapshots() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    for n in 0..450 {
        fixture.send_message(id, &visitor, &format!("m{n}")).await;
    }
    run_ready_tasks().await;
    assert_eq!(fixture.journal.lock_state().content.snapshots[&id].seq, Seq::new(400));
}

#[tokio::test(start_paused = true)]
async fn unusable_snapshot_is_ignored() {
    for payload in ["", "{}", "{\"format\":999,\"state\":null}"] {
        let (fixture, id, visitor) = SessionsFixture::with_chat().await;
        fixture.send_message(id, &visitor, "m1").await;
        wait_until_evicted(&fixture).await;
        let snapshot = Snapshot { seq: Seq::new(2), payload: payload.into() };
        fixture.journal.lock_state().content.snapshots.insert(id, snapshot);
        assert_eq!(fixture.send_message(id, &visitor, "m2").await, 6);
    }
}

#[tokio::test(start_paused = true)]
async fn read_cursors_are_saved_together_and_restored() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    run_ready_tasks().await;
    for seq in 1..=4 {
        fixture.submit_command(id, &visitor, Command::MarkRead { seq: Seq::new(seq) }).await.ok();
    }

    fixture
        .submit_command(id, &test_agent(7), Command::MarkRead { seq: Seq::new(2) })
        .await
        .unwrap();
    assert_eq!(fixture.journal.lock_state().cursor_write_count, 0);

    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(fixture.journal.lock_state().cursor_write_count, 1);
    wait_until_evicted(&fixture).await;
    let summary = fixture.summary(id).await;
    assert_eq!((summary.visitor_read_seq, summary.agent_read_seq), (Seq::new(4), Seq::new(2)));
    let beyond =
        fixture.submit_command(id, &visitor, Command::MarkRead { seq: Seq::new(99) }).await;
    assert!(matches!(beyond, Err(ApiError::InvalidArgument(_))));
}

#[tokio::test(start_paused = true)]
async fn failed_save_of_read_cursors_is_repeated() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.journal.lock_state().cursor_writes_to_fail = 1;
    fixture.submit_command(id, &visitor, Command::MarkRead { seq: Seq::new(3) }).await.unwrap();
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(fixture.journal.lock_state().content.cursors[&id].visitor, Seq::new(3));
}

#[tokio::test(start_paused = true)]
async fn conversation_loaded_during_save_keeps_read_cursors() {
    // Each sweep saves the cursors and then removes the conversation from memory.
    let settings = SessionsSettings { conversations_per_shard: 0, ..Default::default() };
    let (fixture, id, visitor) = SessionsFixture::with_settings_and_chat(settings).await;
    fixture.submit_command(id, &visitor, Command::MarkRead { seq: Seq::new(3) }).await.unwrap();
    fixture.journal.lock_state().cursor_write_delay = Duration::from_millis(300);
    fixture.journal.lock_state().load_delay = Duration::from_millis(200);
    // The save runs from 1.0 to 1.3 s, the load from 1.2 to 1.4 s.
    tokio::time::sleep(Duration::from_millis(1_200)).await;
    let summary = fixture.summary(id).await;
    assert_eq!(summary.visitor_read_seq, Seq::new(3));
}

#[tokio::test(start_paused = true)]
async fn conversations_above_memory_limit_are_evicted() {
    let settings = SessionsSettings { conversations_per_shard: 0, ..Default::default() };
    let (fixture, id, _) = SessionsFixture::with_settings_and_chat(settings).await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    fixture.journal.lock_state().load_count = 0;
    fixture.summary(id).await;
    assert_eq!(fixture.journal.lock_state().load_count, 1);
}

#[tokio::test(start_paused = true)]
async fn stop_answers_requests_and_saves_state() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    for n in 0..60 {
        fixture.send_message(id, &visitor, &format!("m{n}")).await;
    }
    fixture.submit_command(id, &visitor, Command::MarkRead { seq: Seq::new(3) }).await.unwrap();
    let last = fixture.submit_command(id, &visitor, message_command("last"));
    fixture.sessions.stop().await;
    assert!(last.await.is_ok());
    assert_eq!(fixture.journal.lock_state().content.snapshots[&id].seq, Seq::new(65));
    assert_eq!(fixture.journal.lock_state().content.cursors[&id].visitor, Seq::new(3));
    let after = fixture.submit_command(id, &visitor, message_command("late")).await;
    assert!(matches!(after, Err(ApiError::OwnedByOtherNode)));
}

#[tokio::test(start_paused = true)]
async fn lists_show_current_state_after_eviction() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    for n in 0..40 {
        fixture.send_message(id, &visitor, &format!("earlier{n}")).await;
    }
    let last = fixture.send_message(id, &visitor, "m2").await;
    fixture.submit_command(id, &visitor, Command::MarkRead { seq: Seq::new(3) }).await.unwrap();

    let list = || async {
        let site = visitor.site.clone();
        fixture
            .sessions
            .list_conversation_summaries(
                site,
                ConversationFilter::AllOfSite,
                10,
                SystemRight::Maintenance,
            )
            .await
            .unwrap()
            .remove(0)
    };
    let in_memory = list().await;
    assert_eq!(in_memory.head_seq, Seq::new(last));
    wait_until_evicted(&fixture).await;

    let evicted = list().await;
    assert_eq!(
        (evicted.head_seq, evicted.public_head_seq),
        (in_memory.head_seq, in_memory.public_head_seq)
    );
    assert_eq!(evicted.last_event_at, in_memory.last_event_at);
    assert_eq!(evicted.last_customer_message, in_memory.last_customer_message);
    assert_eq!((evicted.visitor_read_seq, evicted.agent_read_seq), (Seq::new(3), Seq::ZERO));
    assert_eq!(fixture.journal.lock_state().load_count, 0, "a list must not load conversations");
}

#[tokio::test(start_paused = true)]
async fn lists_omit_changed_conversations_and_sort_newest_first() {
    let fixture = SessionsFixture::start().await;
    let first = fixture.start_assigned_conversation(1).await;
    let second = fixture.start_assigned_conversation(2).await;
    tokio::time::advance(Duration::from_secs(1)).await;
    fixture.send_message(first, &test_visitor(1), "m1").await;

    // The test journal ignores the filter and returns all rows, as if they had just changed.
    let list = |filter| async {
        let site = test_visitor(1).site;
        let list = fixture
            .sessions
            .list_conversation_summaries(site, filter, 10, SystemRight::Maintenance)
            .await
            .unwrap();
        list.iter().map(|summary| summary.id).collect::<Vec<_>>()
    };
    assert_eq!(list(ConversationFilter::AllOfSite).await, [first, second]);

    let of_agent = |n, include_resolved| ConversationFilter::OfAgent {
        agent: AgentId::from_uuid(test_agent(n).id),
        include_resolved,
    };
    assert_eq!(list(of_agent(7, false)).await, [first, second]);
    assert_eq!(list(of_agent(8, true)).await, []);

    fixture.submit_command(second, &test_visitor(2), Command::RESOLVE).await.unwrap();
    assert_eq!(list(of_agent(7, false)).await, [first]);
    assert_eq!(list(of_agent(7, true)).await.len(), 2);
}
