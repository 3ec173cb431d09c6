//! Tests that every `AttachmentStore` must pass. They use only the trait.
//!
//! `attachments_conformance!` makes a test of each function here. Each test gets a function
//! that opens the store on an empty storage of its own. Calling it again imitates a crash.

use crate::attachments::{AttachmentBody, AttachmentError, AttachmentStore, IncomingFile};
use bytes::Bytes;
use frontdesk_core::ids::AttachmentId;
use frontdesk_store::conformance::sample_data::site_id;
use futures::future::join_all;
use futures::{StreamExt as _, TryStreamExt as _, poll, stream};
use std::io;
use std::pin::pin;
use tokio::sync::Barrier;
use uuid::Uuid;

/// Makes a module with the tests of the suite. The argument is an expression that returns a new
/// opening function. It may use `await`.
#[macro_export]
macro_rules! attachments_conformance {
    ($new:expr) => {
        $crate::attachments_conformance!(@tests $new;
            files_are_visible_only_in_their_site,
            files_of_any_size_survive_crash,
            removed_file_is_gone,
            reader_of_removed_file_gets_all_or_an_error,
            slow_uploads_do_not_wait_for_each_other,
            idle_downloads_do_not_block_others,
            interrupted_upload_stores_no_file,
            cancelled_upload_leaves_no_partial_file,
        );
    };
    (@tests $new:expr; $($name:ident),* $(,)?) => {
        $(
            #[tokio::test]
            async fn $name() {
                $crate::conformance::attachments::$name($new).await;
            }
        )*
    };
}

/// A file of one site does not exist for another site, and cannot replace a file of that site.
pub async fn files_are_visible_only_in_their_site<S: AttachmentStore>(open: impl AsyncFn() -> S) {
    let store = open().await;
    let first = sample_bytes(1, 200_000);
    let second = sample_bytes(2, 10);
    store_sample_file(&store, "one", 1, &first).await;
    assert_eq!(read_sample_file(&store, "two", 1).await, None);
    assert_eq!(read_sample_file(&store, "one", 2).await, None);
    store_sample_file(&store, "two", 1, &second).await;
    store.remove_file(&site_id("two"), attachment_id(2)).await.expect("harmless");
    assert_eq!(read_sample_file(&store, "one", 1).await, Some(first.clone()));
    assert_eq!(read_sample_file(&store, "two", 1).await, Some(second));
    store.remove_file(&site_id("two"), attachment_id(1)).await.expect("removed");
    assert_eq!(read_sample_file(&store, "one", 1).await, Some(first));
}

/// From an empty file to 10 MiB, also around the sizes of pieces.
pub async fn files_of_any_size_survive_crash<S: AttachmentStore>(open: impl AsyncFn() -> S) {
    const KIB: usize = 1024;
    let sizes_around = |size: usize| [size - 1, size, size + 1];
    let mut sizes = vec![0, 1, 10 * KIB * KIB];
    sizes.extend([64 * KIB, 256 * KIB, 512 * KIB].into_iter().flat_map(sizes_around));
    let mut store = open().await;
    for (n, size) in (1..).zip(&sizes) {
        store_sample_file(&store, "one", n, &sample_bytes(n as u8, *size)).await;
    }

    for _ in 0..2 {
        for (n, size) in (1..).zip(&sizes) {
            let found = read_sample_file(&store, "one", n).await;
            // `assert_eq` would print the whole files.
            assert!(found == Some(sample_bytes(n as u8, *size)), "{size} bytes");
        }
        store = open().await;
    }
}

/// Removing a missing file is harmless, and the id may be used again.
pub async fn removed_file_is_gone<S: AttachmentStore>(open: impl AsyncFn() -> S) {
    for round in 0..2 {
        let store = open().await;
        store_sample_file(&store, "one", 1, &sample_bytes(round, 300_000)).await;
        assert_eq!(read_sample_file(&store, "one", 1).await, Some(sample_bytes(round, 300_000)));
        for _ in 0..2 {
            store.remove_file(&site_id("one"), attachment_id(1)).await.expect("harmless");
            assert_eq!(read_sample_file(&store, "one", 1).await, None);
        }
        drop(store);
        assert_eq!(read_sample_file(&open().await, "one", 1).await, None);
    }
}

/// A file that is removed during a download never seems to be shorter.
pub async fn reader_of_removed_file_gets_all_or_an_error<S: AttachmentStore>(
    open: impl AsyncFn() -> S,
) {
    let store = open().await;
    let content = sample_bytes(1, 1_500_000);
    store_sample_file(&store, "one", 1, &content).await;
    let mut body = open_sample_file(&store, "one", 1).await.expect("the file exists");
    let first = body.chunks.next().await.expect("the file has chunks").expect("readable");
    store.remove_file(&site_id("one"), attachment_id(1)).await.expect("removed");
    if let Ok(rest) = body.chunks.try_collect::<Vec<Bytes>>().await {
        assert!([first.to_vec(), rest.concat()].concat() == content);
    }
}

