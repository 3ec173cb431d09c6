//! The operator's virus scanner, and its entry in Health. `attachments/scans.rs` uses it for the
//! files of conversations, and `images` for public pictures.

mod clamd;
#[cfg(test)]
pub(crate) mod fake_clamd;
mod limit_check;
mod scan_queue;

pub(crate) use clamd::{ClamdAddress, ScanError};
pub(crate) use scan_queue::ScanRequest;

use crate::shared::store::DeskStore;
use bytes::Bytes;
use clamd::{ClamdAnswer, ScannedChunks};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use futures::{StreamExt as _, stream};
use limit_check::check_reports_limits;
use scan_queue::ScanQueue;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::timeout;

pub(crate) struct VirusScanner {
    address: ClamdAddress,
    store: DeskStore,
    pub(crate) queue: ScanQueue,
    has_failed: AtomicBool,
    /// A failure clears it, because the scanner may come back with other options.
    is_checked: AtomicBool,
}

impl VirusScanner {
    pub(crate) fn new(address: ClamdAddress, store: DeskStore) -> Self {
        Self {
            address,
            store,
            queue: ScanQueue::default(),
            has_failed: AtomicBool::new(false),
            is_checked: AtomicBool::new(false),
        }
    }

    /// Whether the last scan in this process has failed.
    pub(crate) fn is_failing(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed)
    }

    /// `Waiting` if the scanner gives no verdict.
    pub(crate) async fn scan_bytes(&self, content: Bytes, deadline: Duration) -> FileVerdict {
        let chunks: ScannedChunks = stream::iter([Ok(content)]).boxed();
        let scanned = self.scan_chunks(chunks, deadline).await;
        scanned.map_or(FileVerdict::Waiting, |answer| answer.verdict)
    }

    /// Reports each success and each failure of the scanner to Health.
    pub(crate) async fn scan_chunks(
        &self,
        chunks: ScannedChunks,
        deadline: Duration,
    ) -> Result<ClamdAnswer, ScanError> {
        let scanned = timeout(deadline, self.check_and_scan(chunks)).await;
        let scanned = scanned.unwrap_or(Err(ScanError::TimedOut));
        if matches!(scanned, Err(ScanError::UnreadableFile(_))) {
            return scanned;
        }

        let failure = scanned.as_ref().err().map(ToString::to_string);
        if failure.is_some() {
            self.is_checked.store(false, Ordering::Relaxed);
        }
        let was_failing = self.has_failed.swap(failure.is_some(), Ordering::Relaxed);
        if let Some(error) = &failure
            && !was_failing
        {
            tracing::warn!(
                event = "files.scanner_failed",
                %error,
                "failed to scan for viruses, so files without a verdict cannot be downloaded"
            );
        }
        let subject = HealthSubject::of_server(HealthKind::VirusScanner);
        self.store.report_attempt(&subject, failure, SystemClock.now()).await;
        scanned
    }

    async fn check_and_scan(&self, chunks: ScannedChunks) -> Result<ClamdAnswer, ScanError> {
        if !self.is_checked.load(Ordering::Relaxed) {
            check_reports_limits(&self.address).await?;
            self.is_checked.store(true, Ordering::Relaxed);
        }
        self.address.scan(chunks).await
    }
}
