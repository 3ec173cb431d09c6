//! The skills of agents, and the skills that a conversation requires. Requirements relax with the
//! time waited and must never become stricter.

use frontdesk_core::ids::SkillId;
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::setting_schema::{DurationText, Format, MapKeys};
use frontdesk_core::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How good an agent is at something, from 1 (basic) to 5 (expert).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "u8", into = "u8")]
#[schemars(extend("minimum" = 1, "maximum" = 5))]
pub struct SkillLevel(u8);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("level {0} is not within 1 to 5")]
pub struct InvalidSkillLevel(u8);

impl SkillLevel {
    pub const LOWEST: Self = Self(1);

    /// From 1 to 5.
    pub const fn as_number(self) -> u8 {
        self.0
    }
}

impl TryFrom<u8> for SkillLevel {
    type Error = InvalidSkillLevel;
    fn try_from(level: u8) -> Result<Self, InvalidSkillLevel> {
        if (1..=5).contains(&level) { Ok(Self(level)) } else { Err(InvalidSkillLevel(level)) }
    }
}

impl From<SkillLevel> for u8 {
    fn from(level: SkillLevel) -> Self {
        level.0
    }
}

/// Skills with their levels: those that an agent has, or the lowest ones that are required.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(transform = MapKeys(Format::Id, 1_000))]
pub struct Skills(BTreeMap<SkillId, SkillLevel>);

impl Skills {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn level(&self, skill: &SkillId) -> Option<SkillLevel> {
        self.0.get(skill).copied()
    }

    /// Sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = (&SkillId, SkillLevel)> {
        self.0.iter().map(|(skill, level)| (skill, *level))
    }

    /// Whether these skills include all required ones, with sufficient levels.
    pub fn satisfy(&self, required: &Self) -> bool {
        required.iter().all(|(skill, min_level)| {
            self.level(skill).is_some_and(|own_level| own_level >= min_level)
        })
    }

    /// Requires what either of the two requires.
    pub fn merge_requirements(&self, others: &Self) -> Self {
        let mut both = self.0.clone();
        for (skill, level) in others.iter() {
            let highest_level = both.entry(skill.clone()).or_insert(level);
            *highest_level = level.max(*highest_level);
        }
        Self(both)
    }

    /// The sum of the agent's levels in the required skills. It measures how suitable the agent is.
    pub fn proficiency_in_required_skills(&self, required: &Self) -> u32 {
        required
            .iter()
            .filter_map(|(skill, _)| self.level(skill))
            .map(|l| u32::from(l.as_number()))
            .sum()
    }
}

impl FromIterator<(SkillId, SkillLevel)> for Skills {
    fn from_iter<I: IntoIterator<Item = (SkillId, SkillLevel)>>(skills: I) -> Self {
        Self(skills.into_iter().collect())
    }
}

/// The skills that are required after some waiting time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Skill step")]
pub struct SkillRequirementStep {
    /// The waiting time after which the step begins. The first step begins at once.
    #[serde(default, with = "DurationText")]
    #[schemars(extend("x-range" = ["0s", "7days"]))]
    pub after: Millis,
    /// The lowest level in each skill. Every agent is suitable if absent.
    #[serde(default, rename = "require")]
    pub skills: Skills,
}

/// For one queue.
pub const MAX_SKILL_STEPS: usize = 16;

/// The required skills, step by step. Without a step, nothing is required.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "Vec<SkillRequirementStep>", into = "Vec<SkillRequirementStep>")]
#[schemars(extend("x-format" = Format::SkillSteps))]
pub struct SkillRequirements(Vec<SkillRequirementStep>);

impl SkillRequirements {
    /// The first step must begin at once, and no step may require more than the one before it.
    pub fn new(steps: Vec<SkillRequirementStep>) -> Result<Self, Problem> {
        if steps.len() > MAX_SKILL_STEPS {
            return Err(problem::too_many_steps(MAX_SKILL_STEPS));
        }
        if steps.first().is_some_and(|first| first.after > Millis::ZERO) {
            return Err(problem::step_not_later(1));
        }

        for (pair, step) in steps.windows(2).zip(2..) {
            let [before, now] = pair else { continue };
            if now.after <= before.after {
                return Err(problem::step_not_later(step));
            }
            let requires_more = |(skill, min_level): &(&SkillId, SkillLevel)| {
                before.skills.level(skill).is_none_or(|allowed| allowed < *min_level)
            };
            if let Some((skill, _)) = now.skills.iter().find(requires_more) {
                return Err(problem::step_requires_more(step, skill));
            }
        }
        Ok(Self(steps))
    }

    /// The first step, which describes the ideal agent.
    pub fn initially_required_skills(&self) -> Option<&Skills> {
        self.0.first().map(|step| &step.skills)
    }

    pub fn steps(&self) -> &[SkillRequirementStep] {
        &self.0
    }

    /// The waiting time after which the next step begins.
    pub fn next_step_after(&self, waited: Millis) -> Option<Millis> {
        self.0.iter().map(|step| step.after).find(|after| *after > waited)
    }
}

impl TryFrom<Vec<SkillRequirementStep>> for SkillRequirements {
    type Error = Problem;
    fn try_from(steps: Vec<SkillRequirementStep>) -> Result<Self, Problem> {
        Self::new(steps)
    }
}

impl From<SkillRequirements> for Vec<SkillRequirementStep> {
    fn from(requirements: SkillRequirements) -> Self {
        requirements.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::skills;

    fn step(secs: u64, all: &[(&str, u8)]) -> SkillRequirementStep {
        SkillRequirementStep { after: Millis::from_secs(secs), skills: skills(all) }
    }

    #[test]
    fn levels_are_one_to_five() {
        assert!(SkillLevel::try_from(0).is_err() && SkillLevel::try_from(6).is_err());
        assert!(serde_json::from_str::<SkillLevel>("9").is_err());
    }

    #[test]
    fn skills_satisfy_only_with_sufficient_levels() {
        let ana = skills(&[("tax", 4), ("de", 2)]);
        assert!(ana.satisfy(&skills(&[("tax", 4)])) && ana.satisfy(&Skills::default()));
        assert!(!ana.satisfy(&skills(&[("tax", 5)])) && !ana.satisfy(&skills(&[("fr", 1)])));
        assert_eq!(ana.proficiency_in_required_skills(&skills(&[("tax", 1), ("fr", 1)])), 4);
    }

    #[test]
    fn next_step_is_the_first_that_has_not_begun() {
        let requirements = SkillRequirements::new(vec![step(0, &[]), step(30, &[]), step(90, &[])]);
        let next_after =
            |secs| requirements.as_ref().unwrap().next_step_after(Millis::from_secs(secs));
        assert_eq!([30, 90].map(next_after), [Some(Millis::from_secs(90)), None]);
    }

    #[test]
    fn stricter_later_steps_are_rejected() {
        let more = SkillRequirements::new(vec![step(0, &[("tax", 2)]), step(9, &[("tax", 3)])]);
        assert_eq!(more, Err(problem::step_requires_more(2, "tax")));
        assert_eq!(SkillRequirements::new(vec![step(1, &[])]), Err(problem::step_not_later(1)));
        let twice = SkillRequirements::new(vec![step(0, &[]), step(0, &[])]);
        assert_eq!(twice, Err(problem::step_not_later(2)));
    }
}
