//! Stores uploaded files and backups in an object store with the S3 protocol. A library implements
//! the protocol, the signatures and the retries. The connections are our own (`http_client`), so
//! that they use the same TLS as the other parts, and every wait has a limit.

mod attachments;
mod backups;
mod bucket_client;
mod credentials;
mod examination;
mod http_client;
mod settings;
#[cfg(any(test, feature = "conformance"))]
pub mod test_server;
#[cfg(test)]
mod tests;

pub use attachments::S3Attachments;
pub use backups::BackupBucket;
pub use examination::{BucketExamination, BucketStepResult, BucketVersioning, examine_bucket};
pub use settings::{AttachmentsSettings, S3Settings, S3SettingsError};
