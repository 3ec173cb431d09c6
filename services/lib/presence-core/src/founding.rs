//! Founds the presence group exactly once: by all founders together, each with an empty disk.
//!
//! A voter that has lost its log and votes again under its old id can undo committed entries. A
//! founder with an empty disk therefore asks the other founders first:
//!
//! 1. If all of them are empty, too, it stores a note that it is prepared.
//! 2. If all of them are prepared, or one has founded the group, it founds the group.
//!
//! No founder founds the group before all have stored this note. If a founder without the note
//! finds an existing group, it has therefore lost its disk, or was never a member.

use serde::{Deserialize, Serialize};

/// The progress of a founder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FoundingProgress {
    /// Its disk is empty.
    Empty,
    /// Its disk has the note that it will found the group.
    Prepared,
    /// It knows of a group that was founded.
    Founded,
}

/// The next step of a founder without a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FoundingStep {
    /// Ask the others again later.
    Wait,
    /// Store the note that it is prepared, and only then report it.
    Prepare,
    /// Found the group, with the same founders as all others.
    Found,
    /// Do not found a group: it exists, and this disk does not belong to it.
    Reject,
}

/// The next step of a founder without a log. `prepared` says whether it has stored its note.
/// `others` contains the answers of the other founders, `None` for those that did not answer.
pub fn next_founding_step(prepared: bool, others: &[Option<FoundingProgress>]) -> FoundingStep {
    let all_answered = |is_wanted: fn(FoundingProgress) -> bool| {
        others.iter().all(|progress| progress.is_some_and(is_wanted))
    };
    let founded = others.contains(&Some(FoundingProgress::Founded));
    match prepared {
        false if founded => FoundingStep::Reject,
        false if all_answered(|progress| progress != FoundingProgress::Founded) => {
            FoundingStep::Prepare
        }
        // All were prepared then, even if one has stopped or lost its disk since.
        true if founded => FoundingStep::Found,
        true if all_answered(|progress| progress != FoundingProgress::Empty) => FoundingStep::Found,
        _ => FoundingStep::Wait,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// A founder as the others see it, and whether it runs.
    #[derive(Debug, Clone, Copy)]
    struct Founder {
        progress: FoundingProgress,
        is_running: bool,
        rejected: bool,
    }

    const FRESH: Founder =
        Founder { progress: FoundingProgress::Empty, is_running: true, rejected: false };

    fn take_founding_step(founders: &mut [Founder], own: usize, reachable: &[bool]) {
        if !founders[own].is_running || founders[own].progress == FoundingProgress::Founded {
            return;
        }
        let others: Vec<Option<FoundingProgress>> = (0..founders.len())
            .filter(|n| *n != own)
            .map(|n| (founders[n].is_running && reachable[n]).then_some(founders[n].progress))
            .collect();
        match next_founding_step(founders[own].progress == FoundingProgress::Prepared, &others) {
            FoundingStep::Wait => {}
            FoundingStep::Prepare => founders[own].progress = FoundingProgress::Prepared,
            FoundingStep::Found => founders[own].progress = FoundingProgress::Founded,
            FoundingStep::Reject => founders[own].rejected = true,
        }
    }

    #[test]
    fn single_founder_founds_in_two_steps() {
        assert_eq!(next_founding_step(false, &[]), FoundingStep::Prepare);
        assert_eq!(next_founding_step(true, &[]), FoundingStep::Found);
    }

    #[test]
    fn founder_with_lost_disk_is_rejected() {
        let others = [Some(FoundingProgress::Founded), None];
        assert_eq!(next_founding_step(false, &others), FoundingStep::Reject);
        // Nobody answers. It waits, because otherwise it could found a second group.
        assert_eq!(next_founding_step(false, &[None, None]), FoundingStep::Wait);
        assert_eq!(
            next_founding_step(false, &[Some(FoundingProgress::Empty), None]),
            FoundingStep::Wait
        );
    }

    #[test]
    fn slow_founder_follows_although_another_one_is_lost() {
        for lost in [None, Some(FoundingProgress::Empty)] {
            let others = [Some(FoundingProgress::Founded), lost];
            assert_eq!(next_founding_step(true, &others), FoundingStep::Found);
        }
    }

    proptest! {
        /// Messages may be lost and founders may restart with their disks. Nobody founds the group
        /// before all are prepared, and no founder is refused. Once all can reach each other, all
        /// found the group.
        #[test]
        fn group_is_founded_by_all_founders(
            size in prop_oneof![Just(1_usize), Just(3), Just(5)],
            turns in prop::collection::vec((0_usize..5, any::<[bool; 5]>(), any::<[bool; 5]>()), 0..200),
        ) {
            let mut founders = vec![FRESH; size];
            for (own, up, hears) in turns {
                for (founder, up) in founders.iter_mut().zip(up) {
                    founder.is_running = up;
                }
                take_founding_step(&mut founders, own % size, &hears);
                let founded = founders.iter().any(|f| f.progress == FoundingProgress::Founded);
                let all_prepared = founders.iter().all(|f| f.progress != FoundingProgress::Empty);
                prop_assert!(!founded || all_prepared, "{founders:?}");
            }
            founders.iter_mut().for_each(|founder| founder.is_running = true);
            for own in (0..size).cycle().take(3 * size) {
                take_founding_step(&mut founders, own, &[true; 5]);
            }
            prop_assert!(founders.iter().all(|f| f.progress == FoundingProgress::Founded && !f.rejected));
        }

        /// Founders whose disks are lost after the founding never found a group again, as long as
        /// one disk is left.
        #[test]
        fn lost_disk_never_founds_again(
            lost in prop::collection::btree_set(0_usize..5, 1..5),
            turns in prop::collection::vec((0_usize..5, any::<[bool; 5]>()), 1..200),
        ) {
            let mut founders = [Founder { progress: FoundingProgress::Founded, ..FRESH }; 5];
            for n in &lost {
                founders[*n].progress = FoundingProgress::Empty;
            }
            for (own, hears) in turns {
                take_founding_step(&mut founders, own, &hears);
            }
            for n in lost {
                prop_assert_eq!(founders[n].progress, FoundingProgress::Empty);
            }
        }
    }
}
