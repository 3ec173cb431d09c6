//! Finds out what is due for a live chat, and when to check again. Only the conversation's owner
//! knows the latest messages and connections. It is asked only when the answer may matter.

use crate::automation::rules::{AlarmKind, AlarmTime};
use crate::opening_hours::OpeningHours;
use crate::{AlarmInputs, ConversationPhaseKind, ConversationSummary};
use frontdesk_core::ids::AgentId;
use frontdesk_core::silence::{Reachability, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};

/// Time between two checks whether the agent who transferred a conversation is available.
const AGENT_RECHECK_DELAY: Millis = Millis::from_secs(15);
/// Checks of connected visitors move back to a multiple of this time, so that they share their RPCs.
/// It must be shorter than any `visitor_gone_after`.
const VISITOR_CHECK_STEP_MS: u64 = 500;

/// A visitor in the queue has at least this long to reconnect, unless the queue's setting is shorter.
const MIN_ABSENCE_IN_QUEUE: Millis = Millis::from_mins(1);

/// The settings of a queue that concern time.
#[derive(Debug, Clone, Copy)]
pub struct QueueAlarmSettings<'a> {
    pub alarms: &'a [AlarmTime],
    pub visitor_gone_after: Millis,
    /// How long a transferred conversation waits before it returns.
    pub return_transfer_after: Option<Millis>,
    /// `None`: always open.
    pub hours: Option<&'a OpeningHours>,
    pub reachability: Reachability,
}

/// The last observed state of one conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObservedConversation {
    pub alarm_inputs: AlarmInputs,
    /// `alarm_inputs` was correct at this time.
    pub inputs_valid_at: Timestamp,
    /// When the conversation first became known.
    pub first_seen_at: Timestamp,
    /// When its owner last reported whether the visitor is connected.
    pub connection_checked_at: Option<Timestamp>,
}

impl ObservedConversation {
    /// From the first summary of the conversation.
    pub fn new(summary: &ConversationSummary, now: Timestamp) -> Self {
        let alarm_inputs = AlarmInputs::inputs_from_summary(summary);
        Self {
            alarm_inputs,
            inputs_valid_at: summary.last_event_at,
            first_seen_at: now,
            connection_checked_at: None,
        }
    }
}

/// An action that is due for a conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DueAction {
    /// Return a transfer that no agent took in time.
    ReturnTransfer { transferred_at: Timestamp },
    /// Let the conversation end its due timers, and raise its due alarm.
    CheckTimers,
    /// End the live phase of a conversation whose visitor has left.
    HandleAbsentVisitor { quiet_since: Timestamp },
    /// Ask the owner of the conversation for its current state.
    AskOwner,
}

/// The due actions of one conversation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AlarmAssessment {
    /// To be done now. Contains each action once.
    pub due_actions: Vec<DueAction>,
    /// When the result may change although nothing else happens.
    pub next_check_at: Option<Timestamp>,
}

impl AlarmAssessment {
    fn check_again_at(&mut self, at: Timestamp) {
        self.next_check_at = Some(self.next_check_at.map_or(at, |next| next.min(at)));
    }

    fn add_action_at(&mut self, action: DueAction, due_at: Timestamp, now: Timestamp) {
        if now < due_at {
            self.check_again_at(due_at);
        } else if !self.due_actions.contains(&action) {
            self.due_actions.push(action);
        }
    }
}

impl ObservedConversation {
    /// `is_agent_available` returns whether an agent could take the conversation now.
    pub fn assess_alarms(
        &self,
        settings: &QueueAlarmSettings<'_>,
        is_agent_available: impl Fn(AgentId) -> bool,
        now: Timestamp,
    ) -> AlarmAssessment {
        let inputs = &self.alarm_inputs;
        let assessment = AlarmAssessment::default();
        let mut assessor = AlarmAssessor { observed: self, inputs, settings, now, assessment };
        if inputs.phase.is_live() {
            settings.alarms.iter().for_each(|time| assessor.assess_alarm(*time));
            assessor.assess_transfer_return(is_agent_available);
            assessor.assess_absent_visitor();
        }
        assessor.assessment
    }

