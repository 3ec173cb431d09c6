//! Finds the highest load that a server holds within a scenario's thresholds.
//!
//! A ramp cannot find that load, because a server takes a short peak that it cannot keep up. The
//! search therefore runs steps. Each step is an ordinary run with its own warm-up and audit, which
//! keeps one load for a minute. `step_plan` makes the scenario of a step, and `search` chooses the
//! next load from the verdicts so far. Both are pure, and the command line runs the steps.
//!
//! For example, a server that can do 30 chats a second holds 20 and 28, and breaks at 39.2 and
//! 33.13. It also breaks at 30.46 and holds 29.2, which is within 5 % of that. When 30.46 has
//! broken a second time, 29.2 is its limit.

mod search;
mod step_plan;

pub use search::{LimitSearch, SearchMove, SearchRange};
pub use step_plan::{StepPlan, StepPlanError, StepTimes};