/// No upload gets its second half before all others have received their first half.
pub async fn slow_uploads_do_not_wait_for_each_other<S: AttachmentStore>(
    open: impl AsyncFn() -> S,
) {
    const UPLOADS: usize = 40;
    let store = open().await;
    let content = sample_bytes(1, 2_000);
    let site = site_id("one");
    let all_began = Barrier::new(UPLOADS);
    let uploads = (0..UPLOADS as u128).map(|n| {
        let second_half = stream::once(async {
            all_began.wait().await;
            Ok(content.slice(1_000..))
        });
        let chunks = stream::iter([Ok(content.slice(..1_000))]).chain(second_half);
        store.store_file(&site, attachment_id(n), IncomingFile::from_chunks(chunks.boxed()))
    });
    assert!(join_all(uploads).await.iter().all(Result::is_ok));
    assert_eq!(read_sample_file(&store, "one", 0).await, Some(content));
}

pub async fn idle_downloads_do_not_block_others<S: AttachmentStore>(open: impl AsyncFn() -> S) {
    let store = open().await;
    let content = sample_bytes(1, 1_000);
    store_sample_file(&store, "one", 1, &content).await;
    let _idle = join_all((0..40).map(|_| open_sample_file(&store, "one", 1))).await;
    store_sample_file(&store, "one", 2, &content).await;
    assert_eq!(read_sample_file(&store, "one", 2).await, Some(content));
}

pub async fn interrupted_upload_stores_no_file<S: AttachmentStore>(open: impl AsyncFn() -> S) {
    let store = open().await;
    let site = site_id("one");
    let id = attachment_id(1);
    let chunks = stream::iter([Ok(sample_bytes(1, 600_000)), Err(io::Error::other("gone"))]);
    let stored = store.store_file(&site, id, IncomingFile::from_chunks(chunks.boxed())).await;
    assert!(matches!(stored, Err(AttachmentError::Interrupted)), "{stored:?}");
    assert_eq!(read_sample_file(&store, "one", 1).await, None);
    store.remove_file(&site, id).await.expect("removed");
}

/// An upload that is dropped at any point is stored completely or not at all, and does not block
/// later uploads.
pub async fn cancelled_upload_leaves_no_partial_file<S: AttachmentStore>(
    open: impl AsyncFn() -> S,
) {
    let store = open().await;
    let content = sample_bytes(1, 1_000_000);
    for (n, polls) in (1..).zip([1, 2, 5, 20, 50, 100, 200, 400, 1_000, 5_000]) {
        {
            let site = site_id("one");
            let id = attachment_id(n);
            let mut cancelled_upload = pin!(store.store_file(&site, id, content.clone().into()));
            for _ in 0..polls {
                if poll!(&mut cancelled_upload).is_ready() {
                    break;
                }
                tokio::task::yield_now().await;
            }
        }
        let found = read_sample_file(&store, "one", n).await;
        assert!(found.is_none_or(|found| found == content), "a partial file after {polls} polls");
        store_sample_file(&store, "two", n, &content).await;
        assert!(read_sample_file(&store, "two", n).await == Some(content.clone()));
    }
}

pub fn attachment_id(n: u128) -> AttachmentId {
    AttachmentId::from_uuid(Uuid::from_u128(n))
}

/// Pieces of it differ from each other, and from the same pieces with another seed.
fn sample_bytes(seed: u8, byte_count: usize) -> Bytes {
    (0..byte_count).map(|n| (n as u8) ^ (n >> 8) as u8 ^ (n >> 16) as u8 ^ seed).collect()
}

pub async fn store_sample_file(
    store: &dyn AttachmentStore,
    site_name: &str,
    n: u128,
    bytes: &Bytes,
) {
    store
        .store_file(&site_id(site_name), attachment_id(n), bytes.clone().into())
        .await
        .expect("stored");
}

async fn open_sample_file(
    store: &dyn AttachmentStore,
    site_name: &str,
    n: u128,
) -> Option<AttachmentBody> {
    store.open_file(&site_id(site_name), attachment_id(n)).await.expect("readable")
}

/// Reads the whole file and checks its length.
pub async fn read_sample_file(
    store: &dyn AttachmentStore,
    site_name: &str,
    n: u128,
) -> Option<Bytes> {
    let body = open_sample_file(store, site_name, n).await?;
    let pieces: Vec<Bytes> = body.chunks.try_collect().await.expect("readable");
    let bytes = pieces.concat();
    assert_eq!(bytes.len() as u64, body.size_bytes);
    Some(bytes.into())
}

/// Stores so many bytes as file `n` of the site `one`.
pub async fn try_store_file(
    store: &dyn AttachmentStore,
    n: u128,
    byte_count: usize,
) -> Result<(), AttachmentError> {
    store
        .store_file(&site_id("one"), attachment_id(n), Bytes::from(vec![7; byte_count]).into())
        .await
}

pub async fn try_open_file(
    store: &dyn AttachmentStore,
    n: u128,
) -> Result<Option<AttachmentBody>, AttachmentError> {
    store.open_file(&site_id("one"), attachment_id(n)).await
}

pub async fn try_remove_file(store: &dyn AttachmentStore, n: u128) -> Result<(), AttachmentError> {
    store.remove_file(&site_id("one"), attachment_id(n)).await
}

pub async fn read_stored_size(store: &dyn AttachmentStore, n: u128) -> Option<usize> {
    read_sample_file(store, "one", n).await.map(|bytes| bytes.len())
}
