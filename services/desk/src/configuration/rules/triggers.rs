//! Checks that a rule's times and actions fit its trigger.

use super::actions::YamlParking;
use super::{ItemChecker, RuleReferences, YamlAction};
use crate::configuration::yaml_format::YamlDuration;
use frontdesk_core::queue::UnservedPolicy;
use frontdesk_core::rules::{Question, QuestionKind, Rule, RuleTrigger};
use frontdesk_core::site::QueueConfig;
use frontdesk_core::time::Millis;
use std::ops::RangeInclusive;

const DAY_MINUTES: u64 = 24 * 60;
const TIME_ON_PAGE: RangeInclusive<Millis> = Millis::ZERO..=Millis::from_mins(60);
const TIME_IN_CHAT: RangeInclusive<Millis> =
    Millis::from_secs(1)..=Millis::from_mins(7 * DAY_MINUTES);
const TIME_AFTER_CHAT: RangeInclusive<Millis> =
    Millis::from_secs(1)..=Millis::from_mins(90 * DAY_MINUTES);
const INVITATION_PAUSE: RangeInclusive<Millis> =
    Millis::from_mins(1)..=Millis::from_mins(365 * DAY_MINUTES);

pub(super) fn check_trigger(
    item: &mut ItemChecker<'_>,
    rule: &Rule,
    actions: &[YamlAction],
    references: &RuleReferences<'_>,
) {
    check_after(rule, references.queues).unwrap_or_else(|reason| item.refuse("after", reason));
    if let Some(Err(reason)) = rule.delay_after_close().map(|d| references.courier.check_delay(d)) {
        item.refuse("after", reason);
    }
    let checked_every = match (rule.every, is_in_widget(rule.trigger)) {
        (None, _) => Ok(()),
        (Some(every), true) => check_time("every", every, INVITATION_PAUSE),
        (Some(_), false) => Err("every is possible only on visit and event".to_owned()),
    };
    checked_every.unwrap_or_else(|reason| item.refuse("every", reason));
    if actions.is_empty() {
        item.refuse("do", "needs at least one action in do");
    }
    for (nth, action) in actions.iter().enumerate() {
        let field = format!("do[{nth}]");
        if let Some(reason) = ineffectiveness_reason(rule.trigger, action) {
            item.refuse(&field, format!("{} is not possible: {reason}", action.yaml_name()));
        }
        if let YamlAction::Ask(name) = action
            && references.site_rules.find_question(name).is_some_and(|q| answers_itself(rule, q))
        {
            item.refuse(&field, format!("would answer itself: an answer to {name} fires it again"));
        }
    }
}

const fn is_in_widget(trigger: RuleTrigger) -> bool {
    matches!(trigger, RuleTrigger::Visit | RuleTrigger::Event)
}

fn check_time(name: &str, time: Millis, allowed: RangeInclusive<Millis>) -> Result<(), String> {
    if allowed.contains(&time) {
        return Ok(());
    }
    let [time, least, most] = [time, *allowed.start(), *allowed.end()].map(YamlDuration);
    Err(format!("{name} {time} is not within {least} to {most}"))
}

fn check_after(rule: &Rule, queues: &[QueueConfig]) -> Result<(), String> {
    let mut queues = queues.iter().filter(|queue| rule.conditions.allows_queue(&queue.id));
    let ends_wait_before = |queue: &QueueConfig, after: Millis| {
        let policy = &queue.limits.when_max_wait_reached;
        queue.limits.max_wait.is_some_and(|max| max <= after)
            && !matches!(policy, UnservedPolicy::Callback | UnservedPolicy::Wait)
    };
    match (rule.trigger, rule.after) {
        (RuleTrigger::Visit | RuleTrigger::Event, Some(after)) => {
            check_time("after", after, TIME_ON_PAGE)
        }
        (RuleTrigger::Unanswered, Some(after)) => check_time("after", after, TIME_IN_CHAT),
        (RuleTrigger::Unanswered, None) => Err("after is missing".into()),
        (RuleTrigger::Late, Some(after)) => match queues.all(|q| ends_wait_before(q, after)) {
            true => Err("can never fire: max_wait of the queue ends the wait earlier".into()),
            false => check_time("after", after, TIME_IN_CHAT),
        },
        (RuleTrigger::Late, None) => match queues.any(|queue| queue.answer_within.is_some()) {
            true => Ok(()),
            false => Err("can never fire: needs after, or answer_within in the queue".into()),
        },
        (RuleTrigger::Closed, Some(after)) => check_time("after", after, TIME_AFTER_CHAT),
        (_, Some(_)) => Err("remove after: this rule fires at once".into()),
        (_, None) => Ok(()),
    }
}

/// Returns the reason if the action can never take effect with this trigger.
const fn ineffectiveness_reason(trigger: RuleTrigger, action: &YamlAction) -> Option<&'static str> {
    use YamlAction::{Close, Invite, Notify, Park, Priority, Queue};
    match (trigger, action) {
        (RuleTrigger::Visit | RuleTrigger::Event, Invite(_)) => None,
        (RuleTrigger::Visit | RuleTrigger::Event, _) => Some("there is no chat yet, use invite"),
        (_, Invite(_)) => Some("only visit and event can invite"),
        (RuleTrigger::Unanswered, Priority(_) | Queue(_)) => Some("an agent already has the chat"),
        (
            RuleTrigger::Closed | RuleTrigger::Rated,
            Priority(_) | Queue(_) | Close | Notify | Park(_),
        ) => Some("the chat has ended"),
        (RuleTrigger::Message, Park(_)) => Some("a message of the visitor must reach the staff"),
        (RuleTrigger::Unanswered | RuleTrigger::Due, Park(_)) => Some("the chat is overdue"),
        (RuleTrigger::Started | RuleTrigger::Late, Park(YamlParking(None))) => {
            Some("the visitor waits for an answer, use a duration")
        }
        _ => None,
    }
}

/// Whether the answer to a question that the rule asks is again a cause for the rule. A condition
/// about choices leaves the visitor a way out.
fn answers_itself(rule: &Rule, asked: &Question) -> bool {
    let when = &rule.conditions;
    match rule.trigger {
        RuleTrigger::Rated => asked.kind == QuestionKind::Stars,
        RuleTrigger::Answered => {
            when.allows_question(&asked.name)
                && when.answer.is_empty()
                && (when.score.is_none() || asked.kind.is_survey())
        }
        _ => false,
    }
}
