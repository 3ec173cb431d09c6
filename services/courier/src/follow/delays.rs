//! Decides how long new events wait before a subscriber is called. It must never delay a subscriber
//! for which a customer waits.
//!
//! A call of lists, search or reports may write a row, so a live chat gathers its events for them.
//! The busier a courier is, the longer they gather, which leaves the machine to the chats:
//!
//! | a live chat has | lists | search | reports |
//! |---|---|---|---|
//! | changed its summary | at once | after 8 s | after 8 s, or so that four chats a second are counted |
//! | only plain messages | after `check_secs`, or so that 100 chats a second are written | after 8 s | the same |
//!
//! Above 1,000 plain messages a second, search waits as long as the lists do for them. A flood is
//! recognised only after some seconds, when nearly every chat has asked for search already. Those
//! calls would find the whole flood in the journal, so they are put off too.
//!
//! A conversation that is not live comes at once. But among many live chats, several end in every
//! second. Search and reports then leave them to the courier's round, so that they share one read
//! of the journal and one write.

use super::subscriber::Pace;
use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
use frontdesk_core::time::{Millis, Timestamp};

const SHORT_DELAY: Millis = Millis::from_secs(8);
const LONGEST_DELAY: Millis = Millis::from_mins(10);
/// The default delay of plain messages then gives `LONGEST_DELAY`.
const UNSAVED_DELAY_FACTOR: u64 = 10;
const REPORT_DELAY_PER_CHAT: Millis = Millis::new(250);
const LIST_DELAY_PER_CHAT: Millis = Millis::new(10);
/// With chats of ten minutes, about one of them then ends in every second.
const MANY_LIVE_CHATS: u64 = 500;
const DELAY_AMONG_MANY_CHATS: Millis = Millis::from_secs(1);
/// Three times the rate of 5,000 agents.
const FLOOD_MESSAGES_PER_SECOND: u64 = 1_000;
/// A shorter period would take the bursts of a large team for a flood.
const FLOOD_PERIOD: Millis = Millis::from_secs(2);

pub(super) struct EventDelays {
    /// The setting `check_secs`.
    plain_message_delay: Millis,
    is_flooded: bool,
    last_flooded_at: Option<Timestamp>,
    period_began_at: Timestamp,
    messages_of_period: u64,
}

impl EventDelays {
    pub(super) fn new(plain_message_delay: Millis) -> Self {
        let (is_flooded, last_flooded_at, period_began_at, messages_of_period) = Default::default();
        Self {
            plain_message_delay,
            is_flooded,
            last_flooded_at,
            period_began_at,
            messages_of_period,
        }
    }

    pub(super) fn short_delay(&self) -> Millis {
        SHORT_DELAY.min(self.plain_message_delay)
    }

    /// So long after an event has arrived, its subscriber is called to save the result.
    pub(super) fn longest_unsaved_time(&self) -> Millis {
        Millis::new(self.plain_message_delay.get() * UNSAVED_DELAY_FACTOR).min(LONGEST_DELAY)
    }

    pub(super) fn count_messages(&mut self, entries: &[LogEntry], now: Timestamp) {
        let plain = entries.iter().filter(|entry| entry.kind == CommitKind::PlainMessages);
        let counts = plain.map(|entry| entry.head.get().saturating_sub(entry.after.get()));
        self.messages_of_period += counts.map(u64::from).sum::<u64>();

        let period = now.since(self.period_began_at);
        if period >= FLOOD_PERIOD || now < self.period_began_at {
            let messages = std::mem::take(&mut self.messages_of_period);
            self.is_flooded = messages * 1_000 > FLOOD_MESSAGES_PER_SECOND * period.get();
            self.period_began_at = now;
        }
    }

    /// Call it after `count_messages`. When a flood has just begun, it returns the time until which
    /// the search of live chats must be put off. A load that hovers around the limit would put it off
    /// for ever, so a flood counts as new only after a calm that is as long as the delay.
    pub(super) fn notice_new_flood(
        &mut self,
        live_chats: u64,
        now: Timestamp,
    ) -> Option<Timestamp> {
        if !self.is_flooded {
            return None;
        }

        let delay =
            self.delay_of_commit(Pace::ForSearch, CommitKind::PlainMessages, live_chats, false)?;
        let previous = self.last_flooded_at.replace(now);
        previous.is_none_or(|at| now.since(at) > delay).then(|| now + delay)
    }

