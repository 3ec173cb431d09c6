//! The gateways that follow a conversation, and enough about their readers to know which of them
//! need a hint.
//!
//! Most hints have few readers. When Ben looks at his own chat, no colleague is there to be told,
//! and his read mark matters only to the visitor's gateway. A gateway attaches once for each of its
//! readers, so the owner can tell that. It is not told when a single reader leaves, so it may
//! publish a hint that nobody reads, but it never leaves out one that somebody would.

use frontdesk_core::ids::NodeId;
use frontdesk_core::principal::{Principal, UserRole};
use uuid::Uuid;

/// The people who have attached through a gateway.
#[derive(Clone, Copy)]
enum KnownReaders {
    Nobody,
    One(Uuid),
    Several,
}

impl KnownReaders {
    fn add_reader(&mut self, reader: Uuid) {
        if self.has_other_than(Some(reader)) {
            *self = Self::Several;
        } else {
            *self = Self::One(reader);
        }
    }

    fn has_other_than(self, excluded: Option<Uuid>) -> bool {
        match self {
            Self::Nobody => false,
            Self::One(reader) => Some(reader) != excluded,
            Self::Several => true,
        }
    }
}

struct AttachedGateway {
    id: NodeId,
    visitors: KnownReaders,
    staff: KnownReaders,
}

#[derive(Default)]
pub(super) struct AttachedGateways(Vec<AttachedGateway>);

impl AttachedGateways {
    pub(super) fn attach_reader(&mut self, gateway: &NodeId, reader: &Principal) {
        let index = self.0.iter().position(|attached| attached.id == *gateway);
        let index = index.unwrap_or_else(|| {
            // Most conversations have one or two gateways, but a list grows by four at first.
            self.0.reserve_exact(1);
            self.0.push(AttachedGateway {
                id: gateway.clone(),
                visitors: KnownReaders::Nobody,
                staff: KnownReaders::Nobody,
            });
            self.0.len() - 1
        });

        let attached = &mut self.0[index];
        if reader.role == UserRole::Visitor {
            attached.visitors.add_reader(reader.id);
        } else {
            attached.staff.add_reader(reader.id);
        }
    }

    pub(super) fn detach_matching(&mut self, is_detached: impl Fn(&NodeId) -> bool) {
        self.0.retain(|attached| !is_detached(&attached.id));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn gateway_ids(&self) -> impl ExactSizeIterator<Item = &NodeId> {
        self.0.iter().map(|attached| &attached.id)
    }

    /// The gateways at which somebody may read a hint.
    pub(super) fn gateways_for_hint(
        &self,
        staff_only: bool,
        excluded_sender: Option<Uuid>,
    ) -> impl Iterator<Item = &NodeId> {
        let has_reader = move |attached: &&AttachedGateway| {
            attached.staff.has_other_than(excluded_sender)
                || (!staff_only && attached.visitors.has_other_than(excluded_sender))
        };
        self.0.iter().filter(has_reader).map(|attached| &attached.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{test_agent, test_visitor};

    #[test]
    fn hint_goes_only_to_gateways_with_another_reader() {
        let [first, second]: [NodeId; 2] = ["g1", "g2"].map(|name| name.parse().unwrap());
        let visitor = test_visitor(1);
        let agent = test_agent(7);
        let mut gateways = AttachedGateways::default();
        gateways.attach_reader(&first, &visitor);
        gateways.attach_reader(&second, &agent);
        gateways.attach_reader(&second, &agent);
        let receivers = |gateways: &AttachedGateways, staff_only: bool, sender: &Principal| {
            gateways.gateways_for_hint(staff_only, Some(sender.id)).cloned().collect::<Vec<_>>()
        };

        assert!(receivers(&gateways, true, &agent).is_empty());
        assert_eq!(receivers(&gateways, false, &agent), [first]);
        assert_eq!(receivers(&gateways, false, &visitor), std::slice::from_ref(&second));

        gateways.attach_reader(&second, &test_agent(8));
        gateways.attach_reader(&second, &agent);
        assert_eq!(receivers(&gateways, true, &agent), [second]);
    }
}
