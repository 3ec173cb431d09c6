//! Checks that the events of one conversation arrive once, in order and without gaps. This pure
//! state machine decides when to deliver an event, report a violation or resubscribe. It never
//! delivers an event twice.

use frontdesk_schema::protobuf_time::ProtoTimestamp;
use frontdesk_schema::v1::ConversationState;

/// A way in which the server violated the order of events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum EventOrderViolation {
    /// The predecessor of an event never arrived.
    #[error("event {seq} follows {previous_seq}, had {last_seen_seq}")]
    Gap {
        /// The `seq` of the last delivered event.
        last_seen_seq: u32,
        /// The `seq` of the received event.
        seq: u32,
        /// The `seq` of the missing predecessor.
        previous_seq: u32,
    },
    /// An event arrived again although the client did not request a replay.
    #[error("event {seq} again, had {last_seen_seq}")]
    Repeated {
        /// The `seq` of the last delivered event.
        last_seen_seq: u32,
        /// The `seq` of the repeated event.
        seq: u32,
    },
    /// An event arrived after one with a higher `seq`.
    #[error("event {seq} after {later_seq}")]
    OutOfOrder {
        /// The `seq` of the late event.
        seq: u32,
        /// The highest `seq` that arrived before it.
        later_seq: u32,
    },
    /// An event names a predecessor that is older than the last delivered event.
    #[error("event {seq} follows {previous_seq} and denies {last_seen_seq}")]
    InconsistentPrevious {
        /// The `seq` of the last delivered event.
        last_seen_seq: u32,
        /// The `seq` of the received event.
        seq: u32,
        /// The `seq` that the event names as its predecessor.
        previous_seq: u32,
    },
    /// The server has lost events that it had already sent. The session reads the conversation
    /// again from its first event, so discard the events that you have received.
    #[error("the server no longer knows event {last_seen_seq}")]
    LostByServer {
        /// The `seq` of the last delivered event.
        last_seen_seq: u32,
    },
}

/// The actions to take for a received event.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct EventOrderCheckResult {
    /// Pass the event to the session's user.
    pub(super) should_deliver: bool,
    pub(super) violation: Option<EventOrderViolation>,
    /// Subscribe again from the last event seen.
    pub(super) should_resubscribe: bool,
}

/// The client's read position in one conversation.
#[derive(Debug, Default)]
pub(super) struct EventOrderTracker {
    last_seen_seq: u32,
    /// The time of the last seen event, if known. The server uses it to detect lost events.
    last_event_time: Option<ProtoTimestamp>,
    /// Repeated events up to this `seq` are expected and are not violations.
    repeats_allowed_until: u32,
    /// A subscription is under way.
    resubscription: Option<PendingResubscription>,
    /// The state of a push that was dropped. It goes with the next event that is delivered.
    pub(super) skipped_state: Option<Box<ConversationState>>,
}

#[derive(Debug, Clone, Copy)]
struct PendingResubscription {
    /// The highest event that came too early and was dropped.
    highest_received_seq: u32,
    /// The server has answered the Subscribe, so further events continue from the cursor.
    is_answered: bool,
}

impl EventOrderTracker {
    pub(super) fn last_seen_seq(&self) -> u32 {
        self.last_seen_seq
    }

    pub(super) fn last_event_time(&self) -> Option<ProtoTimestamp> {
        self.last_event_time
    }

    pub(super) fn set_last_event_time(&mut self, time: Option<ProtoTimestamp>) {
        self.last_event_time = time;
    }

    /// Records that the client is subscribing from `cursor`.
    pub(super) fn start_resubscription(&mut self, cursor: u32) {
        let highest_received_seq = self
            .resubscription
            .map_or(self.last_seen_seq, |r| r.highest_received_seq.max(self.last_seen_seq));
        self.last_seen_seq = cursor;
        self.resubscription =
            Some(PendingResubscription { highest_received_seq, is_answered: false });
    }

