//! For a task that keeps its own copy of data, or acts on a change. Writers wait for it.

use super::feed::FeedReader;
use super::{ChangeFeed, ChangeTopic, FeedRevision};
use frontdesk_core::ids::SiteId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// The pause after the warning.
const SLOW_RETRY_PAUSE: Duration = Duration::from_secs(2);
/// Another role may be restarting, so the first failures are no news.
const FAILURES_BEFORE_WARNING: u32 = 40;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangedSites {
    All,
    /// Includes deleted sites.
    Only(BTreeSet<SiteId>),
}

impl ChangedSites {
    pub fn contains(&self, site: &SiteId) -> bool {
        match self {
            Self::All => true,
            Self::Only(sites) => sites.contains(site),
        }
    }
}

pub struct ChangeWatch {
    feed: ChangeFeed,
    topics: &'static [ChangeTopic],
    applied: watch::Sender<Option<FeedRevision>>,
    /// The last result of `changed_sites` covers the changes up to here.
    reported: FeedRevision,
    failures: u32,
    retry_at: Option<Instant>,
}

impl ChangeWatch {
    /// Reports the changes from now on.
    pub fn new(feed: &ChangeFeed, topics: &'static [ChangeTopic]) -> Self {
        let reported = feed.last_change(None, topics);
        let applied = watch::Sender::new(Some(reported));
        feed.add_reader(FeedReader { topics, applied: applied.subscribe() });
        Self { feed: feed.clone(), topics, applied, reported, failures: 0, retry_at: None }
    }

    /// Begins by reporting all sites.
    pub fn with_first_load(self) -> Self {
        self.applied.send_replace(None);
        self
    }

    /// Waits for changes. It reports them again until they are confirmed. Safe to cancel.
    pub async fn changed_sites(&mut self) -> ChangedSites {
        if let Some(retry_at) = self.retry_at {
            sleep_until(retry_at).await;
        }

        let applied = *self.applied.borrow();
        let is_new = |revision: FeedRevision| Some(revision) > applied;
        let mut updates = self.feed.subscribe();
        let revisions = updates.wait_for(|all| is_new(all.last_change(None, self.topics))).await;
        let revisions = revisions.expect("the watch keeps its feed alive");
        self.reported = revisions.newest;
        if is_new(revisions.last_gap) {
            return ChangedSites::All;
        }

        ChangedSites::Only(revisions.list_sites_changed_after(applied, self.topics))
    }

    /// The reported changes are in force.
    pub fn confirm(&mut self) {
        self.failures = 0;
        self.retry_at = None;
        self.applied.send_replace(Some(self.reported));
    }

    /// After an error, the changes are reported again after a pause.
    pub fn confirm_or_retry(&mut self, outcome: Result<(), impl Display>) {
        let Err(error) = outcome else { return self.confirm() };
        if !frontdesk_telemetry::is_in_start_period() {
            self.failures = self.failures.saturating_add(1);
        }
        if self.failures == FAILURES_BEFORE_WARNING {
            tracing::warn!(
                event = "changes.not_applied",
                topics = ?self.topics,
                %error,
                "failed to apply settings or accounts, keeping the last known ones and retrying"
            );
        }

        let is_lasting = self.failures >= FAILURES_BEFORE_WARNING;
        let pause = if is_lasting { SLOW_RETRY_PAUSE } else { RETRY_PAUSE };
        self.retry_at = Some(Instant::now() + pause);
    }
}
