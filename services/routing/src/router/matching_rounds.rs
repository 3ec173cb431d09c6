//! Starts the matching rounds of sites whose queues or agents have changed, and the offers that a
//! round plans.

use super::{RETRY_PAUSE, Router};
use crate::matching_input::{self, MatchingInput};
use crate::operations::{ConversationOperation, RoutingTaskResult};
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::queueing::{QueueChange, QueueKey};
use tokio::sync::broadcast::error::RecvError;

impl Router {
    /// Returns false when queueing has stopped.
    pub(super) fn handle_queue_change(&mut self, change: Result<QueueChange, RecvError>) -> bool {
        match change {
            Ok(change) => self.matcher.mark_site_dirty(&change.queue.site),
            Err(RecvError::Lagged(_)) => self.start_listing_queues(),
            Err(RecvError::Closed) => return false,
        }
        true
    }

    pub(super) fn start_listing_queues(&mut self) {
        let saga = self.saga.clone();
        self.list_queues_at = None;
        self.operations.spawn_read(
            async move { matching_input::list_active_queues(&saga, None).await },
            RoutingTaskResult::ActiveQueuesListed,
        );
    }

    pub(super) fn request_rounds_of_listed_queues(
        &mut self,
        queues: Result<Vec<QueueKey>, ApiError>,
    ) {
        match queues {
            Ok(queues) => queues.iter().for_each(|queue| self.matcher.mark_site_dirty(&queue.site)),
            Err(e) => {
                tracing::debug!(error = %e, "failed to list queues, retrying");
                self.list_queues_at = Some(self.saga.now() + RETRY_PAUSE);
            }
        }
    }

    pub(super) fn start_matching_rounds(&mut self) {
        for site in self.matcher.take_dirty_sites(&self.operations) {
            if !self.owns_site(&site) || self.quarantine.is_set_aside(&site) {
                self.matcher.finish_round_preparation(&site);
                continue;
            }
            let Some(max_per_queue) = self.matcher.conversations_to_read_per_queue(
                &site,
                &self.agent_views,
                &self.operations,
            ) else {
                self.matcher.finish_round_preparation(&site);
                continue;
            };

            let saga = self.saga.clone();
            let read_site = site.clone();
            self.operations.spawn_read(
                async move {
                    matching_input::read_matching_input(&saga, &read_site, max_per_queue).await
                },
                move |input| RoutingTaskResult::MatchingInputRead(site.clone(), input),
            );
        }
    }

    pub(super) fn plan_and_start_offers(
        &mut self,
        site: &SiteId,
        input: Result<MatchingInput, ApiError>,
    ) {
        let now = self.saga.now();
        self.matcher.finish_round_preparation(site);
        let input = match input {
            Ok(input) => input,
            Err(e) => {
                tracing::debug!(
                    %site,
                    error = %e,
                    "failed to read waiting conversations, retrying"
                );
                self.matcher.schedule_matching_round(site, now + RETRY_PAUSE);
                return;
            }
        };

        let (plans, has_more) = self.matcher.plan_offers(
            &input,
            &self.agent_views,
            &mut self.conversations,
            &self.operations,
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
