//! The files that wait for the scanner in this process. Several readers of one file share its scan.

use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use tokio::sync::{mpsc, watch};

/// A further file is not queued. Its reader learns that it waits, and asks again.
const MAX_QUEUED_FILES: usize = 256;

/// Dropping it ends the wait of all readers, so a scan that fails needs no cleanup.
pub(crate) struct ScanRequest {
    pub(crate) site: SiteId,
    pub(crate) id: AttachmentId,
    pub(crate) verdict: watch::Sender<FileVerdict>,
}

pub(crate) struct ScanQueue {
    sender: mpsc::Sender<ScanRequest>,
    receiver: tokio::sync::Mutex<mpsc::Receiver<ScanRequest>>,
    unfinished: Mutex<BTreeMap<AttachmentId, watch::Receiver<FileVerdict>>>,
}

impl Default for ScanQueue {
    fn default() -> Self {
        let (sender, receiver) = mpsc::channel(MAX_QUEUED_FILES);
        Self { sender, receiver: tokio::sync::Mutex::new(receiver), unfinished: Mutex::default() }
    }
}

impl ScanQueue {
    /// The result holds the `known` verdict until the scan has given a new one.
    pub(crate) fn request_scan(
        &self,
        site: &SiteId,
        id: AttachmentId,
        known: FileVerdict,
    ) -> watch::Receiver<FileVerdict> {
        let mut unfinished = self.unfinished.lock();
        // This check fails once the request was dropped.
        unfinished.retain(|_, verdict| verdict.has_changed().is_ok());
        if let Some(verdict) = unfinished.get(&id) {
            return verdict.clone();
        }

        let (verdict, receiver) = watch::channel(known);
        if self.sender.try_send(ScanRequest { site: site.clone(), id, verdict }).is_ok() {
            unfinished.insert(id, receiver.clone());
        }
        receiver
    }

    /// Several workers may wait here. It never returns `None`, because the queue keeps a sender.
    pub(crate) async fn next_request(&self) -> Option<ScanRequest> {
        let mut receiver = self.receiver.lock().await;
        receiver.recv().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    #[tokio::test]
    async fn readers_share_a_scan_until_it_has_ended() {
        let queue = ScanQueue::default();
        let site: SiteId = "demo".parse().unwrap();
        let id = AttachmentId::from_uuid(Uuid::from_u128(1));
        let ask = || queue.request_scan(&site, id, FileVerdict::Waiting);
        let readers = [ask(), ask()];

        queue.next_request().await.unwrap().verdict.send_replace(FileVerdict::Infected);

        for reader in &readers {
            assert_eq!(*reader.borrow(), FileVerdict::Infected);
        }
        let later_reader = ask();
        assert_eq!(*later_reader.borrow(), FileVerdict::Waiting);
    }
}
