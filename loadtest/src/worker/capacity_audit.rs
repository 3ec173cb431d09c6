//! Checks that one agent never has more chats than their capacity.
//!
//! Counting the chats as the agent hears of them is not enough, because events have an order only
//! within their conversation. On an overloaded server, the resolve of one chat often arrives after
//! the assignment of the next, although it was stored first. Too many chats are therefore only a
//! suspicion, and the times of the events decide it.
//!
//! For example, Ben has a capacity of one and a chat with Ada, and hears that Eve's chat was
//! assigned to him at 10:00:05. If Ada's chat then turns out to have been resolved at 10:00:04, all
//! is well. If it has any event after 10:00:05 while it is still his, he really had both.

use frontdesk_client::protobuf_time::ProtoTimestamp;
use std::collections::BTreeMap;

/// The time that the server has stored with an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct EventTime {
    seconds: i64,
    nanos: i32,
}

impl From<ProtoTimestamp> for EventTime {
    fn from(ProtoTimestamp { seconds, nanos }: ProtoTimestamp) -> Self {
        Self { seconds, nanos }
    }
}

/// A moment at which the agent seems to have had too many chats.
#[derive(Debug)]
struct Suspicion {
    /// The latest of the assignments, at which all these chats had begun.
    at: EventTime,
    assigned_chat: String,
    capacity: usize,
    /// The number of chats that are known to have been the agent's at that moment.
    confirmed_chats: usize,
    undecided_chats: Vec<String>,
}

#[derive(Debug, Default)]
pub(super) struct CapacityAudit {
    /// The chats whose end the agent has not heard of yet, with the times of their assignments.
    held_chats: BTreeMap<String, EventTime>,
    suspicions: Vec<Suspicion>,
}

impl CapacityAudit {
    /// A `capacity` of 0 is unknown, and checks nothing.
    pub(super) fn record_assignment(&mut self, chat: &str, at: EventTime, capacity: usize) {
        self.held_chats.insert(chat.to_owned(), at);
        if capacity == 0 || self.held_chats.len() <= capacity {
            return;
        }

        let Some((latest, &at)) = self.held_chats.iter().max_by_key(|(_, at)| **at) else { return };
        let others = self.held_chats.keys().filter(|chat| *chat != latest);
        self.suspicions.push(Suspicion {
            at,
            assigned_chat: latest.clone(),
            capacity,
            confirmed_chats: 1,
            undecided_chats: others.cloned().collect(),
        });
    }

    /// Takes every event of a chat, also the one that ends it. Describes the violations that this
    /// event proves.
    pub(super) fn record_event(&mut self, chat: &str, at: EventTime) -> Vec<String> {
        for suspicion in self.suspicions.iter_mut().filter(|suspicion| at > suspicion.at) {
            let confirmed = suspicion.undecided_chats.extract_if(.., |undecided| undecided == chat);
            suspicion.confirmed_chats += confirmed.count();
        }

        let proven = self.suspicions.extract_if(.., |one| one.confirmed_chats > one.capacity);
        proven
            .map(|Suspicion { capacity, assigned_chat, .. }| {
                format!("more than {capacity} chats when {assigned_chat} was assigned")
            })
            .collect()
    }

    /// The chat is no longer the agent's, so its later events prove nothing.
    pub(super) fn record_end(&mut self, chat: &str) {
        self.held_chats.remove(chat);
        self.suspicions.retain_mut(|suspicion| {
            suspicion.undecided_chats.retain(|undecided| undecided != chat);
            suspicion.confirmed_chats + suspicion.undecided_chats.len() > suspicion.capacity
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn second(seconds: i64) -> EventTime {
        EventTime { seconds, nanos: 0 }
    }

    /// An agent with a capacity of two hears of all assignments first, and then of all ends.
    fn count_violations(chats: &[(&str, i64, i64)]) -> usize {
        let mut audit = CapacityAudit::default();
        for &(chat, assigned_at, _) in chats {
            audit.record_assignment(chat, second(assigned_at), 2);
        }

        let mut violations = 0;
        for &(chat, _, ended_at) in chats {
            violations += audit.record_event(chat, second(ended_at)).len();
            audit.record_end(chat);
        }
        assert!(audit.suspicions.is_empty() && audit.held_chats.is_empty(), "{audit:?}");
        violations
    }

    #[test]
    fn resolve_that_arrives_after_the_next_assignment_is_no_violation() {
        assert_eq!(count_violations(&[("a", 1, 4), ("b", 2, 9), ("c", 5, 9)]), 0);
        assert_eq!(count_violations(&[("a", 1, 5), ("b", 2, 9), ("c", 5, 9)]), 0);
    }

    #[test]
    fn chat_that_arrives_only_after_its_end_is_no_violation() {
        assert_eq!(count_violations(&[("b", 2, 9), ("c", 5, 9), ("a", 1, 4)]), 0);
    }

    #[test]
    fn chats_that_really_overlap_are_a_violation_in_any_order() {
        assert_eq!(count_violations(&[("a", 1, 6), ("b", 2, 9), ("c", 5, 9)]), 1);
        assert_eq!(count_violations(&[("c", 5, 9), ("b", 2, 9), ("a", 1, 6)]), 1);
    }

    #[test]
    fn late_resolve_does_not_hide_a_real_violation() {
        assert_eq!(count_violations(&[("a", 1, 2), ("b", 2, 9), ("c", 3, 9), ("d", 4, 9)]), 1);
    }
}
