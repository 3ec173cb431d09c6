//! Starts the matching rounds of sites whose queues or agents have changed, and the offers that a
//! round plans.

use super::{RETRY_PAUSE, Router};
use crate::operations::{ConversationOperation, RoutingTaskResult};
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::ChangedSites;
use std::sync::Arc;

impl Router {
    /// New rules may allow an offer. Each round reads the settings itself.
    pub(super) fn match_changed_sites(&mut self, changed: ChangedSites) {
        match changed {
            ChangedSites::All => self.request_all_matching_rounds(),
            ChangedSites::Only(sites) => {
                sites.iter().for_each(|site| self.request_matching_round(site))
            }
        }
    }

    pub(super) fn start_matching_rounds(&mut self) {
        for site in self.matcher.take_dirty_sites(&self.operations) {
            if self.quarantine.is_set_aside(&site) {
                self.matcher.finish_round_preparation(&site);
                self.matcher.schedule_matching_round(&site, self.saga.now() + RETRY_PAUSE);
                continue;
            }
            if !self.may_make_offers(&site) {
                self.matcher.finish_round_preparation(&site);
                continue;
            }

            // The settings nearly always come from this process's cache, but the router must not
            // wait if they do not.
            let saga = self.saga.clone();
            let read_site = site.clone();
            self.operations.spawn_read(
                async move { saga.fetch_site_config(&read_site).await },
                move |config| RoutingTaskResult::SiteConfigRead(site.clone(), config),
            );
        }
    }

    /// Each change that makes this true also requests a round.
    fn may_make_offers(&self, site: &SiteId) -> bool {
        self.owns_site(site)
            && self.is_listed(site)
            && self.conversations.waiting.has_waiting_conversations(site)
            && self.agent_views.agents_of_site(site).any(|view| view.free_slots() > 0)
    }

    pub(super) fn plan_and_start_offers(
        &mut self,
        site: &SiteId,
        config: Result<Arc<EngineConfig>, ApiError>,
    ) {
        let now = self.saga.now();
        self.matcher.finish_round_preparation(site);
        let config = match config {
            Ok(config) => config,
            // The site was deleted.
            Err(ApiError::NotFound(_)) => return,
            Err(e) => {
                tracing::debug!(%site, error = %e, "failed to read the site's settings, retrying");
                self.matcher.schedule_matching_round(site, now + RETRY_PAUSE);
                return;
            }
        };

        let (plans, has_more) = self.matcher.plan_offers(
            &config,
            &self.agent_views,
            &mut self.conversations,
            &self.operations,
            self.saga.deps().clock.reachability_at(now),
            now,
        );

        for plan in plans {
            // If there are too many operations, another round follows when some have ended.
            if self
                .operations
                .start_or_queue_operation(plan.conversation, ConversationOperation::Offer(plan))
                .is_err()
            {
                self.matcher.mark_site_dirty(site);
                return;
            }
        }

        if has_more {
            self.matcher.mark_site_dirty(site);
        }
    }
}
