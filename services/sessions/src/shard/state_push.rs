//! Chooses the state that readers get with the events of a commit.
//!
//! Only the server derives a conversation's state from its events, because a client with rules of
//! its own would sooner or later disagree with the lists. The state travels inside the push of an
//! event, so it needs no order, cursor or recovery of its own. A reader who misses the event reads a
//! page of the journal, and each page brings the state too (`event_pages.rs`).
//!
//! A commit that stores a summary sends the whole state, once for each audience. It goes with the
//! first event that the audience may see, so a client never handles an event with an older state.
//! This also reaches an agent whose access ends within the commit. If a supervisor takes Ben's chat
//! over, Ben gets `Released` but not `Assigned`, and still learns that the chat is no longer his.
//!
//! A plain message in a live chat stores no summary, and building a state for each would be too
//! expensive. It changes only whose turn it is and what the staff must read, so the staff gets just
//! that, and the visitor nothing.

use super::active_conversation::EncodedEvent;
use bytes::Bytes;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_proto::{ReadAccessChange, encode_pushed_state, encode_pushed_turn};
use frontdesk_core::principal::Audience;
use frontdesk_proto::v1::TurnState;

/// The state after the last event of a commit.
#[derive(Clone, Copy)]
pub(super) enum CommittedState<'a> {
    Whole(&'a ConversationSummary),
    OnlyTurn(TurnState),
}

/// An encoded state, and the position of the event that carries it.
#[derive(Default)]
pub(super) struct StatePush {
    event_index: usize,
    encoded_state: Bytes,
}

impl StatePush {
    pub(super) fn for_staff(events: &[EncodedEvent], state: CommittedState<'_>) -> Self {
        match state {
            CommittedState::Whole(summary) => Self {
                event_index: 0,
                encoded_state: encode_pushed_state(summary, Audience::Internal),
            },
            // A turn has no `seq` of its own, so it goes with the event that it describes.
            CommittedState::OnlyTurn(turn) => Self {
                event_index: events.len().saturating_sub(1),
                encoded_state: encode_pushed_turn(turn),
            },
        }
    }

    pub(super) fn for_visitor(events: &[EncodedEvent], state: CommittedState<'_>) -> Self {
        let CommittedState::Whole(summary) = state else { return Self::default() };

        // The anonymous visitor still reads the events before a sign-in, and must not learn the
        // customer's name and address from them.
        let is_sign_in = |event: &EncodedEvent| {
            matches!(event.access_change.as_deref(), Some(ReadAccessChange::CustomerIdentified(_)))
        };
        let is_public = |event: &EncodedEvent| event.record.audience == Audience::Public;
        let carrier =
            events.iter().rposition(is_sign_in).or_else(|| events.iter().position(is_public));
        carrier.map_or_else(Self::default, |event_index| Self {
            event_index,
            encoded_state: encode_pushed_state(summary, Audience::Public),
        })
    }

    /// Empty for all events but one.
    pub(super) fn bytes_for_event(&self, index: usize) -> &[u8] {
        if index == self.event_index { &self.encoded_state } else { &[] }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::SessionsFixture;
    use frontdesk_conversation::{ConversationPhase, Snooze, WakesOn};
    use frontdesk_core::ids::{Seq, VisitorId};
    use frontdesk_core::principal::Participant;
    use frontdesk_core::time::Millis;
    use frontdesk_store::journal::Record;

    fn event(audience: Audience, access_change: Option<ReadAccessChange>) -> EncodedEvent {
        let record = Record {
            seq: Seq::ZERO,
            previous_public_seq: Seq::ZERO,
            audience,
            dedup_key: None,
            payload: Bytes::new(),
        };
        EncodedEvent { record, access_change: access_change.map(Box::new), trace: None }
    }

    #[tokio::test(start_paused = true)]
    async fn work_of_the_staff_leaves_the_visitors_state_alone() {
        let (fixture, id, _) = SessionsFixture::with_chat().await;
        let mut before = fixture.summary(id).await;
        let snooze = Snooze { since: before.started_at, until: None, wakes_on: WakesOn::Reply };
        before.phase = ConversationPhase::Snoozed(Box::new(snooze));
        before.agent_read_seq = before.head_seq;

        let mut after = before.clone();
        after.head_seq = before.head_seq.next();
        after.agent_read_seq = after.head_seq;
        after.last_event_at = before.last_event_at + Millis::from_secs(1);
        after.assignee = Some(Participant::system_participant());
        after.queue = "fraud".parse().unwrap();
        after.email_address = Some("corrected@customer.test".into());
        after.tags = vec!["rude".into()];
        after.rating = Some(1);

        let encode = |summary| encode_pushed_state(summary, Audience::Public);
        assert_eq!(encode(&after), encode(&before));
    }

    #[tokio::test(start_paused = true)]
    async fn visitor_gets_no_state_before_a_sign_in() {
        let (fixture, id, visitor) = SessionsFixture::with_chat().await;
        let summary = fixture.summary(id).await;
        let sign_in = ReadAccessChange::CustomerIdentified(VisitorId::from_uuid(visitor.id));
        let events = [
            event(Audience::Internal, None),
            event(Audience::Public, None),
            event(Audience::Public, Some(sign_in)),
        ];

        let list_carriers = |events: &[EncodedEvent]| {
            let push = StatePush::for_visitor(events, CommittedState::Whole(&summary));
            Vec::from_iter((0..events.len()).filter(|n| !push.bytes_for_event(*n).is_empty()))
        };

        assert_eq!(list_carriers(&events[..2]), [1]);
        assert_eq!(list_carriers(&events), [2]);
    }
}
