//! Decides whether a file may leave Frontdesk, if the operator has set a virus scanner.
//!
//! Files enter in many ways: by upload, by email, from messengers, from an import, and as copies
//! in a forward or a split. None of these ways knows the scanner, so none can forget it or lose a
//! file while it is down. Instead, a file is scanned when it is first asked for. Each way out (a
//! download, a signed link, an outgoing email or message, a transcription and both exports) calls
//! `find_checked_attachment`, and hands out bytes only for the verdict `Allowed`.
//!
//! For example, a visitor sends a PDF, and the workspace asks for its verdict as soon as it shows
//! the message. The desk finds none in the record, queues the file and waits a moment. A worker
//! streams the file to the scanner and stores the verdict, which all later readers get at once.
//!
//! The queue is only in memory. After a crash or a failed scan the record still has no verdict, so
//! the next reader queues the file again. No process ever searches the table for work, and files
//! that are older than the scanner need no special treatment. Two desks may scan the same file,
//! which is harmless.

use crate::conversations::virus_scanner::{ScanError, ScanRequest, VirusScanner};
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::site_records::SiteRecords;
use bytes::Bytes;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_desk_core::conversations::virus_scans::{FileScan, FileVerdict};
use frontdesk_desk_rpc::checked_attachments::CheckedAttachment;
use frontdesk_desk_store::attachments::{
    AttachmentStore, measure_file_operation, report_failed_file_operation,
};
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_runtime::Job;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use futures::future::{join, join_all};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A reader waits so long for a scan, which fits into the deadline of a call between roles.
const READER_PATIENCE: Duration = Duration::from_millis(1_500);
/// By default, `clamd` itself gives up on a file after 120 s.
const SCAN_DEADLINE: Duration = Duration::from_secs(150);
/// In each process. Debian's `clamd` has 12 threads.
const SCAN_WORKERS: usize = 4;
/// Three failed probes make the entry in Health broken, so a quiet site knows within a minute.
const PROBE_INTERVAL: Duration = Duration::from_secs(20);

/// `None` unless the file is complete. A file that is not allowed yet may be asked for again.
pub(crate) async fn find_checked_attachment(
    desk: &SiteRecords,
    site: &SiteId,
    id: AttachmentId,
) -> StoreResult<Option<CheckedAttachment>> {
    let found = desk.store.find_attachment_with_scan(site, id).await?;
    let Some((record, scan)) = found.filter(|(record, _)| record.state.is_available()) else {
        return Ok(None);
    };

    let verdict = match &desk.virus_scanner {
        None => scan.verdict.without_scanner(),
        Some(scanner) if scan.is_due(SystemClock.now()) => {
            let mut latest = scanner.queue.request_scan(site, id, scan.verdict);
            // A scanner that hangs must not slow down every page and every outgoing email.
            if !scanner.is_failing() {
                let _known_verdict_holds = timeout(READER_PATIENCE, latest.changed()).await;
            }
            *latest.borrow()
        }
        Some(_) => scan.verdict,
    };
    Ok(Some(CheckedAttachment { record, verdict }))
}

pub(super) fn virus_scan_job(FeatureDeps { desk, files, .. }: FeatureDeps, _: Arc<()>) -> Job {
    let scans = AttachmentScans { desk, files };
    Job::every("desk.virus_scans", PROBE_INTERVAL, move || scans.clone().run())
}

#[derive(Clone)]
pub(super) struct AttachmentScans {
    pub(super) desk: Arc<SiteRecords>,
    pub(super) files: Arc<dyn AttachmentStore>,
}

impl AttachmentScans {
    /// Returns only after a failure, and the job then starts it again.
    async fn run(self) {
        let Some(scanner) = &self.desk.virus_scanner else {
            // A scanner that the operator has removed must not stay in Health. Nothing else is
            // left to do in this process.
            if self.desk.store.remove_health_of_kind(HealthKind::VirusScanner).await.is_ok() {
                std::future::pending::<()>().await;
            }
            return;
        };

        let mut workers = Vec::new();
        for _ in 0..SCAN_WORKERS {
            workers.push(self.scan_requested_files(scanner));
        }
        join(join_all(workers), probe_scanner(scanner)).await;
    }

    pub(super) async fn scan_requested_files(&self, scanner: &VirusScanner) {
        while let Some(ScanRequest { site, id, verdict }) = scanner.queue.next_request().await {
            let Some(found) = self.scan_file(scanner, &site, id).await else { continue };
            let scan = FileScan { verdict: found, at: SystemClock.now() };
            // If this fails, the next reader has the file scanned again.
            if let Err(error) = self.desk.store.record_attachment_scan(&site, id, scan).await {
                tracing::debug!(%error, "failed to store the verdict of a file");
            }
            verdict.send_replace(found);
        }
    }

    /// `None` after a failure of the scanner or of the file store, which is already reported.
    async fn scan_file(
        &self,
        scanner: &VirusScanner,
        site: &SiteId,
        id: AttachmentId,
    ) -> Option<FileVerdict> {
        let opening = measure_file_operation("get", id, self.files.open_file(site, id));
        let opened = timeout(SCAN_DEADLINE, opening).await.ok()?.ok()?;
        // Without its bytes the file would wait for ever, and so would an export.
        let Some(body) = opened else { return Some(FileVerdict::Unscannable) };

        let answer = match scanner.scan_chunks(body.chunks, SCAN_DEADLINE).await {
            Ok(answer) => answer,
            Err(ScanError::UnreadableFile(error)) => {
                report_failed_file_operation("get", id, &error);
                return None;
            }
            Err(_) => return None,
        };
        if answer.verdict != FileVerdict::Allowed {
            tracing::warn!(
                event = "files.blocked_by_scanner",
                %site,
                attachment = %id,
                answer = %answer.text,
                "the virus scanner objects to a file, so nobody can download it"
            );
        }
        Some(answer.verdict)
    }
}

/// Keeps Health current while nobody asks for a file. It scans a few bytes, because `clamd` may
/// answer its command `PING` although it cannot scan.
async fn probe_scanner(scanner: &VirusScanner) {
    loop {
        scanner.scan_bytes(Bytes::from_static(b"Frontdesk"), PROBE_INTERVAL).await;
        sleep(PROBE_INTERVAL).await;
    }
}
