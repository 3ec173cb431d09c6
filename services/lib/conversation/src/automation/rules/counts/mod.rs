//! Daily counts of goals, greetings and canned replies. A count names a rule and a
//! day, never a person.

mod comparison;
pub mod goals;

pub use comparison::{RateInterval, VariantCounts, VariantResult, compare_variants};

use super::trigger::RuleTrigger;
use crate::automation::rules::SiteRules;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Counts are stored for a little more than a year, so that one season can be compared with the
/// last.
pub const COUNT_RETENTION_DAYS: u32 = 400;
const MILLIS_PER_DAY: u64 = 86_400_000;

/// A day in UTC, counted from the Unix epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct UtcDay(pub u32);

impl UtcDay {
    pub fn containing(time: Timestamp) -> Self {
        Self(u32::try_from(time.as_millis() / MILLIS_PER_DAY).unwrap_or(u32::MAX))
    }

    /// The first of so many days that end with this one.
    pub fn first_of_period(self, days: u32) -> Self {
        Self(self.0.saturating_sub(days.saturating_sub(1)))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CountedStep {
    /// A greeting appeared. In the control group it would have appeared.
    Shown,
    Clicked,
    /// The visitor started a chat afterwards, with or without a click.
    Started,
    /// An agent chose a canned reply or another macro.
    Used,
    /// A browser became a member of a group whose goals are counted.
    Joined,
    /// A member reached the goal for the first time.
    Reached,
    /// The sum of the goal's values, in hundredths.
    Value,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct RuleCountKey {
    /// The name of the rule.
    pub rule: String,
    /// Empty for a canned reply.
    pub variant: String,
    pub step: CountedStep,
    /// Only `Reached` and `Value` have one.
    pub goal: String,
}

impl RuleCountKey {
    pub fn new(rule: &str, variant: &str, step: CountedStep, goal: &str) -> Self {
        Self { rule: rule.into(), variant: variant.into(), step, goal: goal.into() }
    }

    /// Only such keys are counted. Otherwise a stranger could fill the table with invented names.
    pub fn exists_in(&self, rules: &SiteRules) -> bool {
        rules.find_rule(&self.rule).is_some_and(|rule| match (self.step, rule.invitation()) {
            (CountedStep::Used, _) => rule.trigger == RuleTrigger::Hand && self.variant.is_empty(),
            (_, invitation) => invitation.is_some_and(|i| i.has_variant(&self.variant)),
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct RuleCount {
    pub key: RuleCountKey,
    pub count: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn period_includes_its_last_day() {
        let day = UtcDay::containing(Timestamp::from_millis(40 * MILLIS_PER_DAY - 1));
        assert_eq!(day, UtcDay(39));
        assert_eq!([1, 30, 400].map(|days| day.first_of_period(days).0), [39, 10, 0]);
    }
}
