//! Computes how many agents a load needs.
//!
//! The formulas assume that any free slot serves the visitor who came first. Real centres have
//! skills, limits and uneven arrivals, so the results are bounds for planning, not promises.
//! `StaffingGoal::plan_staff_by_simulation` uses the module `simulator` instead of formulas.
//!
//! `ChatLoad::predict_outcome` treats patience as endless (M/M/N, Erlang C) or as exponential
//! (M/M/N+M, Erlang A, also called Palm). See Gans, Koole, Mandelbaum: *Phone Call Centers*,
//! M&SOM 5(2), 2003, sections 3.1 and 4.2.1.

mod erlang;
mod plan;
pub(super) mod simulation;
#[cfg(test)]
mod tests;

pub use erlang::{ChatLoad, StaffingOutcome};
pub use plan::{StaffingGoal, StaffingPlan, WebsiteTraffic};
