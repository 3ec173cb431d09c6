//! Measures how busy a site is, and decides how long a notice waits for further changes of its
//! conversation. It never delays a subscriber for which a customer waits.
//!
//! A chat's start, offer and acceptance follow each other quickly, so a short wait lets one write
//! cover all three. The delays depend on the live chats of the site in each second:
//!
//! | load | lists and reports | search |
//! |---|---|---|
//! | up to 50 changes | at once | at once; plain messages after 8 s |
//! | more changes | at once | after 2.5 s; a live chat without an address after 8 s |
//! | more than 60 new chats | after 2.5 s | the same, with 30 s instead of 8 s |
//!
//! Plain messages reach the order of lists only with the regular check, from up to 100 chats a
//! second. Above 500 messages a second, search leaves them to the check too.

use super::Pace;
use frontdesk_rpc::api::courier::HeadNotice;
use std::time::Duration;
use tokio::time::Instant;

const BUSY_CHANGES_PER_SECOND: u32 = 50;
/// From this rate on, a lane would begin a round after each of its shortest pauses.
const MANY_NOTICES_PER_SECOND: u32 = 50;
const SPIKE_CHATS_PER_SECOND: u32 = 60;
/// Beyond this rate, search leaves plain messages to the checks, because it would slow the chats.
const MAX_SEARCHED_MESSAGES_PER_SECOND: u32 = 500;

/// A burst may be this far ahead of its rate.
const TOLERATED_DEBT: Duration = Duration::from_secs(5);
const MAX_DEBT: Duration = Duration::from_secs(8);

/// A start, its offer and its acceptance usually fall within this time.
const GATHERING_TIME: Duration = Duration::from_millis(2_500);
const LIVE_SEARCH_DELAY: Duration = Duration::from_secs(8);
const LIVE_SEARCH_DELAY_IN_SPIKE: Duration = Duration::from_secs(30);

/// Each counted thing adds to a debt that time pays off.
#[derive(Clone, Copy)]
struct RateThreshold {
    debt_per_item: Duration,
    paid_at: Instant,
}

impl RateThreshold {
    fn per_second(items: u32) -> Self {
        Self { debt_per_item: Duration::from_secs(1) / items, paid_at: Instant::now() }
    }

    fn add_items(&mut self, count: usize) {
        let now = Instant::now();
        let debt = self.debt_per_item * count as u32;
        self.paid_at = (now.max(self.paid_at) + debt).min(now + MAX_DEBT);
    }

    fn is_exceeded(&self) -> bool {
        self.paid_at > Instant::now() + TOLERATED_DEBT
    }
}

/// Only live chats count, so an import delays nothing.
#[derive(Clone, Copy)]
pub(super) struct SiteLoad {
    notices: RateThreshold,
    changes: RateThreshold,
    new_chats: RateThreshold,
    plain_messages: RateThreshold,
}

impl SiteLoad {
    pub(super) fn new() -> Self {
        Self {
            notices: RateThreshold::per_second(MANY_NOTICES_PER_SECOND),
            changes: RateThreshold::per_second(BUSY_CHANGES_PER_SECOND),
            new_chats: RateThreshold::per_second(SPIKE_CHATS_PER_SECOND),
            plain_messages: RateThreshold::per_second(MAX_SEARCHED_MESSAGES_PER_SECOND),
        }
    }

    pub(super) fn count_notices(&mut self, notices: &[HeadNotice]) {
        let live = || notices.iter().filter(|notice| notice.is_live);
        self.notices.add_items(live().count());
        self.changes.add_items(live().filter(|notice| notice.changes_summary).count());
        self.new_chats.add_items(live().filter(|notice| notice.is_start).count());
        self.plain_messages.add_items(live().filter(|notice| !notice.changes_summary).count());
    }

    pub(super) fn has_many_notices(&self) -> bool {
        self.notices.is_exceeded()
    }

    fn is_busy(&self) -> bool {
        self.changes.is_exceeded()
    }

    pub(super) fn is_in_spike(&self) -> bool {
        self.new_chats.is_exceeded()
    }

    /// `None` if the notice does not concern such a subscriber.
    pub(super) fn delay_of_notice(&self, pace: Pace, notice: &HeadNotice) -> Option<Duration> {
        match pace {
            Pace::Prompt => Some(Duration::ZERO),
            Pace::ForSearch => self.delay_of_search(notice),
            _ if !notice.changes_summary => None,
            Pace::ForEmail if !notice.may_concern_email => None,
            Pace::ForAssistant if !notice.concerns_assistant => None,
            Pace::ForLists if self.is_in_spike() => Some(GATHERING_TIME),
            _ => Some(Duration::ZERO),
        }
    }

    fn delay_of_search(&self, notice: &HeadNotice) -> Option<Duration> {
        let live_delay =
            if self.is_in_spike() { LIVE_SEARCH_DELAY_IN_SPIKE } else { LIVE_SEARCH_DELAY };

        if !notice.changes_summary {
            (!self.plain_messages.is_exceeded()).then_some(live_delay)
        } else if !self.is_busy() {
            Some(Duration::ZERO)
        } else if notice.is_live && !notice.may_concern_email {
            Some(live_delay)
        } else {
            Some(GATHERING_TIME)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::Seq;
    use frontdesk_fakes::conversation_id;

    /// The delays of a change in the lists and of a message in search, after a minute at these rates.
    async fn delays_at(chats: usize, messages: usize) -> [Option<Duration>; 2] {
        let message = HeadNotice::of_plain_message(conversation_id(1), Seq::new(9));
        let change = HeadNotice { changes_summary: true, ..message };
        let start = HeadNotice { is_start: true, ..change };
        let second =
            [vec![start; chats], vec![change; 8 * chats], vec![message; messages]].concat();

        let mut load = SiteLoad::new();
        for _ in 0..60 {
            tokio::time::advance(Duration::from_secs(1)).await;
            load.count_notices(&second);
        }
        [
            load.delay_of_notice(Pace::ForLists, &change),
            load.delay_of_notice(Pace::ForSearch, &message),
        ]
    }

    #[tokio::test(start_paused = true)]
    async fn lists_and_search_yield_only_beyond_the_load_of_a_large_team() {
        assert_eq!(delays_at(28, 333).await, [Some(Duration::ZERO), Some(LIVE_SEARCH_DELAY)]);
        assert_eq!(delays_at(100, 1_200).await, [Some(GATHERING_TIME), None]);
    }
}
