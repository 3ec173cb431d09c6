//! Runs the conformance suite on a real server, and tests what only PostgreSQL does.

use super::PostgresAttachments;
use crate::attachments::{AttachmentStore as _, IncomingFile};
use crate::conformance::attachments::{
    attachment_id, read_stored_size, try_open_file, try_remove_file, try_store_file,
};
use bytes::Bytes;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::connection_pool::PostgresPool;
use frontdesk_store::postgres::test_database::{
    create_empty_database, create_empty_database_on, start_server,
};
use futures::future::join_all;
use futures::{StreamExt as _, stream};
use std::sync::Arc;
use std::time::Duration;

async fn open_store(settings: &PostgresSettings) -> PostgresAttachments {
    PostgresAttachments::open(settings).await.expect("the store opens")
}

crate::attachments_conformance!({
    let settings = create_empty_database().await;
    async move || open_store(&settings).await
});

/// Bytes of all pieces in the database.
async fn sum_stored_bytes(settings: &PostgresSettings) -> i64 {
    let sql = "SELECT coalesce(sum(octet_length(bytes)), 0)::bigint FROM attachment_bytes";
    PostgresPool::new("test", settings, 1)
        .unwrap()
        .query_row(sql, &[])
        .await
        .unwrap()
        .unwrap()
        .get(0)
}

/// Any gateway serves the files that another one has received. Nothing remains of removed files,
/// also if they are removed during their upload.
#[tokio::test]
async fn processes_share_files_and_leave_no_orphans() {
    let settings = create_empty_database().await;
    let first = open_store(&settings).await;
    let second = open_store(&settings).await;
    try_store_file(&first, 1, 600_000).await.unwrap();
    assert_eq!(read_stored_size(&second, 1).await, Some(600_000));
    assert_eq!(sum_stored_bytes(&settings).await, 600_000);
    try_remove_file(&second, 1).await.unwrap();
    assert_eq!(sum_stored_bytes(&settings).await, 0);

    let site = "one".parse().unwrap();
    let id = attachment_id(2);
    let chunks = stream::iter(0..2).then(|_| async {
        second.remove_file(&site, id).await.unwrap();
        Ok(Bytes::from(vec![7; 300_000]))
    });
    assert!(first.store_file(&site, id, IncomingFile::from_chunks(chunks.boxed())).await.is_err());
    assert_eq!(read_stored_size(&second, 2).await, None);
    first.remove_file(&site, id).await.unwrap();
    assert_eq!(sum_stored_bytes(&settings).await, 0);
}

/// The store reconnects by itself.
#[tokio::test]
async fn store_reconnects_after_server_crash() {
    let mut server = start_server();
    let store = open_store(&create_empty_database_on(&server).await).await;
    try_store_file(&store, 1, 300_000).await.unwrap();
    server.kill_server();
    for _ in 0..3 {
        assert!(try_store_file(&store, 2, 1).await.is_err());
        assert!(try_open_file(&store, 1).await.is_err());
    }

    server.restart_server().unwrap();
    while try_remove_file(&store, 2).await.is_err() || try_store_file(&store, 2, 1).await.is_err() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    let body = loop {
        match try_open_file(&store, 1).await {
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
    let store = Arc::new(open_store(&settings).await);
    let upload = |n| {
        let store = store.clone();
        tokio::spawn(async move { try_store_file(&*store, n, 2_000_000).await })
    };
    let uploads: Vec<_> = (1..=8).map(upload).collect();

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
        let found = read_stored_size(&store, n).await;
        assert!(matches!(found, None | Some(2_000_000)), "{found:?}");
        assert!(outcome.is_err() || found.is_some(), "an acknowledged file was lost");
        match found {
            Some(_) => complete_files += 1,
            None => try_remove_file(&store, n).await.unwrap(),
        }
    }
    assert_eq!(sum_stored_bytes(&settings).await, complete_files * 2_000_000);
}

async fn count_stored_files(settings: &PostgresSettings) -> i64 {
    let sql = "SELECT count(*) FROM attachment_files";
    PostgresPool::new("test", settings, 1)
        .unwrap()
        .query_row(sql, &[])
        .await
        .unwrap()
        .unwrap()
        .get(0)
}
