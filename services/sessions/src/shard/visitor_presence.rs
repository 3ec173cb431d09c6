//! Tracks which visitors are connected, and since when the others are disconnected, as far as this
//! shard's owner knows. Never reports an absence as longer than it is. Without data about a
//! visitor, it returns the latest time at which the visitor may have been connected.

use frontdesk_conversation::{ConversationSummary, VisitorConnection};
use frontdesk_core::ids::{ConversationId, NodeId};
use frontdesk_core::time::Timestamp;
use std::collections::{BTreeSet, HashMap, VecDeque};

/// Absences that a shard remembers, at about 100 bytes each. Above this the oldest is forgotten,
/// and unknown absences count from its time or later.
const MAX_ABSENCES: usize = 4_096;

struct ConnectedVisitor {
    /// The gateways with a connection of the visitor. Never empty.
    gateways: Vec<NodeId>,
    /// Whether the conversation had ended when it was removed from memory. Its visitor's absence is
    /// then not recorded.
    conversation_ended: bool,
}

pub(super) struct VisitorPresence {
    connected: HashMap<ConversationId, ConnectedVisitor>,
    absent_since: HashMap<ConversationId, Timestamp>,
    /// All entries of `absent_since`, and some visitors who have returned, in order of time.
    absences_by_time: VecDeque<(Timestamp, ConversationId)>,
    /// Visitors without an entry may have been connected until this time.
    possibly_connected_until: Timestamp,
}

impl VisitorPresence {
    /// `now` is the time at which the shard was claimed.
    pub(super) fn new(now: Timestamp) -> Self {
        Self {
            connected: HashMap::new(),
            absent_since: HashMap::new(),
            absences_by_time: VecDeque::new(),
            possibly_connected_until: now,
        }
    }

    /// Records a connection of the visitor at a gateway.
    pub(super) fn record_connection(&mut self, id: ConversationId, gateway: &NodeId) {
        self.absent_since.remove(&id);
        let new_visitor =
            || ConnectedVisitor { gateways: Vec::with_capacity(1), conversation_ended: false };
        let visitor = self.connected.entry(id).or_insert_with(new_visitor);
        if !visitor.gateways.contains(gateway) {
            visitor.gateways.push(gateway.clone());
        }
    }

    /// Records that the visitor has no connection at this gateway any more. `conversation_ended` is
    /// the state of the conversation, or `None` when it is not in memory. Returns whether an absence
    /// began.
    pub(super) fn remove_connection(
        &mut self,
        id: ConversationId,
        gateway: &NodeId,
        conversation_ended: Option<bool>,
        now: Timestamp,
    ) -> bool {
        let Some(visitor) = self.connected.get_mut(&id) else { return false };
        visitor.gateways.retain(|g| g != gateway);
        if !visitor.gateways.is_empty() {
            return false;
        }
        let conversation_ended = conversation_ended.unwrap_or(visitor.conversation_ended);
        self.connected.remove(&id);
        if !conversation_ended {
            self.record_absence(id, now);
        }
        !conversation_ended
    }

    /// Removes gateways that have left the cluster. Returns the conversations whose visitors are
    /// absent now.
    pub(super) fn remove_gateways(
        &mut self,
        gateways: &BTreeSet<NodeId>,
        now: Timestamp,
    ) -> Vec<ConversationId> {
        let mut newly_absent = Vec::new();
        self.connected.retain(|id, visitor| {
            visitor.gateways.retain(|gateway| !gateways.contains(gateway));
            if visitor.gateways.is_empty() && !visitor.conversation_ended {
                newly_absent.push(*id);
            }
            !visitor.gateways.is_empty()
        });
        newly_absent.iter().for_each(|id| self.record_absence(*id, now));
        newly_absent
    }

    /// Records whether a conversation that is removed from memory has ended.
    pub(super) fn record_conversation_ended(
        &mut self,
        id: ConversationId,
        conversation_ended: bool,
    ) {
        if let Some(visitor) = self.connected.get_mut(&id) {
            visitor.conversation_ended = conversation_ended;
        }
    }

    /// Removes a conversation that does not exist.
    pub(super) fn remove_conversation(&mut self, id: ConversationId) {
        self.connected.remove(&id);
        self.absent_since.remove(&id);
    }

    pub(super) fn is_connected(&self, id: ConversationId) -> bool {
        self.connected.contains_key(&id)
    }

    /// `None` unless this owner has seen the visitor leave.
    pub(super) fn find_start_of_absence(&self, id: ConversationId) -> Option<Timestamp> {
        self.absent_since.get(&id).copied()
    }

