//! Scorecards, the score of a quality review, and the weekly sample.

use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_core::setting_schema::Format;
use frontdesk_core::time::{Millis, TimeRange, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, HashMap};

pub const WEEK: Millis = Millis::from_mins(7 * 24 * 60);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Scorecard", extend("x-key" = "name"))]
pub struct ScorecardConfig {
    /// The name that staff see.
    #[schemars(transform = Format::DisplayName)]
    pub name: String,
    /// The aspects that a reviewer rates.
    #[schemars(length(min = 1, max = 20))]
    pub categories: Vec<ReviewCategory>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Category", extend("x-key" = "name"))]
pub struct ReviewCategory {
    /// The name that staff see.
    #[schemars(transform = Format::DisplayName)]
    pub name: String,
    /// The highest rating. The lowest is 1.
    #[serde(default = "default_number::<5>")]
    #[schemars(range(min = 2, max = 5))]
    pub scale: u32,
    /// How much the category counts, compared with the others.
    #[serde(default = "default_number::<1>")]
    #[schemars(range(min = 1, max = 100))]
    pub weight: u32,
    /// A rating below the middle of the scale makes the whole review 0.
    #[serde(default)]
    pub critical: bool,
}

fn default_number<const N: u32>() -> u32 {
    N
}

impl ScorecardConfig {
    /// The weighted mean of the rated categories, from 0 to 10,000, or the problem of the ratings.
    pub fn score_ratings(&self, ratings: &HashMap<String, u32>) -> Result<u32, &'static str> {
        let mut twelfths = 0_u32;
        let mut weights = 0_u32;
        let mut has_failed = false;
        for (name, rating) in ratings {
            let category = self.categories.iter().find(|category| category.name == *name);
            let category = category.ok_or("has a category that the scorecard lacks")?;
            if !(1..=category.scale).contains(rating) {
                return Err("has a rating outside its category's scale");
            }
            // Twelfths are exact for every scale, so the order of the ratings does not matter.
            let reached = 12 * (rating - 1) / (category.scale - 1);
            has_failed |= category.critical && reached < 6;
            twelfths += reached * category.weight;
            weights += category.weight;
        }
        let score = (10_000 * twelfths + 6 * weights).checked_div(12 * weights);
        if has_failed { Ok(0) } else { score.ok_or("needs at least one rating") }
    }
}

/// From Monday in UTC. The year 1970 began on a Thursday.
pub fn week_containing(at: Timestamp) -> TimeRange {
    let start = at - Millis::new((at.as_millis() % WEEK.get() + 3 * WEEK.get() / 7) % WEEK.get());
    (start, start + WEEK)
}

/// Keeps each agent's conversations with the lowest hashes, so a sample needs no storage. One more
/// candidate displaces at most one of them.
#[derive(Default)]
pub struct SampleDraw(BTreeMap<AgentId, BTreeMap<Vec<u8>, ConversationId>>);

impl SampleDraw {
    pub fn add_candidate(&mut self, id: ConversationId, agent: AgentId, per_agent: usize) {
        let hash = Sha256::digest(format!("{id}{agent}").as_bytes());
        let drawn = self.0.entry(agent).or_default();
        drawn.insert(hash.to_vec(), id);
        if drawn.len() > per_agent {
            drawn.pop_last();
        }
    }

    /// The agents take turns, so a reviewer who stops early has still seen each of them.
    pub fn into_turns(self) -> Vec<(ConversationId, AgentId)> {
        let mut turns = BTreeMap::new();
        for (agent, drawn) in self.0 {
            turns.extend(drawn.into_values().enumerate().map(|(turn, id)| ((turn, agent), id)));
        }
        turns.into_iter().map(|((_, agent), id)| (id, agent)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};
    use uuid::Uuid;

    #[test]
    fn score_is_the_weighted_mean_unless_a_critical_category_fails() {
        let categories = json!([{ "name": "a", "weight": 2 }, { "name": "b", "critical": true }]);
        let card =
            ScorecardConfig { name: "x".into(), categories: from_value(categories).unwrap() };
        for (ratings, score) in [
            (json!({ "a": 4 }), Some(7_500)),
            (json!({ "a": 4, "b": 3 }), Some(6_667)),
            (json!({ "a": 5, "b": 2 }), Some(0)),
            (json!({ "a": 0 }), None),
            (json!({ "a": 6 }), None),
            (json!({ "c": 1 }), None),
            (json!({}), None),
        ] {
            assert_eq!(card.score_ratings(&from_value(ratings).unwrap()).ok(), score);
        }
    }

    #[test]
    fn sample_is_the_same_in_any_order_and_covers_a_quiet_agent() {
        let agent = |n| AgentId::from_uuid(Uuid::from_u128(n));
        let draw = |numbers: Vec<u128>| {
            let mut draw = SampleDraw::default();
            for n in numbers {
                draw.add_candidate(ConversationId::from_uuid(Uuid::from_u128(n)), agent(n / 99), 2);
            }
            draw.into_turns()
        };
        let sample = draw((0..100).collect());
        assert_eq!(sample, draw((0..100).rev().chain(0..100).collect()));
        assert_eq!(Vec::from_iter(sample.iter().map(|drawn| drawn.1)), [0, 1, 0].map(agent));
    }
}
