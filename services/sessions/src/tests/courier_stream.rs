//! Tests of the pushes to the courier, and of the commit log behind them.

use crate::testing::{AppendFault, SessionsFixture, message_command, run_ready_tasks};
use async_trait::async_trait;
use frontdesk_conversation::commit_log::{CommitKind, LogPosition};
use frontdesk_conversation::{Command, ErasedReason};
use frontdesk_conversation_rpc::api::courier::{Courier, PushedCommit};
use frontdesk_conversation_rpc::api::sessions::Sessions as _;
use frontdesk_core::principal::Origin;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::sync::Arc;

/// Never answers, like a cluster in which one of the couriers is dead.
#[derive(Default)]
struct SilentCourier(Mutex<Vec<PushedCommit>>);

#[async_trait]
impl Courier for SilentCourier {
    async fn observe_commits(&self, commits: Vec<PushedCommit>) -> Result<(), ApiError> {
        self.0.lock().extend(commits);
        std::future::pending().await
    }
}

impl SilentCourier {
    fn attach_to(fixture: &SessionsFixture) -> Arc<Self> {
        let courier = Arc::new(Self::default());
        fixture.sessions.notify_courier(courier.clone());
        courier
    }

    /// Lets no time pass.
    async fn take_commits(&self) -> Vec<PushedCommit> {
        run_ready_tasks().await;
        std::mem::take(&mut *self.0.lock())
    }
}

async fn read_end(fixture: &SessionsFixture) -> LogPosition {
    fixture.sessions.read_commit_log(&LogPosition::default()).await.unwrap().end
}

#[tokio::test(start_paused = true)]
async fn quiet_process_pushes_each_commit_at_once_as_the_log_names_it() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.send_message(id, &visitor, "first").await;
    let courier = SilentCourier::attach_to(&fixture);
    let earlier = courier.take_commits().await;
    let position = read_end(&fixture).await;

    let seq = fixture.send_message(id, &visitor, "plain").await;

    assert_eq!(earlier[0].entry.kind, CommitKind::LiveChange);
    assert_eq!(earlier[0].summary.as_ref().unwrap().head_seq, earlier[0].entry.head);
    let commits = courier.take_commits().await;
    let [PushedCommit { entry, events, summary: None }] = &commits[..] else {
        panic!("{commits:?}")
    };
    let page = fixture.sessions.read_commit_log(&position).await.unwrap();
    assert_eq!(page.entries, std::slice::from_ref(entry));
    assert_eq!(events.len(), 1);
    assert!(fixture.journal.lock_state().contains_event(id, seq, &events[0].encoded_event));
}

#[tokio::test(start_paused = true)]
async fn batch_takes_few_plain_messages_but_still_takes_changes() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    for number in 0..300 {
        fixture.send_message(id, &visitor, &number.to_string()).await;
    }
    let later_chat = fixture.start_assigned_conversation(2).await;

    let courier = SilentCourier::attach_to(&fixture);

    let commits = courier.take_commits().await;
    let plain = commits.iter().filter(|commit| commit.entry.kind == CommitKind::PlainMessages);
    assert_eq!(plain.count(), 256);
    assert_eq!(commits.last().unwrap().entry.conversation, later_chat);
    fixture.send_message(id, &visitor, "in the next batch").await;
    assert_eq!(courier.take_commits().await.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn message_that_its_own_commit_erases_is_pushed_without_its_text() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    let courier = SilentCourier::attach_to(&fixture);
    courier.take_commits().await;

    let sending = fixture.submit_command(id, &visitor, message_command("secret"));
    let erase = Command::Erase { reason: ErasedReason::Request };
    fixture.submit_command(id, Origin::System, erase).await.unwrap();
    sending.await.unwrap();

    let commits = courier.take_commits().await;
    assert_eq!(commits.len(), 1);
    let text = String::from_utf8_lossy(&commits[0].events[0].encoded_event);
    assert!(!text.contains("text of secret"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn commit_whose_answer_was_lost_is_only_in_the_log() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    let courier = SilentCourier::attach_to(&fixture);
    courier.take_commits().await;
    let position = read_end(&fixture).await;
    fixture.journal.lock_state().faults.push_back(AppendFault::UnknownButStored);

    let seq = fixture.send_message(id, &visitor, "a").await;

    assert!(courier.take_commits().await.is_empty());
    let page = fixture.sessions.read_commit_log(&position).await.unwrap();
    assert_eq!(page.entries[0].head.get(), seq);
}
