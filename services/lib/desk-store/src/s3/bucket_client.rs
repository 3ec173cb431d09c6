//! Configures the library for one bucket: connection, signatures and retries.

use super::credentials::{S3CredentialsFile, with_environment_credentials};
use super::http_client::S3HttpClient;
use super::settings::{BucketLocation, S3Settings, S3SettingsError};
use object_store::aws::{AmazonS3, AmazonS3Builder};
use object_store::path::Path;
use object_store::{BackoffConfig, RetryConfig};
use std::sync::Arc;
use std::time::Duration;

/// Retries of a failed request, and the time limit for them. Both end before the caller's own
/// limit.
const MAX_RETRIES: usize = 3;
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);
/// The pauses between retries are random: from the first value up to three times the previous
/// pause.
const RETRY_BACKOFF: BackoffConfig = BackoffConfig {
    init_backoff: Duration::from_millis(100),
    max_backoff: Duration::from_secs(1),
    base: 3.0,
};

/// A bucket, and the place of the files in it.
#[derive(Debug)]
pub(super) struct BucketClient {
    pub(super) store: AmazonS3,
    pub(super) http_client: S3HttpClient,
    pub(super) location: BucketLocation,
    pub(super) region: String,
    key_prefix: Path,
}

impl BucketClient {
    /// Sends no request.
    pub(super) fn new(settings: &S3Settings) -> Result<Self, S3SettingsError> {
        let location = settings.validated_bucket_location()?;
        let http_client = S3HttpClient::new(settings)?;
        let builder = AmazonS3Builder::new()
            .with_bucket_name(&settings.bucket)
            .with_region(&settings.region)
            // The complete URL of the bucket, with the bucket's name in the host or in the path.
            .with_endpoint(&location.url)
            .with_virtual_hosted_style_request(true)
            // Not every store can remove several objects at once.
            .with_disable_bulk_delete(true)
            .with_http_connector(http_client.clone())
            .with_retry(RetryConfig {
                backoff: RETRY_BACKOFF,
                max_retries: MAX_RETRIES,
                retry_timeout: RETRY_TIMEOUT,
            });

        let store = with_configured_credentials(builder, settings)?.build();
        Ok(Self {
            store: store.map_err(|error| S3SettingsError::RejectedByLibrary(error.to_string()))?,
            http_client,
            location,
            region: settings.region.clone(),
            key_prefix: Path::from_iter(settings.prefix_parts()),
        })
    }

    /// The key with these parts, below the prefix.
    pub(super) fn object_key<'a>(&self, parts: impl IntoIterator<Item = &'a str>) -> Path {
        parts.into_iter().fold(self.key_prefix.clone(), |path, part| path.join(part))
    }
}

fn with_configured_credentials(
    builder: AmazonS3Builder,
    settings: &S3Settings,
) -> Result<AmazonS3Builder, S3SettingsError> {
    Ok(match (&settings.credentials_file, &settings.access_key_id, &settings.secret_access_key) {
        (Some(file), _, _) => builder.with_credentials(Arc::new(S3CredentialsFile::open(file)?)),
        (None, Some(key), Some(secret)) => {
            builder.with_access_key_id(key).with_secret_access_key(secret)
        }
        _ => with_environment_credentials(builder, |name| std::env::var(name).ok()),
    })
}
