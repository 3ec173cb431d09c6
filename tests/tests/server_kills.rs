//! Replays real dialogues while the server is killed again and again.

use frontdesk_tests::dialogue_corpus;
use frontdesk_tests::dialogue_replay::{self, DialogueReplay};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::time::Duration;

const DIALOGUES_PER_LANGUAGE: usize = 9;
const KILL_COUNT: usize = 5;
/// The longest delay of a kill after the chosen line. Random delays let kills hit every step of a
/// message.
const MAX_KILL_DELAY_MICROS: u64 = 50_000;

/// The random seed of the run. It is printed, so that the run can be repeated.
fn seed_from_environment() -> u64 {
    let seed_text = std::env::var("FRONTDESK_TEST_SEED").ok();
    seed_text.map_or_else(rand::random, |seed| {
        seed.parse().expect("FRONTDESK_TEST_SEED is not a number")
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn server_kills_lose_repeat_and_reorder_nothing() {
    let seed = seed_from_environment();
    println!("FRONTDESK_TEST_SEED={seed}");
    let mut random = StdRng::seed_from_u64(seed);
    let mut server = dialogue_replay::start_replay_server().await;
    let replay = DialogueReplay::start_replay(
        &server,
        dialogue_corpus::load_dialogues(DIALOGUES_PER_LANGUAGE),
    )
    .await;
    let state = replay.shared_state();

    // The last kill must happen while enough lines remain.
    let lines = state.expected_acknowledgement_count() * 3 / 4;
    let mut kill_points: Vec<usize> =
        (0..KILL_COUNT).map(|_| random.random_range(1..lines)).collect();
    kill_points.sort_unstable();
    let mut dialogues = tokio::spawn(replay.wait_until_finished());
    for kill_point in kill_points {
        tokio::select! {
            () = state.wait_for_acknowledged_lines(kill_point) => {}
            replayed = &mut dialogues => panic!("the dialogues ended before the kill: {replayed:?}"),
        }
        let delay = random.random_range(0..MAX_KILL_DELAY_MICROS);
        tokio::time::sleep(Duration::from_micros(delay)).await;
        assert!(!dialogues.is_finished(), "the dialogues ended before the kill");
        server.kill_and_restart().await;
    }
    let replayed = dialogues.await.expect("a participant of the replay panicked");
    println!("{} reconnects", state.reconnect_count());
    assert!(state.reconnect_count() >= KILL_COUNT, "each kill must disconnect a client");
    dialogue_replay::verify_dialogues(&server, &state, &replayed).await;
}
