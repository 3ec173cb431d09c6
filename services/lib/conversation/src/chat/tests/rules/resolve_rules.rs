//! Tests that rules on resolve wait for a possible Undo.

use super::*;
use crate::chat::tests::fixtures::messengers::messenger_conversation;

#[test]
fn survey_follows_once_and_only_without_an_undo() {
    let mut chat = messenger_conversation();
    let resolve = Command::Resolve { seen_seq: None };
    chat.run_command(&supervisor_origin(), &send_command("reply", "On its way"));

    chat.run_command(&supervisor_origin(), &resolve);
    assert!(chat.try_command(&Origin::System, &Command::FireResolveRules).is_err());
    chat.run_command(&supervisor_origin(), &Command::Reopen);
    chat.pass_undo_time();
    assert!(!chat.described_events().contains(&"stars?".into()));

    chat.run_command(&supervisor_origin(), &resolve);
    assert_eq!(replay_events(&chat.events).summary().resolve_rules_due_at, Some(at_secs(120)));
    assert_eq!(chat.pass_undo_time(), ["rule stars", "stars?"]);
    assert!(chat.pass_undo_time().is_empty());
}
