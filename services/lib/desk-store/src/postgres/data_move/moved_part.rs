//! The report that a move gives for each part of the data.

/// A table, or all files, after the comparison with the source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MovedPart {
    pub name: String,
    pub count: u64,
    /// An earlier attempt has copied the others.
    pub copied: u64,
}
