//! Backups of a journal that is in use, and refused requests.

use super::{BackupError, BackupTarget, check_backup, create_backup, restore_backup};
use crate::attachments::LocalAttachments;
use crate::conformance::attachments::{read_stored_size, try_store_file};
use crate::desk::DeskDatabase;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch};
use frontdesk_core::time::Timestamp;
use frontdesk_store::conformance::sample_data::{read_all_records, single_record_append};
use frontdesk_store::journal::{AppendOutcome, Journal as _};
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use futures::FutureExt as _;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use tempfile::TempDir;
use uuid::Uuid;

const CONVERSATION: ConversationId = ConversationId::from_uuid(Uuid::from_u128(7));
const EPOCH: Epoch = Epoch::new(40);

struct BackupFixture {
    journal: SqliteJournal,
    _desk: DeskDatabase,
    temp: TempDir,
}

impl BackupFixture {
    async fn start() -> Self {
        let temp = tempfile::tempdir().unwrap();
        let folder = DataFolder::lock(temp.path().join("data")).unwrap();
        let journal = SqliteJournal::open(&folder).unwrap();
        journal.claim_shards(&[(ShardId::of_conversation(CONVERSATION), EPOCH)]).await.unwrap();
        let attachments = LocalAttachments::open(folder.path().join("attachments")).unwrap();
        try_store_file(&attachments, 9, 4).await.unwrap();
        Self { journal, _desk: super::open_test_desk(&folder), temp }
    }

    async fn append_event(&self, seq: u32) {
        let outcome =
            self.journal.append(single_record_append(CONVERSATION, EPOCH.get(), seq - 1)).await;
        assert_eq!(outcome, AppendOutcome::Ok);
    }

    fn path(&self, name: &str) -> PathBuf {
        self.temp.path().join(name)
    }

    fn back_up(&self, name: &str) -> Result<super::BackupManifest, BackupError> {
        create_backup(&self.path("data"), &self.path(name), "1.2.3", Timestamp::from_millis(5))
    }
}

#[tokio::test]
async fn restored_journal_accepts_new_shard_owners() {
    let server = BackupFixture::start().await;
    for seq in 1..=5 {
        server.append_event(seq).await;
    }
    let made = server.back_up("backup").unwrap();
    assert_eq!((made.contents.events, made.frontdesk_version.as_str()), (5, "1.2.3"));

    server.append_event(6).await;
    let restored = server.path("new");
    assert_eq!(restore_backup(&server.path("backup"), &restored).unwrap(), made);

    for file in ["journal.db", "desk.db"] {
        let mode = fs::metadata(restored.join(file)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{file}");
    }
    let journal = SqliteJournal::open(&DataFolder::lock(&restored).unwrap()).unwrap();
    assert_eq!(
        read_all_records(&journal, CONVERSATION).await,
        read_all_records(&server.journal, CONVERSATION).await[..5]
    );
    assert_eq!(journal.append(single_record_append(CONVERSATION, 1, 5)).await, AppendOutcome::Ok);
    let files = LocalAttachments::open(restored.join("attachments")).unwrap();
    assert_eq!(read_stored_size(&files, 9).await, Some(4));
}

#[tokio::test]
async fn target_waits_for_the_copy_of_a_dropped_caller() {
    let server = BackupFixture::start().await;
    let target = BackupTarget::Folder(server.path("backups"));

    drop(target.add_backup(&server.path("data"), "first", Timestamp::ZERO).now_or_never());

    assert_eq!(target.list_names().await.unwrap(), ["first"]);
}

fn change_file(path: &Path, edit: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    edit(&mut bytes);
    fs::write(path, bytes).unwrap();
}

/// Replaces the first occurrence.
fn change_manifest(backup: &Path, from: &str, to: &str) {
    let path = backup.join("manifest.json");
    fs::write(&path, fs::read_to_string(&path).unwrap().replacen(from, to, 1)).unwrap();
}

#[tokio::test]
async fn damaged_backup_is_rejected() {
    let server = BackupFixture::start().await;
    server.append_event(1).await;
    server.back_up("backup").unwrap();
    let good = server.path("backup");
    let bad = server.path("bad");
    type BackupDamage = fn(&Path);

    let damages: [(BackupDamage, &str); 7] = [
        (
            |b| change_file(&b.join("journal.db"), |bytes| bytes.truncate(4096)),
            "4096 bytes instead of",
        ),
        (|b| change_file(&b.join("desk.db"), |bytes| bytes[200] ^= 1), "its checksum differs"),
        (|b| fs::remove_file(b.join("desk.db")).unwrap(), "it is missing"),
        (|b| fs::write(b.join("more"), "x").unwrap(), "it is not in the manifest"),
        (|b| change_file(&b.join("manifest.json"), |bytes| bytes.truncate(40)), "EOF"),
        (
            |b| change_manifest(b, "\"events\": 1", "\"events\": 2"),
            "its counts or formats differ from the databases",
        ),
        (|b| change_manifest(b, "1", "2"), "has format 2, this binary supports up to 1"),
    ];

    for (damage, expected_error) in damages {
        copy_folder(&good, &bad);
        check_backup(&bad).unwrap();
        damage(&bad);
        let rejected = restore_backup(&bad, &server.path("new")).unwrap_err();
        assert!(rejected.to_string().contains(expected_error), "{expected_error}: {rejected}");
        assert!(!rejected.is_usage_error() && !server.path("new").exists(), "{expected_error}");
        fs::remove_dir_all(&bad).unwrap();
    }
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_folder(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

#[tokio::test]
async fn existing_folders_are_never_overwritten() {
    let server = BackupFixture::start().await;
    server.back_up("backup").unwrap();
    let twice = server.back_up("backup").unwrap_err();
    assert!(twice.is_usage_error() && twice.to_string().ends_with("already exists"), "{twice}");
    let into_data = restore_backup(&server.path("backup"), &server.path("data")).unwrap_err();
    assert!(
        into_data.is_usage_error() && into_data.to_string().contains("is not empty"),
        "{into_data}"
    );

    let of_nothing =
        create_backup(&server.path("none"), &server.path("b"), "1", Timestamp::from_millis(0));
    assert!(of_nothing.unwrap_err().is_usage_error());
    assert!(
        restore_backup(&server.path("data"), &server.path("new")).unwrap_err().is_usage_error()
    );

    fs::create_dir(server.path("empty")).unwrap();
    restore_backup(&server.path("backup"), &server.path("empty")).unwrap();
    let left: Vec<_> =
        fs::read_dir(server.temp.path()).unwrap().map(|e| e.unwrap().path()).collect();
    assert!(left.iter().all(|path| path.extension().is_none()), "{left:?}");
}

/// A device that is always full takes the place of the disk.
#[test]
fn full_disk_error_names_the_path() {
    let mut full = OpenOptions::new().write(true).open("/dev/full").unwrap();
    let error = full.write_all(b"x").unwrap_err();
    let message = super::file_error(Path::new("/backups/today"))(error).to_string();
    assert!(message.starts_with("/backups/today: No space left"), "{message}");
}
