//! Alarm rules in a site's document: what a queue does when a state lasts too long. Refuses rules
//! that can never take effect.

use super::document_check::DocumentChecker;
use super::rules::{CourierReferences, YamlAction, check_action_values, to_localized_text};
use super::waiting_limits::default_ask_for_contact_after;
use super::yaml_format::{YamlDuration, YamlQueue};
use frontdesk_core::conversation::AlarmKind;
use frontdesk_core::ids::QueueId;
use frontdesk_core::queue::{AlarmRule, UnservedPolicy};
use frontdesk_core::rules::RuleAction;
use frontdesk_core::site::QueueConfig;
use frontdesk_core::time::Millis;
use serde::{Deserialize, Serialize};
use serde_saphyr::{Location, Spanned};

/// Maximum number of rules per queue.
const MAX_ALARMS_PER_QUEUE: usize = 16;
/// Shortest time in a rule.
const MIN_ALARM_DELAY: Millis = Millis::from_secs(1);
/// With a shorter time, visitors would count as lost whenever a conversation moves to another
/// process.
const MIN_LOST_VISITOR_DELAY: Millis = Millis::from_secs(5);
/// Longest time in a rule: a week.
const MAX_ALARM_DELAY: Millis = Millis::from_mins(7 * 24 * 60);
/// Shortest time before a transfer returns. An agent must have time to get an offer.
const MIN_TRANSFER_RETURN: Millis = Millis::from_secs(5);
/// Longest time before a transfer returns: a day.
const MAX_TRANSFER_RETURN: Millis = Millis::from_mins(24 * 60);
/// The default time after which an absent visitor counts as lost.
const DEFAULT_LOST_VISITOR_DELAY: Millis = Millis::from_mins(5);
/// The default message to a lost visitor.
const DEFAULT_LOST_VISITOR_MESSAGE: [(&str, &str); 5] = [
    ("de", "Da Sie länger nicht da waren, ist dieser Chat beendet. Sie können ihn fortsetzen."),
    (
        "en",
        "You have been away for a while, so this chat has ended. You can continue it at any time.",
    ),
    ("es", "Este chat ha terminado porque no estabas. Puedes continuarlo cuando quieras."),
    ("fr", "Cette discussion a pris fin en votre absence. Vous pouvez la reprendre à tout moment."),
    ("zh", "您已离开一段时间，本次对话已结束。您可以随时继续。"),
];

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an alarm")]
pub(super) struct YamlAlarm {
    on: YamlAlarmKind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    after: Option<YamlDuration>,
    #[serde(rename = "do")]
    actions: Vec<YamlAction>,
}

/// Like `AlarmKind`, with the names used in the document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", expecting = "a kind of alarm")]
enum YamlAlarmKind {
    AnswerOverdue,
    LongWait,
    Unanswered,
    Abandoned,
    VisitorLost,
}

impl YamlAlarmKind {
    const fn yaml_name(self) -> &'static str {
        match self {
            Self::AnswerOverdue => "answer-overdue",
            Self::LongWait => "long-wait",
            Self::Unanswered => "unanswered",
            Self::Abandoned => "abandoned",
            Self::VisitorLost => "visitor-lost",
        }
    }

    const fn to_alarm_kind(self) -> AlarmKind {
        match self {
            Self::AnswerOverdue => AlarmKind::AnswerOverdue,
            Self::LongWait => AlarmKind::LongWait,
            Self::Unanswered => AlarmKind::Unanswered,
            Self::Abandoned => AlarmKind::Abandoned,
            Self::VisitorLost => AlarmKind::VisitorLost,
        }
    }

    const fn from_alarm_kind(kind: AlarmKind) -> Self {
        match kind {
            AlarmKind::AnswerOverdue => Self::AnswerOverdue,
            AlarmKind::LongWait => Self::LongWait,
            AlarmKind::Unanswered => Self::Unanswered,
            AlarmKind::Abandoned => Self::Abandoned,
            AlarmKind::VisitorLost => Self::VisitorLost,
        }
    }
}

