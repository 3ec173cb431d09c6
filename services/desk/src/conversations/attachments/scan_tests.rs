//! Tests the verdicts of files and pictures against a stand-in for `clamd`.

#![expect(clippy::disallowed_methods, reason = "tasks of tests need no names")]

use super::scans::{AttachmentScans, find_checked_attachment};
use super::store_tests::sample_attachment_record;
use crate::conversations::virus_scanner::ClamdAddress;
use crate::conversations::virus_scanner::fake_clamd::{FakeClamd, MAX_STREAM_BYTES, VIRUS};
use crate::shared::site_records::SiteRecords;
use crate::sites::images::{store_agent_picture, store_uploaded_image};
use crate::tests::{demo_site_id, start_desk};
use bytes::Bytes;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{AgentId, AttachmentId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::virus_scans::FileVerdict::{
    Allowed, Infected, Unscannable, Waiting,
};
use frontdesk_desk_core::conversations::virus_scans::{FileScan, FileVerdict};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_rpc::checked_attachments::require_allowed_file;
use frontdesk_desk_store::attachments::LocalAttachments;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use tempfile::TempDir;
use uuid::Uuid;

struct ScanFixture {
    clamd: Arc<FakeClamd>,
    scans: AttachmentScans,
    /// A desk on the same database, whose operator has set no scanner.
    desk_without_scanner: Arc<SiteRecords>,
    agent: AgentId,
    _folder: TempDir,
}

impl ScanFixture {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let plain = start_desk(folder.path()).await;
        let agent = plain.setup.ensure_dev_site().await.unwrap().accounts[0].account.id;
        let clamd = FakeClamd::start().await;
        let address = ClamdAddress::from_setting(&clamd.address).unwrap();
        let database = DeskDatabase::clone(&plain.records.store);
        let scans = AttachmentScans {
            desk: Arc::new(SiteRecords::new(database).with_virus_scanner(Some(address))),
            files: Arc::new(LocalAttachments::open(folder.path().join("files")).unwrap()),
        };

        let worker = scans.clone();
        tokio::spawn(async move {
            worker.scan_requested_files(worker.desk.virus_scanner.as_ref().unwrap()).await;
        });
        Self { clamd, scans, desk_without_scanner: plain.records.clone(), agent, _folder: folder }
    }

    async fn add_file(&self, content: &str) -> AttachmentId {
        let record = sample_attachment_record("demo", Uuid::now_v7().as_u128());
        let content = Bytes::from(content.to_owned());
        self.scans.desk.store.add_attachment_record(record.clone()).await.unwrap();
        self.scans.files.store_file(&record.site, record.id, content.into()).await.unwrap();
        record.id
    }

    /// Asks as a reader does, and returns the verdict that is stored once that scan has ended.
    async fn ask_and_await_scan(&self, id: AttachmentId) -> FileVerdict {
        let desk = &self.scans.desk;
        let site = demo_site_id();
        let queue = &desk.virus_scanner.as_ref().unwrap().queue;
        let mut scan = queue.request_scan(&site, id, Waiting);
        while scan.changed().await.is_ok() {}
        desk.store.find_attachment_with_scan(&site, id).await.unwrap().unwrap().1.verdict
    }

    async fn count_failures_in_health(&self) -> u32 {
        let subject = HealthSubject::of_server(HealthKind::VirusScanner);
        self.scans.desk.store.find_health_entry(&subject).await.unwrap().unwrap().failures
    }
}

async fn read_verdict(desk: &SiteRecords, id: AttachmentId) -> FileVerdict {
    find_checked_attachment(desk, &demo_site_id(), id).await.unwrap().unwrap().verdict
}

/// Asks again while the verdict is `known`, because a busy machine may exhaust a reader's patience.
async fn read_next_verdict(
    desk: &SiteRecords,
    id: AttachmentId,
    known: FileVerdict,
) -> FileVerdict {
    for _ in 0..20 {
        let verdict = read_verdict(desk, id).await;
        if verdict != known {
            return verdict;
        }
    }
    known
}

#[tokio::test]
async fn first_reader_has_a_file_scanned_and_later_ones_get_the_stored_verdict() {
    let fixture = ScanFixture::start().await;
    let desk = &fixture.scans.desk;
    let large = "a".repeat(MAX_STREAM_BYTES + 1);

    for (content, expected) in [("", Allowed), (VIRUS, Infected), (large.as_str(), Unscannable)] {
        let id = fixture.add_file(content).await;
        assert_eq!(read_next_verdict(desk, id, Waiting).await, expected);
        let scanned_files = fixture.clamd.scanned_files.load(SeqCst);

        assert_eq!(read_verdict(desk, id).await, expected);
        assert_eq!(fixture.clamd.scanned_files.load(SeqCst), scanned_files);
    }
}

#[tokio::test]
async fn file_waits_while_the_scanner_is_down_and_health_says_so() {
    let fixture = ScanFixture::start().await;
    let id = fixture.add_file("a bill").await;

    fixture.clamd.is_broken.store(true, SeqCst);
    for _ in 0..3 {
        assert_eq!(fixture.ask_and_await_scan(id).await, Waiting);
    }
    assert_eq!(fixture.count_failures_in_health().await, 3);
    assert_eq!(read_verdict(&fixture.scans.desk, id).await, Waiting);

    fixture.clamd.is_broken.store(false, SeqCst);
    // The first of these may join the scan that the reader above has started.
    fixture.ask_and_await_scan(id).await;
    assert_eq!(fixture.ask_and_await_scan(id).await, Allowed);
    assert_eq!(fixture.count_failures_in_health().await, 0);
}

#[tokio::test]
async fn old_finding_is_checked_again() {
    let fixture = ScanFixture::start().await;
    let desk = &fixture.scans.desk;
    let id = fixture.add_file("a bill").await;
    let finding = FileScan { verdict: Infected, at: Timestamp::ZERO };
    desk.store.record_attachment_scan(&demo_site_id(), id, finding).await.unwrap();

    assert_eq!(read_next_verdict(desk, id, Infected).await, Allowed);
}

#[tokio::test]
async fn desk_without_a_scanner_withholds_only_a_known_virus() {
    let fixture = ScanFixture::start().await;
    let unscanned = fixture.add_file(VIRUS).await;
    let known = fixture.add_file(VIRUS).await;
    fixture.ask_and_await_scan(known).await;

    assert_eq!(read_verdict(&fixture.desk_without_scanner, unscanned).await, Allowed);
    assert_eq!(read_verdict(&fixture.desk_without_scanner, known).await, Infected);
}

#[tokio::test]
async fn public_picture_is_stored_only_with_a_good_verdict() {
    let fixture = ScanFixture::start().await;
    let desk = &fixture.scans.desk;
    let site = demo_site_id();
    let photo = include_bytes!("../../sites/images/samples/photo.png").to_vec();

    for verdict in [Allowed, Infected, Waiting] {
        fixture.clamd.has_wrong_signature.store(verdict == Infected, SeqCst);
        fixture.clamd.is_broken.store(verdict == Waiting, SeqCst);

        let logo = store_uploaded_image(desk, &site, photo.clone()).await.map(drop);
        let portrait = store_agent_picture(desk, &site, fixture.agent, Some(photo.clone())).await;

        assert_eq!(logo.map_err(ApiError::from), require_allowed_file(verdict));
        assert_eq!(portrait.map_err(ApiError::from), require_allowed_file(verdict));
    }
}