    /// Records that the server has answered the Subscribe.
    pub(super) fn confirm_subscription(&mut self) {
        self.allow_repeats();
        if let Some(resubscription) = &mut self.resubscription {
            resubscription.is_answered = true;
            self.repeats_allowed_until =
                self.repeats_allowed_until.max(resubscription.highest_received_seq);
        }
        self.finish_resubscription_if_complete();
    }

    /// Allows the server to repeat all events up to the last seen one.
    pub(super) fn allow_repeats(&mut self) {
        self.repeats_allowed_until = self.repeats_allowed_until.max(self.last_seen_seq);
    }

    /// Call this when a new connection has resumed from `last_seen_seq`.
    pub(super) fn cancel_resubscription(&mut self) {
        self.resubscription = None;
    }

    pub(super) fn check_event(&mut self, seq: u32, previous_seq: u32) -> EventOrderCheckResult {
        let last_seen_seq = self.last_seen_seq;
        if seq <= last_seen_seq {
            let violation = (seq > self.repeats_allowed_until)
                .then_some(EventOrderViolation::Repeated { last_seen_seq, seq });
            return EventOrderCheckResult { violation, ..EventOrderCheckResult::default() };
        }

        match self.resubscription {
            Some(resubscription) if !resubscription.is_answered => {
                self.check_event_before_answer(resubscription, seq, previous_seq)
            }
            _ if previous_seq > last_seen_seq => {
                self.resubscription =
                    Some(PendingResubscription { highest_received_seq: seq, is_answered: false });
                let violation = Some(EventOrderViolation::Gap { last_seen_seq, seq, previous_seq });
                EventOrderCheckResult { should_deliver: false, violation, should_resubscribe: true }
            }
            _ => {
                self.last_seen_seq = seq;
                self.finish_resubscription_if_complete();
                let violation = (previous_seq < last_seen_seq).then_some(
                    EventOrderViolation::InconsistentPrevious { last_seen_seq, seq, previous_seq },
                );
                EventOrderCheckResult { should_deliver: true, violation, should_resubscribe: false }
            }
        }
    }

    fn check_event_before_answer(
        &mut self,
        mut resubscription: PendingResubscription,
        seq: u32,
        previous_seq: u32,
    ) -> EventOrderCheckResult {
        if previous_seq == self.last_seen_seq {
            self.last_seen_seq = seq;
            let later_seq = resubscription.highest_received_seq;
            let violation =
                (seq < later_seq).then_some(EventOrderViolation::OutOfOrder { seq, later_seq });
            return EventOrderCheckResult {
                should_deliver: true,
                violation,
                should_resubscribe: false,
            };
        }

        // The server sends this event again after it answers the Subscribe.
        resubscription.highest_received_seq = resubscription.highest_received_seq.max(seq);
        self.resubscription = Some(resubscription);
        EventOrderCheckResult::default()
    }

