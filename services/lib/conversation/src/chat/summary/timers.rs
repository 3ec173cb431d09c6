//! When a conversation next needs attention without anybody writing: its alarms, deadlines and wake
//! times, and the paged list in which every journal keeps them.
//!
//! An alarm is a moment at which rules on `late` and `unanswered` may fire. Each is raised at most
//! once in a wait, in one append with the effects of its rules. `queueing` computes these moments for
//! live chats, so a plain message stores nothing more. It does not know the conversations in the
//! inbox, which therefore store their next alarm as a timer.

use super::fields::ConversationSummary;
use crate::automation::actions::PendingAction;
use crate::automation::fired_rules::RaisedAlarm;
use crate::automation::rules::{AlarmKind, AlarmTime};
use crate::chat::parts::alarms::{AlarmTracker, VisitorConnection};
use crate::chat::parts::phase::{ContactStatus, ConversationPhase, QueueArrival};
use crate::chat::parts::request::{Request, Turn};
use crate::chat::values::{QueuedReason, WakesOn};
use crate::opening_hours::OpeningHours;
use frontdesk_core::ids::{ConversationId, QueueId, SiteId};
use frontdesk_core::principal::ParticipantKind;
use frontdesk_core::silence::{Reachability, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

/// How long Unassigned keeps a question whose visitor cannot be reached.
const QUESTION_KEEPING_TIME: Millis = Millis::from_mins(7 * 24 * 60);

/// An unserved visitor has this long to ask something.
const GREETING_KEEPING_TIME: Millis = Millis::from_mins(30);

/// How long a bot may add to its answer, or transfer the conversation.
const BOT_FOLLOW_UP_TIME: Millis = Millis::from_mins(5);

/// Sorts conversations without a timer last. It fits a signed column.
pub const NO_TIMER: Timestamp = Timestamp::from_millis(i64::MAX.unsigned_abs());

impl ConversationSummary {
    /// When `Command::CheckTimers` next has an effect. After an outage a silence timer ends later
    /// than that, and `queueing` repeats the command until then.
    pub fn next_timer_at(&self) -> Option<Timestamp> {
        let wake_time = self.phase.snooze().and_then(|snooze| snooze.until);
        let due_times = self.request.clocks().unmissed_due_times().map(|due| due.at);
        let deadlines = [
            wake_time,
            self.ticket.next_reply_at,
            self.request.automation_deadline(),
            self.request.sending_deadline(),
            self.ticket.unseen_reply_returns_at,
            self.bot_done_at(Reachability::ALWAYS),
            self.kept_until(Reachability::ALWAYS),
            self.alarm_tracker.next_alarm_at,
        ];
        deadlines.into_iter().flatten().chain(due_times).min()
    }

    /// Since when the conversation of an unverified visitor who has left stands in Unassigned.
    pub fn left_unassigned_since(&self) -> Option<Timestamp> {
        let is_unassigned = self.phase == ConversationPhase::Inbox && self.assignee.is_none();
        self.alarm_tracker.left_at.filter(|_| is_unassigned)
    }

    pub fn has_contact_details(&self) -> bool {
        self.email_address.is_some() || self.contact_status == ContactStatus::Provided
    }

    /// When the request ends, because its visitor has not returned and cannot be reached.
    pub(crate) fn kept_until(&self, reachability: Reachability) -> Option<Timestamp> {
        let is_kept = self.has_contact_details() || self.ticket.next_reply_at.is_some();
        self.alarm_tracker.left_at.filter(|_| !is_kept)?;
        // Otherwise every answered chat whose visitor closes the tab would return to its agent.
        if let (Some(snooze), Turn::Customer) = (self.phase.snooze(), self.request.turn()) {
            return snooze.until.filter(|_| snooze.wakes_on == WakesOn::Reply);
        }

        let since = self.left_unassigned_since()?;
        let limit = match self.request.turn() {
            Turn::NothingAsked => GREETING_KEEPING_TIME,
            _ => QUESTION_KEEPING_TIME,
        };
        Some(SilenceTimer::LeftRequest.start(since, limit).earliest_end(reachability))
    }

    /// When a conversation that a bot has answered leaves the inbox. A bot does not tidy its list,
    /// and gets nothing new while the list is full.
    pub(crate) fn bot_done_at(&self, reachability: Reachability) -> Option<Timestamp> {
        let is_done = self.phase == ConversationPhase::Inbox
            && self.assignee.as_ref()?.kind == ParticipantKind::Bot
            && self.request.last_reply_at().is_some()
            && self.ticket.next_reply_at.is_none()
            && self.request.unanswered_since().is_none();
        let last_action_at = self.arrival.at.max(self.alarm_tracker.last_visitor_action_at);
        let last_work_at = self.request.last_reply_at().max(self.worked_on_at)?;
        let silence =
            SilenceTimer::BotFollowUp.start(last_action_at.max(last_work_at), BOT_FOLLOW_UP_TIME);
        is_done.then(|| silence.earliest_end(reachability))
    }

    /// `None` while the conversation is open, and after its erasure.
    pub fn retention_starts_at(&self) -> Option<Timestamp> {
        match self.phase {
            ConversationPhase::Resolved { at } if !self.erased => Some(at),
            _ => None,
        }
    }

    pub fn confirmed_action(&self) -> Option<&PendingAction> {
        self.ticket.action.as_deref().filter(|pending| pending.confirmed_at().is_some())
    }
}

/// The open conversations of all sites that are not live, by their next timer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimerFilter {
    pub timer_before: Timestamp,
    /// Lists this site's resolved conversations instead, by the start of their retention.
    pub retained_by: Option<SiteId>,
}

