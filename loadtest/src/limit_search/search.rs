//! Chooses the load of each step. The load rises until a step does not hold, and then the search
//! halves the gap between the highest load that held and the lowest that did not.
//!
//! One short stall of the machine can break a step far below the limit, and the search would never
//! look above that step again. So the load that ends the search must break twice. If it holds the
//! second time, the search goes on from there.
//!
//! A step in which the generator was too slow says nothing about the server. It is repeated once,
//! because another program may have disturbed it. After that it bounds the search like a step that
//! broke, since the server may break below it. But it never serves as the evidence for a limit.

use crate::results::{LimitOutcome, LoadUnit, StepVerdict};

/// A larger factor would save steps, but overload the server more, and leave a larger backlog.
const LOAD_GROWTH: f64 = 1.4;
/// Each of these steps halves the load. If none holds, the load is probably not the problem.
const MAX_STEPS_WITHOUT_HOLDING: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SearchRange {
    pub unit: LoadUnit,
    pub first_load: f64,
    pub highest_load: f64,
    /// The search ends when a load broke that is at most this share above one that held.
    pub precision: f64,
}

#[derive(Debug, Clone, PartialEq)]
pub enum SearchMove {
    RunStep(f64),
    End(LimitOutcome),
}

#[derive(Debug)]
pub struct LimitSearch {
    range: SearchRange,
    /// In the order in which they ran.
    steps: Vec<(f64, StepVerdict)>,
}

impl LimitSearch {
    pub fn new(range: SearchRange) -> Self {
        Self { range, steps: Vec::new() }
    }

    pub fn record_step(&mut self, load: f64, verdict: StepVerdict) {
        self.steps.push((load, verdict));
    }

    pub fn next_move(&self) -> SearchMove {
        match self.steps.last().copied() {
            Some((load, StepVerdict::Violated)) => {
                return SearchMove::End(LimitOutcome::Violated { load });
            }
            Some((load, StepVerdict::GeneratorTooSlow)) if self.count_steps_at(load) == 1 => {
                return SearchMove::RunStep(load);
            }
            _ => {}
        }

        let held_steps = self.steps.iter().filter(|(_, verdict)| *verdict == StepVerdict::Held);
        let held = held_steps.map(|(load, _)| *load).reduce(f64::max);
        // If two steps have the same load, the search uses the later one.
        let above = self.steps.iter().rev().filter(|(load, _)| held.is_none_or(|h| *load > h));
        let bound = above.min_by(|one, other| one.0.total_cmp(&other.0)).copied();
        match (held, bound) {
            (None, None) => SearchMove::RunStep(self.load_in_range(self.range.first_load)),
            (Some(held), None) => self.raise_load(held),
            (None, Some(bound)) => self.lower_load(bound),
            (Some(held), Some(bound)) => self.halve_gap(held, bound),
        }
    }

    fn count_steps_at(&self, wanted_load: f64) -> usize {
        self.steps.iter().filter(|(load, _)| *load == wanted_load).count()
    }

    fn load_in_range(&self, load: f64) -> f64 {
        self.range.unit.round_load(load.min(self.range.highest_load))
    }

    fn raise_load(&self, held: f64) -> SearchMove {
        let smallest_rise = self.range.unit.smallest_load();
        let load = self.load_in_range((held * LOAD_GROWTH).max(held + smallest_rise));
        if load > held {
            return SearchMove::RunStep(load);
        }
        SearchMove::End(LimitOutcome::EverythingHeld { load: held })
    }

    fn lower_load(&self, (load, verdict): (f64, StepVerdict)) -> SearchMove {
        let lower = self.load_in_range(load / 2.0);
        if lower < load && self.steps.len() < MAX_STEPS_WITHOUT_HOLDING {
            return SearchMove::RunStep(lower);
        }
        SearchMove::End(match verdict {
            StepVerdict::GeneratorTooSlow => LimitOutcome::GeneratorTooSlow { load },
            _ => LimitOutcome::NothingHeld { load },
        })
    }