    /// `None` if the subscriber does not want these events.
    pub(super) fn delay_of_commit(
        &self,
        pace: Pace,
        kind: CommitKind,
        live_chats: u64,
        may_concern_email: bool,
    ) -> Option<Millis> {
        let for_all_chats = |each: Millis| Millis::new(live_chats * each.get()).min(LONGEST_DELAY);
        let short_delay = self.short_delay();
        let list_delay = self.plain_message_delay.max(for_all_chats(LIST_DELAY_PER_CHAT));

        match (pace, kind) {
            (Pace::ForSearch | Pace::WhenQuiet, CommitKind::Change)
                if live_chats >= MANY_LIVE_CHATS =>
            {
                Some(DELAY_AMONG_MANY_CHATS)
            }
            (Pace::Prompt, _) | (_, CommitKind::Change) => Some(Millis::ZERO),
            (Pace::ForSearch, _) => Some(if self.is_flooded { list_delay } else { short_delay }),
            (Pace::WhenQuiet, _) => Some(short_delay.max(for_all_chats(REPORT_DELAY_PER_CHAT))),
            (_, CommitKind::LiveChange) => Some(Millis::ZERO),
            (Pace::OnChange, _) => None,
            (Pace::ForEmail, _) => may_concern_email.then_some(self.plain_message_delay),
            (Pace::ForLists, _) => Some(list_delay),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::Seq;
    use frontdesk_fakes::{at_second, conversation_id, demo_site};

    fn plain_messages(count: u32) -> LogEntry {
        LogEntry {
            site: demo_site(),
            conversation: conversation_id(1),
            after: Seq::ZERO,
            head: Seq::new(count),
            kind: CommitKind::PlainMessages,
        }
    }

    /// The seconds for which lists, search and reports let a plain message wait at this load.
    fn delays_at(live_chats: u64, messages_per_second: u32) -> [u64; 3] {
        let mut delays = EventDelays::new(Millis::from_secs(60));
        let entry = plain_messages(messages_per_second);
        (100..110)
            .for_each(|at| delays.count_messages(std::slice::from_ref(&entry), at_second(at)));

        [Pace::ForLists, Pace::ForSearch, Pace::WhenQuiet].map(|pace| {
            delays
                .delay_of_commit(pace, CommitKind::PlainMessages, live_chats, false)
                .unwrap()
                .get()
                / 1_000
        })
    }

    #[test]
    fn search_yields_only_beyond_the_load_of_a_large_team() {
        assert_eq!(delays_at(10, 1), [60, 8, 8]);
        assert_eq!(delays_at(12_000, 333), [120, 8, 600]);
        assert_eq!(delays_at(1_000, 20_000), [60, 60, 250]);
    }

    #[test]
    fn load_that_hovers_around_the_limit_is_one_flood() {
        let mut delays = EventDelays::new(Millis::from_secs(60));
        let is_loaded = |second: &u64| matches!(second, 110..120 | 130..140 | 300..310);

        let new_floods = (100..400).filter_map(|second| {
            let messages = if is_loaded(&second) { 5_000 } else { 10 };
            delays.count_messages(&[plain_messages(messages)], at_second(second));
            delays.notice_new_flood(500, at_second(second))
        });

        assert_eq!(Vec::from_iter(new_floods), [at_second(170), at_second(360)]);
    }

    #[test]
    fn end_of_a_chat_waits_only_for_search_and_reports_and_only_among_many_chats() {
        let delays = EventDelays::new(Millis::from_secs(60));
        let delays_among = |live_chats: u64| {
            [Pace::Prompt, Pace::ForLists, Pace::ForSearch, Pace::WhenQuiet].map(|pace| {
                delays.delay_of_commit(pace, CommitKind::Change, live_chats, false).unwrap().get()
            })
        };

        assert_eq!(delays_among(100), [0, 0, 0, 0]);
        assert_eq!(delays_among(4_000), [0, 0, 1_000, 1_000]);
    }
}
