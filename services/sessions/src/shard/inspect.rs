//! Describes one conversation for operators. The shard answers at once, even while the conversation
//! waits for the journal. The description contains no chat text and no names.

use super::active_conversation::ActiveConversation;
use super::attached_gateways::AttachedGateways;
use super::shard_state::Shard;
use crate::actor_map::ActorState;
use crate::shard_statistics::ConversationView;
use frontdesk_conversation::ConversationPhase;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::node_name;

impl Shard {
    /// `None` when the conversation is neither in memory nor being loaded.
    pub(super) fn inspect_conversation(
        &mut self,
        id: ConversationId,
        now: Timestamp,
    ) -> Option<ConversationView> {
        let gateways =
            self.attached_gateways.get(&id).into_iter().flat_map(AttachedGateways::gateway_ids);
        let mut view = ConversationView {
            shard: self.id.get(),
            epoch: self.epoch.get(),
            attached_gateways: gateways.map(|gateway| node_name(gateway).to_owned()).collect(),
            ..ConversationView::default()
        };
        match self.actors.peek_actor(id) {
            ActorState::Absent => return None,
            ActorState::Loading => view.waits_for = "the journal, to load the conversation".into(),
            ActorState::InMemory(active) => {
                let summary = active.conversation.as_ref()?.summary();
                let (phase, next_step) = describe_phase(&summary.phase, summary.queue.as_str());
                view.site = Some(summary.site.to_string());
                view.phase = Some(phase);
                view.last_seq = Some(active.last_seq().get());
                view.committed_seq = Some(active.last_durable_seq().get());
                view.last_event_seconds_ago = Some(now.since(summary.last_event_at).get() / 1_000);
                view.waits_for = describe_pending_commit(active).unwrap_or(next_step);
            }
        }
        Some(view)
    }
}

/// The name of the phase, and what ends it.
fn describe_phase(phase: &ConversationPhase, queue: &str) -> (&'static str, String) {
    match phase {
        ConversationPhase::Waiting => ("waiting", format!("a free agent of the queue {queue}")),
        ConversationPhase::Offered(offer) => {
            ("offered", format!("agent {}, to answer the offer", offer.agent.id))
        }
        ConversationPhase::Assigned { .. } => ("assigned", "nothing".into()),
        ConversationPhase::Inbox => ("inbox", "the staff".into()),
        ConversationPhase::Snoozed(_) => ("snoozed", "its time or a message of the visitor".into()),
        ConversationPhase::Resolved { .. } => ("resolved", "nothing".into()),
    }
}

fn describe_pending_commit(active: &ActiveConversation) -> Option<String> {
    let uncommitted = active.uncommitted.as_ref()?;
    if uncommitted.rejection.is_some() {
        return Some("the journal, which has rejected a commit".into());
    }
    let waited_ms = uncommitted.appends.front()?.submitted_at.elapsed().as_millis();
    Some(format!("the journal, to confirm a commit that began {waited_ms} ms ago"))
}
