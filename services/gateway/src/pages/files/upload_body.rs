//! Reads the body of an upload chunk by chunk, and checks its size, budget and progress.

use crate::admission::file_transfers::{PROGRESS_BYTES, PROGRESS_DEADLINE};
use crate::admission::http_error::HttpError;
use crate::pages::state::PagesState;
use axum::http::StatusCode;
use bytes::Bytes;
use frontdesk_conversation::content::files::file_type::FileTypeDetector;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_rpc::ApiError;
use futures::StreamExt as _;
use futures::stream::BoxStream;
use std::sync::Arc;
use tokio::time::{Instant, timeout_at};

/// The budget is spent in steps of this size. Even an empty file costs a record and a disk block.
const BUDGET_STEP_BYTES: usize = 64 * 1024;

type UploadChunks = BoxStream<'static, Result<Bytes, HttpError>>;

/// A file as a client sends it, over HTTP or over gRPC.
pub(super) struct UploadSource {
    /// Already cleaned.
    pub(super) file_name: String,
    pub(super) declared_bytes: Option<usize>,
    pub(super) chunks: UploadChunks,
}

pub(crate) struct UploadBody {
    shared: Arc<PagesState>,
    requester: Requester,
    /// `None` after the end or a failure of the body.
    chunks: Option<UploadChunks>,
    declared_bytes: Option<usize>,
    received_bytes: usize,
    /// Bytes that have been taken from the budget.
    paid_bytes: usize,
    progress_due_at: Instant,
    file_type: FileTypeDetector,
}

impl UploadBody {
    pub(crate) fn new(
        shared: Arc<PagesState>,
        requester: Requester,
        declared_bytes: Option<usize>,
        chunks: UploadChunks,
    ) -> Self {
        Self {
            shared,
            requester,
            chunks: Some(chunks),
            declared_bytes,
            received_bytes: 0,
            paid_bytes: 0,
            progress_due_at: Instant::now() + PROGRESS_DEADLINE,
            file_type: FileTypeDetector::default(),
        }
    }

    /// Rejects a file before any of it is stored, if its declared size is too much.
    pub(crate) fn admit_declared_size(&mut self) -> Result<(), HttpError> {
        self.admit_size(self.declared_bytes.unwrap_or(0).max(1))
    }

    fn admit_size(&mut self, size: usize) -> Result<(), HttpError> {
        let limit = self.shared.settings.attachment_max_bytes;
        if size > limit {
            let error = ApiError::InvalidArgument(format!("a file is at most {limit} bytes"));
            return Err(HttpError::with_status(StatusCode::PAYLOAD_TOO_LARGE, error));
        }
        if size > self.paid_bytes {
            let due = (size - self.paid_bytes).next_multiple_of(BUDGET_STEP_BYTES);
            let spent =
                self.shared.limiter.spend(Resource::UploadBytes, &self.requester, due as u64);
            spent.map_err(ApiError::from)?;
            self.paid_bytes += due;
        }
        Ok(())
    }

    /// Returns `None` only after a complete file that is not empty.
    pub(crate) async fn read_chunk(&mut self) -> Result<Option<Bytes>, HttpError> {
        let Some(chunk) = self.receive_chunk().await? else {
            return match self.received_bytes {
                0 => Err(ApiError::InvalidArgument("the file is empty".into()).into()),
                _ => Ok(None),
            };
        };
        if self.declared_bytes.is_some_and(|size| self.received_bytes > size) {
            let problem = "the file is longer than its declared size";
            return Err(ApiError::InvalidArgument(problem.into()).into());
        }
        self.admit_size(self.received_bytes)?;
        self.file_type.examine_chunk(&chunk);
        Ok(Some(chunk))
    }

    async fn receive_chunk(&mut self) -> Result<Option<Bytes>, HttpError> {
        let Some(mut chunks) = self.chunks.take() else { return Ok(None) };
        match timeout_at(self.progress_due_at, chunks.next()).await {
            Ok(Some(Ok(chunk))) => {
                let steps_before = self.received_bytes / PROGRESS_BYTES;
                self.received_bytes += chunk.len();
                if self.received_bytes / PROGRESS_BYTES > steps_before {
                    self.progress_due_at = Instant::now() + PROGRESS_DEADLINE;
                }
                self.chunks = Some(chunks);
                Ok(Some(chunk))
            }
            // A reset HTTP/2 stream can look like a complete body.
            Ok(None) if self.declared_bytes.is_none_or(|size| size == self.received_bytes) => {
                Ok(None)
            }
            Ok(Some(Err(error))) => Err(error),
            Ok(None) => Err(short_upload_error()),
            Err(_) => Err(unfinished_upload_error()),
        }
    }

    /// Reads the rest of a rejected file. Many clients see the answer only after they have sent
    /// all.
    pub(crate) async fn skip_remaining_chunks(&mut self) {
        while self.received_bytes <= self.shared.settings.attachment_max_bytes
            && let Ok(Some(_)) = self.receive_chunk().await
        {}
    }

    pub(crate) fn media_type(&self) -> &'static str {
        self.file_type.media_type()
    }

    pub(crate) fn received_bytes(&self) -> usize {
        self.received_bytes
    }
}

/// Returns declared bytes that never arrived. Otherwise headers alone could use up a site's budget.
impl Drop for UploadBody {
    fn drop(&mut self) {
        let used_bytes = self.received_bytes.max(1).next_multiple_of(BUDGET_STEP_BYTES);
        if used_bytes < self.paid_bytes {
            let paid = self.paid_bytes as u64;
            let used = used_bytes as u64;
            self.shared.limiter.correct_spending(
                Resource::UploadBytes,
                &self.requester,
                paid,
                used,
            );
        }
    }
}

/// Over HTTP only a broken connection ends a body early, so the status invites another attempt.
fn short_upload_error() -> HttpError {
    let error = ApiError::InvalidArgument("the file is shorter than its declared size".into());
    HttpError::with_status(StatusCode::REQUEST_TIMEOUT, error)
}

/// Nothing is wrong with the file, so the client may try again.
pub(crate) fn unfinished_upload_error() -> HttpError {
    let error = ApiError::unavailable("the upload stopped or was too slow");
    HttpError::with_status(StatusCode::REQUEST_TIMEOUT, error)
}
