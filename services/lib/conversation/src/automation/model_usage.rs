//! The cost of calls to a language model. Events and budgets count in the same units.

use serde::{Deserialize, Serialize};

/// The cost of some calls, or a budget for them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct ModelUsage {
    pub calls: u64,
    pub tokens: u64,
    pub millis: u64,
}

impl ModelUsage {
    pub fn leaves_room_in(self, budget: Self) -> bool {
        self.calls < budget.calls && self.tokens < budget.tokens && self.millis < budget.millis
    }
}

impl std::ops::AddAssign for ModelUsage {
    fn add_assign(&mut self, other: Self) {
        self.calls += other.calls;
        self.tokens += other.tokens;
        self.millis += other.millis;
    }
}
