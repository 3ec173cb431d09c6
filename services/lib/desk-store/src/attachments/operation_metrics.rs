//! Measures how long operations on files take, and how often they fail.

use super::error::AttachmentError;
use frontdesk_core::ids::AttachmentId;
use frontdesk_telemetry::metric_catalog;
use std::time::Instant;

/// Measures an operation on a file, and reports a failure of the store.
pub async fn measure_file_operation<T>(
    operation: &'static str,
    attachment_id: AttachmentId,
    work: impl Future<Output = Result<T, AttachmentError>>,
) -> Result<T, AttachmentError> {
    let started_at = Instant::now();
    let result = work.await;
    metric_catalog::FILE_OPERATION_SECONDS.with_labels([operation]).record(started_at.elapsed());
    if let Err(AttachmentError::Unavailable(error)) = &result {
        report_failed_file_operation(operation, attachment_id, error);
    }
    result
}

/// Counts a failure and logs it with all details, which clients must not see.
pub fn report_failed_file_operation(
    operation: &'static str,
    attachment_id: AttachmentId,
    error: &std::io::Error,
) {
    metric_catalog::FILE_OPERATION_FAILURES.with_labels([operation]).increment(1);
    tracing::warn!(
        event = "files.operation_failed",
        operation,
        attachment = %attachment_id,
        %error,
        "failed to store, read or delete an uploaded file: check disk, database or S3 store"
    );
}
