//! Random ids of traces and spans, and the random choice of the traces to record. The numbers are
//! fast and unlikely to repeat, but not secret.

use std::cell::Cell;
use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher as _, Hasher as _};
use std::num::{NonZeroU64, NonZeroU128};

thread_local! {
    /// Each thread has its own state, seeded by the system.
    static RANDOM_STATE: Cell<u64> = Cell::new(random_seed());
}

fn random_seed() -> u64 {
    // The standard library seeds each `RandomState` from the system.
    RandomState::new().build_hasher().finish()
}

/// The next random number (SplitMix64).
pub(super) fn next_random() -> u64 {
    RANDOM_STATE.with(|state| {
        let next = state.get().wrapping_add(0x9E37_79B9_7F4A_7C15);
        state.set(next);
        let mixed = (next ^ (next >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    })
}

pub(super) fn new_span_id() -> NonZeroU64 {
    NonZeroU64::new(next_random()).unwrap_or(NonZeroU64::MIN)
}

pub(super) fn new_trace_id() -> NonZeroU128 {
    let number = u128::from(random_seed()) << 64 | u128::from(next_random());
    NonZeroU128::new(number).unwrap_or(NonZeroU128::MIN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashSet;

    #[test]
    fn random_ids_do_not_repeat() {
        let numbers: HashSet<u64> = (0..10_000).map(|_| next_random()).collect();
        assert_eq!(numbers.len(), 10_000);
        assert_ne!(new_trace_id(), new_trace_id());
    }
}
