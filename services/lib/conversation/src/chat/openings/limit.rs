//! Keeps a visitor within the limit of open conversations, although each conversation has another
//! owner. One process knows all of a visitor's starts and reopenings that are under way.
//!
//! An opening is registered first, and the journal is read afterwards. An earlier opening is then
//! always seen: it is still pending, or it was committed before the read.

use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::protocol_limits::MAX_OPEN_CONVERSATIONS;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;
use uuid::Uuid;

/// An opening that nobody ends counts for this long. No command is under way for longer.
const PENDING_OPENING_LIFETIME: Duration = Duration::from_secs(30);

/// One attempt to start or reopen a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationOpening {
    pub site: SiteId,
    pub visitor: VisitorId,
    pub conversation: ConversationId,
    /// Tells parallel attempts for the same conversation apart.
    pub attempt: Uuid,
}

/// The caller passes the time, counted from any fixed point.
#[derive(Debug, Default)]
pub struct PendingOpenings {
    openings: BTreeMap<(VisitorId, Uuid), ConversationId>,
    /// The earliest expiry first. Also contains openings that have ended.
    expiries: VecDeque<(Duration, (VisitorId, Uuid))>,
}

impl PendingOpenings {
    /// Registers an opening. Returns the conversations that its visitor is opening.
    pub fn begin_opening(
        &mut self,
        opening: &ConversationOpening,
        now: Duration,
    ) -> Vec<ConversationId> {
        while let Some((_, expired)) = self.expiries.pop_front_if(|(at, _)| *at <= now) {
            self.openings.remove(&expired);
        }
        let visitor = opening.visitor;
        let key = (opening.visitor, opening.attempt);
        self.openings.insert(key, opening.conversation);
        self.expiries.push_back((now + PENDING_OPENING_LIFETIME, key));
        let of_visitor = self.openings.range((visitor, Uuid::nil())..=(visitor, Uuid::max()));
        of_visitor.map(|(_, conversation)| *conversation).collect()
    }

    /// Ends an opening that was committed or rejected.
    pub fn end_opening(&mut self, opening: &ConversationOpening) {
        self.openings.remove(&(opening.visitor, opening.attempt));
    }
}

/// Whether a visitor may have this conversation open. It may be among the open and pending ones,
/// so that a repeated start does not count twice.
pub fn may_open_conversation(
    conversation: ConversationId,
    open_or_pending: impl IntoIterator<Item = ConversationId>,
) -> bool {
    let others: BTreeSet<_> =
        open_or_pending.into_iter().filter(|id| *id != conversation).collect();
    others.len() < MAX_OPEN_CONVERSATIONS
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn opening(visitor: u128, conversation: u128, attempt: usize) -> ConversationOpening {
        ConversationOpening {
            site: "demo".parse().unwrap(),
            visitor: VisitorId::from_uuid(Uuid::from_u128(visitor)),
            conversation: ConversationId::from_uuid(Uuid::from_u128(conversation)),
            attempt: Uuid::from_u128(attempt as u128),
        }
    }

    #[test]
    fn opening_counts_for_its_visitor_until_it_expires() {
        let mut pending = PendingOpenings::default();
        let mut begin = |visitor, n: usize, now| {
            pending.begin_opening(&opening(visitor, n as u128, n), now).len()
        };
        assert_eq!([1, 2].map(|n| begin(1, n, Duration::ZERO)), [1, 2]);
        assert_eq!(begin(2, 3, Duration::ZERO), 1);
        assert_eq!(begin(1, 4, PENDING_OPENING_LIFETIME), 1);
    }

    enum OpeningStep {
        Register,
        ReadJournal(Vec<ConversationId>),
        Commit,
        End,
    }

    proptest! {
        /// Twelve clients open eight conversations again and again, with their steps in any order.
        #[test]
        fn limit_holds_for_any_order_of_steps(
            turns in prop::collection::vec((0..13_usize, 0..8_u128), 0..400),
        ) {
            let mut pending = PendingOpenings::default();
            let mut open = BTreeSet::new();
            let mut clients = BTreeMap::new();
            for (attempt, (client, conversation)) in turns.into_iter().enumerate() {
                let new_opening = opening(1, conversation, attempt);
                if client == 12 {
                    open.remove(&new_opening.conversation);
                    continue;
                }
                let (own, step) =
                    clients.remove(&client).unwrap_or((new_opening, OpeningStep::Register));
                let next_step = match step {
                    OpeningStep::Register => {
                        OpeningStep::ReadJournal(pending.begin_opening(&own, Duration::ZERO))
                    }
                    OpeningStep::ReadJournal(seen) => {
                        let counted = seen.into_iter().chain(open.iter().copied());
                        if may_open_conversation(own.conversation, counted) { OpeningStep::Commit } else { OpeningStep::End }
                    }
                    OpeningStep::Commit => {
                        open.insert(own.conversation);
                        OpeningStep::End
                    }
                    OpeningStep::End => {
                        pending.end_opening(&own);
                        continue;
                    }
                };
                clients.insert(client, (own, next_step));
                prop_assert!(open.len() <= MAX_OPEN_CONVERSATIONS);
            }
        }
    }
}
