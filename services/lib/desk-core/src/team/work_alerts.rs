//! Decides when a conversation calls for the team. Sound, badge and push all follow this one
//! decision, which must never depend on the channel. A live chat also rings through its offers.
//!
//! An alert follows from a summary and the time, so it is no event, and any courier computes the
//! same one after a crash. The subscriber `push` sends it to devices, and the subscriber `inbox`
//! stores it in the conversation's row of the lists, where workspaces find it.

use frontdesk_conversation::{
    ConversationPhase, ConversationSummary, QueuedReason, Turn, WakeReason,
};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// A short window is announced for its last quarter.
const MAX_WINDOW_WARNING: Millis = Millis::from_mins(2 * 60);

/// The names are stored, and select the title of a push.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlertKind {
    Unassigned,
    /// A snooze has ended, and the customer still waits.
    Woken,
    Undelivered,
    MissedTarget,
    WindowClosing,
}

impl AlertKind {
    /// Time has run out or is about to, so the alert also calls the assignee's colleagues. A closing
    /// window counts too, because it hides a missed target.
    pub fn is_for_whole_queue(self) -> bool {
        matches!(self, Self::MissedTarget | Self::WindowClosing)
    }
}

/// The most urgent one. It is for the assignee, or else for everybody who serves the queue.
pub fn current_alert(summary: &ConversationSummary, now: Timestamp) -> Option<AlertKind> {
    if summary.erased || matches!(summary.phase, ConversationPhase::Resolved { .. }) {
        return None;
    }
    if window_warning(summary).is_some_and(|period| period.contains(&now)) {
        return Some(AlertKind::WindowClosing);
    }
    if summary.request.clocks().is_overdue() {
        return Some(AlertKind::MissedTarget);
    }

    let since =
        waits_for_team_since(summary).filter(|_| summary.phase == ConversationPhase::Inbox)?;
    // Only a failed delivery leaves the turn with the team after its reply.
    let customer_wrote_at = summary.last_customer_message.as_ref().map(|message| message.at);
    if summary.request.last_reply_at().filter(|at| *at >= since) > customer_wrote_at {
        return Some(AlertKind::Undelivered);
    }
    if summary.assignee.is_none() {
        return Some(AlertKind::Unassigned);
    }

    let has_woken = summary.arrival.reason == QueuedReason::Woken(WakeReason::Time);
    (has_woken && summary.arrival.at > since).then_some(AlertKind::Woken)
}

/// When an alert begins without an event.
pub fn next_alert_at(summary: &ConversationSummary, now: Timestamp) -> Option<Timestamp> {
    window_warning(summary).map(|period| period.start).filter(|start| *start > now)
}

/// A bare greeting counts, because many people ask only after a reply to it.
pub(crate) fn waits_for_team_since(summary: &ConversationSummary) -> Option<Timestamp> {
    match summary.request.turn() {
        Turn::Team { since, .. } => Some(since),
        Turn::NothingAsked if !summary.request.is_with_assistant() => {
            summary.request.unanswered_since()
        }
        _ => None,
    }
}

fn window_warning(summary: &ConversationSummary) -> Option<Range<Timestamp>> {
    let closes_at = summary.reply_window_closes_at?;
    let window = closes_at.since(waits_for_team_since(summary)?);
    let warning = MAX_WINDOW_WARNING.get().min(window.get() / 4);
    Some(Timestamp::from_millis(closes_at.as_millis() - warning)..closes_at)
}