/// The place of a conversation in a list. A page begins after one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TimerPosition {
    pub time: Timestamp,
    pub conversation: ConversationId,
}

impl TimerFilter {
    /// `None` if the list does not contain the conversation.
    pub fn position_of(&self, summary: &ConversationSummary) -> Option<TimerPosition> {
        let time = match &self.retained_by {
            Some(site) => summary.retention_starts_at().filter(|_| summary.site == *site)?,
            None => summary.next_timer_at().filter(|_| summary.phase.is_open_and_not_live())?,
        };
        (time < self.timer_before).then_some(TimerPosition { time, conversation: summary.id })
    }
}

/// The phase of a conversation, without its agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConversationPhaseKind {
    /// Without an open offer.
    Waiting,
    Offered,
    /// An agent has it since `since`.
    Assigned {
        since: Timestamp,
    },
    Inbox {
        has_assignee: bool,
    },
    SnoozedOrResolved,
}

impl ConversationPhaseKind {
    pub fn is_live(self) -> bool {
        !matches!(self, Self::Inbox { .. } | Self::SnoozedOrResolved)
    }
}

/// Everything that alarms depend on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AlarmInputs {
    pub phase: ConversationPhaseKind,
    pub queue: QueueId,
    pub priority_minutes: i32,
    /// When it began to wait.
    pub waiting_since: Timestamp,
    pub arrival: QueueArrival,
    /// The next wake time or due time.
    pub next_timer_at: Option<Timestamp>,
    pub request: Request,
    pub alarm_tracker: AlarmTracker,
}

impl AlarmInputs {
    /// The earliest alarm that was not raised yet, and when it is due.
    pub fn earliest_pending_alarm(
        &self,
        times: &[AlarmTime],
        hours: Option<&OpeningHours>,
    ) -> Option<(Timestamp, RaisedAlarm)> {
        let alarms = times.iter().filter_map(|time| {
            let since = self.pending_alarm_since(*time)?;
            let queue = self.queue.clone();
            let alarm = RaisedAlarm { kind: time.kind, queue, after: time.after, since };
            Some((time.due_at(since, hours)?, alarm))
        });
        alarms.min_by_key(|(due_at, _)| *due_at)
    }

