//! Finds out which alarms of a queue are due for a conversation, and when to check again. Only the
//! conversation's owner knows the latest messages and connections. It is asked before such an alarm
//! is raised, and only when the answer may matter.

use crate::conversation::{
    AlarmInputs, ConversationPhaseKind, ConversationSummary, DueQueueAlarm, QuickReplyHold,
    VisitorConnection,
};
use crate::ids::{AgentId, QueueId};
use crate::opening_hours::{OpeningHours, OpeningState, open_time_since};
use crate::rules::{AlarmKind, MAX_ACTIONS, RuleAction, visitor_lost_text};
use crate::setting_schema::OptionalDuration;
use crate::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Time between two checks whether the agent who transferred a conversation is available.
const AGENT_RECHECK_DELAY: Millis = Millis::from_secs(15);
/// How long after the queue's last alarm for a lost visitor the visitor counts as gone.
const FINAL_LOSS_DELAY: Millis = Millis::from_mins(5);

/// Actions for a state of a conversation that lasts too long.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Alarm")]
pub struct AlarmRule {
    /// The state.
    #[serde(rename = "on")]
    pub kind: AlarmKind,
    /// How long the state may last; at least 5s for `visitor-lost`. Not for `answer-overdue` and
    /// `abandoned`.
    #[serde(default, with = "OptionalDuration")]
    #[schemars(extend("x-range" = ["1s", "7days"]))]
    pub after: Option<Millis>,
    /// The actions, in this order.
    #[serde(rename = "do")]
    #[schemars(length(min = 1, max = MAX_ACTIONS))]
    pub actions: Vec<RuleAction>,
}

impl AlarmRule {
    /// The alarm of a queue that has none for lost visitors.
    pub(crate) fn for_lost_visitors() -> Self {
        let message = visitor_lost_text().map(RuleAction::Message);
        let actions = message.into_iter().chain([RuleAction::Resolve]).collect();
        Self { kind: AlarmKind::VisitorLost, after: Some(Millis::from_mins(5)), actions }
    }

    /// The queue to which the rule moves conversations.
    pub fn target_queue(&self) -> Option<&QueueId> {
        self.actions.iter().find_map(|action| match action {
            RuleAction::MoveToQueue(queue) => Some(queue),
            _ => None,
        })
    }
}

/// The alarm settings of a queue.
#[derive(Debug, Clone, Copy)]
pub struct QueueAlarmSettings<'a> {
    pub rules: &'a [AlarmRule],
    /// The target for the waiting time.
    pub answer_within: Option<Millis>,
    /// How long a transferred conversation waits before it returns.
    pub return_transfer_after: Option<Millis>,
    /// `None`: always open.
    pub hours: Option<&'a OpeningHours>,
    /// Whether the site mails answers to visitors who have left.
    pub sends_email: bool,
}

impl QueueAlarmSettings<'_> {
    fn allowed_duration(&self, rule: &AlarmRule) -> Option<Millis> {
        match rule.kind {
            AlarmKind::AnswerOverdue => self.answer_within,
            AlarmKind::Abandoned => Some(Millis::ZERO),
            AlarmKind::LongWait | AlarmKind::Unanswered | AlarmKind::VisitorLost => rule.after,
        }
    }

    /// The time at which the state will have lasted for `after`, counted by the opening hours.
    /// `None` if it has lasted that long already. If the queue closes earlier, the result is too
    /// early, so the caller must check again.
    fn alarm_due_time(&self, since: Timestamp, after: Millis, now: Timestamp) -> Option<Timestamp> {
        let remaining = after.saturating_sub(open_time_since(self.hours, since, now));
        if remaining == Millis::ZERO {
            return None;
        }
        let open_from = match self.hours.map(|hours| hours.opening_state(now)) {
            None | Some(OpeningState::Open { .. }) => now,
            Some(OpeningState::Closed { until: Some(until) }) => until,
            // The queue never opens again, as far as is known. Check again in a day.
            Some(OpeningState::Closed { until: None }) => now + Millis::from_mins(24 * 60),
        };
        Some(open_from + remaining)
    }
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
    RaiseAlarm(DueQueueAlarm),
    /// Return a transfer that no agent took in time.
    ReturnTransfer {
        transferred_at: Timestamp,
    },
    /// Put a conversation into its queue, because the visitor has clicked no quick reply.
    EndQuickReplies,
    /// Wake the conversation, or record that it has missed a target.
    CheckTimers,
    /// End the live phase of a conversation whose visitor has left and gets answers later.
    HandleAbsentVisitor {
        quiet_since: Timestamp,
    },
    /// Ask the owner of the conversation for its current state.
    AskOwner,
}