    fn halve_gap(&self, held: f64, (load, verdict): (f64, StepVerdict)) -> SearchMove {
        let middle = self.load_in_range((held * load).sqrt());
        let is_precise = load <= held * (1.0 + self.range.precision);
        if !is_precise && held < middle && middle < load {
            return SearchMove::RunStep(middle);
        }
        if self.count_steps_at(load) == 1 {
            return SearchMove::RunStep(load);
        }
        SearchMove::End(match verdict {
            StepVerdict::GeneratorTooSlow => LimitOutcome::GeneratorTooSlow { load },
            _ => LimitOutcome::Found { limit: held, broke_at: load },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const RATES: SearchRange = SearchRange {
        unit: LoadUnit::ConversationsPerSecond,
        first_load: 20.0,
        highest_load: 1_000.0,
        precision: 0.05,
    };

    /// Returns the outcome and the loads of all steps.
    fn search_with(
        range: SearchRange,
        mut run_step: impl FnMut(f64) -> StepVerdict,
    ) -> (LimitOutcome, Vec<f64>) {
        let mut search = LimitSearch::new(range);
        let mut loads = Vec::new();
        loop {
            match search.next_move() {
                SearchMove::End(outcome) => return (outcome, loads),
                SearchMove::RunStep(load) => {
                    assert!(loads.len() < 1_000, "the search does not end: {loads:?}");
                    loads.push(load);
                    search.record_step(load, run_step(load));
                }
            }
        }
    }

    fn verdict_of(load: f64, server_capacity: f64, generator_capacity: f64) -> StepVerdict {
        if load > generator_capacity {
            StepVerdict::GeneratorTooSlow
        } else if load > server_capacity {
            StepVerdict::Broke
        } else {
            StepVerdict::Held
        }
    }

    #[test]
    fn load_rises_and_then_closes_in_on_the_limit() {
        let (outcome, loads) = search_with(RATES, |load| verdict_of(load, 30.0, 1e9));

        assert_eq!(loads, [20.0, 28.0, 39.2, 33.13, 30.46, 29.2, 30.46]);
        assert_eq!(outcome, LimitOutcome::Found { limit: 29.2, broke_at: 30.46 });
    }

    #[test]
    fn slow_generator_gives_no_limit() {
        for generator_capacity in [0.0, 30.0] {
            let (outcome, _) = search_with(RATES, |load| verdict_of(load, 1e9, generator_capacity));

            assert!(matches!(outcome, LimitOutcome::GeneratorTooSlow { .. }), "{outcome:?}");
        }
    }

    #[test]
    fn limit_below_that_of_the_generator_is_found() {
        let (outcome, _) = search_with(RATES, |load| verdict_of(load, 30.0, 35.0));

        assert_eq!(outcome, LimitOutcome::Found { limit: 29.2, broke_at: 30.46 });
    }

    #[test]
    fn disturbed_step_is_repeated_and_then_forgotten() {
        let mut disturbance = Some(StepVerdict::GeneratorTooSlow);

        let (outcome, loads) =
            search_with(RATES, |load| disturbance.take().unwrap_or(verdict_of(load, 30.0, 1e9)));

        assert_eq!(loads[..3], [20.0, 20.0, 28.0]);
        assert_eq!(outcome, LimitOutcome::Found { limit: 29.2, broke_at: 30.46 });
    }

    #[test]
    fn one_stall_does_not_lower_the_limit() {
        let mut stall = Some(StepVerdict::Broke);

        let (outcome, _) =
            search_with(RATES, |load| stall.take().unwrap_or(verdict_of(load, 30.0, 1e9)));

        assert_eq!(outcome, LimitOutcome::Found { limit: 29.2, broke_at: 30.46 });
    }

    #[test]
    fn search_ends_at_both_ends_of_its_range() {
        let range = SearchRange { highest_load: 30.0, ..RATES };

        assert_eq!(
            search_with(range, |_| StepVerdict::Held),
            (LimitOutcome::EverythingHeld { load: 30.0 }, vec![20.0, 28.0, 30.0])
        );
        assert_eq!(
            search_with(range, |_| StepVerdict::Broke),
            (LimitOutcome::NothingHeld { load: 2.5 }, vec![20.0, 10.0, 5.0, 2.5])
        );
    }

    #[test]
    fn violation_ends_the_search_at_once() {
        let ending = search_with(RATES, |_| StepVerdict::Violated);

        assert_eq!(ending, (LimitOutcome::Violated { load: 20.0 }, vec![20.0]));
    }

    #[test]
    fn agents_are_whole_numbers() {
        let range = SearchRange { unit: LoadUnit::Agents, first_load: 1.0, ..RATES };

        let (outcome, _) = search_with(range, |load| verdict_of(load, 4.5, 1e9));

        assert_eq!(outcome, LimitOutcome::Found { limit: 4.0, broke_at: 5.0 });
    }

    proptest! {
        #[test]
        fn limit_is_precise_from_any_start(capacity in 20.0..900.0_f64, first_load in 1.0..150.0_f64) {
            let range = SearchRange { first_load, ..RATES };

            let (outcome, _) = search_with(range, |load| verdict_of(load, capacity, 1e9));

            let is_precise = matches!(outcome, LimitOutcome::Found { limit, .. }
                if limit <= capacity && capacity <= limit * 1.05);
            prop_assert!(is_precise, "{:?}", outcome);
        }
    }
}