    pub fn inputs_from_summary(summary: &ConversationSummary) -> Self {
        Self {
            phase: match &summary.phase {
                ConversationPhase::Waiting => ConversationPhaseKind::Waiting,
                ConversationPhase::Offered(_) => ConversationPhaseKind::Offered,
                ConversationPhase::Assigned { since, .. } => {
                    ConversationPhaseKind::Assigned { since: *since }
                }
                ConversationPhase::Inbox => {
                    ConversationPhaseKind::Inbox { has_assignee: summary.assignee.is_some() }
                }
                ConversationPhase::Snoozed(_) | ConversationPhase::Resolved { .. } => {
                    ConversationPhaseKind::SnoozedOrResolved
                }
            },
            queue: summary.queue.clone(),
            priority_minutes: summary.extra_priority_minutes,
            waiting_since: summary.waiting_since,
            arrival: summary.arrival,
            next_timer_at: summary.next_timer_at(),
            request: summary.request.clone(),
            alarm_tracker: summary.alarm_tracker.clone(),
        }
    }

    /// When the cause of such an alarm began. `None` if there is no cause.
    pub fn alarm_cause_since(&self, kind: AlarmKind) -> Option<Timestamp> {
        use ConversationPhaseKind::{Assigned, Inbox, Offered, Waiting};
        match (kind, self.phase) {
            _ if self.request.is_with_automation() => None,
            (AlarmKind::AnswerOverdue, Waiting | Offered) => Some(self.waiting_since),
            (AlarmKind::LongWait, Waiting | Offered) => Some(self.arrival.at),
            // Time before the assignment does not count as a delay of the agent.
            (AlarmKind::Unanswered, Assigned { since }) => {
                self.request.unanswered_since().map(|written_at| written_at.max(since))
            }
            (_, Inbox { has_assignee }) => self.inbox_cause_since(kind, has_assignee),
            _ => None,
        }
    }

    /// The customer does not notice an assignment in the inbox, so the wait lasts until a reply.
    fn inbox_cause_since(&self, kind: AlarmKind, has_assignee: bool) -> Option<Timestamp> {
        let since = self.request.unanswered_since()?.max(self.request.clocks().started_at);
        let has_reply = self.request.has_first_answer();
        match kind {
            AlarmKind::AnswerOverdue if has_reply => None,
            AlarmKind::LongWait if has_reply && has_assignee => None,
            AlarmKind::LongWait if self.arrival.reason == QueuedReason::Rule => {
                Some(since.max(self.arrival.at))
            }
            _ => Some(since),
        }
    }

    /// When the wait began. `None` if there is none, or if this alarm was raised in it.
    pub(crate) fn pending_alarm_since(&self, time: AlarmTime) -> Option<Timestamp> {
        let since = self.alarm_cause_since(time.kind)?;
        // A wait may count from an earlier time after its chat has stopped being live.
        let is_same = |raised: &RaisedAlarm| {
            (raised.kind, raised.after) == (time.kind, time.after)
                && raised.since >= since
                && (raised.queue == self.queue || time.kind == AlarmKind::Unanswered)
        };
        (!self.alarm_tracker.raised_alarms.iter().any(is_same)).then_some(since)
    }

    /// Since when the visitor has had no connection, and nobody has written.
    pub(crate) fn absent_and_quiet_since(&self) -> Option<Timestamp> {
        let VisitorConnection::Disconnected { since } = self.alarm_tracker.visitor_connection?
        else {
            return None;
        };
        let absent_since = since.max(self.alarm_tracker.last_visitor_action_at);
        self.request.last_reply_at().max(Some(absent_since))
    }
}

impl AlarmTime {
    /// Counts only opening hours. `None` if the queue does not open any more.
    pub(crate) fn due_at(
        self,
        since: Timestamp,
        hours: Option<&OpeningHours>,
    ) -> Option<Timestamp> {
        match hours {
            Some(hours) => hours.time_after_open_time(since, self.after),
            None => Some(since + self.after),
        }
    }
}
