//! Stores the bytes of uploaded files. The desk's tables contain their names and owners. The caller
//! decides who may read a file.

mod error;
mod incoming_file;
mod local_folder;
mod migrating_store;
mod operation_metrics;

pub use error::AttachmentError;
pub use incoming_file::IncomingFile;
pub use local_folder::LocalAttachments;
pub use migrating_store::MigratingAttachments;
pub use operation_metrics::{measure_file_operation, report_failed_file_operation};

pub(crate) use local_folder::COMPLETE_FILES_FOLDER;

use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::{AttachmentId, SiteId};
use futures::stream::BoxStream;

/// The folder of the uploaded files in the data folder.
pub const ATTACHMENTS_FOLDER: &str = "attachments";

/// A stored file, read while it is sent.
pub struct AttachmentBody {
    /// Size of the whole file, in bytes.
    pub size_bytes: u64,
    /// The content in pieces. It ends early only with an error.
    pub chunks: BoxStream<'static, std::io::Result<Bytes>>,
}

/// A store for uploaded files.
#[async_trait]
pub trait AttachmentStore: Send + Sync + 'static {
    /// Stores a file while it arrives. Readers find the complete file or none. The file is on stable
    /// storage when this returns. A slow upload must not delay other uploads.
    ///
    /// The caller limits the size and uses each id once. After an error or a cancellation, the
    /// caller must call `remove_file`, because parts may remain.
    async fn store_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
        content: IncomingFile<'_>,
    ) -> Result<(), AttachmentError>;

    /// Opens a file for reading; `None` if the site has no file with this id.
    async fn open_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentBody>, AttachmentError>;

    /// Also removes the parts of an interrupted upload. Harmless if the file does not exist.
    async fn remove_file(&self, site: &SiteId, id: AttachmentId) -> Result<(), AttachmentError>;
}
