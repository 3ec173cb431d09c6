//! Tests how couriers share the shards, and how one goes on where another has stopped or crashed.

use super::fixture::{Fixture, all_shards, list_seqs};
use super::recorder::{Recorder, prompt_profile};
use crate::follow::{Follower, SubscriberProfile, WorkPlace};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_rpc::ShardHost as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// The courier has all shards and the first recorder. The second one is for its successor.
async fn start_first_courier() -> (Fixture, Arc<Follower>, [Arc<Recorder>; 2]) {
    let recorders = [Recorder::prompt(), Recorder::prompt()];
    let test = Fixture::new(&[&recorders[0]]).await;
    let follower = test.start_follower().await;
    (test, follower, recorders)
}

#[tokio::test(start_paused = true)]
async fn graceful_hand_over_repeats_nothing_and_loses_nothing() {
    let (test, follower, [first, second]) = start_first_courier().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    let message = test.push(&follower, test.send_message(id)).await;
    let unpushed = test.send_message(id);

    test.run_with_time(follower.stop_following()).await;
    let later = test.send_message(id);
    let _successor = test.start_other_follower(&[&second], &all_shards()).await;

    test.wait_for_commit(&second, &later).await;
    assert_eq!(first.handled_seqs(id), list_seqs(&start, &message));
    assert_eq!(second.handled_seqs(id), list_seqs(&unpushed, &later));
}

#[tokio::test(start_paused = true)]
async fn courier_without_shards_does_nothing_until_it_has_them_again() {
    let (test, follower, [prompt, _]) = start_first_courier().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    assert_eq!(test.job.running_singletons.load(Ordering::Relaxed), 1);

    test.run_with_time(follower.release_shards(&all_shards())).await;
    let message = test.push(&follower, test.send_message(id)).await;
    let new_chat = test.push(&follower, test.start_chat()).await;
    tokio::time::advance(Duration::from_secs(3 * 24 * 3_600)).await;
    test.let_seconds_pass(2).await;
    assert_eq!(prompt.count_calls(), 1);
    assert_eq!(test.job.running_singletons.load(Ordering::Relaxed), 0);

    test.acquire_shards(&follower, &all_shards()).await;
    test.wait_for_commit(&prompt, &message).await;
    test.wait_for_commit(&prompt, &new_chat).await;
    assert_eq!(prompt.handled_seqs(id), list_seqs(&start, &message));
    assert_eq!(test.job.running_singletons.load(Ordering::Relaxed), 1);
}

#[tokio::test(start_paused = true)]
async fn crash_repeats_only_the_events_since_the_last_round() {
    let (test, follower, [first, second]) = start_first_courier().await;
    let start = test.push(&follower, test.start_chat()).await;
    let id = start.entry.conversation;
    test.finish_next_round().await;
    let recent = test.push(&follower, test.send_message(id)).await;
    let unpushed = test.send_message(id);

    test.crash_follower().await;
    let _successor = test.start_other_follower(&[&second], &all_shards()).await;

    test.wait_for_commit(&second, &unpushed).await;
    assert_eq!(first.handled_seqs(id), list_seqs(&start, &recent));
    assert_eq!(second.handled_seqs(id), list_seqs(&recent, &unpushed));
}

#[tokio::test(start_paused = true)]
async fn crash_loses_no_running_call_that_the_position_has_passed() {
    let (test, follower, [first, second]) = start_first_courier().await;
    first.is_held.send_replace(true);
    let start = test.push(&follower, test.start_chat()).await;
    assert_eq!(test.list_rows().await, [], "no write comes before a call");
    test.finish_next_round().await;
    assert_eq!(test.list_rows().await.len(), 1);

    test.crash_follower().await;
    let _successor = test.start_other_follower(&[&second], &all_shards()).await;

    test.wait_for_commit(&second, &start).await;
    assert_eq!(second.handled_seqs(start.entry.conversation), list_seqs(&start, &start));
}

#[tokio::test(start_paused = true)]
async fn two_couriers_share_the_conversations_unless_a_subscriber_needs_the_owner_of_the_site() {
    let test = Fixture::new(&[]).await;
    let of_site = SubscriberProfile { runs_in: WorkPlace::SiteOwner, ..prompt_profile("email") };
    let half_of = |shard: ShardId| usize::from(shard.get() % 2);
    let mut couriers = Vec::new();
    for half in [0, 1] {
        let spread = Recorder::prompt();
        let central = Recorder::new(of_site.clone());
        let shards = Vec::from_iter(ShardId::all().filter(|shard| half_of(*shard) == half));
        let follower = test.start_other_follower(&[&spread, &central], &shards).await;
        couriers.push((follower, spread, central));
    }

    let starts = [(); 6].map(|()| test.start_chat());
    for (follower, ..) in &couriers {
        test.push_all(follower, &starts).await;
    }
    let unpushed = starts.each_ref().map(|start| test.send_message(start.entry.conversation));
    test.let_seconds_pass(3).await;

    for (half, (_, spread, central)) in couriers.iter().enumerate() {
        assert!(spread.count_calls() > 0);
        for (start, message) in starts.iter().zip(&unpushed) {
            let id = start.entry.conversation;
            let seqs_of_owner =
                |shard| if half_of(shard) == half { list_seqs(start, message) } else { Vec::new() };
            assert_eq!(spread.handled_seqs(id), seqs_of_owner(ShardId::of_conversation(id)));
            assert_eq!(central.handled_seqs(id), seqs_of_owner(ShardId::of_site(&test.site)));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn moving_a_shard_aborts_only_its_own_calls_and_it_can_return() {
    let (test, follower, [first, second]) = start_first_courier().await;
    first.is_held.send_replace(true);
    let staying = test.push(&follower, test.start_chat()).await;
    let leaving = test.push(&follower, test.start_chat()).await;
    let leaving_id = leaving.entry.conversation;
    let moved = [ShardId::of_conversation(leaving_id)];

    test.run_with_time(follower.release_shards(&moved)).await;
    let other = test.start_other_follower(&[&second], &moved).await;
    test.wait_for_commit(&second, &leaving).await;
    first.is_held.send_replace(false);
    test.wait_for_commit(&first, &staying).await;
    assert_eq!(*first.begun.lock(), [staying.entry.conversation, leaving_id]);
    assert_eq!(*second.begun.lock(), [leaving_id]);

    test.run_with_time(other.release_shards(&moved)).await;
    let message = test.send_message(leaving_id);
    test.acquire_shards(&follower, &moved).await;
    test.wait_for_commit(&first, &message).await;
    assert_eq!(first.handled_seqs(leaving_id), list_seqs(&message, &message));
}
