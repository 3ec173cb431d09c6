//! Moves uploaded files to a new store without copying them. New files go to the new store. A file
//! that is not there is read from the old store. A removed file is removed from both.

use super::{AttachmentBody, AttachmentError, AttachmentStore, IncomingFile};
use async_trait::async_trait;
use frontdesk_core::ids::{AttachmentId, SiteId};

/// Every process must use both stores, in the same order.
pub struct MigratingAttachments<New, Old> {
    new_store: New,
    old_store: Old,
}

impl<New: AttachmentStore, Old: AttachmentStore> MigratingAttachments<New, Old> {
    /// `new_store` gets new files; `old_store` contains the earlier ones.
    pub fn new(new_store: New, old_store: Old) -> Self {
        Self { new_store, old_store }
    }
}

#[async_trait]
impl<New: AttachmentStore, Old: AttachmentStore> AttachmentStore
    for MigratingAttachments<New, Old>
{
    /// Hides an older file with the same id, which is removed together with this one.
    async fn store_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
        content: IncomingFile<'_>,
    ) -> Result<(), AttachmentError> {
        self.new_store.store_file(site, id, content).await
    }

    /// An error of the new store does not mean that the file is missing, so the old store is not
    /// asked then.
    async fn open_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentBody>, AttachmentError> {
        match self.new_store.open_file(site, id).await? {
            Some(body) => Ok(Some(body)),
            None => self.old_store.open_file(site, id).await,
        }
    }

    /// Begins with the old store. Otherwise a failure could make a hidden file visible again.
    async fn remove_file(&self, site: &SiteId, id: AttachmentId) -> Result<(), AttachmentError> {
        self.old_store.remove_file(site, id).await?;
        self.new_store.remove_file(site, id).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attachments::LocalAttachments;
    use crate::conformance::attachments::AttachmentsSubject;
    use crate::postgres::PostgresAttachments;
    use crate::postgres::test_database::create_empty_database;
    use crate::s3::S3Attachments;
    use crate::s3::test_server::TestS3Server;
    use bytes::Bytes;
    use futures::TryStreamExt as _;
    use std::path::Path;
    use std::sync::Arc;
    use tempfile::TempDir;
    use uuid::Uuid;

    type MigratingLocalAttachments = MigratingAttachments<LocalAttachments, LocalAttachments>;

    fn open_migrating_folders(root: &Path) -> Arc<MigratingLocalAttachments> {
        let open_folder = |name| LocalAttachments::open(root.join(name)).unwrap();
        Arc::new(MigratingAttachments::new(open_folder("new"), open_folder("old")))
    }

    struct MigratingAttachmentsSubject {
        temp: TempDir,
        store: Arc<MigratingLocalAttachments>,
    }

    impl MigratingAttachmentsSubject {
        fn new() -> Self {
            let temp = tempfile::tempdir().unwrap();
            Self { store: open_migrating_folders(temp.path()), temp }
        }
    }

    #[async_trait]
    impl AttachmentsSubject for MigratingAttachmentsSubject {
        fn attachment_store(&self) -> Arc<dyn AttachmentStore> {
            self.store.clone()
        }

        async fn crash_and_reopen_store(&mut self) {
            self.store = open_migrating_folders(self.temp.path());
        }
    }

    crate::attachments_conformance!(MigratingAttachmentsSubject::new());

    fn test_site_id() -> SiteId {
        "one".parse().unwrap()
    }

    fn attachment_id(n: u128) -> AttachmentId {
        AttachmentId::from_uuid(Uuid::from_u128(n))
    }

    async fn read_file_bytes(store: &dyn AttachmentStore, n: u128) -> Option<Vec<u8>> {
        let body = store.open_file(&test_site_id(), attachment_id(n)).await.unwrap()?;
        Some(body.chunks.try_collect::<Vec<_>>().await.unwrap().concat())
    }

    async fn store_file_bytes(store: &dyn AttachmentStore, n: u128, bytes: &'static [u8]) {
        store
            .store_file(&test_site_id(), attachment_id(n), Bytes::from_static(bytes).into())
            .await
            .unwrap();
    }

    /// A cluster moves its files from the database to an object store, which is unreachable for a
    /// while.
    #[tokio::test]
    async fn files_of_old_store_stay_usable() {
        let settings = create_empty_database().await;
        let open_old_store = async || PostgresAttachments::open(&settings).await.unwrap();
        let old_store = open_old_store().await;
        store_file_bytes(&old_store, 1, b"kept").await;
        store_file_bytes(&old_store, 2, b"replaced").await;
        store_file_bytes(&old_store, 3, b"removed").await;

        let mut server = TestS3Server::start().expect("the tests need an object store");
        let open_new_store = || S3Attachments::open(&server.settings("")).unwrap();
        let store = MigratingAttachments::new(open_new_store(), open_old_store().await);
        store_file_bytes(&store, 2, b"new").await;
        store_file_bytes(&store, 4, b"later").await;
        store.remove_file(&test_site_id(), attachment_id(3)).await.unwrap();
        let expected = [(1, Some("kept")), (2, Some("new")), (3, None), (4, Some("later"))];
        for (n, expected) in expected {
            let found = read_file_bytes(&store, n).await;
            assert_eq!(found.as_deref(), expected.map(str::as_bytes), "{n}");
        }
        assert_eq!(
            read_file_bytes(&old_store, 3).await,
            None,
            "it must be removed from both stores"
        );
        assert_eq!(
            read_file_bytes(&old_store, 4).await,
            None,
            "new files must not go to the old store"
        );
        assert_eq!(server.read_objects("").unwrap().len(), 2);

        store.remove_file(&test_site_id(), attachment_id(2)).await.unwrap();
        assert_eq!(read_file_bytes(&store, 2).await, None, "the replaced file must not reappear");
        server.kill_server();
        assert!(
            store.open_file(&test_site_id(), attachment_id(1)).await.is_err(),
            "the file may be in the unreachable store"
        );
        assert!(store.remove_file(&test_site_id(), attachment_id(4)).await.is_err());
        server.restart_server().unwrap();
        assert_eq!(read_file_bytes(&store, 1).await.as_deref(), Some(&b"kept"[..]));
        assert_eq!(read_file_bytes(&store, 4).await.as_deref(), Some(&b"later"[..]));
    }
}
