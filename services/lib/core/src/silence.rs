//! Decides when a timer that measures somebody's silence has run out. Our own absence must never
//! count as their silence.
//!
//! For example, Alex has a chat when the server stops for five minutes. By the clock, he has been
//! without a connection for ten times his grace period when it returns, but he had no chance to
//! connect. So a silence that began before our return counts from the time at which every client
//! has tried to reconnect. If Alex really stays away, he loses the chat 30 s after that.
//!
//! Nothing is stored for this. Each process only knows since when it has seen the service work
//! without a break, and takes all earlier time for an outage. After a crash nobody knows how much of
//! a timer was used up, so it begins again, but a long one only for some minutes. Otherwise weekly
//! upgrades would keep a timer of a week from ever ending.
//!
//! Promises to customers are no such timers, and follow the real clock: SLA targets, alarms,
//! snoozes, scheduled replies, and the time in which the assistant must answer or fetch a person.
//! So does everything that ends for security, such as tokens and links.

use crate::time::{Millis, Timestamp};

/// The longest pause of our clients between two attempts to connect.
pub const RECONNECT_TIME: Millis = Millis::from_secs(30);
/// The service counts as absent if nobody has seen it work for this long.
pub const MAX_UNCONFIRMED_TIME: Millis = Millis::from_secs(10);
/// A process that has lived through an outage needs this long to notice the connections and nodes
/// that it has lost meanwhile. Those losses belong to the outage.
const SETTLING_TIME: Millis = Millis::from_secs(5);

/// Every timer that acts because somebody has not been heard from. The test `long_stop` of
/// `frontdesk-desk-core` leads each of them through an outage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::EnumIter)]
pub enum SilenceTimer {
    /// An agent without a connection goes offline, and loses their live chats.
    AgentConnection,
    /// An unanswered offer counts as missed.
    Offer,
    /// A chat that was transferred to one agent is offered to the others.
    TransferTarget,
    /// A transfer that nobody has taken returns.
    TransferReturn,
    /// A chat that nobody has taken leaves its queue.
    QueueWait,
    /// A chat whose visitor has no connection stops being live.
    VisitorConnection,
    /// A visitor who clicks no quick reply is passed to the team.
    QuickReplies,
    /// A request ends because its customer has not reacted to the assistant.
    ReactionToAssistant,
    /// A reply that the visitor has not read gives the turn back to the team.
    UnseenReply,
    /// A request ends because its visitor has not returned.
    LeftRequest,
    /// A conversation leaves the list of a bot that has added nothing to its answer.
    BotFollowUp,
    /// A bot that is away loses its conversations.
    BotAbsence,
    /// An assignee who is offline loses the conversations in which a customer waits.
    OffDuty,
    /// An assignee who is away loses all open conversations.
    LongAbsence,
    /// A voice call ends because the customer has not joined it.
    CallAnswer,
    /// A voice call ends because its browsers have not found each other.
    CallSetup,
    /// A voice call ends because its pages have stopped reporting.
    CallConnection,
}

impl SilenceTimer {
    pub const fn start(self, began_at: Timestamp, limit: Millis) -> Silence {
        Silence { timer: self, began_at, limit }
    }

    /// For a timer of which only the end is stored.
    pub fn ending_at(self, end: Timestamp, limit: Millis) -> Silence {
        self.start(end - limit, limit)
    }

    /// The most that the timer runs again after an outage.
    pub const fn longest_repeat(self) -> Millis {
        match self {
            // A customer waits for a person meanwhile.
            Self::Offer
            | Self::TransferTarget
            | Self::TransferReturn
            | Self::QueueWait
            | Self::QuickReplies => Millis::from_mins(1),
            Self::AgentConnection
            | Self::VisitorConnection
            | Self::ReactionToAssistant
            | Self::UnseenReply
            | Self::LeftRequest
            | Self::BotFollowUp
            | Self::BotAbsence
            | Self::OffDuty
            | Self::LongAbsence
            | Self::CallAnswer
            | Self::CallSetup
            | Self::CallConnection => Millis::from_mins(10),
        }
    }
}

/// A running timer. It tells its end only to a caller who says since when we could be reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Silence {
    timer: SilenceTimer,
    began_at: Timestamp,
    limit: Millis,
}

