//! Snoozing a conversation, and waking it.

use super::fixtures::snooze::snoozed_chat;
use super::*;

#[test]
fn snoozed_time_is_no_handling_time_and_no_waiting_time() {
    let mut chat = snoozed_chat(WakesOn::Reply, None);
    chat.now_secs = 5_000;
    chat.send_as_visitor("Here");
    chat.now_secs = 5_007;
    chat.assign_to_agent(ANN);
    let episode = chat.episodes().remove(0);
    assert_eq!(episode.assignments[0].to, Some(at_secs(200)));
    assert_eq!(chat.reported_secs(ANN, "repeated_wait"), Some(7));
    assert_eq!(chat.reported_count(None, "requeued"), 0);
}