/// Returns the reason if this action can never take effect in such an alarm.
const fn ineffectiveness_reason(action: &YamlAction, on: YamlAlarmKind) -> Option<&'static str> {
    use YamlAction::{
        Ask, Close, Invite, Mail, Message, Notify, Park, Priority, Queue, Tag, Transcript, Webhook,
    };
    use YamlAlarmKind::{Abandoned, AnswerOverdue, LongWait, Unanswered, VisitorLost};
    match (on, action) {
        (_, Notify | Mail(_) | Transcript | Webhook(_))
        | (AnswerOverdue | LongWait, Priority(_) | Queue(_) | Message(_))
        | (Unanswered, Message(_))
        | (VisitorLost, Message(_) | Close) => None,
        (_, Ask(_) | Tag(_) | Invite(_) | Park(_)) => Some("only a rule can do this"),
        (AnswerOverdue | LongWait, Close) => Some("waiting chats cannot be closed, use max_wait"),
        (Unanswered, _) => Some("an agent already has the chat"),
        (Abandoned, _) => Some("the chat has ended"),
        (VisitorLost, _) => Some("the visitor is no longer connected"),
    }
}

/// The default rule for lost visitors: after five minutes the conversation ends with a message.
fn default_lost_visitor_alarm() -> AlarmRule {
    let message = to_localized_text(DEFAULT_LOST_VISITOR_MESSAGE).map(RuleAction::Message);
    let actions = message.into_iter().chain([RuleAction::Close]).collect();
    AlarmRule { kind: AlarmKind::VisitorLost, after: Some(DEFAULT_LOST_VISITOR_DELAY), actions }
}

/// Adds the alarms and times that a queue has if its document names none.
pub(crate) fn with_document_defaults(mut queue: QueueConfig) -> QueueConfig {
    queue.limits.ask_for_contact_after = Some(default_ask_for_contact_after().0);
    let return_transfer_after = Some(default_return_transfer_after().0);
    QueueConfig { alarms: vec![default_lost_visitor_alarm()], return_transfer_after, ..queue }
}

/// Removes the rule for lost visitors if applying the queue would add it again.
pub(super) fn without_default_alarm(mut queue: YamlQueue) -> YamlQueue {
    let default_alarms = to_yaml_alarms(&[default_lost_visitor_alarm()]);
    let is_for_lost = |alarm: &&Spanned<YamlAlarm>| alarm.value.on == YamlAlarmKind::VisitorLost;
    if queue.alarms.ends_with(&default_alarms)
        && queue.alarms.iter().filter(is_for_lost).count() == 1
    {
        queue.alarms.pop();
    }
    queue
}

/// The value of `return_transfer_after` if it is absent.
pub(super) const fn default_return_transfer_after() -> YamlDuration {
    YamlDuration(Millis::from_mins(2))
}

/// Checks the rules of a queue and converts them to their stored form.
pub(super) fn check_and_convert_alarms(
    checker: &mut DocumentChecker,
    at: Location,
    queue: &YamlQueue,
) -> Vec<AlarmRule> {
    if queue.alarms.len() > MAX_ALARMS_PER_QUEUE {
        checker.add_problem(
            at,
            format!("queue {}: has more than {MAX_ALARMS_PER_QUEUE} alarms", queue.name),
        );
    }
    let mut rules: Vec<AlarmRule> = Vec::new();
    for Spanned { value: alarm, referenced, .. } in &queue.alarms {
        let kind_name = alarm.on.yaml_name();
        let mut refuse = |reason: String| {
            checker.add_problem(*referenced, format!("queue {}: {kind_name}: {reason}", queue.name))
        };
        check_alarm_delay(alarm, queue, &mut refuse);
        check_alarm_actions(alarm, &mut refuse);
        let (kind, after) = (alarm.on.to_alarm_kind(), alarm.after.map(|span| span.0));
        if rules.iter().any(|before| before.kind == kind && before.after == after) {
            refuse("is listed twice".into());
        }
        let actions = alarm.actions.iter().filter_map(YamlAction::to_rule_action).collect();
        rules.push(AlarmRule { kind, after, actions });
    }
    if rules.iter().all(|rule| rule.kind != AlarmKind::VisitorLost) {
        rules.push(default_lost_visitor_alarm());
    }
    rules
}