impl Silence {
    /// Whether we have been absent since the silence began.
    pub fn is_interrupted(self, reachability: Reachability) -> bool {
        self.began_at < reachability.since
    }

    /// During an outage this time keeps moving ahead, so ask again when it has come.
    pub fn earliest_end(self, reachability: Reachability) -> Timestamp {
        let plain_end = self.began_at + self.limit;
        if !self.is_interrupted(reachability) {
            return plain_end;
        }
        let repeat = self.limit.min(self.timer.longest_repeat());
        plain_end.max(reachability.clients_back_at() + repeat)
    }

    pub fn has_run_out(self, reachability: Reachability, now: Timestamp) -> bool {
        self.earliest_end(reachability) <= now
    }
}

/// Since when people have been able to reach us without a break. During an outage that is the
/// present, as if it were just ending.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reachability {
    since: Timestamp,
}

impl Reachability {
    /// For plans and tests in which the service never stops.
    pub const ALWAYS: Self = Self { since: Timestamp::ZERO };

    /// When every client that was waiting for us has tried again.
    pub fn clients_back_at(self) -> Timestamp {
        self.since + RECONNECT_TIME
    }
}

/// Turns regular confirmations that the service works into its `Reachability`. Only their absence
/// marks an outage, because a frozen process cannot report anything.
#[derive(Debug, Clone, Copy, Default)]
pub struct ReachabilityTracker {
    since: Timestamp,
    last_confirmed_at: Option<Timestamp>,
}

impl ReachabilityTracker {
    /// For a process that takes over connections and nodes which may be dead already.
    pub const AFTER_OUTAGE: Self =
        Self { since: Timestamp::ZERO, last_confirmed_at: Some(Timestamp::ZERO) };

    pub fn confirm_service(&mut self, now: Timestamp) {
        match self.last_confirmed_at.replace(now) {
            None => self.since = now,
            Some(last) if now.since(last) > MAX_UNCONFIRMED_TIME => {
                self.since = now + SETTLING_TIME;
            }
            // The clock was set back, and timers must not wait until it has caught up.
            Some(last) if last.is_far_ahead_of(now) => self.since = self.since.min(now),
            Some(_) => {}
        }
    }

    pub fn reachability_at(&self, now: Timestamp) -> Reachability {
        match self.last_confirmed_at {
            Some(last) if now.since(last) <= MAX_UNCONFIRMED_TIME => {
                Reachability { since: self.since }
            }
            _ => Reachability { since: now },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_secs(secs: u64) -> Timestamp {
        Timestamp::from_millis(secs * 1_000)
    }

    fn tracker_confirmed_at(seconds: impl IntoIterator<Item = u64>) -> ReachabilityTracker {
        let mut tracker = ReachabilityTracker::default();
        seconds.into_iter().for_each(|second| tracker.confirm_service(at_secs(second)));
        tracker
    }

    #[test]
    fn only_a_long_gap_between_confirmations_is_an_outage() {
        let since = |seconds: &[u64], now| {
            tracker_confirmed_at(seconds.iter().copied()).reachability_at(at_secs(now)).since
        };

        assert_eq!(since(&[], 500), at_secs(500));
        assert_eq!(since(&[100, 110, 120], 130), at_secs(100));
        assert_eq!(since(&[100, 110, 120], 131), at_secs(131));
        assert_eq!(since(&[100, 400, 403], 404), at_secs(405));
        assert_eq!(since(&[7_300, 100], 101), at_secs(100), "the clock was set back");
    }

    #[test]
    fn outage_neither_shortens_nor_restarts_a_long_timer() {
        let reachability = tracker_confirmed_at([9_000]).reachability_at(at_secs(9_000));
        let end = |began: u64, limit: u64| {
            let silence = SilenceTimer::LongAbsence.start(at_secs(began), Millis::from_secs(limit));
            silence.earliest_end(reachability)
        };

        assert_eq!(end(100, 86_400), at_secs(86_500));
        assert_eq!(end(100, 3_600), at_secs(9_630));
        assert_eq!(end(9_000, 5), at_secs(9_005), "it began after the return");
    }
}
