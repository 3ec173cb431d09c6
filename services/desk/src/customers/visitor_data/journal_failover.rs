//! Repeats the recent erasures when the journal has a database server of its own, and that fails over.
//!
//! On one server, the row of an erasure is marked as done after the journal's commits, so a failover
//! that loses those also loses the mark, and `recovery` finds it. With `postgres.desk_url`, the mark
//! may survive while the messages come back. Nothing tells the desk which commits the journal has
//! lost, so it erases all conversations and messages of the last hour's erasures again.

use super::logged_erasures::{ErasedIds, LoggedErasure};
use super::service::VisitorDataService;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_conversation::commit_log::LogPosition;
use frontdesk_core::ids::AuditId;
use frontdesk_core::time::Millis;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use frontdesk_runtime::Job;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The job ends only if the journal shares the desk's server, and then has nothing to do.
const IDLE_INTERVAL: Duration = Duration::from_secs(3_600);
/// Promoting a standby that is further behind is a restore rather than a failover.
const MAX_REPLICATION_LAG: Millis = Millis::from_mins(60);
/// The bits of a UUID of version 7 that follow its time.
const BITS_AFTER_TIME: u32 = 80;

pub(super) fn journal_failover_job(_: FeatureDeps, service: Arc<VisitorDataService>) -> Job {
    Job::every("desk.journal_failover", IDLE_INTERVAL, move || service.clone().watch_journal())
}

#[derive(Default)]
struct JournalWatch {
    /// Lies after the end of the commit log, so that a read brings the run and no entries.
    position: LogPosition,
    /// `None` at the start, because a failover may have happened while no desk was running.
    repaired_run: Option<u64>,
}

impl VisitorDataService {
    async fn watch_journal(self: Arc<Self>) {
        let mut watch = JournalWatch::default();
        loop {
            match self.check_journal_run(&mut watch).await {
                Ok(ControlFlow::Break(())) => return,
                Ok(ControlFlow::Continue(())) => {}
                Err(error) => tracing::debug!(%error, "failed to check the journal, retrying"),
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn check_journal_run(
        &self,
        watch: &mut JournalWatch,
    ) -> Result<ControlFlow<()>, DeskError> {
        let Some(desk_run) = self.read_database_run().await? else {
            return Ok(ControlFlow::Break(()));
        };
        let page = self.sessions.read_commit_log(&watch.position).await?;
        if page.database_run == desk_run {
            return Ok(ControlFlow::Break(()));
        }

        watch.position = page.end;
        for mark in watch.position.0.values_mut() {
            mark.number = i64::MAX.cast_unsigned();
        }
        if watch.repaired_run != Some(page.database_run) {
            self.repeat_recent_erasures().await?;
            watch.repaired_run = Some(page.database_run);
        }
        Ok(ControlFlow::Continue(()))
    }

    /// A failure does not stop the other erasures. Returns the first error.
    async fn repeat_recent_erasures(&self) -> Result<(), DeskError> {
        let since = self.clock.now().as_millis().saturating_sub(MAX_REPLICATION_LAG.get());
        let first_id = AuditId::from_uuid(Uuid::from_u128(u128::from(since) << BITS_AFTER_TIME));
        let select = sql!("SELECT erasure FROM logged_erasures WHERE id >= $1", first_id);
        let rows: Vec<String> = self.desk.store.fetch_all(select.long_read(), Row::read).await?;

        let mut result = Ok(());
        for json in rows {
            // The other rows are removals of access, which never touch the journal.
            if let Ok(erasure) = serde_json::from_str(&json) {
                result = result.and(self.erase_again_in_journal(erasure).await);
            }
        }
        result
    }

    async fn erase_again_in_journal(&self, erasure: LoggedErasure) -> Result<(), DeskError> {
        let site = &erasure.audit.site;
        let erased_at = erasure.audit.author.at;
        match erasure.erased {
            ErasedIds::Message { conversation, seq } => {
                self.remove_message_again(site, conversation, seq, erased_at).await?;
            }
            // The desk's tables have lost nothing, and a visitor who has returned keeps their new data.
            ErasedIds::Conversations { ids, .. } => {
                self.erase_again(site, &ids, &[], erased_at).await?;
            }
        }
        Ok(())
    }
}
