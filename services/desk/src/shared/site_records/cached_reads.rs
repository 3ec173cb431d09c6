//! Keeps the sites and accounts that every chat needs, until the change feed outdates them.

use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_rpc::sign_in::TokenRevocations;
use frontdesk_runtime::changes::ChangeCache;
use frontdesk_runtime::changes::ChangeTopic::{Accounts, Settings, SignIns};
use std::collections::BTreeMap;
use std::sync::Arc;

/// At about 500 bytes each, 5 MB.
const MAX_CACHED: u64 = 10_000;
const FIRST_SITE_COUNT: u32 = 8;

type FoundSite = Option<Arc<SiteConfig>>;
type FoundAccount = Option<Arc<AgentAccount>>;
type RevocationsByAccount = Arc<BTreeMap<AgentId, TokenRevocations>>;

pub(crate) struct CachedReads {
    store: DeskStore,
    sites_by_id: ChangeCache<SiteId, FoundSite>,
    sites_by_widget_key: ChangeCache<String, FoundSite>,
    first_sites: ChangeCache<(), Arc<[SiteId]>>,
    accounts: ChangeCache<(SiteId, AgentId), FoundAccount>,
    token_revocations: ChangeCache<SiteId, RevocationsByAccount>,
}

impl CachedReads {
    pub(crate) fn new(store: DeskStore) -> Self {
        let feed = store.change_feed();
        Self {
            sites_by_id: ChangeCache::new(feed, &[Settings], MAX_CACHED),
            sites_by_widget_key: ChangeCache::new(feed, &[Settings], MAX_CACHED),
            first_sites: ChangeCache::new(feed, &[Settings], MAX_CACHED),
            accounts: ChangeCache::new(feed, &[Accounts, SignIns], MAX_CACHED),
            token_revocations: ChangeCache::new(feed, &[Accounts, SignIns], MAX_CACHED),
            store,
        }
    }

    pub(crate) async fn find_site(&self, id: &SiteId) -> Result<FoundSite, DeskError> {
        let load = async { Ok(self.store.find_site(id).await?.map(|site| Arc::new(site.value))) };
        self.sites_by_id.get_or_load(id.clone(), |_| Some(id.clone()), load).await
    }

    pub(crate) async fn find_site_by_widget_key(&self, key: &str) -> Result<FoundSite, DeskError> {
        let load = async {
            Ok(self.store.find_site_by_widget_key(key).await?.map(|site| Arc::new(site.value)))
        };
        let site_of = |found: &FoundSite| Some(found.as_ref()?.id.clone());
        self.sites_by_widget_key.get_or_load(key.to_owned(), site_of, load).await
    }

    /// Tells an installation with one site, or with a few, from a larger one.
    pub(crate) async fn list_first_site_ids(&self) -> Result<Arc<[SiteId]>, DeskError> {
        let load = async {
            let sites = self.store.list_page_of_sites(None, FIRST_SITE_COUNT).await?.sites;
            Ok(sites.into_iter().map(|site| site.id).collect())
        };
        self.first_sites.get_or_load((), |_| None, load).await
    }

    pub(crate) async fn find_account(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<FoundAccount, DeskError> {
        let load = async { Ok(self.store.find_account(site, id).await?.map(Arc::new)) };
        self.accounts.get_or_load((site.clone(), id), |_| Some(site.clone()), load).await
    }

    pub(crate) async fn list_token_revocations(
        &self,
        site: &SiteId,
    ) -> Result<RevocationsByAccount, DeskError> {
        let load = async { Ok(Arc::new(self.store.list_token_revocations(site).await?)) };
        self.token_revocations.get_or_load(site.clone(), |_| Some(site.clone()), load).await
    }
}
