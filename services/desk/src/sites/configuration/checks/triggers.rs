//! Checks that a rule's times and actions fit its trigger.

use crate::sites::configuration::problems::Problems;
use frontdesk_conversation::MAX_TAG_BYTES;
use frontdesk_conversation::automation::rules::{
    Question, QuestionKind, Rule, RuleAction, RuleTrigger,
};
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation::tickets::{QueueTargets, Target};
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::setting_schema::DurationText;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use std::ops::RangeInclusive;

const DAY_MINUTES: u64 = 24 * 60;
const TIME_ON_PAGE: RangeInclusive<Millis> = Millis::ZERO..=Millis::from_mins(60);
const TIME_IN_CHAT: RangeInclusive<Millis> =
    Millis::from_secs(1)..=Millis::from_mins(7 * DAY_MINUTES);
const TIME_AFTER_CHAT: RangeInclusive<Millis> =
    Millis::from_secs(1)..=Millis::from_mins(90 * DAY_MINUTES);

pub(super) fn check_trigger(problems: &mut Problems, rule: &Rule, site: &SiteConfig) {
    check_after(rule, site).unwrap_or_else(|reason| problems.reject("after", reason));
    let retention = site.privacy.retention.resolved_conversations;
    if let Some(period) = retention.filter(|period| Some(*period) <= rule.delay_after_resolve()) {
        let period = DurationText::print(period);
        problems.reject("after", problem::after_erasure(period));
    }
    if rule.every.is_some() && !matches!(rule.trigger, RuleTrigger::Visit | RuleTrigger::Event) {
        problems.reject("every", problem::every_not_for_trigger());
    }
    if rule.trigger == RuleTrigger::Due && !can_become_due(rule, site) {
        problems.reject("on", problem::due_without_target());
    }
    if !rule.variants.is_empty() {
        let messages = rule.actions.iter().filter(|one| matches!(one, RuleAction::Message(_)));
        let is_unfit = messages.count() != 1 || rule.trigger == RuleTrigger::Hand;
        problems.reject_if(is_unfit, "variants", problem::variants_need_one_message());
        let is_long = rule.variant_tag("a").len() > MAX_TAG_BYTES;
        problems.reject_if(is_long, "name", problem::variants_need_shorter_name());
    }

    problems.for_each("do", &rule.actions, |problems, action, _| {
        if let Some(reason) = ineffectiveness_reason(rule.trigger, action) {
            let name = action.action_kind().as_str();
            problems.reject("", reason.with_prefix(&format!("{name} is not possible: ")));
        }
        if let RuleAction::Ask(name) = action
            && site.rules.find_question(name).is_some_and(|asked| answers_itself(rule, asked))
        {
            problems.reject("", problem::rule_answers_itself(name));
        }
    });
}

fn can_become_due(rule: &Rule, site: &SiteConfig) -> bool {
    let when = &rule.conditions;
    let wanted = if when.target.is_empty() { &Target::ALL[..] } else { &when.target[..] };
    let queues = site.queues.iter().filter(|queue| when.allows_queue(&queue.id));
    let of_priorities =
        site.tickets.priorities.iter().map(|one| one.replace_targets(&QueueTargets::default()));
    let mut targets = queues.filter_map(QueueConfig::sla_targets).chain(of_priorities);
    targets.any(|targets| wanted.iter().any(|target| targets.allowed_time(*target).is_some()))
}

fn check_delay(time: Millis, allowed: RangeInclusive<Millis>) -> Result<(), Problem> {
    if allowed.contains(&time) {
        return Ok(());
    }
    let [time, least, most] = [time, *allowed.start(), *allowed.end()].map(DurationText::print);
    Err(problem::out_of_range("after", time, least, most))
}

fn check_after(rule: &Rule, site: &SiteConfig) -> Result<(), Problem> {
    let mut queues = site.queues.iter().filter(|queue| rule.conditions.allows_queue(&queue.id));
    let has_target = queues.any(|queue| queue.answer_within.is_some())
        || site.tickets.priorities.iter().any(|priority| priority.answer_within.is_some());
    match (rule.trigger, rule.after) {
        (RuleTrigger::Visit | RuleTrigger::Event, Some(after)) => check_delay(after, TIME_ON_PAGE),
        (RuleTrigger::Late | RuleTrigger::Unanswered, Some(after)) => {
            check_delay(after, TIME_IN_CHAT)
        }
        (RuleTrigger::Unanswered, None) => Err(problem::after_is_missing()),
        (RuleTrigger::Late, None) => match has_target {
            true => Ok(()),
            false => Err(problem::late_without_target()),
        },
        (RuleTrigger::Resolved, Some(after)) => check_delay(after, TIME_AFTER_CHAT),
        (_, Some(_)) => Err(problem::delay_of_immediate_rule()),
        (_, None) => Ok(()),
    }
}

/// Returns the reason if the action can never take effect with this trigger.
fn ineffectiveness_reason(trigger: RuleTrigger, action: &RuleAction) -> Option<Problem> {
    use RuleAction::{Discard, Invite, MoveToQueue, Notify, Priority, Resolve, Snooze};
    match (trigger, action) {
        (RuleTrigger::Visit | RuleTrigger::Event, Invite(_)) => None,
        (RuleTrigger::Visit | RuleTrigger::Event, _) => Some(problem::no_conversation_yet()),
        (_, Invite(_)) => Some(problem::invite_in_conversation()),
        (RuleTrigger::Unanswered, MoveToQueue(_)) => Some(problem::move_needs_late()),
        (RuleTrigger::Message | RuleTrigger::Late | RuleTrigger::Unanswered, Resolve) => {
            Some(problem::resolve_hides_question())
        }
        (
            RuleTrigger::Resolved | RuleTrigger::Rated,
            Priority(_) | MoveToQueue(_) | Resolve | Discard | Notify | Snooze(_),
        ) => Some(problem::already_resolved()),
        (RuleTrigger::Message, Snooze(_)) => Some(problem::snooze_hides_message()),
        (RuleTrigger::Unanswered | RuleTrigger::Due, Snooze(_)) => {
            Some(problem::snooze_while_overdue())
        }
        (RuleTrigger::Started | RuleTrigger::Late, Snooze(None)) => {
            Some(problem::snooze_needs_duration())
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
