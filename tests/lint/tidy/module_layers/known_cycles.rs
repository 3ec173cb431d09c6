//! Lists the modules whose children still form a cycle. The list must never grow, and the check
//! fails when a listed module has no cycle left.
//!
//! To see the cycles of a module, remove its line and run the test. Most often, a `mod.rs` defines
//! a type that its children need and also calls them, so that type needs a file of its own.

pub(super) const KNOWN_CYCLES: &[&str] = &[
];
