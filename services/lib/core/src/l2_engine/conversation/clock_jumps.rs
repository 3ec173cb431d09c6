//! Keeps a conversation going after the clock was set back. A time from the wrong clock must never
//! make an offer, a wait or an alarm last for hours.

use super::state::{Conversation, ConversationPhase, Offer};
use crate::presence::limits::MAX_RESERVATION_TIME;
use crate::time::Timestamp;

impl Offer {
    /// Whether routing must end the offer. One that would last longer than any queue allows was
    /// made before the clock was set back.
    pub fn has_expired(&self, now: Timestamp) -> bool {
        now >= self.expires_at || self.expires_at.is_far_ahead_of(now + MAX_RESERVATION_TIME)
    }
}

impl Conversation {
    /// The time for a new event. It is earlier than the last one only if the clock was set back.
    pub(super) fn next_event_time(&self, now: Timestamp) -> Timestamp {
        if self.last_event_at.is_far_ahead_of(now) { now } else { now.max(self.last_event_at) }
    }

    /// Restarts at `now` every wait that seems to begin later.
    pub(super) fn set_time_back(&mut self, now: Timestamp) {
        let limit = |past: &mut Timestamp| *past = now.min(*past);
        limit(&mut self.waiting_since);
        limit(&mut self.arrival.at);
        self.request.set_time_back(now);
        match &mut self.phase {
            ConversationPhase::Assigned { since, .. } => limit(since),
            ConversationPhase::Snoozed(snooze) => limit(&mut snooze.since),
            _ => {}
        }

        self.assignment.set_time_back(self.last_event_at.since(now));

        let alarms = &mut *self.alarm_tracker;
        limit(&mut alarms.last_visitor_action_at);
        alarms.left_at.iter_mut().for_each(limit);
        if let Some(transfer) = &mut alarms.pending_transfer {
            limit(&mut transfer.at);
        }

        for raised in &mut alarms.raised_alarms {
            limit(&mut raised.since);
        }
    }
}
