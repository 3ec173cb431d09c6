//! Runs the conformance suite on a real server, and tests what only PostgreSQL does.

use super::PostgresAttachments;
use crate::attachments::{AttachmentStore, IncomingFile};
use crate::conformance::attachments::AttachmentsSubject;
use crate::postgres::PostgresSettings;
use crate::postgres::connection_pool::PostgresPool;
use crate::postgres::test_database::{
    create_empty_database, create_empty_database_on, start_server,
};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::{AttachmentId, SiteId};
use futures::future::join_all;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

struct PostgresAttachmentsSubject {
    settings: PostgresSettings,
    store: Arc<PostgresAttachments>,
}

impl PostgresAttachmentsSubject {
    async fn new() -> Self {
        let settings = create_empty_database().await;
        Self { store: open_store(&settings).await, settings }
    }
}

async fn open_store(settings: &PostgresSettings) -> Arc<PostgresAttachments> {
    Arc::new(PostgresAttachments::open(settings).await.expect("the store opens"))
}

#[async_trait]
impl AttachmentsSubject for PostgresAttachmentsSubject {
    fn attachment_store(&self) -> Arc<dyn AttachmentStore> {
        self.store.clone()
    }

    async fn crash_and_reopen_store(&mut self) {
        self.store = open_store(&self.settings).await;
    }
}

crate::attachments_conformance!(PostgresAttachmentsSubject::new().await);

fn test_site_id() -> SiteId {
    "one".parse().unwrap()
}

fn attachment_id(n: u128) -> AttachmentId {
    AttachmentId::from_uuid(Uuid::from_u128(n))
}

fn sample_bytes(byte_count: usize) -> IncomingFile<'static> {
    Bytes::from(vec![7; byte_count]).into()
}

/// The size of a file that can be read; `None` if there is none.
async fn read_stored_size(store: &PostgresAttachments, id: AttachmentId) -> Option<usize> {
    let body = store.open_file(&test_site_id(), id).await.unwrap()?;
    Some(body.chunks.try_collect::<Vec<_>>().await.unwrap().concat().len())
}

/// Bytes of all pieces in the database.
async fn sum_stored_bytes(settings: &PostgresSettings) -> i64 {
    let sql = "SELECT coalesce(sum(octet_length(bytes)), 0)::bigint FROM attachment_bytes";
    PostgresPool::new(settings, 1).unwrap().query_row(sql, &[]).await.unwrap().unwrap().get(0)
}

/// Any gateway serves the files that another one has received. Nothing remains of removed files,
/// also if they are removed during their upload.
#[tokio::test]
async fn processes_share_files_and_leave_no_orphans() {
    let settings = create_empty_database().await;
    let (first, second) = (open_store(&settings).await, open_store(&settings).await);
    let (site, id) = (test_site_id(), attachment_id(1));
    first.store_file(&site, id, sample_bytes(600_000)).await.unwrap();
    assert_eq!(read_stored_size(&second, id).await, Some(600_000));
    assert_eq!(sum_stored_bytes(&settings).await, 600_000);
    second.remove_file(&site, id).await.unwrap();
    assert_eq!(sum_stored_bytes(&settings).await, 0);

    let id = attachment_id(2);
    let chunks = stream::iter(0..2).then(|_| async {
        second.remove_file(&site, id).await.unwrap();
        Ok(Bytes::from(vec![7; 300_000]))
    });
    assert!(first.store_file(&site, id, IncomingFile::from_chunks(chunks.boxed())).await.is_err());
    assert_eq!(read_stored_size(&second, id).await, None);
    first.remove_file(&site, id).await.unwrap();
    assert_eq!(sum_stored_bytes(&settings).await, 0);
}

/// The store reconnects by itself.
#[tokio::test]
async fn store_reconnects_after_server_crash() {
    let mut server = start_server();
    let store = open_store(&create_empty_database_on(&server).await).await;
    store.store_file(&test_site_id(), attachment_id(1), sample_bytes(300_000)).await.unwrap();
    server.kill_server();
    for _ in 0..3 {
        assert!(
            store.store_file(&test_site_id(), attachment_id(2), sample_bytes(1)).await.is_err()
        );
        assert!(store.open_file(&test_site_id(), attachment_id(1)).await.is_err());
    }
    server.restart_server().unwrap();
    while store.remove_file(&test_site_id(), attachment_id(2)).await.is_err()
        || store.store_file(&test_site_id(), attachment_id(2), sample_bytes(1)).await.is_err()
    {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let body = loop {
        match store.open_file(&test_site_id(), attachment_id(1)).await {
            Ok(body) => break body.expect("an acknowledged file is kept"),
            Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    };
    assert_eq!(body.size_bytes, 300_000);
}

/// The server dies during uploads. Each file is complete or missing, and acknowledged files are
/// there.
#[tokio::test]
async fn server_crash_leaves_no_partial_files() {
    let mut server = start_server();
    let settings = create_empty_database_on(&server).await;
    let store = open_store(&settings).await;
    let uploads: Vec<_> = (1..=8)
        .map(|n| {
            let store = store.clone();
            tokio::spawn(async move {
                store.store_file(&test_site_id(), attachment_id(n), sample_bytes(2_000_000)).await
            })
        })
        .collect();
    // `kill_server` blocks the thread, so the uploads stop wherever they are.
    while count_stored_files(&settings).await == 0 {
        tokio::task::yield_now().await;
    }
    server.kill_server();
    let outcomes: Vec<_> = join_all(uploads).await.into_iter().map(Result::unwrap).collect();
    server.restart_server().unwrap();
    // A new store, because the connections of the old one wait a little before they try again.
    let store = loop {
        match PostgresAttachments::open(&settings).await {
            Ok(store) => break store,
            Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    };
    let mut complete_files = 0;
    for (n, outcome) in (1..).zip(outcomes) {
        let found = read_stored_size(&store, attachment_id(n)).await;
        assert!(matches!(found, None | Some(2_000_000)), "{found:?}");
        assert!(outcome.is_err() || found.is_some(), "an acknowledged file was lost");
        match found {
            Some(_) => complete_files += 1,
            None => store.remove_file(&test_site_id(), attachment_id(n)).await.unwrap(),
        }
    }
    assert_eq!(sum_stored_bytes(&settings).await, complete_files * 2_000_000);
}

async fn count_stored_files(settings: &PostgresSettings) -> i64 {
    let sql = "SELECT count(*) FROM attachment_files";
    PostgresPool::new(settings, 1).unwrap().query_row(sql, &[]).await.unwrap().unwrap().get(0)
}