    pub fn assess_timers(&self, now: Timestamp, assessment: &mut AlarmAssessment) {
        if let Some(due_at) = self.alarm_inputs.next_timer_at {
            assessment.add_action_at(DueAction::CheckTimers, due_at, now);
        }
    }
}

struct AlarmAssessor<'a> {
    observed: &'a ObservedConversation,
    inputs: &'a AlarmInputs,
    settings: &'a QueueAlarmSettings<'a>,
    now: Timestamp,
    assessment: AlarmAssessment,
}

impl AlarmAssessor<'_> {
    fn assess_alarm(&mut self, time: AlarmTime) {
        // Messages cause no new summary. The agent may have answered since the last known state,
        // and the visitor may have written again.
        let known_until = match (time.kind, self.inputs.phase) {
            (AlarmKind::Unanswered, ConversationPhaseKind::Assigned { since }) => {
                Some(self.observed.inputs_valid_at.max(since))
            }
            _ => None,
        };
        let since = self.inputs.pending_alarm_since(time).or(known_until);
        let Some(due_at) = since.and_then(|since| time.due_at(since, self.settings.hours)) else {
            return;
        };

        let action = match known_until.is_some_and(|known| known < due_at) {
            true => DueAction::AskOwner,
            false => DueAction::CheckTimers,
        };
        self.assessment.add_action_at(action, due_at, self.now);
    }

    fn assess_absent_visitor(&mut self) {
        // Automation first hands the question to the team.
        if self.inputs.request.automation_deadline().is_some() {
            return;
        }

        let checked_at = self.observed.connection_checked_at;
        let quiet_since = self.inputs.absent_and_quiet_since();
        let since = quiet_since.or(checked_at).unwrap_or(self.observed.first_seen_at);
        let mut due_at = since + self.allowed_absence();
        if quiet_since.is_none() {
            due_at = due_at - Millis::new(due_at.as_millis() % VISITOR_CHECK_STEP_MS);
        } else {
            // An owner may take over some time after an outage, and then dates the absence from its
            // takeover. So the visitor's last action decides whether the outage lies in between.
            let last_action_at = self.inputs.alarm_tracker.last_visitor_action_at;
            let silence =
                SilenceTimer::VisitorConnection.start(last_action_at, self.allowed_absence());
            due_at = due_at.max(silence.earliest_end(self.settings.reachability));
        }

        let action = match quiet_since.filter(|_| checked_at >= Some(due_at)) {
            Some(quiet_since) => DueAction::HandleAbsentVisitor { quiet_since },
            None => DueAction::AskOwner,
        };
        self.assessment.add_action_at(action, due_at, self.now);
    }

    /// A chat in the queue rings agents and counts as waiting, so it gets only a fifth of the time.
    /// Its question then stands in the inbox.
    fn allowed_absence(&self) -> Millis {
        let whole = self.settings.visitor_gone_after;
        let has_agent = matches!(self.inputs.phase, ConversationPhaseKind::Assigned { .. });
        if has_agent || self.inputs.request.is_with_automation() {
            return whole;
        }
        Millis::new(whole.get() / 5).max(MIN_ABSENCE_IN_QUEUE).min(whole)
    }

    fn assess_transfer_return(&mut self, is_agent_available: impl Fn(AgentId) -> bool) {
        let (Some(transfer), Some(after)) =
            (&self.inputs.alarm_tracker.pending_transfer, self.settings.return_transfer_after)
        else {
            return;
        };
        let silence = SilenceTimer::TransferReturn.start(transfer.at, after);
        let due_at = silence.earliest_end(self.settings.reachability);
        if self.inputs.phase != ConversationPhaseKind::Waiting {
            return;
        }

        if self.now < due_at {
            self.assessment.check_again_at(due_at);
        } else if transfer.from_agent.agent_id().is_some_and(is_agent_available) {
            self.assessment
                .due_actions
                .push(DueAction::ReturnTransfer { transferred_at: transfer.at });
        } else {
            self.assessment.check_again_at(self.now + AGENT_RECHECK_DELAY);
        }
    }
}
