//! Keeps the rules of all sites in memory, and loads them from `desk` when they change. A
//! message must never wait for `desk`: while it is away, the last known rules apply.

use frontdesk_conversation::automation::rules::RuleEngine;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::SiteId;
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch, ChangedSites};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How long a conversation waits for the first rules of this process before it goes on without.
const FIRST_LOAD_WAIT: Duration = Duration::from_secs(1);

/// Contains only sites with rules, questions, a choice of queues, opening hours, settings for tickets
/// or limits on replies.
type EnginesBySite = Arc<HashMap<SiteId, Arc<RuleEngine>>>;
/// `None` until the rules have been loaded once.
pub(crate) type SiteRulesSender = watch::Sender<Option<EnginesBySite>>;

/// One shard's view of the rules. Reading it takes no lock.
#[derive(Clone)]
pub(crate) struct SiteRulesReader {
    updates: watch::Receiver<Option<EnginesBySite>>,
    engines: EnginesBySite,
}

impl SiteRulesReader {
    /// Begins with no rules for any site.
    pub(crate) fn new_channel() -> (SiteRulesSender, Self) {
        let engines = EnginesBySite::default();
        let (sender, updates) = watch::channel(Some(engines.clone()));
        (sender, Self { updates, engines })
    }

    pub(crate) fn engine_of_site(&mut self, site: &SiteId) -> Option<&RuleEngine> {
        if self.updates.has_changed().unwrap_or(false) {
            self.engines = self.updates.borrow_and_update().clone().unwrap_or_default();
        }
        self.engines.get(site).map(Arc::as_ref)
    }

    pub(crate) fn are_loaded(&self) -> bool {
        self.updates.borrow().is_some()
    }

    /// Lets the first conversations of a process see their rules. Ready at once afterwards.
    pub(crate) fn wait_for_first_load(&self) -> impl Future<Output = ()> + Send + use<> {
        let updates = self.updates.borrow().is_none().then(|| self.updates.clone());
        async move {
            if let Some(mut updates) = updates {
                // Running chats go on. The shard asks the senders of new requests to retry.
                let loaded = updates.wait_for(Option::is_some);
                drop(tokio::time::timeout(FIRST_LOAD_WAIT, loaded).await);
            }
        }
    }
}

/// Runs until it is aborted.
pub(crate) async fn refresh_site_rules(sites: Arc<dyn SiteDirectory>, sender: SiteRulesSender) {
    let mut watch =
        ChangeWatch::new(sites.change_feed(), &[ChangeTopic::Settings]).with_first_load();
    loop {
        let changed = watch.changed_sites().await;
        let loaded = sites.load_changed_sites(&changed).await;

        watch.confirm_or_retry(loaded.map(|sites| {
            let previous = sender.borrow().clone().unwrap_or_default();
            sender.send_replace(Some(replace_engines(previous, &changed, &sites)));
        }));
    }
}

fn replace_engines(
    previous: EnginesBySite,
    changed: &ChangedSites,
    sites: &[Arc<EngineConfig>],
) -> EnginesBySite {
    let mut engines = HashMap::clone(&previous);
    engines.retain(|site, _| !changed.contains(site));
    for site in sites {
        let engine = build_engine(site, previous.get(&site.id));
        engines.extend(engine.map(|engine| (site.id.clone(), engine)));
    }
    Arc::new(engines)
}

/// Keeps the previous engine if only other settings have changed.
fn build_engine(
    site: &EngineConfig,
    previous: Option<&Arc<RuleEngine>>,
) -> Option<Arc<RuleEngine>> {
    let tickets = site.ticket_policy();
    let reception = site.reception_policy();
    let has_no_policy = tickets.is_empty() && reception.is_none() && site.reply_limits.is_empty();
    if site.rules.is_empty() && has_no_policy {
        return None;
    }

    let unchanged = previous.filter(|engine| {
        *engine.site_rules() == *site.rules
            && *engine.calendars() == site.calendars
            && *engine.ticket_policy() == tickets
            && engine.reception() == reception.as_ref()
            && *engine.reply_limits() == site.reply_limits
    });
    Some(unchanged.cloned().unwrap_or_else(|| Arc::new(site.build_rule_engine())))
}
