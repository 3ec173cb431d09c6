//! The change feed tells all roles that a site's settings, accounts or similar data have changed.
//! It names only the site and the topic, and never carries the data itself.
//!
//! Every process keeps copies of this data, because a message must not wait for the desk. But an
//! administrator who disables an account expects it to be locked out everywhere once the page says
//! "saved". So a change takes these steps:
//!
//! 1. A statement that is marked as `changing` adds a [`Change`] to the database's change log, in
//!    the same transaction.
//! 2. After the commit, the desk announces it to every live process. It uses an RPC, because the
//!    bus gives no acknowledgement, reaches only gateways, and needs Redis.
//! 3. Each process outdates its [`ChangeCache`]s, which load again on demand. It answers when each
//!    [`ChangeWatch`] has confirmed. Watches belong to tasks that must act: they reload rules,
//!    queues and the courier's sites, close revoked connections, and send profiles to `presence`.
//! 4. The administrator's call returns after all answers, or says after 2 s that the change is
//!    still spreading.
//!
//! The desk may crash between the commit and the announcement, and a terminal command may write to
//! the database itself. So each process also polls the log once a second, which reads one row if
//! nothing has changed. A reader whose version is not in the log, as after a failover of the
//! database, loads everything again. Versions are random, so a lost one never returns.
//!
//! Two races could leave an old value in a cache. A change may overtake a load, so a cached value
//! has the feed's revision from before its load, and is then outdated at once. And a process may
//! load from a desk that has not yet heard of the change, so a desk reads the log before each
//! answer that its caller will cache.
//!
//! While no desk answers, watches keep their copies, and caches serve outdated values for up to 15
//! minutes, so that chats go on.

mod cache;
mod feed;
mod site_copies;
mod spread;
#[cfg(test)]
mod tests;
mod watch;

pub use cache::{ChangeCache, MAX_CACHED_AGE};
pub use feed::{ChangeFeed, ChangePeers, FeedRevision, HasChangeFeed};
pub use site_copies::{CopyLoader, KnownCopy, LoadedCopies, MAX_PRELOADED_SITES, SiteCopies};
pub use spread::{MAX_SPREAD_WAIT, Spread};
pub use watch::{ChangeWatch, ChangedSites};

use frontdesk_core::ids::SiteId;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangeTopic {
    /// The site's `SiteConfig`, which includes its rules, API keys and secrets.
    Settings,
    /// Accounts with their pictures, and the end of all their tokens.
    Accounts,
    /// The end of single sign-ins. It is frequent in a large team, and changes no profile.
    SignIns,
    /// Access that no process caches, such as an invitation or a block. Only the erasure log reads it.
    Access,
    /// Data that gateways push to open workspaces, and that no courier sends them: team rooms,
    /// saved views, and the companies in lists.
    Workspaces,
    /// Articles and sorted questions, from which the assistant builds its index.
    Articles,
    /// A topic of a newer binary, which nothing in this one reads.
    #[serde(other)]
    Unknown,
}

/// Random, and therefore without an order. A database that has lost its last commits in a failover
/// would give the number of a counter to a second change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ChangeVersion(pub i64);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Change {
    pub site: SiteId,
    pub topic: ChangeTopic,
    pub version: ChangeVersion,
}

/// The part of the change log after a reader's version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangeLogTail {
    /// Oldest first.
    Changes(Vec<Change>),
    /// The log does not have the reader's version, so anything may have changed.
    Gap { newest: Option<ChangeVersion> },
}