    /// Whether the visitor is connected, or since when they are disconnected. `started_at` is the
    /// start of the conversation.
    pub(super) fn connection_status(
        &self,
        id: ConversationId,
        started_at: Timestamp,
    ) -> VisitorConnection {
        if self.is_connected(id) {
            return VisitorConnection::Connected;
        }
        let latest_possible = self.possibly_connected_until.max(started_at);
        VisitorConnection::Disconnected {
            since: self.absent_since.get(&id).copied().unwrap_or(latest_possible),
        }
    }

    pub(super) fn add_status_to_summary(&self, summary: &mut ConversationSummary) {
        let status = self.connection_status(summary.id, summary.started_at);
        summary.alarm_tracker.visitor_connection = Some(status);
    }

    fn record_absence(&mut self, id: ConversationId, now: Timestamp) {
        self.absent_since.insert(id, now);
        self.absences_by_time.push_back((now, id));
        while self.absences_by_time.len() > MAX_ABSENCES {
            let Some((at, oldest)) = self.absences_by_time.pop_front() else { return };
            if self.absent_since.get(&oldest) == Some(&at) {
                self.absent_since.remove(&oldest);
                self.possibly_connected_until = self.possibly_connected_until.max(at);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_fakes::{at_second, conversation_id};
    use proptest::prelude::*;

    fn gateway_id(n: u8) -> NodeId {
        format!("gw-{n}").parse().unwrap()
    }

    fn away_since(secs: u64) -> VisitorConnection {
        VisitorConnection::Disconnected { since: at_second(secs) }
    }

    #[test]
    fn visitor_is_connected_until_last_gateway_detaches() {
        let mut visitors = VisitorPresence::new(at_second(100));
        let id = conversation_id(1);
        assert_eq!(
            visitors.connection_status(id, at_second(50)),
            away_since(100),
            "without data, the absence starts when the shard was claimed"
        );
        assert_eq!(
            visitors.connection_status(id, at_second(150)),
            away_since(150),
            "or when the conversation started"
        );

        visitors.record_connection(id, &gateway_id(1));
        visitors.record_connection(id, &gateway_id(2));
        visitors.remove_connection(id, &gateway_id(1), Some(false), at_second(200));
        assert_eq!(visitors.connection_status(id, at_second(50)), VisitorConnection::Connected);

        visitors.remove_connection(id, &gateway_id(2), Some(false), at_second(210));
        visitors.remove_connection(id, &gateway_id(2), Some(false), at_second(220));
        assert_eq!(visitors.connection_status(id, at_second(50)), away_since(210));
        visitors.record_connection(id, &gateway_id(3));
        visitors.remove_gateways(&BTreeSet::from([gateway_id(3)]), at_second(300));
        assert_eq!(visitors.connection_status(id, at_second(50)), away_since(300));
    }

    #[test]
    fn ended_conversation_keeps_no_absence() {
        let mut visitors = VisitorPresence::new(at_second(100));
        let id = conversation_id(1);
        visitors.record_connection(id, &gateway_id(1));
        visitors.record_conversation_ended(id, true);
        visitors.remove_connection(id, &gateway_id(1), None, at_second(200));
        assert!(visitors.absent_since.is_empty() && visitors.connected.is_empty());
    }

    proptest! {
        /// A connected visitor is never reported as disconnected, an absence is never reported as
        /// longer than it is, and the memory is bounded.
        #[test]
        fn reported_absence_is_never_too_long(
            moves in prop::collection::vec((0..6_000u16, any::<bool>()), 1..9_000)
        ) {
            let mut visitors = VisitorPresence::new(at_second(0));
            let mut expected: HashMap<u16, Option<u64>> = HashMap::new();
            for (now, (n, connects)) in (1..).zip(moves) {
                let conversation = conversation_id(u128::from(n));
                if connects {
                    visitors.record_connection(conversation, &gateway_id(1));
                    expected.insert(n, None);
                } else {
                    visitors.remove_connection(conversation, &gateway_id(1), Some(false), at_second(now));
                    expected.entry(n).and_modify(|since| *since = since.or(Some(now)));
                }
            }
            prop_assert!(visitors.absences_by_time.len() <= MAX_ABSENCES);
            prop_assert!(visitors.absent_since.len() <= visitors.absences_by_time.len());
            for (n, since) in expected {
                match (visitors.connection_status(conversation_id(u128::from(n)), at_second(0)), since) {
                    (VisitorConnection::Connected, None) => {}
                    (VisitorConnection::Disconnected { since: reported }, Some(since)) => {
                        prop_assert!(reported >= at_second(since));
                    }
                    (reported, expected) => prop_assert!(false, "{reported:?} instead of {expected:?}"),
                }
            }
        }
    }
}
