//! Keeps the rules of all sites in memory, and refreshes them from `desk` in the background. A
//! message must never wait for `desk`: while it is away, the last known rules apply.

use crate::courier_notifier::CourierNotifier;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rules::RuleEngine;
use frontdesk_rpc::{Desk, RulesOfSite, with_deadline};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tracing::{info, warn};

const REFRESH_INTERVAL: Duration = Duration::from_secs(2);
/// The interval until the rules have been loaded once.
const FIRST_LOAD_INTERVAL: Duration = Duration::from_millis(250);
const DESK_DEADLINE: Duration = Duration::from_secs(5);
/// How long a conversation waits for the first rules of this process before it goes on without.
const FIRST_LOAD_WAIT: Duration = Duration::from_secs(1);
/// The roles of a cluster start in any order, so the first failures are no news.
const FAILURES_BEFORE_WARNING: u32 = 40;

/// Contains only sites with rules, questions or settings for tickets.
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
                // Chats without rules are better than no chats.
                let loaded = updates.wait_for(Option::is_some);
                drop(tokio::time::timeout(FIRST_LOAD_WAIT, loaded).await);
            }
        }
    }
}

/// Runs until it is aborted.
pub(crate) async fn refresh_site_rules(
    desk: Arc<dyn Desk>,
    sender: SiteRulesSender,
    courier_notifier: Arc<CourierNotifier>,
) {
    let (mut known_version, mut failures) = (None, 0_u32);
    loop {
        match with_deadline(DESK_DEADLINE, "desk", desk.list_site_rules(known_version)).await {
            Ok(update) => {
                if std::mem::take(&mut failures) >= FAILURES_BEFORE_WARNING {
                    info!("the rules of the sites can be loaded again");
                }
                if let Some(update) = update {
                    known_version = Some(update.version);
                    courier_notifier.set_prompt_sites(update.sites_with_prompt_subscribers);
                    let previous = sender.borrow().clone().unwrap_or_default();
                    sender.send_replace(Some(build_engines(update.sites, &previous)));
                }
            }
            Err(error) => {
                if !frontdesk_telemetry::is_in_start_period() {
                    failures = failures.saturating_add(1);
                }
                if failures == FAILURES_BEFORE_WARNING {
                    warn!(
                        event = "sessions.rules_not_loaded",
                        %error,
                        "failed to load the rules from desk, chats go on with the last known ones"
                    );
                }
            }
        }
        let interval = if known_version.is_some() { REFRESH_INTERVAL } else { FIRST_LOAD_INTERVAL };
        tokio::time::sleep(interval).await;
    }
}

/// Keeps the engines of sites whose rules have not changed.
fn build_engines(sites: Vec<RulesOfSite>, previous: &EnginesBySite) -> EnginesBySite {
    let to_engine = |RulesOfSite { site, rules, tickets, calendars }: RulesOfSite| {
        let is_current = |engine: &&Arc<RuleEngine>| {
            *engine.site_rules() == *rules
                && *engine.calendars() == calendars
                && *engine.ticket_policy() == tickets
        };
        let unchanged = previous.get(&site).filter(is_current).cloned();
        let build = || Arc::new(RuleEngine::new(rules, calendars).with_ticket_policy(tickets));
        (site, unchanged.unwrap_or_else(build))
    };
    Arc::new(sites.into_iter().map(to_engine).collect())
}
