//! Erases conversations in steps. Each erasure is stored in the journal before its first step, and
//! removed after its last one. Every step may be repeated, also by several processes at once.
//!
//! 1. The conversation accepts `Command::Erase`. Readers now get its events without content.
//! 2. The journal replaces the stored events, a few at a time.
//! 3. Each feature erases its files and rows of the conversation.
//! 4. The journal removes the old bytes from its own files, once for a batch of conversations.

use super::service::VisitorDataService;
use crate::shared::metrics;
use frontdesk_conversation::erasure::{ErasedDataRemnants, PendingErasure};
use frontdesk_conversation::{Command, CommandEnvelope, ConversationSummary, ErasedReason};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::principal::Origin;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::ErasureTarget;
use frontdesk_rpc::ApiError;
use futures::future::{BoxFuture, join_all};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::sleep;

pub(super) const ERASURES_PER_BATCH: usize = 200;
/// Retention must keep up with new conversations, so its erasures share their commits.
const EXPIRED_AT_ONCE: usize = 16;
/// Pause after each group of conversations, so that other work can continue.
const PAUSE_AFTER_ERASURE: Duration = Duration::from_millis(5);

impl VisitorDataService {
    pub(super) async fn remember_erasures(
        &self,
        erasures: &[PendingErasure],
    ) -> Result<(), ApiError> {
        for batch in erasures.chunks(ERASURES_PER_BATCH) {
            self.sessions.add_pending_erasures(batch.to_vec()).await?;
        }
        Ok(())
    }

    pub(super) async fn run_erasures_and_log_failure(&self, erasures: &[PendingErasure]) {
        if let Err(error) = self.run_erasures(erasures).await {
            log_failed_erasure(&error);
        }
    }

    /// Runs remembered erasures. One that fails stays pending and does not stop the others. Returns
    /// the first error.
    pub(super) async fn run_erasures(
        &self,
        erasures: &[PendingErasure],
    ) -> Result<ErasedDataRemnants, ApiError> {
        let mut result = Ok(ErasedDataRemnants::None);
        for batch in erasures.chunks(ERASURES_PER_BATCH) {
            result = result.and(self.run_erasure_batch(batch).await);
        }
        result
    }

    async fn run_erasure_batch(
        &self,
        batch: &[PendingErasure],
    ) -> Result<ErasedDataRemnants, ApiError> {
        let mut erased = Vec::new();
        let mut failure_by_site = BTreeMap::new();
        let mut result = Ok(());
        for (erasure, outcome) in batch.iter().zip(self.erase_in_groups(batch).await) {
            let failure = failure_by_site.entry(&erasure.site).or_insert(None);
            match outcome {
                Ok(()) => erased.push(erasure),
                Err(error) => {
                    *failure = Some(error.to_string());
                    let reason = format!("conversation {}: {error}", erasure.conversation);
                    result = result.and(Err(ApiError::unavailable(reason)));
                }
            }
        }

        for (site, failure) in failure_by_site {
            let subject = HealthSubject::of_site(site, HealthKind::Retention, "erasures");
            self.desk.store.report_attempt(&subject, failure, self.clock.now()).await;
        }

        let conversations = erased.iter().map(|erasure| erasure.conversation).collect();
        let remnants = self.sessions.finish_erasures(conversations).await?;
        let expired = erased.iter().filter(|erasure| erasure.reason == ErasedReason::Retention);
        metrics::count_erased_expired_data("conversations", expired.count() as u32);
        result.map(|()| remnants)
    }

    async fn erase_in_groups(&self, batch: &[PendingErasure]) -> Vec<Result<(), ApiError>> {
        let is_bulk = batch.iter().all(|erasure| erasure.reason != ErasedReason::Request);
        let mut outcomes = Vec::new();
        for group in batch.chunks(if is_bulk { EXPIRED_AT_ONCE } else { 1 }) {
            let erasing = Vec::from_iter(group.iter().map(|one| self.erase_events_and_files(one)));
            outcomes.extend(join_all(erasing).await);
            sleep(PAUSE_AFTER_ERASURE).await;
        }
        outcomes
    }

    pub(super) async fn erase_events_and_files(
        &self,
        erasure: &PendingErasure,
    ) -> Result<(), ApiError> {
        let site = &erasure.site;
        let conversation = erasure.conversation;
        let origin = Origin::System;
        let command = Command::Erase { reason: erasure.reason };
        let accepted =
            self.sessions.submit_command(CommandEnvelope { conversation, origin, command }).await;
        // A repeated request may have listed the conversation just before its deletion.
        if accepted.is_err()
            && self.desk.store.is_conversation_deleted(conversation).await?
            && self.find_summary(conversation).await?.is_none()
        {
            return Ok(());
        }
        accepted?;

        // The files come after the command, because nothing can be uploaded from then on. They are
        // also deleted if the events cannot be erased.
        let erased_events = self.erase_remaining_events(erasure).await;
        let summary = self.find_summary(conversation).await?;
        let reference = summary.as_ref().map(|summary| summary.reference);
        let target = ErasureTarget::Conversation(conversation, reference);
        self.erase_in_features(site, target).await.and(erased_events)?;

        let Some(summary) = summary else { return Ok(()) };
        self.erase_linked_copies(summary, erasure.reason).await
    }

    async fn erase_remaining_events(&self, erasure: &PendingErasure) -> Result<(), ApiError> {
        let mut next_step = Some(erasure.erased_up_to);
        while let Some(after) = next_step {
            next_step = self.sessions.erase_next_events(erasure.conversation, after).await?;
        }
        Ok(())
    }

    /// A side conversation goes as a whole, because its replies quote the copies. The others have
    /// a retention of their own, so only an erasure on request reaches them.
    fn erase_linked_copies(
        &self,
        source: ConversationSummary,
        reason: ErasedReason,
    ) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(async move {
            for side in self.list_side_conversations(&source).await? {
                let erasures = [PendingErasure::of_conversation(&side, reason)];
                self.remember_erasures(&erasures).await?;
                self.run_erasures(&erasures).await?;
            }

            if reason == ErasedReason::Request && !source.links().is_empty() {
                self.remove_linked_copies(source.id, None).await?;
            }
            Ok(())
        })
    }
}

pub(super) fn log_failed_erasure(error: &ApiError) {
    tracing::warn!(
        event = "desk.erasure_failed",
        %error,
        "failed to finish an erasure, retrying in a minute"
    );
}
