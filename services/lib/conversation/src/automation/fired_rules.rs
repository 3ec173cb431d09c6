//! The records of rules and alarms that have fired.

use crate::automation::rules::{AlarmKind, Rule, RuleAction, RuleActionKind, RuleTrigger};
use frontdesk_core::ids::{ClientMsgId, QueueId};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A rule has fired. The events of its actions follow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FiredRule {
    pub rule: Arc<str>,
    pub trigger: RuleTrigger,
    pub actions: Vec<RuleActionKind>,
    /// Set for an invitation.
    pub variant: Option<Arc<str>>,
    /// Set for a macro, so that a repeated request runs it only once.
    pub client_msg_id: Option<ClientMsgId>,
    /// The argument of the action `email`.
    pub email_template: Option<Arc<str>>,
    /// The argument of the action `webhook`.
    pub webhook: Option<Arc<str>>,
    /// Set for a delayed rule: the end of the conversation that it follows up.
    pub resolved_at: Option<Timestamp>,
}

impl FiredRule {
    pub fn new(rule: Arc<str>, trigger: RuleTrigger, actions: &[RuleAction]) -> Self {
        Self {
            rule,
            trigger,
            actions: actions.iter().map(RuleAction::action_kind).collect(),
            variant: None,
            client_msg_id: None,
            email_template: actions.iter().find_map(|action| match action {
                RuleAction::Email(template) => Some(template.clone()),
                _ => None,
            }),
            webhook: actions.iter().find_map(|action| match action {
                RuleAction::Webhook(name) => Some(name.clone()),
                _ => None,
            }),
            resolved_at: None,
        }
    }

    pub(crate) fn from_rule(rule: &Rule) -> Self {
        Self::new(rule.name.clone(), rule.trigger, &rule.actions)
    }

    pub fn sends_transcript(&self) -> bool {
        self.actions.contains(&RuleActionKind::Transcript)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaisedAlarm {
    pub kind: AlarmKind,
    pub queue: QueueId,
    /// The configured time.
    pub after: Millis,
    /// When the wait began.
    pub since: Timestamp,
}
