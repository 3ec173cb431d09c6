//! Checks that a rule's times and actions fit its trigger.

use super::Problems;
use frontdesk_core::conversation::MAX_TAG_BYTES;
use frontdesk_core::queue::UnservedPolicy;
use frontdesk_core::rules::{Question, QuestionKind, Rule, RuleAction, RuleTrigger};
use frontdesk_core::site::schema::DurationText;
use frontdesk_core::site::{QueueConfig, SiteConfig};
use frontdesk_core::tickets::{QueueTargets, Target};
use frontdesk_core::time::Millis;
use std::ops::RangeInclusive;

const DAY_MINUTES: u64 = 24 * 60;
const TIME_ON_PAGE: RangeInclusive<Millis> = Millis::ZERO..=Millis::from_mins(60);
const TIME_IN_CHAT: RangeInclusive<Millis> =
    Millis::from_secs(1)..=Millis::from_mins(7 * DAY_MINUTES);
const TIME_AFTER_CHAT: RangeInclusive<Millis> =
    Millis::from_secs(1)..=Millis::from_mins(90 * DAY_MINUTES);

pub(super) fn check_trigger(problems: &mut Problems, rule: &Rule, site: &SiteConfig) {
    check_after(rule, &site.queues).unwrap_or_else(|reason| problems.refuse("after", reason));
    let retention = site.privacy.retention.resolved_conversations;
    if let Some(period) = retention.filter(|period| Some(*period) <= rule.delay_after_resolve()) {
        let period = DurationText::print(period);
        problems.refuse("after", format!("can never fire: chats are erased after {period}"));
    }
    if rule.every.is_some() && !matches!(rule.trigger, RuleTrigger::Visit | RuleTrigger::Event) {
        problems.refuse("every", "every is possible only on visit and event");
    }
    if rule.trigger == RuleTrigger::Due && !can_become_due(rule, &site.queues) {
        problems.refuse("on", "can never fire: no queue has such a target");
    }
    if !rule.variants.is_empty() {
        let messages = rule.actions.iter().filter(|one| matches!(one, RuleAction::Message(_)));
        let is_unfit = messages.count() != 1 || rule.trigger == RuleTrigger::Hand;
        problems.refuse_if(
            is_unfit,
            "variants",
            "variants need an automatic rule with one message",
        );
        let is_long = rule.variant_tag("a").len() > MAX_TAG_BYTES;
        problems.refuse_if(is_long, "name", "a rule with variants needs a shorter name: 60 bytes");
    }
    problems.for_each("do", &rule.actions, |problems, action, _| {
        if let Some(reason) = ineffectiveness_reason(rule.trigger, action) {
            let name = action.action_kind().as_str();
            problems.refuse("", format!("{name} is not possible: {reason}"));
        }
        if let RuleAction::Ask(name) = action
            && site.rules.find_question(name).is_some_and(|asked| answers_itself(rule, asked))
        {
            problems.refuse("", format!("would answer itself: an answer to {name} fires it again"));
        }
    });
}

fn can_become_due(rule: &Rule, queues: &[QueueConfig]) -> bool {
    let when = &rule.conditions;
    let wanted = if when.target.is_empty() { &Target::ALL[..] } else { &when.target[..] };
    let queues = queues.iter().filter(|queue| when.allows_queue(&queue.id));
    let mut targets = queues.filter_map(QueueTargets::of_queue);
    targets.any(|targets| wanted.iter().any(|target| targets.allowed_time(*target).is_some()))
}

pub(super) fn check_delay(time: Millis, allowed: RangeInclusive<Millis>) -> Result<(), String> {
    if allowed.contains(&time) {
        return Ok(());
    }
    let [time, least, most] = [time, *allowed.start(), *allowed.end()].map(DurationText::print);
    Err(format!("after {time} is not within {least} to {most}"))
}

/// Whether no conversation waits in the queue for this long.
pub(super) fn ends_wait_before(queue: &QueueConfig, time: Millis) -> bool {
    let policy = &queue.limits.when_max_wait_reached;
    queue.limits.max_wait.is_some_and(|max| max <= time)
        && !matches!(policy, UnservedPolicy::Callback | UnservedPolicy::Wait)
}

fn check_after(rule: &Rule, queues: &[QueueConfig]) -> Result<(), String> {
    let mut queues = queues.iter().filter(|queue| rule.conditions.allows_queue(&queue.id));
    match (rule.trigger, rule.after) {
        (RuleTrigger::Visit | RuleTrigger::Event, Some(after)) => check_delay(after, TIME_ON_PAGE),
        (RuleTrigger::Unanswered, Some(after)) => check_delay(after, TIME_IN_CHAT),
        (RuleTrigger::Unanswered, None) => Err("after is missing".into()),
        (RuleTrigger::Late, Some(after)) => match queues.all(|q| ends_wait_before(q, after)) {
            true => Err("can never fire: max_wait of the queue ends the wait earlier".into()),
            false => check_delay(after, TIME_IN_CHAT),
        },
        (RuleTrigger::Late, None) => match queues.any(|queue| queue.answer_within.is_some()) {
            true => Ok(()),
            false => Err("can never fire: needs after, or answer_within in the queue".into()),
        },
        (RuleTrigger::Resolved, Some(after)) => check_delay(after, TIME_AFTER_CHAT),
        (_, Some(_)) => Err("remove after: this rule fires at once".into()),
        (_, None) => Ok(()),
    }
}

/// Returns the reason if the action can never take effect with this trigger.
const fn ineffectiveness_reason(trigger: RuleTrigger, action: &RuleAction) -> Option<&'static str> {
    use RuleAction::{Invite, MoveToQueue, Notify, Priority, Resolve, Snooze};
    match (trigger, action) {
        (RuleTrigger::Visit | RuleTrigger::Event, Invite(_)) => None,
        (RuleTrigger::Visit | RuleTrigger::Event, _) => Some("there is no chat yet, use invite"),
        (_, Invite(_)) => Some("only visit and event can invite"),
        (RuleTrigger::Unanswered, Priority(_) | MoveToQueue(_)) => {
            Some("an agent already has the chat")
        }
        (
            RuleTrigger::Resolved | RuleTrigger::Rated,
            Priority(_) | MoveToQueue(_) | Resolve | Notify | Snooze(_),
        ) => Some("the chat has ended"),
        (RuleTrigger::Message, Snooze(_)) => Some("a message of the visitor must reach the staff"),
        (RuleTrigger::Unanswered | RuleTrigger::Due, Snooze(_)) => Some("the chat is overdue"),
        (RuleTrigger::Started | RuleTrigger::Late, Snooze(None)) => {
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
