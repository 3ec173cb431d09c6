//! Removes failed uploads, and files that no message names, after an hour. It must never remove a
//! file that was sent. Every desk process sweeps, and repeating a step is harmless.

use crate::conversations::attachments::store::AttachmentListQuery;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::metrics;
use crate::shared::site_records::SiteRecords;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::{
    AttachmentRecord, AttachmentState, UNSENT_ATTACHMENT_LIFETIME,
};
use frontdesk_desk_store::attachments::{AttachmentStore, measure_file_operation};
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use frontdesk_runtime::Job;
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;
use std::time::Duration;

const SWEEP_INTERVAL: Duration = Duration::from_secs(5 * 60);
const FILES_PER_LIST: u32 = 500;
/// Lists of one site in one sweep: 240,000 files an hour. Then the other sites get their turn.
const MAX_LISTS_PER_SITE: usize = 40;
/// Failed deletions after which the sweep leaves a site, because the file store may be unavailable.
const MAX_FAILED_DELETIONS: usize = 10;

pub(super) fn file_sweep_job(
    FeatureDeps { desk, files, clock, .. }: FeatureDeps,
    _: Arc<()>,
) -> Job {
    let sweep = AttachmentSweep { desk, files, clock };
    Job::every("desk.file_sweep", SWEEP_INTERVAL, move || sweep.clone().sweep_and_log_failure())
}

#[derive(Clone)]
struct AttachmentSweep {
    desk: Arc<SiteRecords>,
    files: Arc<dyn AttachmentStore>,
    clock: Arc<dyn Clock>,
}

impl AttachmentSweep {
    async fn sweep_and_log_failure(self) {
        if let Err(error) = self.sweep_all_sites().await {
            tracing::warn!(
                event = "desk.file_sweep_failed",
                %error,
                "failed to remove files that were never sent, retrying in five minutes"
            );
        }
    }

    /// Sweeps every site that has such files, also after a failure. Returns the first error.
    async fn sweep_all_sites(&self) -> Result<(), DeskStoreError> {
        let now = self.clock.now().as_millis();
        let cutoff = now.saturating_sub(UNSENT_ATTACHMENT_LIFETIME.get());
        let cutoff = Timestamp::from_millis(cutoff);
        let select = sql!(
            "SELECT DISTINCT site FROM attachments /*sqlite INDEXED BY unsent_attachments*/
            WHERE state <> 'sent' AND created_at <= $1",
            cutoff
        );
        let sites: Vec<SiteId> = self.desk.store.fetch_all(select, Row::read).await?;

        let mut result = Ok(());
        for site in &sites {
            result = result.and(self.sweep_site(site, cutoff).await);
        }
        result
    }

    async fn sweep_site(&self, site: &SiteId, cutoff: Timestamp) -> Result<(), DeskStoreError> {
        for _ in 0..MAX_LISTS_PER_SITE {
            let query = AttachmentListQuery::UnsentBefore(cutoff, FILES_PER_LIST);
            let unsent = self.desk.store.list_attachment_records(site, query).await?;
            let is_last_list = unsent.len() < FILES_PER_LIST as usize;
            let failures = self.remove_unsent_files(site, unsent).await?;
            if is_last_list || failures == MAX_FAILED_DELETIONS {
                break;
            }
        }
        Ok(())
    }

    /// Deletes bytes before their records. Returns the number of failed deletions.
    async fn remove_unsent_files(
        &self,
        site: &SiteId,
        unsent: Vec<AttachmentRecord>,
    ) -> Result<usize, DeskStoreError> {
        let mut deleted = Vec::new();
        let mut failures = 0;
        for record in unsent {
            let id = record.id;
            let listed_state = record.state;
            let discarded = AttachmentRecord { state: AttachmentState::Discarded, ..record };
            match self.desk.store.advance_attachment_record(discarded, listed_state).await {
                // The file was sent or removed after it was listed.
                Err(DeskStoreError::Missing(_)) => continue,
                other => other?,
            }

            match measure_file_operation("delete", id, self.files.remove_file(site, id)).await {
                Ok(()) => deleted.push(id),
                Err(_) => failures += 1,
            }
            if failures == MAX_FAILED_DELETIONS {
                break;
            }
        }

        if !deleted.is_empty() {
            self.desk.store.remove_attachment_records(site, &deleted).await?;
            metrics::count_erased_expired_data("unsent_attachments", deleted.len() as u32);
        }
        Ok(failures)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conversations::attachments::store_tests::sample_attachment_record;
    use crate::tests::start_desk;
    use AttachmentState::{Discarded, Pending, Sending, Sent, Uploaded};
    use bytes::Bytes;
    use frontdesk_desk_store::attachments::LocalAttachments;
    use frontdesk_fakes::{TestClock, at_minute};
    use std::path::Path;
    use uuid::Uuid;

    const HOUR_MS: u64 = 3_600_000;

    /// A sweep at 02:00.
    async fn start_sweep(folder: &Path) -> AttachmentSweep {
        let desk = Arc::new(start_desk(folder).await);
        desk.setup.ensure_dev_site().await.unwrap();
        let files = Arc::new(LocalAttachments::open(folder.join("files")).unwrap());
        AttachmentSweep {
            desk: desk.records.clone(),
            files,
            clock: TestClock::stopped_at(at_minute(120)),
        }
    }

    async fn add_file(
        sweep: &AttachmentSweep,
        state: AttachmentState,
        at: u64,
    ) -> AttachmentRecord {
        let sample = sample_attachment_record("demo", Uuid::now_v7().as_u128());
        let record = AttachmentRecord { created_at: Timestamp::from_millis(at), state, ..sample };
        sweep.desk.store.add_attachment_record(record.clone()).await.unwrap();
        let content = Bytes::from_static(b"f").into();
        sweep.files.store_file(&record.site, record.id, content).await.unwrap();
        record
    }

    async fn has_file(sweep: &AttachmentSweep, file: &AttachmentRecord) -> bool {
        let record = sweep.desk.store.find_attachment_record(&file.site, file.id).await.unwrap();
        let bytes = sweep.files.open_file(&file.site, file.id).await.unwrap();
        assert_eq!(record.is_some(), bytes.is_some());
        record.is_some()
    }

    #[tokio::test]
    async fn sweep_removes_files_that_were_not_sent_within_an_hour() {
        let folder = tempfile::tempdir().unwrap();
        let sweep = start_sweep(folder.path()).await;
        for state in [Pending, Uploaded, Sending, Sent, Discarded] {
            let old = add_file(&sweep, state, HOUR_MS - 1).await;
            let recent = add_file(&sweep, state, HOUR_MS).await;
            sweep.sweep_all_sites().await.unwrap();
            assert_eq!(has_file(&sweep, &old).await, matches!(state, Sending | Sent), "{state:?}");
            assert!(has_file(&sweep, &recent).await, "{state:?}");
        }
    }

    #[tokio::test]
    async fn file_that_is_sent_during_a_sweep_is_kept() {
        let folder = tempfile::tempdir().unwrap();
        let sweep = start_sweep(folder.path()).await;
        let listed = add_file(&sweep, Uploaded, 0).await;
        let sent = AttachmentRecord { state: Sent, ..listed.clone() };
        sweep.desk.store.advance_attachment_record(sent.clone(), Uploaded).await.unwrap();
        sweep.remove_unsent_files(&sent.site, vec![listed]).await.unwrap();
        assert!(has_file(&sweep, &sent).await);
    }
}
