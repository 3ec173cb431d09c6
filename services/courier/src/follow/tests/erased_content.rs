//! Tests that a push never brings back the content that the journal has erased since.

use super::fixture::{FIRST_TEXT, Fixture, list_seqs};
use super::recorder::{MAX_CONCURRENCY, Recorder};
use frontdesk_conversation::{Command, ErasedReason};
use frontdesk_conversation_rpc::api::courier::PushedCommit;
use frontdesk_core::principal::Audience;
use frontdesk_fakes::new_message;

const ERASE: Command = Command::Erase { reason: ErasedReason::Request };
const SECRET: &str = "My password is swordfish";

/// The real `sessions` takes the content out when it reads, but the fake needs this step.
async fn erase_in_journal(test: &Fixture, message: &PushedCommit) {
    let entry = &message.entry;
    test.context.sessions.erase_next_events(entry.conversation, entry.after).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn message_that_is_erased_or_removed_during_an_earlier_call_is_read_from_the_journal() {
    for erases_all in [true, false] {
        let prompt = Recorder::prompt();
        let test = Fixture::new(&[&prompt]).await;
        let follower = test.start_follower().await;
        prompt.is_held.send_replace(true);
        let start = test.push(&follower, test.start_chat()).await;
        let id = start.entry.conversation;
        let secret = test.push(&follower, test.apply_command(id, &new_message(SECRET))).await;
        let removal = Command::RemoveMessage { seq: secret.entry.head, audience: Audience::Public };
        let command = if erases_all { ERASE } else { removal };

        let last = test.push(&follower, test.apply_command(id, &command)).await;
        erase_in_journal(&test, &secret).await;
        prompt.is_held.send_replace(false);

        test.wait_for_commit(&prompt, &last).await;
        assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &last));
        assert!(prompt.has_seen_message(FIRST_TEXT) && !prompt.has_seen_message(SECRET));
    }
}

/// Pushes also gather in this way while a slow round or a scan keeps the reader busy.
#[tokio::test(start_paused = true)]
async fn message_that_arrives_together_with_its_erasure_is_read_from_the_journal() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let id = test.push(&follower, test.start_chat()).await.entry.conversation;
    let secret = test.apply_command(id, &new_message(SECRET));
    let erasure = test.apply_command(id, &ERASE);
    erase_in_journal(&test, &secret).await;

    test.push_all(&follower, &[secret, erasure.clone()]).await;

    test.wait_for_commit(&prompt, &erasure).await;
    assert!(!prompt.has_seen_message(SECRET));
}

#[tokio::test(start_paused = true)]
async fn call_that_has_waited_long_for_its_turn_reads_the_journal() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let id = test.push(&follower, test.start_chat()).await.entry.conversation;
    prompt.is_held.send_replace(true);
    test.push_all(&follower, &[(); MAX_CONCURRENCY].map(|()| test.start_chat())).await;
    let secret = test.push(&follower, test.apply_command(id, &new_message(SECRET))).await;

    let erasure = test.apply_command(id, &ERASE);
    erase_in_journal(&test, &secret).await;
    test.let_seconds_pass(3).await;
    prompt.is_held.send_replace(false);

    test.wait_for_commit(&prompt, &erasure).await;
    assert!(!prompt.has_seen_message(SECRET));
}

#[tokio::test(start_paused = true)]
async fn erasure_is_delivered_once_and_leaves_no_row_that_would_delay_the_deletion() {
    let prompt = Recorder::prompt();
    let test = Fixture::new(&[&prompt]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    prompt.is_held.send_replace(true);
    let erasure = test.push(&follower, test.apply_command(id, &ERASE)).await;
    test.finish_next_round().await;
    assert_eq!(test.list_rows().await.len(), 1);

    prompt.is_held.send_replace(false);
    test.wait_until(async || test.list_rows().await.is_empty()).await;

    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &erasure));
}
