//! Runs the conformance suite, and tests what only SQLite does.

use super::SqliteDesk;
use crate::conformance::desk::DeskSubject;
use crate::desk::{DeskStore, DeskStoreError};
use crate::sqlite::DataFolder;
use async_trait::async_trait;
use frontdesk_core::audit::AuditQuery;
use frontdesk_core::ids::{AttachmentId, SiteId};
use std::sync::Arc;
use tempfile::TempDir;
use uuid::Uuid;

struct SqliteDeskSubject {
    desk: Option<Arc<SqliteDesk>>,
    temp: TempDir,
}

impl SqliteDeskSubject {
    fn new() -> Self {
        let temp = tempfile::tempdir().unwrap();
        Self { desk: Some(open_desk(&temp)), temp }
    }
}

fn open_desk(temp: &TempDir) -> Arc<SqliteDesk> {
    Arc::new(SqliteDesk::open(&DataFolder::lock(temp.path()).unwrap()).unwrap())
}

#[async_trait]
impl DeskSubject for SqliteDeskSubject {
    fn desk_store(&self) -> Arc<dyn DeskStore> {
        self.desk.clone().expect("the store is open between calls")
    }

    async fn crash_and_reopen_store(&mut self) {
        let desk = self.desk.take().expect("the store is open between calls");
        drop(Arc::into_inner(desk).expect("the test dropped its clones"));
        self.desk = Some(open_desk(&self.temp));
    }

    async fn execute_sql(&self, sql: &str) -> Result<(), String> {
        let file = self.temp.path().join(super::schema::DESK_FILE_NAME);
        let connection = rusqlite::Connection::open(file).map_err(|e| e.to_string())?;
        connection.execute_batch(sql).map_err(|e| e.to_string())
    }
}

crate::desk_conformance!(SqliteDeskSubject::new());

#[tokio::test]
async fn a_closed_desk_is_unavailable() {
    let temp = tempfile::tempdir().unwrap();
    let desk = open_desk(&temp);
    desk.close();
    assert!(matches!(desk.list_sites().await, Err(DeskStoreError::Unavailable(_))));
}

#[tokio::test]
async fn busy_audit_reader_delays_no_other_call() {
    let temp = tempfile::tempdir().unwrap();
    let desk = open_desk(&temp);
    let (release, released) = std::sync::mpsc::channel::<()>();
    let slow_page = desk.audit_reader_thread.run_task(move |_| Ok(released.recv()));
    let mut page = desk.list_audit_entries(AuditQuery::query_for_site("one".parse().unwrap()));
    assert!(futures::poll!(&mut page).is_pending());
    assert!(desk.list_sites().await.is_ok());
    assert!(futures::poll!(&mut page).is_pending());
    drop(release);
    assert!(slow_page.await.is_ok() && page.await.is_ok());
}

/// A backup that reads the log makes the removal fail.
#[tokio::test(start_paused = true)]
async fn failed_removal_of_attachment_records_can_be_repeated() {
    const FILE_NAME: &str = "Mlog7Qx";
    let subject = SqliteDeskSubject::new();
    let desk = subject.desk.clone().unwrap();
    let insert_record = format!(
        "INSERT INTO sites VALUES ('one', 1, '', '');
        INSERT INTO attachments (id, site, conversation, name, media_type, size, created_at, state)
            VALUES (zeroblob(16), 'one', zeroblob(16), '{FILE_NAME}', '', 1, 1, 'sent')"
    );
    subject.execute_sql(&insert_record).await.unwrap();
    let site: SiteId = "one".parse().unwrap();
    let ids = [AttachmentId::from_uuid(Uuid::nil())];
    let backup =
        rusqlite::Connection::open(subject.temp.path().join(super::schema::DESK_FILE_NAME))
            .unwrap();
    backup.execute_batch("BEGIN").unwrap();
    backup.query_row("SELECT id FROM sites", [], |_| Ok(())).unwrap();
    assert!(desk.remove_attachment_records(&site, &ids).await.is_err());
    let record = desk.find_attachment_record(&site, ids[0]).await.unwrap();
    assert!(record.is_some(), "the caller must find the record again");
    backup.execute_batch("COMMIT").unwrap();
    assert_eq!(desk.remove_attachment_records(&site, &ids).await, Ok(()));
    assert_eq!(desk.find_attachment_record(&site, ids[0]).await, Ok(None));
    for entry in std::fs::read_dir(subject.temp.path()).unwrap() {
        let path = entry.unwrap().path();
        let bytes = std::fs::read(&path).unwrap();
        let contains_name = bytes.windows(FILE_NAME.len()).any(|part| part == FILE_NAME.as_bytes());
        assert!(!contains_name, "{}", path.display());
    }
}

/// SQLite removes a replaced row without running triggers.
#[tokio::test]
async fn the_audit_log_cannot_be_replaced() {
    let subject = SqliteDeskSubject::new();
    let replace_entry = "INSERT OR REPLACE INTO audit VALUES
        (x'01', 'one', 1, x'02', '', 'agent', 'watch', '', '{}', '')";
    subject.execute_sql("INSERT INTO sites VALUES ('one', 1, '', '')").await.unwrap();
    subject.execute_sql(replace_entry).await.unwrap();
    for sql in [
        replace_entry,
        &replace_entry.replace("watch", "none"),
        "REPLACE INTO audit SELECT * FROM audit",
    ] {
        let refused = subject.execute_sql(sql).await.unwrap_err();
        assert!(
            refused.contains("audit log entries cannot be changed or removed"),
            "{sql}: {refused}"
        );
    }
}
