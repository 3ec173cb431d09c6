//! Checks for operators what Frontdesk may do in a bucket. It writes, reads and removes an object
//! of its own, and touches nothing else.

use super::attachments::{describe_error_with_causes, is_missing_object_error, s3_error_code};
use super::bucket_client::BucketClient;
use super::settings::{S3Settings, S3SettingsError};
use http::{Method, Request};
use object_store::aws::AwsAuthorizer;
use object_store::client::{HttpRequestBody, HttpResponseBody};
use object_store::path::Path;
use object_store::{Error, ObjectStoreExt as _};
use std::time::Duration;
use tokio::time::timeout;
use uuid::Uuid;

/// For each step.
const STEP_TIMEOUT: Duration = Duration::from_secs(15);
/// The content of the test object.
const PROBE_CONTENT: &[u8] = b"frontdesk doctor";

/// The result of one step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BucketStepResult {
    Succeeded,
    /// The store rejects. Contains its error code, such as `AccessDenied`, or its message.
    Rejected(String),
    /// The store does not answer, or does not answer like an object store.
    Unavailable(String),
    /// An earlier step has failed.
    Skipped,
}

/// Whether the bucket keeps removed objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BucketVersioning {
    /// Removed objects are kept.
    Enabled,
    /// Removed objects are no longer kept, but older ones may remain.
    Suspended,
    /// Removed objects are not kept.
    Disabled,
    /// The store does not answer this question.
    Unknown,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BucketExamination {
    /// Looking for a missing object. The store must report that it does not exist.
    pub missing_object_lookup: BucketStepResult,
    pub put: BucketStepResult,
    /// The content must be unchanged.
    pub get: BucketStepResult,
    /// Removing the test object.
    pub remove: BucketStepResult,
    /// Whether removed objects are really gone.
    pub versioning: BucketVersioning,
}

/// Checks the bucket. Fails only if the settings are invalid.
pub async fn examine_bucket(settings: &S3Settings) -> Result<BucketExamination, S3SettingsError> {
    let bucket_client = BucketClient::new(settings)?;
    let key = bucket_client.object_key(["doctor", &Uuid::now_v7().to_string()]);
    let missing_object_lookup =
        run_examination_step(check_object_is_missing(&bucket_client, &key)).await;
    let mut examination = BucketExamination {
        missing_object_lookup,
        put: BucketStepResult::Skipped,
        get: BucketStepResult::Skipped,
        remove: BucketStepResult::Skipped,
        versioning: BucketVersioning::Unknown,
    };
    if matches!(examination.missing_object_lookup, BucketStepResult::Unavailable(_)) {
        return Ok(examination);
    }

    examination.put = run_examination_step(async {
        bucket_client.store.put(&key, PROBE_CONTENT.into()).await?;
        Ok(BucketStepResult::Succeeded)
    })
    .await;

    if examination.put == BucketStepResult::Succeeded {
        examination.get = run_examination_step(check_probe_content(&bucket_client, &key)).await;
        examination.remove = run_examination_step(async {
            bucket_client.store.delete(&key).await?;
            check_object_is_missing(&bucket_client, &key).await
        })
        .await;
    }
    examination.versioning = check_versioning(&bucket_client).await;
    Ok(examination)
}

async fn run_examination_step(
    operation: impl Future<Output = Result<BucketStepResult, Error>>,
) -> BucketStepResult {
    match timeout(STEP_TIMEOUT, operation).await {
        Ok(Ok(step)) => step,
        Ok(Err(error)) => match s3_error_code(&error) {
            Some(code) => BucketStepResult::Rejected(code),
            None => BucketStepResult::Unavailable(describe_error_with_causes(&error)),
        },
        Err(_) => BucketStepResult::Unavailable("no answer in time".to_owned()),
    }
}

async fn check_object_is_missing(
    bucket_client: &BucketClient,
    key: &Path,
) -> Result<BucketStepResult, Error> {
    match bucket_client.store.get(key).await {
        Err(error) if is_missing_object_error(&error) => Ok(BucketStepResult::Succeeded),
        Err(error) => Err(error),
        Ok(_) => {
            Ok(BucketStepResult::Unavailable("found an object that should not exist".to_owned()))
        }
    }
}

async fn check_probe_content(
    bucket_client: &BucketClient,
    key: &Path,
) -> Result<BucketStepResult, Error> {
    let bytes = bucket_client.store.get(key).await?.bytes().await?;
    Ok(match &bytes[..] == PROBE_CONTENT {
        true => BucketStepResult::Succeeded,
        false => BucketStepResult::Unavailable(
            "the test object was read back with different content".to_owned(),
        ),
    })
}

/// Not every store supports this question, and not every key may ask it.
async fn check_versioning(bucket_client: &BucketClient) -> BucketVersioning {
    let request = timeout(STEP_TIMEOUT, request_versioning(bucket_client));
    request
        .await
        .ok()
        .flatten()
        .map_or(BucketVersioning::Unknown, |response| parse_versioning_response(&response))
}

async fn request_versioning(bucket_client: &BucketClient) -> Option<String> {
    let url = format!("{}?versioning=", bucket_client.location.url);
    let request = Request::builder().method(Method::GET).uri(url);
    let mut request = request.body(HttpRequestBody::empty()).ok()?;
    let credential = bucket_client.store.credentials().get_credential().await.ok()?;
    let authorizer = AwsAuthorizer::new(&credential, "s3", &bucket_client.region);
    authorizer.try_authorize(&mut request, None).ok()?;
    let response = bucket_client.http_client.send_request(request).await.ok()?;
    if !response.status().is_success() {
        return None;
    }
    let bytes = HttpResponseBody::bytes(response.into_body()).await.ok()?;
    String::from_utf8(bytes.into()).ok()
}

/// Reads the answer. Some stores answer another question.
fn parse_versioning_response(response: &str) -> BucketVersioning {
    match response {
        _ if !response.contains("<VersioningConfiguration") => BucketVersioning::Unknown,
        _ if response.contains("<Status>Enabled</Status>") => BucketVersioning::Enabled,
        _ if response.contains("<Status>Suspended</Status>") => BucketVersioning::Suspended,
        _ => BucketVersioning::Disabled,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versioning_response_is_parsed() {
        let response_with = |inner: &str| {
            format!(
                "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<VersioningConfiguration \
                 xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">{inner}\
                 </VersioningConfiguration>"
            )
        };
        assert_eq!(
            parse_versioning_response(&response_with("<Status>Enabled</Status>")),
            BucketVersioning::Enabled
        );
        assert_eq!(
            parse_versioning_response(&response_with("<Status>Suspended</Status>")),
            BucketVersioning::Suspended
        );
        assert_eq!(parse_versioning_response(&response_with("")), BucketVersioning::Disabled);
        assert_eq!(
            parse_versioning_response("<ListBucketResult></ListBucketResult>"),
            BucketVersioning::Unknown
        );
    }
}
