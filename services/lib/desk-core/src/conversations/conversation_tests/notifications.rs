//! Who may get an email about a conversation.

use super::*;
use crate::sites::configuration::agents::AgentSettings;
use crate::team::notifications::find_notification_address;

#[test]
fn colleague_hears_only_of_a_conversation_that_they_may_read() {
    let mut site = SiteConfig::default();
    site.privacy.limit_agents_to_own_queues = true;
    let is_notified = |summary: &ConversationSummary, role: &str, queue: &str| {
        let bob = serde_json::json!({
            "email": "bob@shop.example", "name": "Bob", "role": role, "queues": [queue],
        });
        let bob: AgentSettings = serde_json::from_value(bob).unwrap();
        let account = bob.to_account(&site.id, agent_id(BOB), 0);
        find_notification_address(&site, summary, &account).is_some()
    };
    let live = conversation_with_ann().summary();
    let in_inbox = ConversationSummary { phase: ConversationPhase::Inbox, ..live.clone() };
    let queue = live.queue.as_str();

    assert!(is_notified(&in_inbox, "agent", queue));
    assert!(is_notified(&live, "supervisor", "other"));
    assert!(!is_notified(&in_inbox, "agent", "other"), "the queue is hidden");
    assert!(!is_notified(&in_inbox, "restricted_agent", queue));
    assert!(!is_notified(&live, "agent", queue), "a colleague's live chat is private");
}
