//! Moves uploaded files to a new store without copying them. New files go to the new store. A file
//! that is not there is read from the old store. A removed file is removed from both.

use super::error::AttachmentError;
use super::{AttachmentBody, AttachmentStore, IncomingFile};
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
    use crate::conformance::attachments::{
        read_sample_file, store_sample_file, try_open_file, try_remove_file,
    };
    use crate::postgres::PostgresAttachments;
    use crate::s3::S3Attachments;
    use crate::s3::test_server::TestS3Server;
    use frontdesk_store::postgres::test_database::create_empty_database;

    crate::attachments_conformance!({
        let temp = tempfile::tempdir().unwrap();
        let open_folder = move |name: &str| LocalAttachments::open(temp.path().join(name)).unwrap();
        async move || MigratingAttachments::new(open_folder("new"), open_folder("old"))
    });

    /// A cluster moves its files from the database to an object store, which is unreachable for a
    /// while.
    #[tokio::test]
    async fn files_of_old_store_stay_usable() {
        let settings = create_empty_database().await;
        let open_old_store = async || PostgresAttachments::open(&settings).await.unwrap();
        let old_store = open_old_store().await;
        store_sample_file(&old_store, "one", 1, &"kept".into()).await;
        store_sample_file(&old_store, "one", 2, &"replaced".into()).await;
        store_sample_file(&old_store, "one", 3, &"removed".into()).await;

        let mut server = TestS3Server::start().expect("the tests need an object store");
        let open_new_store = || S3Attachments::open(&server.settings("")).unwrap();
        let store = MigratingAttachments::new(open_new_store(), open_old_store().await);
        store_sample_file(&store, "one", 2, &"new".into()).await;
        store_sample_file(&store, "one", 4, &"later".into()).await;
        try_remove_file(&store, 3).await.unwrap();
        let expected = [(1, Some("kept")), (2, Some("new")), (3, None), (4, Some("later"))];
        for (n, expected) in expected {
            let found = read_sample_file(&store, "one", n).await;
            assert_eq!(found.as_deref(), expected.map(str::as_bytes), "{n}");
        }
        // A file is removed from both stores, and new files do not go to the old one.
        for n in [3, 4] {
            assert_eq!(read_sample_file(&old_store, "one", n).await, None, "{n}");
        }
        assert_eq!(server.read_objects("").unwrap().len(), 2);

        try_remove_file(&store, 2).await.unwrap();
        assert_eq!(
            read_sample_file(&store, "one", 2).await,
            None,
            "the replaced file must not reappear"
        );
        server.kill_server();
        assert!(
            try_open_file(&store, 1).await.is_err(),
            "the file may be in the unreachable store"
        );
        assert!(try_remove_file(&store, 4).await.is_err());
        server.restart_server().unwrap();
        assert_eq!(read_sample_file(&store, "one", 1).await.as_deref(), Some(&b"kept"[..]));
        assert_eq!(read_sample_file(&store, "one", 4).await.as_deref(), Some(&b"later"[..]));
    }
}
