//! The number of the data format: all that Frontdesk stores, and that its processes send to each
//! other. A process must never write in a format that is not active yet.
//!
//! During a rolling upgrade two versions run side by side, and after a rollback the old one runs
//! alone, so the new version must not write anything that the old one cannot read. The presence
//! group therefore keeps the active format, which an operator raises after the upgrade. Only
//! writers ask for it (`format_gate.rs` in `rpc`), and readers understand every format that they
//! know.
//!
//! A node names its newest format when it joins. The group rejects an activation while a node is
//! too old, and rejects such a node afterwards. Voters are not nodes, so `ctl format activate` asks
//! them itself. A binary that is too old asks the voters before it opens any data, and stops. A
//! voter's file and a site's row also name the format that they need.

use serde::{Deserialize, Serialize};

/// The feature `next-format` adds a made-up format after this one, for the upgrade test.
const NEWEST_REAL_FORMAT: u32 = DataFormat::SECOND.0;

/// A version of the data format. A program reads every format up to [`DataFormat::NEWEST`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, derive_more::Display, schemars::JsonSchema)]
pub struct DataFormat(pub u32);

impl DataFormat {
    /// The format of version 0.1.
    pub const FIRST: Self = Self(1);
    /// The format of version 0.2. From here on, a presence group has an identity.
    pub const SECOND: Self = Self(2);
    /// The newest format that this program knows.
    pub const NEWEST: Self = Self(NEWEST_REAL_FORMAT + cfg!(feature = "next-format") as u32);

    pub fn check_is_known(self) -> Result<(), BinaryTooOld> {
        if self <= Self::NEWEST { Ok(()) } else { Err(BinaryTooOld(self)) }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the data has format {0}, but this binary supports up to {newest}: update Frontdesk",
    newest = DataFormat::NEWEST
)]
pub struct BinaryTooOld(DataFormat);

impl Default for DataFormat {
    fn default() -> Self {
        Self::FIRST
    }
}
