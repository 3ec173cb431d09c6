//! Keeps each site's accounts and roster, so that its workspaces share one load. Tokens must not be
//! checked against these accounts, because their open sign-ins are outdated.

use crate::deps::{GatewayDeps, with_deadline};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::team::team_roster::{SiteAccounts, TeamRoster};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::ExpiringCache;
use frontdesk_runtime::changes::{ChangeCache, ChangeFeed, ChangeTopic};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

/// The roster of a team that fits into one answer is built for each request.
pub(crate) const MAX_LISTED_COLLEAGUES: usize = 50;
/// Less than the board's interval, so that each board gets a new roster.
const MAX_ROSTER_AGE: Duration = Duration::from_millis(800);
const MAX_CACHED_SITES: u64 = 10_000;
/// Transfers must work while no desk answers.
const ROSTER_ACCOUNTS_DEADLINE: Duration = Duration::from_secs(1);
/// Covers the wait for another load of the site's accounts, and then the caller's own load.
const LOAD_IN_TURN_DEADLINE: Duration = Duration::from_secs(5);

pub(crate) struct TeamCache {
    accounts: ChangeCache<SiteId, Arc<SiteAccounts>>,
    /// Has at most one entry for each site that exists.
    load_turns: Mutex<HashMap<SiteId, Arc<tokio::sync::Mutex<()>>>>,
    rosters: ExpiringCache<SiteId, Arc<TeamRoster>>,
}

impl TeamCache {
    pub(crate) fn new(feed: &ChangeFeed) -> Self {
        Self {
            accounts: ChangeCache::new(feed, &[ChangeTopic::Accounts], MAX_CACHED_SITES),
            load_turns: Mutex::default(),
            rosters: ExpiringCache::new(MAX_CACHED_SITES, MAX_ROSTER_AGE),
        }
    }

    /// Includes every change of an account that has reached this process.
    pub(crate) async fn load_accounts(
        &self,
        deps: &GatewayDeps,
        site: &SiteId,
    ) -> Result<Arc<SiteAccounts>, ApiError> {
        let turn = self.load_turns.lock().entry(site.clone()).or_default().clone();
        let load = async {
            let all = deps.desk.list_site_accounts(site).await?;
            let by_id: SiteAccounts = all.into_iter().map(|one| (one.id, Arc::new(one))).collect();
            Ok::<_, ApiError>(Arc::new(by_id))
        };

        let load_in_turn = async {
            let _turn = turn.lock().await;
            self.accounts.get_or_load(site.clone(), |_| Some(site.clone()), load).await
        };
        with_deadline(LOAD_IN_TURN_DEADLINE, "desk", load_in_turn).await
    }

    pub(crate) async fn load_roster(
        &self,
        deps: &GatewayDeps,
        site: &SiteId,
    ) -> Result<Arc<TeamRoster>, ApiError> {
        let call = self.load_accounts(deps, site);
        let accounts = match with_deadline(ROSTER_ACCOUNTS_DEADLINE, "desk", call).await {
            Ok(accounts) => accounts,
            Err(_) => self.accounts.get_stale(site, Duration::MAX).unwrap_or_default(),
        };
        if let Some(roster) = self.rosters.get(site) {
            return Ok(roster);
        }

        let agents = deps.presence.list_recent_agents(site).await?;
        // Another request may have built it during the call.
        if let Some(roster) = self.rosters.get(site) {
            return Ok(roster);
        }

        let roster = Arc::new(TeamRoster::new(&accounts, agents));
        if roster.all_members().len() > MAX_LISTED_COLLEAGUES {
            self.rosters.put(site.clone(), roster.clone());
        }
        Ok(roster)
    }
}
