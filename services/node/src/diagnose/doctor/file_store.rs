//! Checks the bucket for uploaded files, if one is configured. Writes a test object and removes it.

use super::encryption::evaluate_encryption;
use super::finding::{DoctorFinding, DoctorVerdict};
use frontdesk_desk_store::s3::{
    BucketExamination, BucketStepResult, BucketVersioning, S3Settings, examine_bucket,
};
use std::time::Instant;

const FILE_STORE_CHECK: &str = "files";

pub(super) async fn check_file_store(settings: Option<&S3Settings>) -> Vec<DoctorFinding> {
    let Some(settings) = settings else { return Vec::new() };
    let started_at = Instant::now();
    let examination = match examine_bucket(settings).await {
        Ok(found) => found,
        Err(error) => return vec![DoctorFinding::new_failed(FILE_STORE_CHECK, error.to_string())],
    };
    let mut findings = vec![evaluate_bucket(&examination, started_at.elapsed().as_millis())];
    findings.extend(check_bucket_versioning(examination.versioning));
    findings.push(check_file_store_encryption(settings));
    findings
}

/// Reports the first failed step, or success.
fn evaluate_bucket(examination: &BucketExamination, took_ms: u128) -> DoctorFinding {
    let steps = [
        ("look up", "s3:GetObject, and s3:ListBucket", &examination.missing_object_lookup),
        ("write", "s3:PutObject", &examination.put),
        ("read", "s3:GetObject", &examination.get),
        ("delete", "s3:DeleteObject", &examination.remove),
    ];
    for (operation, permission, step) in steps {
        match step {
            BucketStepResult::Succeeded | BucketStepResult::Skipped => {}
            BucketStepResult::Rejected(code) => {
                let advice = advice_for_error_code(code, permission);
                return DoctorFinding::new_failed(
                    FILE_STORE_CHECK,
                    format!("not allowed to {operation} a test object ({code}): {advice}"),
                );
            }
            BucketStepResult::Unavailable(reason) => {
                let advice = "check the network, the credentials, and endpoint and ca in \
                              attachments.s3";
                return DoctorFinding::new_failed(
                    FILE_STORE_CHECK,
                    format!("cannot {operation} a test object: {reason}: {advice}"),
                );
            }
        }
    }

    DoctorFinding::new_passed(
        FILE_STORE_CHECK,
        format!("wrote, read and deleted a test object in {took_ms} ms"),
    )
}

/// Advice for an error code of the store.
fn advice_for_error_code(code: &str, permission: &str) -> String {
    match code {
        "NoSuchBucket" => "create the bucket, or correct attachments.s3.bucket".into(),
        "InvalidAccessKeyId" | "SignatureDoesNotMatch" | "InvalidToken" | "ExpiredToken" => {
            "check access_key_id and secret_access_key, or credentials_file".into()
        }
        "AuthorizationHeaderMalformed" | "PermanentRedirect" | "IllegalLocationConstraint" => {
            "set attachments.s3.region to the bucket's region".into()
        }
        "RequestTimeTooSkewed" => "synchronise the clocks (NTP)".into(),
        "AccessDenied" => format!("give the credentials the permission {permission}"),
        _ => "look up this error code in the store's documentation".into(),
    }
}

fn check_bucket_versioning(versioning: BucketVersioning) -> Option<DoctorFinding> {
    let finding = |verdict, text| Some(DoctorFinding::new("files versions", verdict, text));
    match versioning {
        BucketVersioning::Enabled => finding(
            DoctorVerdict::Warn,
            "versioning is on, so the bucket keeps old versions of erased files: turn it off, or \
             delete them with a lifecycle rule (NoncurrentVersionExpiration)",
        ),
        BucketVersioning::Suspended => finding(
            DoctorVerdict::Warn,
            "versioning was on, so the bucket may keep old versions of erased files: delete \
             them, or add a lifecycle rule (NoncurrentVersionExpiration)",
        ),
        BucketVersioning::Disabled => {
            finding(DoctorVerdict::Ok, "versioning is off: the bucket keeps no erased files")
        }
        // The store has no versioning, or does not report it.
        BucketVersioning::Unknown => None,
    }
}

fn check_file_store_encryption(settings: &S3Settings) -> DoctorFinding {
    let advice = "use https:// in attachments.s3.endpoint";
    evaluate_encryption("files tls", settings.unencrypted_remote_host(), "TLS is on", |host| {
        format!("the connection to {host} is not encrypted: {advice}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn evaluate_changed_bucket(change: impl FnOnce(&mut BucketExamination)) -> DoctorFinding {
        let mut examination = BucketExamination {
            missing_object_lookup: BucketStepResult::Succeeded,
            put: BucketStepResult::Succeeded,
            get: BucketStepResult::Succeeded,
            remove: BucketStepResult::Succeeded,
            versioning: BucketVersioning::Disabled,
        };
        change(&mut examination);
        evaluate_bucket(&examination, 12)
    }

    #[test]
    fn first_failed_bucket_operation_is_reported() {
        assert_eq!(evaluate_changed_bucket(|_| {}).verdict, DoctorVerdict::Ok);
        let rejected = |code: &str| BucketStepResult::Rejected(code.into());
        let unavailable = || BucketStepResult::Unavailable("connection refused".into());
        let lookup = |result| evaluate_changed_bucket(|f| f.missing_object_lookup = result);
        for (finding, expected_text) in [
            (lookup(rejected("AccessDenied")), "s3:ListBucket"),
            (evaluate_changed_bucket(|f| f.put = rejected("AccessDenied")), "s3:PutObject"),
            (evaluate_changed_bucket(|f| f.remove = rejected("AccessDenied")), "s3:DeleteObject"),
            (lookup(rejected("NoSuchBucket")), "create the bucket"),
            (lookup(unavailable()), "endpoint"),
            (evaluate_changed_bucket(|f| f.get = unavailable()), "cannot read"),
        ] {
            assert_eq!(finding.verdict, DoctorVerdict::Fail);
            assert!(finding.detail.contains(expected_text), "{}", finding.detail);
        }
    }

    #[test]
    fn bucket_versioning_causes_warning() {
        let verdict =
            |versioning| check_bucket_versioning(versioning).map(|finding| finding.verdict);
        assert_eq!(verdict(BucketVersioning::Enabled), Some(DoctorVerdict::Warn));
        assert_eq!(verdict(BucketVersioning::Suspended), Some(DoctorVerdict::Warn));
        assert_eq!(verdict(BucketVersioning::Disabled), Some(DoctorVerdict::Ok));
        assert_eq!(verdict(BucketVersioning::Unknown), None);
    }
}
