//! The questions in the document. Refuses questions that would never end.

use super::actions::{
    MAX_MESSAGE_BYTES, YamlAction, YamlTexts, check_actions, check_texts, from_yaml_texts,
    to_rule_actions, to_yaml_texts,
};
use super::{ItemChecker, RuleReferences};
use crate::configuration::document_check::DocumentChecker;
use frontdesk_core::ids::QuestionId;
use frontdesk_core::rules::{
    MAX_QUESTIONS, PERSON_CHOICE, Question, QuestionChoice, QuestionKind, RuleAction, SiteRules,
};
use serde::{Deserialize, Serialize};
use serde_saphyr::Spanned;
use std::collections::BTreeSet;

const MAX_CHOICES: usize = 10;
const MAX_LABEL_BYTES: usize = 120;

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a question")]
pub(in crate::configuration) struct YamlQuestion {
    pub(in crate::configuration) name: QuestionId,
    kind: QuestionKind,
    text: YamlTexts,
    #[serde(default)]
    choices: Vec<YamlChoice>,
    #[serde(default, rename = "do")]
    actions: Vec<YamlAction>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a choice")]
struct YamlChoice {
    name: String,
    label: YamlTexts,
    #[serde(default, rename = "do")]
    actions: Vec<YamlAction>,
}

impl YamlQuestion {
    /// Leaves out the parts without a text, which `check_questions` reports.
    pub(super) fn to_question(&self) -> Option<Question> {
        let to_choice = |choice: &YamlChoice| {
            Some(QuestionChoice {
                name: choice.name.as_str().into(),
                label: from_yaml_texts(&choice.label)?,
                actions: to_rule_actions(&choice.actions),
            })
        };
        Some(Question {
            name: self.name.clone(),
            kind: self.kind,
            text: from_yaml_texts(&self.text)?,
            choices: self.choices.iter().filter_map(to_choice).collect(),
            actions: to_rule_actions(&self.actions),
        })
    }
}

pub(in crate::configuration) fn to_yaml_question(stored: &Question) -> YamlQuestion {
    let to_yaml_actions = |actions: &[RuleAction]| -> Vec<_> {
        actions.iter().map(YamlAction::from_rule_action).collect()
    };
    let to_yaml_choice = |choice: &QuestionChoice| YamlChoice {
        name: choice.name.to_string(),
        label: to_yaml_texts(&choice.label),
        actions: to_yaml_actions(&choice.actions),
    };
    YamlQuestion {
        name: stored.name.clone(),
        kind: stored.kind,
        text: to_yaml_texts(&stored.text),
        choices: stored.choices.iter().map(to_yaml_choice).collect(),
        actions: to_yaml_actions(&stored.actions),
    }
}

pub(super) fn check_questions(
    checker: &mut DocumentChecker,
    questions: &[Spanned<YamlQuestion>],
    references: &RuleReferences<'_>,
) {
    let mut names = BTreeSet::new();
    for Spanned { value: question, referenced, .. } in questions {
        let name = &question.name;
        let mut item = ItemChecker { checker, at: *referenced, item: format!("question {name}") };
        if !names.insert(name) {
            item.refuse("name", "is listed twice");
        }
        check_texts("text", &question.text, MAX_MESSAGE_BYTES)
            .unwrap_or_else(|reason| item.refuse("text", reason));
        if question.kind == QuestionKind::Choice {
            check_choices(&mut item, question, references);
            continue;
        }
        if !question.choices.is_empty() {
            item.refuse("choices", "only a question of the kind choice has choices");
        }
        check_answer_actions(&mut item, "do", &question.actions, references);
        if leads_back_to_itself(name, references.site_rules) {
            item.refuse("do", "would answer itself: every answer leads to this question again");
        }
    }
}

fn check_choices(
    item: &mut ItemChecker<'_>,
    question: &YamlQuestion,
    references: &RuleReferences<'_>,
) {
    if !question.actions.is_empty() {
        item.refuse("do", "remove do: each choice has its own actions");
    }
    if !(1..=MAX_CHOICES).contains(&question.choices.len()) {
        return item.refuse("choices", format!("needs 1 to {MAX_CHOICES} choices"));
    }
    let mut names = BTreeSet::new();
    for (nth, choice) in question.choices.iter().enumerate() {
        let field = |key: &str| format!("choices[{nth}].{key}");
        if choice.name.parse::<QuestionId>().is_err() {
            item.refuse(&field("name"), "a choice's name has 1 to 64 characters: a-z, 0-9 and -");
        } else if choice.name == PERSON_CHOICE {
            item.refuse(&field("name"), "Frontdesk adds the choice person by itself");
        } else if !names.insert(&choice.name) {
            item.refuse(&field("name"), format!("choice {} is listed twice", choice.name));
        }
        check_texts("label", &choice.label, MAX_LABEL_BYTES)
            .unwrap_or_else(|reason| item.refuse(&field("label"), reason));
        check_answer_actions(item, &field("do"), &choice.actions, references);
    }
}

fn check_answer_actions(
    item: &mut ItemChecker<'_>,
    field: &str,
    actions: &[YamlAction],
    references: &RuleReferences<'_>,
) {
    check_actions(item, field, actions, references);
    for (nth, action) in actions.iter().enumerate() {
        if let YamlAction::Notify | YamlAction::Invite(_) = action {
            let reason = format!("{} is possible only in a rule", action.yaml_name());
            item.refuse(&format!("{field}[{nth}]"), reason);
        }
    }
}

/// Follows the questions that come after every answer. A choice ends the chain.
fn leads_back_to_itself(name: &QuestionId, site_rules: &SiteRules) -> bool {
    let next_question = |name: &&QuestionId| {
        site_rules.find_question(name)?.actions.iter().find_map(RuleAction::asked_question)
    };
    let chain = std::iter::successors(Some(name), next_question);
    chain.skip(1).take(MAX_QUESTIONS).any(|next| next == name)
}
