//! The change feed tells all roles that a site's settings or accounts have changed. It never
//! carries the data itself.
//!
//! A writer adds a [`Change`] to the database's change log in the same transaction, and announces
//! it after the commit. Each process also polls the log, because an announcement may be lost.
//! Readers load on demand through a [`ChangeCache`], or keep a copy and hold a [`ChangeWatch`].

mod cache;
mod feed;
mod spread;
#[cfg(test)]
mod tests;
mod watch;

pub use cache::{ChangeCache, MAX_CACHED_AGE};
pub use feed::{ChangeFeed, ChangePeers, FeedRevision, HasChangeFeed};
pub use spread::{MAX_SPREAD_WAIT, Spread};
pub use watch::{ChangeWatch, ChangedSites};

use frontdesk_core::ids::SiteId;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeTopic {
    /// The site's `SiteConfig`, which includes its rules, API keys and secrets.
    Settings,
    /// Accounts with their pictures, and the end of all their tokens.
    Accounts,
    /// The end of single sign-ins. It is frequent in a large team, and changes no profile.
    SignIns,
    /// A topic of a newer binary, which nothing in this one reads.
    #[serde(other)]
    Unknown,
}

/// Random, and therefore without an order. A database that has lost its last commits in a failover
/// would give the number of a counter to a second change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeVersion(pub i64);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub site: SiteId,
    pub topic: ChangeTopic,
    pub version: ChangeVersion,
}

/// The part of the change log after a reader's version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeLogTail {
    /// Oldest first.
    Changes(Vec<Change>),
    /// The log does not have the reader's version, so anything may have changed.
    Gap { newest: Option<ChangeVersion> },
}
