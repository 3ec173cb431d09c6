//! One round of pushes: views, access, plans, content, frames. Its limits only keep it short. A
//! connection that it leaves out gets the next round.

use super::deliveries::DeliveredEntries;
use super::encoded_rows::load_rows;
use super::pushed_list::RoundPace;
use super::watcher::InboxWatcher;
use crate::live::state::LiveState;
use frontdesk_desk_core::conversations::inbox::ListIndex;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::task::yield_now;

const AGENTS_PER_VIEWS_CALL: usize = 500;
/// Loading them takes about 100 ms.
const MAX_LOADED_ROWS: usize = 1_000;
/// Messages get the thread after this many connections.
const WATCHERS_PER_YIELD: usize = 64;

pub(super) struct PushRound<'a> {
    pub(super) live: &'a LiveState,
    pub(super) site: &'a Arc<SiteConfig>,
    pub(super) index: &'a mut ListIndex,
    pub(super) watchers: Vec<&'a mut InboxWatcher>,
    pub(super) pace: RoundPace,
    pub(super) views_revision: u32,
    pub(super) delivered: DeliveredEntries,
}

impl PushRound<'_> {
    /// Returns whether work is left.
    pub(super) async fn push_changes(mut self) -> Result<bool, ApiError> {
        if self.watchers.is_empty() {
            return Ok(false);
        }
        self.update_views().await?;
        self.update_access().await?;

        // Many snapshots after a reconnect must not delay the changes for everybody else.
        self.watchers.sort_by_key(|watcher| watcher.is_urgent);
        let mut planned = Vec::new();
        let mut ids = BTreeSet::new();
        let mut has_work_left = false;
        for watcher in self.watchers {
            if ids.len() >= MAX_LOADED_ROWS {
                watcher.is_urgent = true;
                has_work_left = true;
                continue;
            }
            let plans = watcher.plan_lists(self.index, self.pace);
            for row in plans.iter().flat_map(|(_, plan)| &plan.outdated_rows) {
                ids.insert(row.conversation);
                // A request may follow an erasure, so its snapshot gets only newly loaded content.
                let written = self.delivered.get(&row.conversation);
                if watcher.is_urgent || written.is_some_and(|w| w.changed_at != row.changed_at) {
                    self.delivered.remove(&row.conversation);
                }
            }
            if !plans.is_empty() || watcher.are_counts_due(self.index, self.pace) {
                planned.push((watcher, plans));
                yield_after_batch(planned.len()).await;
            }
        }

        // Counts and alerts go on while the content cannot be loaded.
        let mut loaded = load_rows(&self.live.deps, &self.site.id, ids, self.delivered).await;
        for (n, (watcher, plans)) in planned.into_iter().enumerate() {
            if let Ok(loaded) = &mut loaded {
                watcher.send_lists(plans, loaded);
            }
            if watcher.are_counts_due(self.index, self.pace) {
                watcher.send_counts_and_alerts(self.index, self.pace.now);
            }
            watcher.finish_round();
            has_work_left |= watcher.is_urgent;
            yield_after_batch(n + 1).await;
        }
        loaded.map(|_| has_work_left)
    }

    /// A change of the site or of an account outdates their caches before it is confirmed.
    async fn update_access(&mut self) -> Result<(), ApiError> {
        let accounts = self.live.teams.load_accounts(&self.live.deps, &self.site.id).await?;
        for watcher in &mut self.watchers {
            let account = accounts.get(&watcher.agent).filter(|account| !account.disabled);
            watcher.update_access(self.site, account);
        }
        Ok(())
    }

    async fn update_views(&mut self) -> Result<(), ApiError> {
        let revision = self.views_revision;
        let mut outdated = Vec::new();
        for watcher in &mut self.watchers {
            let agent = watcher.agent;
            if let Some(views) = &mut watcher.views
                && views.loaded_revision != Some(revision)
            {
                outdated.push((agent, views));
            }
        }
        if outdated.is_empty() {
            return Ok(());
        }

        outdated.sort_by_key(|(_, views)| views.loaded_revision);
        outdated.truncate(AGENTS_PER_VIEWS_CALL);
        let agents = outdated.iter().map(|(agent, _)| *agent).collect();
        let loaded = self.live.deps.desk_api.load_list_views(&self.site.id, agents).await?;
        for (agent, views) in outdated {
            views.set_definitions(revision, loaded.of_agent(agent));
        }
        Ok(())
    }
}

async fn yield_after_batch(served: usize) {
    if served.is_multiple_of(WATCHERS_PER_YIELD) {
        yield_now().await;
    }
}
