//! Erases conversations in steps. Each erasure is stored in the journal before its first step, and
//! removed after its last one. Every step may be repeated, also by several processes at once.
//!
//! 1. The conversation accepts `Command::Erase`. Readers now get its events without content.
//! 2. The journal replaces the stored events, a few at a time.
//! 3. The conversation's files and its rows in the courier's tables are deleted.
//! 4. The journal removes the old bytes from its own files, once for a batch of conversations.

use super::VisitorDataService;
use crate::calls::CallKeeper;
use crate::error::DeskError;
use crate::mail_server::store::KeptOutSelection;
use crate::metrics;
use frontdesk_core::conversation::{Command, ErasedReason};
use frontdesk_core::principal::Origin;
use frontdesk_core::site::privacy::{ErasedDataRemnants, PendingErasure};
use frontdesk_rpc::{ApiError, CommandEnvelope};
use std::time::Duration;
use tokio::time::sleep;

const ERASURES_PER_BATCH: usize = 200;
/// Pause after each conversation, so that other work can continue.
const PAUSE_AFTER_ERASURE: Duration = Duration::from_millis(5);
/// Time between two searches for erasures that a failure or a crash has left unfinished.
const RESUME_INTERVAL: Duration = Duration::from_secs(60);

impl VisitorDataService {
    /// Never returns.
    pub(super) async fn resume_erasures_periodically(&self) {
        loop {
            sleep(RESUME_INTERVAL).await;
            let calls =
                CallKeeper { desk: &self.desk, sessions: &*self.sessions, now: self.clock.now() };
            if let Err(error) = calls.sweep_calls().await {
                tracing::debug!(%error, "failed to end abandoned calls, retrying in a minute");
            }
            if let Err(error) = self.resume_pending_removals().await {
                tracing::debug!(%error, "failed to list pending removals, retrying in a minute");
            }
            if let Err(error) = self.resume_pending_erasures().await {
                tracing::debug!(%error, "failed to list pending erasures, retrying in a minute");
            }
        }
    }

    /// Tries every pending erasure once. Fails only if they cannot be listed.
    pub(super) async fn resume_pending_erasures(&self) -> Result<(), ApiError> {
        let marked = self.desk.store.list_customers_being_erased().await;
        for (site, record) in marked.map_err(DeskError::from)? {
            if let Err(error) = self.finish_customer_erasure(&site, &record).await {
                log_failed_erasure(&error.into());
            }
        }
        let mut after = None;
        loop {
            let batch =
                self.sessions.list_pending_erasures(after, ERASURES_PER_BATCH as u32).await?;
            let Some(last) = batch.last() else { return Ok(()) };
            after = Some(last.conversation);
            self.run_erasures_and_log_failure(&batch).await;
        }
    }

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
        let (mut erased, mut result) = (Vec::new(), Ok(()));
        for erasure in batch {
            match self.erase_events_and_files(erasure).await {
                Ok(()) => erased.push(erasure),
                Err(error) => {
                    let reason = format!("conversation {}: {error}", erasure.conversation);
                    result = result.and(Err(ApiError::unavailable(reason)));
                }
            }
            sleep(PAUSE_AFTER_ERASURE).await;
        }
        let conversations = erased.iter().map(|erasure| erasure.conversation).collect();
        let remnants = self.sessions.finish_erasures(conversations).await?;
        let expired = erased.iter().filter(|erasure| erasure.reason == ErasedReason::Retention);
        metrics::count_erased_expired_data("conversations", expired.count() as u32);
        result.map(|()| remnants)
    }

    async fn erase_events_and_files(&self, erasure: &PendingErasure) -> Result<(), ApiError> {
        let (site, conversation) = (&erasure.site, erasure.conversation);
        let (origin, command) = (Origin::System, Command::Erase { reason: erasure.reason });
        self.sessions.submit_command(CommandEnvelope { conversation, origin, command }).await?;
        // The files come after the command, because nothing can be uploaded from then on. They are
        // also deleted if the events cannot be erased.
        let erased_events = self.erase_remaining_events(erasure).await;
        let erased_rows = self.desk.store.erase_courier_data(site, conversation).await;
        let erased_rows = erased_rows.and(self.desk.store.erase_call(site, conversation).await);
        let erased_rows =
            erased_rows.and(self.desk.store.erase_sorted_question(site, conversation).await);
        let erased_rows =
            erased_rows.and(self.desk.store.erase_review_comments(site, conversation, None).await);
        let replies = KeptOutSelection::OfConversation(conversation);
        let erased_rows =
            erased_rows.and(self.desk.store.erase_kept_out_mails(site, replies).await);
        let erased_rows =
            erased_rows.and(self.desk.store.erase_room_links(site, conversation.as_uuid()).await);
        let erased_rows = erased_rows.map_err(|error| ApiError::from(DeskError::from(error)));
        let files = self.list_conversation_files(site, conversation).await?;
        self.delete_files_and_records(site, files).await.and(erased_events).and(erased_rows)
    }

    async fn erase_remaining_events(&self, erasure: &PendingErasure) -> Result<(), ApiError> {
        let mut next_step = Some(erasure.erased_up_to);
        while let Some(after) = next_step {
            next_step = self.sessions.erase_next_events(erasure.conversation, after).await?;
        }
        Ok(())
    }
}

fn log_failed_erasure(error: &ApiError) {
    tracing::warn!(
        event = "desk.erasure_failed",
        %error,
        "failed to finish an erasure, retrying in a minute"
    );
}
