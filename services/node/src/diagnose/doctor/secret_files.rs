//! Checks that files with secrets are readable only by their owner and group.

use super::finding::DoctorFinding;
use crate::keys::encryption::ENCRYPTION_KEY_FILE;
use crate::settings::FrontdeskSettings;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// Permission bits for users other than the owner and the group.
const OTHER_USERS_MODE: u32 = 0o007;

/// Checks the settings file, if known, and the files that it names.
pub(super) fn check_secret_file_permissions(
    settings_file: Option<&Path>,
    settings: &FrontdeskSettings,
) -> Vec<DoctorFinding> {
    let tls = [&settings.cluster.tls, &settings.gateway.tls];
    let mut files: Vec<PathBuf> = settings_file.map(Path::to_owned).into_iter().collect();
    files.extend(settings.gateway.token_keys_file.clone());
    files.extend(tls.into_iter().flatten().map(|files| files.key.clone()));
    files.extend(settings.postgres.client_key.clone());
    files.extend(settings.postgres.password_file.clone());
    files.extend(settings.postgres.desk_password_file.clone());

    let redis = &settings.redis;
    files.extend(
        [&redis.client_key, &redis.password_file, &redis.sentinel_password_file]
            .into_iter()
            .flatten()
            .cloned(),
    );
    files.extend(settings.gateway.oidc.as_ref().and_then(|oidc| oidc.client_secret_file.clone()));
    let buckets = [&settings.attachments.s3, &settings.backup.s3, &settings.desk.erasure_log.s3];
    files.extend(buckets.into_iter().flatten().filter_map(|s3| s3.credentials_file.clone()));
    files.extend(Some(settings.data.join(ENCRYPTION_KEY_FILE)).filter(|file| file.exists()));
    files.extend(settings.encryption.secret_file.clone());
    files.sort();
    files.dedup();

    let findings: Vec<DoctorFinding> = files
        .iter()
        .filter_map(|path| {
            // A missing file is reported by the check that reads it.
            let mode = std::fs::metadata(path).ok()?.permissions().mode();
            check_file_mode(path, mode)
        })
        .collect();

    match findings.is_empty() {
        true => vec![DoctorFinding::new_passed(
            "secret files",
            format!("{}, readable only by owner and group", files.len()),
        )],
        false => findings,
    }
}

fn check_file_mode(path: &Path, mode: u32) -> Option<DoctorFinding> {
    let has_other_users = mode & OTHER_USERS_MODE != 0;
    has_other_users.then(|| {
        let path = path.display();
        let detail = format!(
            "every user of the machine can access {path} (mode {:o}): run chmod o= {path}",
            mode & 0o777
        );
        DoctorFinding::new_warning("secret files", detail)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnose::doctor::finding::DoctorVerdict;
    use frontdesk_desk_store::s3::S3Settings;
    use std::fs::{self, Permissions};

    #[test]
    fn world_readable_secret_file_causes_warning() {
        let folder = tempfile::tempdir().unwrap();
        let [config, keys, credentials] =
            ["f.toml", "keys", "credentials"].map(|name| folder.path().join(name));
        for file in [&config, &keys, &credentials] {
            fs::write(file, "").unwrap();
            fs::set_permissions(file, Permissions::from_mode(0o640)).unwrap();
        }

        let mut settings = FrontdeskSettings::default();
        settings.gateway.token_keys_file = Some(keys.clone());
        settings.attachments.s3 =
            Some(S3Settings { credentials_file: Some(credentials.clone()), ..Default::default() });
        let findings = check_secret_file_permissions(Some(&config), &settings);
        assert_eq!(
            findings,
            [DoctorFinding::new_passed("secret files", "3, readable only by owner and group")]
        );

        for (count, file) in (1..).zip([&keys, &credentials]) {
            fs::set_permissions(file, Permissions::from_mode(0o644)).unwrap();
            let findings = check_secret_file_permissions(Some(&config), &settings);
            assert_eq!((findings.len(), findings[0].verdict), (count, DoctorVerdict::Warn));
            assert!(findings[0].detail.contains("mode 644"), "{findings:?}");
        }
    }
}
