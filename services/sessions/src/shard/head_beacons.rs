//! Sends the latest sequence numbers of conversations to the gateways, so that they notice a lost
//! delivery within a second or two. Also removes gateways that have left the cluster.

use super::shard_state::Shard;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::Audience;
use frontdesk_proto::internal::HeadBeacon;
use frontdesk_proto::internal::delivery::Kind;

impl Shard {
    /// Runs once per sweep, for conversations with recent events.
    pub(super) fn send_head_beacons(&mut self) {
        let mut beacons = std::mem::take(&mut self.remaining_beacons);
        beacons.retain(|id, remaining| {
            self.send_head_beacon(*id);
            // A conversation that waits for its load has sent none.
            let awaits_load = self.unpublished_after.contains_key(id)
                || self.unpublished_in_loads.contains_key(id);
            *remaining -= u8::from(!awaits_load);
            *remaining > 0
        });
        self.remaining_beacons = beacons;
    }

    fn send_head_beacon(&mut self, id: ConversationId) {
        let Some(gateways) = self.attached_gateways.get(&id) else { return };
        // Events that are not durable yet are published after their commit.
        let active = self.actors.get(id).filter(|active| active.is_durable());
        let Some(conversation) = active.and_then(|active| active.conversation.as_ref()) else {
            return;
        };
        let beacon = HeadBeacon {
            conversation_id: bytes::Bytes::copy_from_slice(id.as_bytes()),
            head_seq: conversation.head_seq().get(),
            public_head_seq: conversation.visible_head_seq(Audience::Public).get(),
            last_event_at_ms: conversation.last_event_at().as_millis(),
        };
        self.outgoing_batches.add_delivery(gateways, Kind::HeadBeacon(beacon));
    }

    pub(super) fn detach_removed_gateways(&mut self) {
        if !self.deps.removed_gateways.has_changed().unwrap_or(false) {
            return;
        }
        let removed_gateways = self.deps.removed_gateways.borrow_and_update().0.clone();
        let now = self.deps.clock.now();
        let newly_absent = self.visitor_presence.remove_gateways(&removed_gateways, now);
        self.attached_gateways.retain(|id, gateways| {
            gateways.retain(|gateway| !removed_gateways.contains(gateway));
            if gateways.is_empty() {
                self.durable_heads.remove(id);
            }
            !gateways.is_empty()
        });
        newly_absent.into_iter().for_each(|id| self.notify_staff_of_absence(id, now));
    }
}
