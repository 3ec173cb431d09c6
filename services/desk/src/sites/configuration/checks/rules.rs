//! Rejects a rule that can never fire, a question that would never end, and more of them than the
//! other roles can bear.

use super::actions::check_action;
use super::{conditions, triggers};
use crate::sites::configuration::problems::Problems;
use frontdesk_conversation::automation::rules::{
    MAX_CANNED_REPLIES, MAX_CANNED_REPLIES_BYTES, MAX_QUESTIONS, MAX_RULES, PERSON_CHOICE,
    Question, QuestionKind, Rule, RuleAction, RuleConditions, RuleTrigger, SiteRules,
};
use frontdesk_core::ids::QuestionId;
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// Every owner of conversations keeps the rules of all sites in memory.
const MAX_SECTIONS_BYTES: usize = 1024 * 1024;
/// Every page that shows the widget loads the invitations.
const MAX_INVITATIONS_BYTES: usize = 8 * 1024;
/// A conversation remembers a limited number of alarms, and each time takes one.
const MAX_RULE_TIMES: usize = 8;
/// The courier and the check of retention visit a conversation once for each delay.
const MAX_DELAYS: usize = 8;

/// The rules that an earlier version of Frontdesk has stored, and that a document could not add now.
pub(crate) fn list_rejected_rules(site: &SiteConfig) -> Vec<(String, Problem)> {
    let rejected = site.rules.rules.iter().filter(|rule| discards_everything(rule));
    rejected.map(|rule| (rule.name.to_string(), problem::discard_without_condition())).collect()
}

fn discards_everything(rule: &Rule) -> bool {
    matches!(rule.trigger, RuleTrigger::Started | RuleTrigger::Message)
        && !rule.disabled
        && rule.conditions == RuleConditions::default()
        && rule.actions.contains(&RuleAction::Discard)
}

pub(super) fn check_rules_and_questions(
    problems: &mut Problems,
    site: &SiteConfig,
    current: &SiteConfig,
) {
    let all = &site.rules;
    problems.for_each("questions", &all.questions, |p, asked, _| check_question(p, asked, site));
    let mut times = BTreeSet::new();
    let mut delays = BTreeSet::new();
    problems.for_each("rules", &all.rules, |problems, rule, _| {
        problems.within("when", |problems| conditions::check_conditions(problems, rule, site));
        problems.for_each("do", &rule.actions, |problems, action, earlier| {
            check_action(problems, action, earlier, site);
        });
        triggers::check_trigger(problems, rule, site);
        // A stored rule must not block other changes. Health names it instead.
        let is_stored = |old: &Rule| old.name == rule.name && discards_everything(old);
        if discards_everything(rule) && !current.rules.rules.iter().any(is_stored) {
            problems.reject("do", problem::discard_without_condition());
        }
        if rule.causing_alarm().is_some_and(|time| times.insert(time))
            && times.len() > MAX_RULE_TIMES
        {
            let reason = problem::too_many_rule_times(MAX_RULE_TIMES);
            problems.reject("after", reason);
        }

        if rule.delay_after_resolve().is_some_and(|delay| delays.insert(delay))
            && delays.len() > MAX_DELAYS
        {
            problems.reject("after", problem::too_many_delays(MAX_DELAYS));
        }
    });

    let invitations = all.public_invitations(&BTreeMap::new(), Timestamp::ZERO);
    if json_bytes(&invitations) > MAX_INVITATIONS_BYTES
        && let Some(last) = all.rules.iter().rposition(|rule| rule.invitation().is_some())
    {
        let reason = problem::long_greetings();
        problems.reject(&format!("rules[{last}]"), reason);
    }
    check_sizes(problems, all);
}

fn check_sizes(problems: &mut Problems, all: &SiteRules) {
    let (replies, others): (Vec<&Rule>, Vec<&Rule>) =
        all.rules.iter().partition(|rule| rule.is_canned_reply());
    if others.len() > MAX_RULES {
        problems.reject("rules", problem::too_many_rules(MAX_RULES));
    }
    if json_bytes(&(others, &all.questions, &all.assistant)) > MAX_SECTIONS_BYTES {
        problems.reject("rules", problem::long_rules());
    }
    if replies.len() > MAX_CANNED_REPLIES {
        problems.reject("rules", problem::too_many_team_replies(MAX_CANNED_REPLIES));
    }
    if replies.into_iter().map(Rule::canned_reply_bytes).sum::<usize>() > MAX_CANNED_REPLIES_BYTES {
        problems.reject("rules", problem::long_canned_replies());
    }
}

fn check_question(problems: &mut Problems, question: &Question, site: &SiteConfig) {
    let is_choice = question.kind == QuestionKind::Choice;
    check_has_choices(problems, is_choice, &question.choices);
    problems.for_each("choices", &question.choices, |problems, choice, _| {
        let is_reserved = &*choice.name == PERSON_CHOICE;
        problems.reject_if(is_reserved, "name", problem::reserved_choice());
        check_answer_actions(problems, &choice.actions, site);
    });
    if is_choice && !question.actions.is_empty() {
        return problems.reject("do", problem::actions_beside_choices());
    }
    check_answer_actions(problems, &question.actions, site);
    if leads_back_to_itself(&question.name, &site.rules) {
        problems.reject("do", problem::question_answers_itself());
    }
}

fn check_answer_actions(problems: &mut Problems, actions: &[RuleAction], site: &SiteConfig) {
    problems.for_each("do", actions, |problems, action, earlier| {
        if let RuleAction::Notify | RuleAction::Invite(_) = action {
            let name = action.action_kind().as_str();
            problems.reject("", problem::action_only_in_rule(name));
        }
        check_action(problems, action, earlier, site);
    });
}

/// Follows the questions that come after every answer. A choice ends the chain.
fn leads_back_to_itself(name: &QuestionId, site_rules: &SiteRules) -> bool {
    let next_question = |name: &&QuestionId| {
        site_rules.find_question(name)?.actions.iter().find_map(RuleAction::asked_question)
    };
    let chain = std::iter::successors(Some(name), next_question);
    chain.skip(1).take(MAX_QUESTIONS).any(|next| next == name)
}

pub(super) fn json_bytes(value: &impl Serialize) -> usize {
    serde_json::to_vec(value).map_or(0, |json| json.len())
}

pub(super) fn check_has_choices<T>(problems: &mut Problems, is_choice: bool, choices: &[T]) {
    match (is_choice, choices.is_empty()) {
        (true, true) => problems.reject("choices", problem::no_choices()),
        (false, false) => problems.reject("choices", problem::choices_of_other_kind()),
        _ => {}
    }
}