fn check_alarm_delay(alarm: &YamlAlarm, queue: &YamlQueue, refuse: &mut impl FnMut(String)) {
    let least = if alarm.on == YamlAlarmKind::VisitorLost {
        MIN_LOST_VISITOR_DELAY
    } else {
        MIN_ALARM_DELAY
    };
    match (alarm.on, alarm.after) {
        (YamlAlarmKind::AnswerOverdue, Some(_)) => {
            refuse("remove after: this alarm uses answer_within".into())
        }
        (YamlAlarmKind::AnswerOverdue, None) if queue.answer_within.is_none() => {
            refuse("needs answer_within in the queue".into());
        }
        (YamlAlarmKind::Abandoned, Some(_)) => {
            refuse("remove after: this alarm is raised at once".into())
        }
        (YamlAlarmKind::AnswerOverdue | YamlAlarmKind::Abandoned, None) => {}
        (_, None) => refuse("after is missing".into()),
        (_, Some(after)) if !(least..=MAX_ALARM_DELAY).contains(&after.0) => {
            let (least, most) = (YamlDuration(least), YamlDuration(MAX_ALARM_DELAY));
            refuse(format!("after {after} is not within {least} to {most}"));
        }
        (YamlAlarmKind::LongWait, Some(after)) => {
            let stays = matches!(
                queue.when_max_wait_reached,
                Some(UnservedPolicy::Callback | UnservedPolicy::Wait)
            );
            if let Some(max) = queue.max_wait.filter(|max| *max <= after && !stays) {
                refuse(format!("can never be raised: nobody waits longer than max_wait {max}"));
            }
        }
        (YamlAlarmKind::Unanswered | YamlAlarmKind::VisitorLost, Some(_)) => {}
    }
}

fn check_alarm_actions(alarm: &YamlAlarm, refuse: &mut impl FnMut(String)) {
    if alarm.actions.is_empty() {
        refuse("needs at least one action in do".into());
    }
    for (nth, action) in alarm.actions.iter().enumerate() {
        let action_name = action.yaml_name();
        if let Err(reason) = check_action_values(action) {
            refuse(reason);
        } else if let Some(reason) = ineffectiveness_reason(action, alarm.on) {
            refuse(format!("{action_name} is not possible: {reason}"));
        }
        if alarm.actions[..nth].iter().any(|before| before.yaml_name() == action_name) {
            refuse(format!("{action_name} is listed twice"));
        }
        if alarm.actions[..nth].contains(&YamlAction::Close) {
            refuse(format!("{action_name} is not possible after close"));
        }
    }
}

/// Checks the time before a transfer returns, and converts it to its stored form.
pub(super) fn check_transfer_return_delay(
    checker: &mut DocumentChecker,
    at: Location,
    queue: &YamlQueue,
) -> Option<Millis> {
    let span = queue.return_transfer_after;
    if span.0 == Millis::ZERO {
        return None;
    }
    if !(MIN_TRANSFER_RETURN..=MAX_TRANSFER_RETURN).contains(&span.0) {
        let (name, least, most) =
            (&queue.name, YamlDuration(MIN_TRANSFER_RETURN), YamlDuration(MAX_TRANSFER_RETURN));
        let reason = format!(
            "queue {name}: return_transfer_after {span} is not within {least} to {most}, use 0s for never"
        );
        checker.add_problem(at, reason);
    }
    Some(span.0)
}

/// Checks that the queues, templates and webhooks named by alarms exist.
pub(super) fn check_alarm_references(
    checker: &mut DocumentChecker,
    queue: &YamlQueue,
    is_queue: impl Fn(&QueueId) -> bool,
    courier: &CourierReferences<'_>,
) {
    for Spanned { value: alarm, referenced, .. } in &queue.alarms {
        for action in &alarm.actions {
            let checked = match action {
                YamlAction::Queue(to) if !is_queue(to) => Err(format!("there is no queue {to}")),
                _ => courier.check_action(action),
            };
            if let Err(reason) = checked {
                let (name, kind_name) = (&queue.name, alarm.on.yaml_name());
                checker.add_problem(*referenced, format!("queue {name}: {kind_name}: {reason}"));
            }
        }
    }
}

/// Converts stored rules to the form used in a document.
pub(super) fn to_yaml_alarms(stored: &[AlarmRule]) -> Vec<Spanned<YamlAlarm>> {
    let to_yaml_alarm = |rule: &AlarmRule| YamlAlarm {
        on: YamlAlarmKind::from_alarm_kind(rule.kind),
        after: rule.after.map(YamlDuration),
        actions: rule.actions.iter().map(YamlAction::from_rule_action).collect(),
    };
    let no_location = Location::UNKNOWN;
    stored.iter().map(|rule| Spanned::new(to_yaml_alarm(rule), no_location, no_location)).collect()
}
