//! Tests how soon the subscribers of each pace are called.

use super::fixture::{DELAY_SECS, Fixture, list_seqs};
use super::recorder::Recorder;
use crate::follow::{BatchOutcome, Pace};
use frontdesk_conversation::Command;
use frontdesk_conversation::commit_log::LogEntry;
use frontdesk_fakes::{new_message, start_request};
use std::sync::Arc;

#[tokio::test(start_paused = true)]
async fn plain_messages_reach_prompt_subscribers_and_jobs_but_none_that_waits_for_changes() {
    let prompt = Recorder::prompt();
    let on_change = Recorder::with_pace(Pace::OnChange);
    let test = Fixture::new(&[&prompt, &on_change]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    test.finish_next_round().await;
    assert_eq!(test.job.live_entries.lock().pop().as_ref(), Some(&start.entry));

    let pushed = test.push(&follower, test.send_message(id)).await;
    assert!(prompt.has_reached(&pushed));
    let unpushed = test.send_message(id);
    test.let_seconds_pass(DELAY_SECS + 2).await;
    assert_eq!(on_change.count_calls(), 1);
    let both = LogEntry { head: unpushed.entry.head, ..pushed.entry };
    assert_eq!(*test.job.live_entries.lock(), [both]);

    let end = test.push(&follower, test.apply_command(id, &Command::RESOLVE)).await;
    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &end));
    let changes = [list_seqs(&start, &start), list_seqs(&end, &end)].concat();
    assert_eq!(on_change.handled_seqs(id), changes);
}

#[tokio::test(start_paused = true)]
async fn live_chat_gathers_its_events_for_search_but_its_end_comes_at_once() {
    let search = Recorder::with_pace(Pace::ForSearch);
    let test = Fixture::new(&[&search]).await;
    let follower = test.start_follower().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;

    test.let_seconds_pass(DELAY_SECS - 1).await;
    let message = test.push(&follower, test.send_message(id)).await;
    assert_eq!(search.count_calls(), 0);
    test.let_seconds_pass(3).await;
    assert!(search.has_reached(&message));
    assert_eq!(search.count_calls(), 1);

    test.push(&follower, test.send_message(id)).await;
    let end = test.push(&follower, test.apply_command(id, &Command::RESOLVE)).await;
    assert_eq!(search.handled_seqs(id), list_seqs(&start, &end));
    assert_eq!(search.count_calls(), 2);
}

#[tokio::test(start_paused = true)]
async fn flood_puts_off_the_search_of_live_chats_that_began_before_it() {
    let search = Recorder::with_pace(Pace::ForSearch);
    let mut test = Fixture::new(&[&search]).await;
    Arc::make_mut(&mut test.context.settings).check_secs = 20;
    let follower = test.start_follower().await;
    let starts = [(); 100].map(|()| test.start_chat());
    let [ending, .., last] = &starts;
    test.push_all(&follower, &starts).await;
    test.finish_next_round().await;

    for start in starts.iter().cycle().take(4_000) {
        test.send_message(start.entry.conversation);
    }
    test.let_seconds_pass(12).await;
    assert_eq!(search.count_calls(), 0);

    let end = test.apply_command(ending.entry.conversation, &Command::RESOLVE);
    let end = test.push(&follower, end).await;
    test.let_seconds_pass(2).await;
    assert!(search.has_reached(&end));
    assert_eq!(search.count_calls(), 1);

    let latest = test.send_message(last.entry.conversation);
    test.wait_for_commit(&search, &latest).await;
}

#[tokio::test(start_paused = true)]
async fn spike_delays_only_the_reports_of_live_chats() {
    let lists = Recorder::with_pace(Pace::ForLists);
    let reports = Recorder::with_pace(Pace::WhenQuiet);
    let test = Fixture::new(&[&lists, &reports]).await;
    let follower = test.start_follower().await;
    let starts = [(); 50].map(|()| test.start_chat());
    let [first, .., short, last] = &starts;

    test.push_all(&follower, &starts).await;
    let end = test.apply_command(short.entry.conversation, &Command::RESOLVE);
    let end = test.push(&follower, end).await;
    assert!(lists.has_reached(last) && reports.has_reached(&end));

    test.let_seconds_pass(DELAY_SECS + 3).await;
    assert!(reports.has_reached(first) && !reports.has_reached(last));
    test.wait_for_commit(&reports, last).await;
}

#[tokio::test(start_paused = true)]
async fn plain_messages_reach_lists_later_and_email_only_if_the_chat_has_an_address() {
    let lists = Recorder::with_pace(Pace::ForLists);
    let email = Recorder::with_pace(Pace::ForEmail);
    let test = Fixture::new(&[&lists, &email]).await;
    let follower = test.start_follower().await;
    let mut with_address = start_request("sales");
    with_address.attributes.insert("email".into(), "ada@customer.example".into());
    let starts = [test.start_chat(), test.start_chat_at(with_address, test.now())];
    test.push_all(&follower, &starts).await;
    test.finish_next_round().await;

    let messages = starts.each_ref().map(|start| test.send_message(start.entry.conversation));
    test.push_all(&follower, &messages).await;
    test.let_seconds_pass(DELAY_SECS - 1).await;
    assert_eq!([lists.count_calls(), email.count_calls()], [2, 2]);

    test.let_seconds_pass(3).await;
    assert_eq!(messages.each_ref().map(|message| lists.has_reached(message)), [true, true]);
    assert_eq!(messages.each_ref().map(|message| email.has_reached(message)), [false, true]);
}

#[tokio::test(start_paused = true)]
async fn only_pages_of_plain_messages_are_skipped() {
    let prompt = Recorder::prompt();
    prompt.answer_with(BatchOutcome::skipping_plain_messages);
    let test = Fixture::new(&[&prompt]).await;
    *test.roles.sessions.page_length.lock() = 10;
    let follower = test.start_follower().await;
    let id = test.push(&follower, test.start_chat()).await.entry.conversation;

    for (command, pages) in [(new_message("Bye"), 2), (Command::RESOLVE, 5)] {
        prompt.batches.lock().clear();
        for _ in 0..45 {
            test.send_message(id);
        }
        let last = test.apply_command(id, &command);

        test.wait_for_commit(&prompt, &last).await;
        assert_eq!(prompt.count_calls(), pages);
    }
}
