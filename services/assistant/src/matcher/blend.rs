//! The weights with which letters, meanings and classifiers count in a score.

/// How letters and embeddings count together.
#[derive(Clone, Copy)]
pub(super) struct Blend {
    pub(super) letter_share: f32,
    /// Embeddings find unrelated texts more alike than letters do. This power evens that out.
    pub(super) likeness_power: f32,
}

impl Blend {
    pub(super) const SHORT_TEXTS: Self = Self { letter_share: 0.5, likeness_power: 1.5 };
    /// Long pages share letters with any question by chance, and no question is much like them.
    pub(super) const LONG_TEXTS: Self = Self { letter_share: 0.3, likeness_power: 1.25 };
    pub(super) const FOREIGN: Self = Self { letter_share: 0.0, likeness_power: 1.75 };
}
