//! The forms of the test with a process for each role. They take minutes, so they have a slow suite.

use super::work_counts::WorkUnit;
use super::{ChatPace, CustomerInbox, QueueKind, QuietDesk, median_of_writer};

const PROCESS_FOR_EACH_ROLE: &str =
    "--presence 1 --sessions 1 --gateways 1 --queueing 1 --routing 1 --couriers 1 --assistants 1";

#[tokio::test(flavor = "multi_thread")]
async fn chat_in_a_queue_for_messaging_stays_within_its_budgets() {
    let mut desk = QuietDesk::start(PROCESS_FOR_EACH_ROLE, QueueKind::Messaging).await;
    desk.check_budgets([135, 45, 135, 92, 46]).await;
    desk.cluster.stop();
}

#[tokio::test(flavor = "multi_thread")]
async fn whole_chat_stays_within_its_budgets() {
    let mut desk = QuietDesk::start(PROCESS_FOR_EACH_ROLE, QueueKind::Live).await;
    let usual = desk.check_budgets([135, 54, 150, 115, 46]).await;

    let watched = desk.play_chat(6, ChatPace::RestAfterEachStep, CustomerInbox::Watched).await;
    for (first, writer) in ["agent", "customer"].into_iter().enumerate() {
        for unit in [WorkUnit::Statements, WorkUnit::Calls] {
            let [usual, watched] =
                [&usual, &watched].map(|work| median_of_writer(work, first, unit));
            println!(
                "{unit:?} of the {writer}'s message: {usual}; with a watched inbox: {watched}"
            );
            assert!(usual > 0, "{unit:?}: the {writer}'s messages were not counted");
            assert!(watched <= usual, "{unit:?}: a watched inbox adds to the {writer}'s message");
        }
    }
    desk.cluster.stop();
}