    fn finish_resubscription_if_complete(&mut self) {
        if self
            .resubscription
            .is_some_and(|r| r.is_answered && self.last_seen_seq >= r.highest_received_seq)
        {
            self.resubscription = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn delivered_event_check() -> EventOrderCheckResult {
        EventOrderCheckResult { should_deliver: true, ..EventOrderCheckResult::default() }
    }

    #[test]
    fn hidden_events_are_no_gap() {
        let mut tracker = EventOrderTracker::default();
        assert_eq!(tracker.check_event(1, 0), delivered_event_check());
        assert_eq!(tracker.check_event(5, 1), delivered_event_check());
        assert_eq!(tracker.last_seen_seq(), 5);
    }

    #[test]
    fn gap_is_reported_once_and_resubscribed() {
        let mut tracker = EventOrderTracker::default();
        tracker.check_event(1, 0);
        let violation =
            Some(EventOrderViolation::Gap { last_seen_seq: 1, seq: 3, previous_seq: 2 });
        assert_eq!(
            tracker.check_event(3, 2),
            EventOrderCheckResult { should_deliver: false, violation, should_resubscribe: true }
        );
        assert_eq!(tracker.check_event(4, 3), EventOrderCheckResult::default());
        tracker.confirm_subscription();
        assert_eq!(
            [2, 3, 4, 5].map(|n| tracker.check_event(n, n - 1)),
            [0; 4].map(|_| delivered_event_check())
        );
    }

    #[test]
    fn swapped_events_are_reported_out_of_order() {
        let mut tracker = EventOrderTracker::default();
        assert!(tracker.check_event(2, 1).should_resubscribe);
        let late = tracker.check_event(1, 0);
        assert_eq!(late.violation, Some(EventOrderViolation::OutOfOrder { seq: 1, later_seq: 2 }));
        assert!(late.should_deliver);
        tracker.confirm_subscription();
        // The server replays both events; only the second is new.
        assert_eq!(tracker.check_event(1, 0), EventOrderCheckResult::default());
        assert_eq!(tracker.check_event(2, 1), delivered_event_check());
    }

    #[test]
    fn repeated_and_inconsistent_events_are_reported() {
        let mut tracker = EventOrderTracker::default();
        tracker.check_event(1, 0);
        tracker.check_event(2, 1);
        assert_eq!(
            tracker.check_event(2, 1).violation,
            Some(EventOrderViolation::Repeated { last_seen_seq: 2, seq: 2 })
        );

        let inconsistent = tracker.check_event(3, 1);
        assert_eq!(
            inconsistent.violation,
            Some(EventOrderViolation::InconsistentPrevious {
                last_seen_seq: 2,
                seq: 3,
                previous_seq: 1
            })
        );
        tracker.allow_repeats();
        assert_eq!(tracker.check_event(1, 0), EventOrderCheckResult::default());
    }

    #[test]
    fn own_resubscription_may_repeat_events() {
        let mut tracker = EventOrderTracker::default();
        for seq in 1..=3 {
            tracker.check_event(seq, seq - 1);
        }
        tracker.start_resubscription(0);
        assert_eq!(tracker.check_event(4, 3), EventOrderCheckResult::default());
        tracker.confirm_subscription();
        assert_eq!(
            [1, 2, 3, 4, 5].map(|n| tracker.check_event(n, n - 1)),
            [0; 5].map(|_| delivered_event_check())
        );
    }

    proptest! {
        /// No input causes an event to be delivered twice or out of order.
        #[test]
        fn events_are_delivered_in_rising_order(
            steps in prop::collection::vec((1u32..12, 0u32..12, 0u8..4), 0..60),
        ) {
            let mut tracker = EventOrderTracker::default();
            let mut last = 0;
            for (seq, previous_seq, action) in steps {
                match action {
                    0 => tracker.confirm_subscription(),
                    1 => tracker.cancel_resubscription(),
                    _ => {
                        let before = tracker.last_seen_seq();
                        let check = tracker.check_event(seq, previous_seq.min(seq - 1));
                        prop_assert_eq!(check.should_deliver, tracker.last_seen_seq() > before);
                        if check.should_deliver {
                            prop_assert!(seq > last);
                            last = seq;
                        }
                        if check.should_resubscribe {
                            prop_assert!(check.violation.is_some());
                        }
                    }
                }
            }
        }

        /// Resubscribing recovers every event that was dropped in transit.
        #[test]
        fn dropped_events_are_received_after_resubscribing(dropped in prop::collection::btree_set(1u32..40, 0..10)) {
            let mut tracker = EventOrderTracker::default();
            let mut delivered = Vec::new();
            let mut next = 1;
            let mut lossy = true;
            while next <= 41 {
                if lossy && dropped.contains(&next) {
                    next += 1;
                    continue;
                }
                let check = tracker.check_event(next, next - 1);
                if check.should_deliver {
                    delivered.push(next);
                }
                next += 1;
                if check.should_resubscribe {
                    tracker.confirm_subscription();
                    next = tracker.last_seen_seq() + 1;
                    lossy = false;
                }
            }
            prop_assert_eq!(delivered, (1..=41).collect::<Vec<_>>());
        }
    }
}
