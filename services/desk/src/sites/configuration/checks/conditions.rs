//! Rejects conditions of a rule that can never hold.

use super::references::{check_calendar_exists, check_queue_exists};
use crate::sites::configuration::problems::Problems;
use frontdesk_conversation::automation::rules::{
    AGREEING_CHOICE, MAX_COUNTED_CHATS, NumberRange, PERSON_CHOICE, Question, QuestionKind, Rule,
    RuleAction, RuleConditions, RuleTrigger, SiteRules,
};
use frontdesk_core::ids::QuestionId;
use frontdesk_core::problem::{self, Problem};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use serde_json::json;

fn trigger_has_condition(trigger: RuleTrigger, condition: &str) -> bool {
    use RuleTrigger::{Answered, Event, Hand, Message, Rated, Resolved, Started, Visit};
    match condition {
        "page" | "language" | "during" | "outside" => trigger != Hand,
        "visits" => matches!(trigger, Visit | Event),
        "event" => trigger == Event,
        "target" => trigger == RuleTrigger::Due,
        "text" => matches!(trigger, Started | Message),
        "question" | "answer" | "score" => trigger == Answered,
        "by" | "rated" | "chats" => trigger == Resolved,
        "rating" => matches!(trigger, Rated | Resolved),
        "agreed" => !matches!(trigger, Visit | Event | Hand | Started),
        _ => !matches!(trigger, Visit | Event | Hand),
    }
}

pub(super) fn check_conditions(problems: &mut Problems, rule: &Rule, site: &SiteConfig) {
    let [given, absent] = [json!(rule.conditions), json!(RuleConditions::default())];
    for (condition, value) in given.as_object().into_iter().flatten() {
        if *value != absent[condition] && !trigger_has_condition(rule.trigger, condition) {
            let trigger = rule.trigger.as_str();
            let reason = problem::condition_not_for_trigger(condition, trigger);
            problems.reject(condition, reason);
        }
    }

    check_condition_values(problems, &rule.conditions, site);
    let mut reject = |condition: &str, reason: Problem| problems.reject(condition, reason);
    let when = &rule.conditions;
    let never = |reason: Problem| reason.with_prefix("can never fire: ");
    if let Some(Err(reason)) =
        when.agreed.as_ref().map(|name| check_visitor_can_agree(name, &site.rules))
    {
        reject("agreed", never(reason));
    }

    match rule.trigger {
        RuleTrigger::Resolved if when.chats.is_some() && rule.after.is_none() => {
            reject("chats", problem::condition_needs_delay());
        }
        RuleTrigger::Resolved if when.rated == Some(false) && when.rating.is_some() => {
            reject("rated", never(problem::stars_without_rating()));
        }
        RuleTrigger::Event if when.event.is_empty() => {
            reject("event", problem::no_events());
        }
        RuleTrigger::Started if !when.tag.is_empty() => {
            reject("tag", never(problem::tags_at_start()));
        }
        RuleTrigger::Started if when.served == Some(true) => {
            reject("served", never(problem::served_at_start()));
        }
        RuleTrigger::Answered => {
            if let Err((condition, reason)) = check_answer_can_come(when, &site.rules) {
                reject(condition, never(reason));
            }
        }
        _ => {}
    }
}

fn check_condition_values(problems: &mut Problems, when: &RuleConditions, site: &SiteConfig) {
    check_calendar_exists(problems, "during", &when.visit.during, site);
    check_calendar_exists(problems, "outside", &when.outside, site);
    if when.outside.is_some() && when.outside == when.visit.during {
        problems.reject("outside", problem::same_hours());
    }
    when.queue.iter().for_each(|queue| check_queue_exists(problems, "queue", queue, site));

    let ranges = [
        ("visits", when.visits, 1, u32::MAX),
        ("score", when.score, 0, 10),
        ("rating", when.rating, 1, 5),
        ("chats", when.chats, 1, MAX_COUNTED_CHATS),
    ];
    for (condition, range, least, most) in ranges {
        let Some(NumberRange { min, max }) = range else { continue };
        if min.unwrap_or(least).max(least) > max.unwrap_or(most).min(most) {
            problems.reject(condition, problem::never_in_range(condition));
        }
    }
}

/// Includes the questions of disabled rules, so that a rule can be paused by itself.
fn asked_questions(site_rules: &SiteRules) -> Vec<&QuestionId> {
    let of_questions = site_rules.questions.iter().flat_map(Question::all_actions);
    let all_actions = site_rules.rules.iter().flat_map(|rule| &rule.actions).chain(of_questions);
    all_actions.filter_map(RuleAction::asked_question).collect()
}

pub(super) fn check_visitor_can_agree(
    name: &QuestionId,
    site_rules: &SiteRules,
) -> Result<(), Problem> {
    let question = site_rules.find_question(name);
    let question = question.ok_or_else(|| problem::unknown_name("question", name))?;
    if question.choices.iter().all(|choice| &*choice.name != AGREEING_CHOICE) {
        return Err(problem::no_agreeing_choice(name, AGREEING_CHOICE));
    }
    match asked_questions(site_rules).contains(&name) {
        true => Ok(()),
        false => Err(problem::question_not_asked(name)),
    }
}

/// Checks that some question is asked whose answer can fulfil the conditions. The error names a
/// condition and the reason.
fn check_answer_can_come(
    when: &RuleConditions,
    site_rules: &SiteRules,
) -> Result<(), (&'static str, Problem)> {
    if let Some(name) = when.question.iter().find(|name| site_rules.find_question(name).is_none()) {
        return Err(("question", problem::unknown_name("question", name)));
    }

    let asked = asked_questions(site_rules);
    let mut questions: Vec<&Question> = site_rules.questions.iter().collect();
    questions.retain(|q| asked.contains(&&q.name) && when.allows_question(&q.name));
    if questions.is_empty() {
        return Err(("question", problem::no_such_question_asked()));
    }

    questions.retain(|question| when.score.is_none() || question.kind.is_survey());
    if questions.is_empty() {
        return Err(("score", problem::score_without_survey()));
    }

    let has_choice = |question: &Question, name: &str| {
        question.kind == QuestionKind::Choice && name == PERSON_CHOICE
            || question.choices.iter().any(|choice| &*choice.name == name)
    };
    match when.answer.iter().find(|name| !questions.iter().any(|q| has_choice(q, name))) {
        Some(name) => Err(("answer", problem::unknown_name("choice", name))),
        None => Ok(()),
    }
}
