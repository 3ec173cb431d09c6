//! Keeps the rules of the sites in memory, and loads them from `desk` when they change. A
//! message must never wait for `desk`: while it is away, the last known rules apply.

use frontdesk_conversation::automation::rules::RuleEngine;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangedSites, KnownCopy, LoadedCopies, SiteCopies};
use std::sync::Arc;
use std::time::Duration;

/// How long a conversation waits for the first rules of its site before it goes on without.
const FIRST_LOAD_WAIT: Duration = Duration::from_secs(1);

/// Has an engine only for sites with rules, questions, a choice of queues, opening hours, settings
/// for tickets or limits on replies. Clones share their state.
#[derive(Clone, Default)]
pub(crate) struct SiteRuleEngines(Arc<SiteCopies<Arc<RuleEngine>>>);

impl SiteRuleEngines {
    pub(crate) fn engine_of_site(&self, site: &SiteId) -> Option<Arc<RuleEngine>> {
        match self.0.find_or_request(site) {
            KnownCopy::Present(engine) => Some(engine),
            KnownCopy::Absent | KnownCopy::NotLoaded => None,
        }
    }

    pub(crate) fn are_loaded(&self, site: &SiteId) -> bool {
        !matches!(self.0.find_or_request(site), KnownCopy::NotLoaded)
    }

    /// Lets the first conversations of a site in this process see their rules. Running chats go on
    /// if that takes too long, and the shard asks the senders of new requests to retry.
    pub(crate) async fn wait_for_first_load(&self, site: &SiteId) {
        if !self.are_loaded(site) {
            let _too_slow =
                tokio::time::timeout(FIRST_LOAD_WAIT, self.0.wait_until_loaded(site)).await;
        }
    }

    /// No site counts as loaded once this returns. The future runs until it is aborted.
    pub(crate) fn follow_sites(
        &self,
        sites: Arc<dyn SiteDirectory>,
    ) -> impl Future<Output = ()> + Send + use<> {
        let mut loader = self.0.begin_loading(sites.change_feed());
        let engines = self.clone();
        async move {
            loop {
                loader.load_next(|changed| engines.load_engines(&*sites, changed)).await;
            }
        }
    }

    async fn load_engines(
        &self,
        sites: &dyn SiteDirectory,
        changed: ChangedSites,
    ) -> Result<LoadedCopies<Arc<RuleEngine>>, ApiError> {
        let sites = sites.load_changed_sites(&changed).await?;
        let with_engine = |site: &Arc<EngineConfig>| {
            (site.id.clone(), build_engine(site, self.0.find_copy(&site.id)))
        };
        Ok(sites.iter().map(with_engine).collect())
    }
}

/// Keeps the previous engine if only other settings have changed.
fn build_engine(
    site: &EngineConfig,
    previous: KnownCopy<Arc<RuleEngine>>,
) -> Option<Arc<RuleEngine>> {
    let tickets = site.ticket_policy();
    let reception = site.reception_policy();
    let has_no_policy = tickets.is_empty() && reception.is_none() && site.reply_limits.is_empty();
    if site.rules.is_empty() && has_no_policy {
        return None;
    }

    if let KnownCopy::Present(engine) = previous
        && *engine.site_rules() == *site.rules
        && *engine.calendars() == site.calendars
        && *engine.ticket_policy() == tickets
        && engine.reception() == reception.as_ref()
        && *engine.reply_limits() == site.reply_limits
    {
        return Some(engine);
    }
    Some(Arc::new(site.build_rule_engine()))
}