/// The due actions of one conversation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AlarmAssessment {
    /// To be done now. Contains at most one `AskOwner`.
    pub due_actions: Vec<DueAction>,
    /// When the result may change although nothing else happens.
    pub next_check_at: Option<Timestamp>,
}

impl AlarmAssessment {
    fn check_again_at(&mut self, at: Timestamp) {
        self.next_check_at = Some(self.next_check_at.map_or(at, |next| next.min(at)));
    }

    fn add_owner_question(&mut self) {
        if !self.due_actions.contains(&DueAction::AskOwner) {
            self.due_actions.push(DueAction::AskOwner);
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
        settings.rules.iter().for_each(|rule| assessor.assess_rule(rule));
        assessor.assess_transfer_return(is_agent_available);

        let assessment = &mut assessor.assessment;
        match inputs.alarm_tracker.quick_replies {
            Some(QuickReplyHold::Until(end)) if now < end => assessment.check_again_at(end),
            Some(QuickReplyHold::Until(_)) => {
                assessment.due_actions.push(DueAction::EndQuickReplies)
            }
            None if !assessor.is_visitor_reachable() => {}
            Some(QuickReplyHold::UntilVisitorActs) | None => {
                assessor.assess_loss_despite_settings()
            }
        }
        assessor.assessment
    }

    pub(super) fn assess_timers(&self, now: Timestamp, assessment: &mut AlarmAssessment) {
        match self.alarm_inputs.next_timer_at {
            Some(at) if now < at => assessment.check_again_at(at),
            Some(_) => assessment.due_actions.push(DueAction::CheckTimers),
            None => {}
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
    fn assess_rule(&mut self, rule: &AlarmRule) {
        let Some(after) = self.settings.allowed_duration(rule) else { return };
        match rule.kind {
            AlarmKind::AnswerOverdue | AlarmKind::LongWait | AlarmKind::Abandoned => {
                self.assess_wait_or_abandon_alarm(rule, after)
            }
            AlarmKind::Unanswered => self.assess_unanswered_alarm(rule, after),
            AlarmKind::VisitorLost => self.assess_lost_visitor_alarm(rule, after),
        }
    }

    /// Even if the queue keeps lost visitors, a chat in the quick replies must end, because no agent
    /// ever gets it. The chat of a reachable visitor must stop being live.
    fn assess_loss_despite_settings(&mut self) {
        let kind = AlarmKind::VisitorLost;
        let lost_rules = || self.settings.rules.iter().filter(|rule| rule.kind == kind);
        if lost_rules().any(|rule| rule.actions.contains(&RuleAction::Resolve)) {
            return;
        }
        let last_alarm = lost_rules().filter_map(|rule| rule.after).max().unwrap_or(Millis::ZERO);
        let after = Millis::new(last_alarm.get() + FINAL_LOSS_DELAY.get());
        let rule = AlarmRule { kind, after: Some(after), actions: vec![RuleAction::Resolve] };
        self.assess_lost_visitor_alarm(&rule, after);
    }

    fn add_due_alarm(&mut self, rule: &AlarmRule, after: Millis, since: Timestamp) {
        let queue = self.inputs.queue.clone();
        let actions = rule.actions.clone();
        let alarm = DueQueueAlarm { kind: rule.kind, queue, after, since, actions };
        self.assessment.due_actions.push(DueAction::RaiseAlarm(alarm));
    }

    /// Alarms whose cause ends only with an event that causes a new summary.
    fn assess_wait_or_abandon_alarm(&mut self, rule: &AlarmRule, after: Millis) {
        let Some(since) = self.inputs.alarm_cause_since(rule.kind) else { return };
        if self.inputs.was_alarm_raised(rule.kind, after, since)
            || !self.inputs.state_allows_actions(&rule.actions)
        {
            return;
        }
        match self.settings.alarm_due_time(since, after, self.now) {
            Some(due_at) => self.assessment.check_again_at(due_at),
            None => self.add_due_alarm(rule, after, since),
        }
    }

    /// Messages cause no new summary. An unanswered message may have been answered since, and the
    /// visitor may have written again.
    fn assess_unanswered_alarm(&mut self, rule: &AlarmRule, after: Millis) {
        let ConversationPhaseKind::Assigned { since: assigned_at } = self.inputs.phase else {
            return;
        };

        let since = self.inputs.alarm_cause_since(rule.kind);
        let is_raised = since.is_some_and(|s| self.inputs.was_alarm_raised(rule.kind, after, s));
        // An unknown message can only have arrived after the last known state.
        let from =
            since.filter(|_| !is_raised).unwrap_or(self.observed.inputs_valid_at.max(assigned_at));
        match (self.settings.alarm_due_time(from, after, self.now), since.filter(|_| !is_raised)) {
            (Some(due_at), _) => self.assessment.check_again_at(due_at),
            (None, Some(since))
                if self
                    .settings
                    .alarm_due_time(since, after, self.observed.inputs_valid_at)
                    .is_none() =>
            {
                self.add_due_alarm(rule, after, since);
            }
            (None, _) => self.assessment.add_owner_question(),
        }
    }

    fn assess_lost_visitor_alarm(&mut self, rule: &AlarmRule, after: Millis) {
        let inputs = self.inputs;
        if !inputs.phase.is_live() {
            return;
        }
        if rule.actions.contains(&RuleAction::Resolve) && self.is_visitor_reachable() {
            return self.assess_absent_visitor(after);
        }

        let since = inputs.alarm_cause_since(rule.kind);
        let is_raised = since.is_some_and(|since| inputs.was_alarm_raised(rule.kind, after, since));
        let known_at = self.observed.connection_checked_at.unwrap_or(self.observed.first_seen_at);
        let from = match inputs.alarm_tracker.visitor_connection {
            Some(VisitorConnection::Disconnected { .. }) if !is_raised => since.unwrap_or(known_at),
            Some(_) | None => known_at,
        };
        let due_at = from + after;
        match since.filter(|_| !is_raised) {
            _ if self.now < due_at => self.assessment.check_again_at(due_at),
            Some(since) if self.observed.connection_checked_at >= Some(due_at) => {
                self.add_due_alarm(rule, after, since);
            }
            _ => self.assessment.add_owner_question(),
        }
    }

    fn is_visitor_reachable(&self) -> bool {
        let inputs = self.inputs;
        // A chat in the quick replies has no question that a mail could answer.
        let gets_email = self.settings.sends_email
            && inputs.has_email_address
            && inputs.alarm_tracker.quick_replies != Some(QuickReplyHold::UntilVisitorActs);
        inputs.outlasts_visitor() || gets_email
    }

    /// Replaces the end of a chat whose visitor is lost: it only stops being live.
    fn assess_absent_visitor(&mut self, after: Millis) {
        let inputs = self.inputs;
        let known_at = self.observed.connection_checked_at.unwrap_or(self.observed.first_seen_at);
        let absent_since = inputs.alarm_cause_since(AlarmKind::VisitorLost);
        let quiet_since = absent_since.and(absent_since.max(inputs.alarm_tracker.answered_at));
        let due_at = quiet_since.unwrap_or(known_at) + after;
        match quiet_since {
            _ if self.now < due_at => self.assessment.check_again_at(due_at),
            Some(quiet_since) if self.observed.connection_checked_at >= Some(due_at) => {
                self.assessment.due_actions.push(DueAction::HandleAbsentVisitor { quiet_since });
            }
            _ => self.assessment.add_owner_question(),
        }
    }

    fn assess_transfer_return(&mut self, is_agent_available: impl Fn(AgentId) -> bool) {
        let (Some(transfer), Some(after)) =
            (&self.inputs.alarm_tracker.pending_transfer, self.settings.return_transfer_after)
        else {
            return;
        };
        let due_at = transfer.at + after;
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
