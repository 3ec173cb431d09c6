//! Turns a browser's report of a goal into counts. Only groups that the site has are counted, so
//! that a stranger cannot fill the table with invented names.

use super::{CountedStep, RuleCount, RuleCountKey};
use crate::automation::rules::{CONTROL_GROUP, Rule, SiteRules};

/// The groups that belong to no rule.
pub const SITE_GROUPS: [&str; 4] = ["all", "chatted", "greeted", CONTROL_GROUP];
pub const HUNDREDTHS: f64 = 100.0;

/// Without a `goal`, the browser has joined the group.
pub struct GoalReport<'r> {
    pub goal: &'r str,
    pub value: f64,
    pub rule: &'r str,
    pub variant: &'r str,
    pub is_repeat: bool,
}

impl GoalReport<'_> {
    pub fn to_counts(&self, rules: &SiteRules) -> Vec<RuleCount> {
        let Some(rule) = self.find_rule_name(rules) else { return Vec::new() };
        let count = |step, count| RuleCount {
            key: RuleCountKey::new(rule, self.variant, step, self.goal),
            count,
        };
        if self.goal.is_empty() {
            return vec![count(CountedStep::Joined, 1)];
        }
        let value = count(CountedStep::Value, (self.value * HUNDREDTHS).round() as u64);
        vec![count(CountedStep::Reached, u64::from(!self.is_repeat)), value]
    }

    fn find_rule_name<'s>(&self, rules: &'s SiteRules) -> Option<&'s str> {
        if self.rule.is_empty() {
            return SITE_GROUPS.contains(&self.variant).then_some("");
        }
        let is_named = |rule: &&Rule| match rule.variants.is_empty() {
            true => &*rule.name == self.rule,
            false => rule.public_code() == self.rule,
        };
        let rule = rules.rules.iter().find(is_named)?;
        rule.variant_names().contains(&self.variant).then_some(&*rule.name)
    }
}
