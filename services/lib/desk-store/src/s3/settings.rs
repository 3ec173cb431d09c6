//! The settings of the object store, and their errors.

use http::Uri;
use http::uri::{Authority, Scheme};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;

/// The `Debug` output hides the secret key.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct S3Settings {
    /// `https://host:port` of the store. Without it, AWS's endpoint of the region is used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// The store's name for the region. Signatures contain it.
    pub region: String,
    /// The bucket must already exist.
    pub bucket: String,
    /// The beginning of all keys, such as `frontdesk/eu`.
    pub prefix: String,
    /// Puts the bucket's name into the path. Otherwise it is a part of the host name.
    pub path_style: bool,
    /// The key that signs requests. Without a key and a file, the credentials come from the
    /// environment of the process, as for AWS's own programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub access_key_id: Option<String>,
    /// The secret of `access_key_id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret_access_key: Option<String>,
    /// A file with the key, in the format of AWS's programs (`aws_access_key_id = …`). Replaces a
    /// key in the settings. It is read again regularly.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials_file: Option<PathBuf>,
    /// Trusted authorities for the server's certificate, as a PEM file. Without it, the authorities
    /// of the system are used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// Allows an endpoint without TLS. Anybody on the network path can then read the files.
    pub allow_http: bool,
}

impl Default for S3Settings {
    fn default() -> Self {
        Self {
            endpoint: None,
            region: "us-east-1".to_owned(),
            bucket: String::new(),
            prefix: String::new(),
            path_style: true,
            access_key_id: None,
            secret_access_key: None,
            credentials_file: None,
            ca: None,
            allow_http: false,
        }
    }
}

impl fmt::Debug for S3Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("S3Settings")
            .field("endpoint", &self.endpoint)
            .field("region", &self.region)
            .field("bucket", &self.bucket)
            .field("prefix", &self.prefix)
            .finish_non_exhaustive()
    }
}

/// Why the settings of an object store are invalid, in one line.
#[derive(Debug, thiserror::Error)]
pub enum S3SettingsError {
    /// The endpoint must be an origin, without a path.
    #[error("attachments.s3.endpoint must have the form https://host or https://host:port")]
    InvalidEndpoint,
    /// The connection would not be encrypted.
    #[error("attachments.s3.endpoint has no TLS: use https://, or set allow_http = true")]
    UnencryptedEndpoint,
    /// The name is not valid for a bucket.
    #[error("attachments.s3.bucket is not a valid bucket name")]
    InvalidBucketName,
    /// The prefix is not valid.
    #[error("attachments.s3.prefix may contain only letters, digits, -, _, . and single slashes")]
    InvalidPrefix,
    /// The name is not valid for a region.
    #[error("attachments.s3.region may contain only letters, digits and -")]
    InvalidRegion,
    /// There is a key without a secret, a secret without a key, or more than one source of keys.
    #[error(
        "attachments.s3: access_key_id and secret_access_key must be set together, and not with \
         credentials_file"
    )]
    InconsistentCredentials,
    /// A file cannot be used.
    #[error("attachments.s3: {0}")]
    UnusableFile(String),
    /// The library rejects the settings.
    #[error("attachments.s3: {0}")]
    RejectedByLibrary(String),
}

/// The location of a bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct BucketLocation {
    /// The URL of the bucket, without a final slash.
    pub(super) url: String,
    /// The server's name or IP address.
    pub(super) host: String,
    pub(super) uses_tls: bool,
}

impl S3Settings {
    /// Checks everything that can be checked without a request.
    pub(super) fn validated_bucket_location(&self) -> Result<BucketLocation, S3SettingsError> {
        let is_valid_name = |text: &str, extra_characters: &str| {
            !text.is_empty()
                && text.chars().all(|c| c.is_ascii_alphanumeric() || extra_characters.contains(c))
        };
        if !is_valid_name(&self.region, "-") {
            return Err(S3SettingsError::InvalidRegion);
        }
        if !is_valid_name(&self.bucket, "-_.") || self.bucket.starts_with('.') {
            return Err(S3SettingsError::InvalidBucketName);
        }

        let part = |part: &str| is_valid_name(part, "-_.") && !part.chars().all(|c| c == '.');
        if !self.prefix_parts().all(part) {
            return Err(S3SettingsError::InvalidPrefix);
        }
        if self.access_key_id.is_some() != self.secret_access_key.is_some()
            || self.access_key_id.is_some() && self.credentials_file.is_some()
        {
            return Err(S3SettingsError::InconsistentCredentials);
        }

        let (scheme, authority) = self.endpoint_origin()?;
        let uses_tls = scheme == Scheme::HTTPS;
        if !uses_tls && !self.allow_http {
            return Err(S3SettingsError::UnencryptedEndpoint);
        }

        let url = match self.path_style {
            true => format!("{scheme}://{authority}/{}", self.bucket),
            false => format!("{scheme}://{}.{authority}", self.bucket),
        };
        let host = authority.host().trim_start_matches('[').trim_end_matches(']').to_owned();
        Ok(BucketLocation { url, host, uses_tls })
    }

    fn endpoint_origin(&self) -> Result<(Scheme, Authority), S3SettingsError> {
        let aws_endpoint = || format!("https://s3.{}.amazonaws.com", self.region);
        let endpoint = self.endpoint.clone().unwrap_or_else(aws_endpoint);
        let uri: Uri = endpoint.parse().map_err(|_| S3SettingsError::InvalidEndpoint)?;
        let scheme = uri.scheme().filter(|s| **s == Scheme::HTTPS || **s == Scheme::HTTP);
        let has_no_path = uri.path_and_query().is_none_or(|path| path.as_str() == "/");
        let authority = uri.authority().filter(|a| has_no_path && !a.as_str().contains('@'));
        match (scheme, authority) {
            (Some(scheme), Some(authority)) if !authority.host().is_empty() => {
                Ok((scheme.clone(), authority.clone()))
            }
            _ => Err(S3SettingsError::InvalidEndpoint),
        }
    }

    /// The parts of the prefix between slashes.
    pub(super) fn prefix_parts(&self) -> impl Iterator<Item = &str> {
        let prefix = self.prefix.trim_matches('/');
        prefix.split('/').filter(move |_| !prefix.is_empty())
    }

    /// The host, if it is another machine and is reached without TLS.
    pub fn unencrypted_remote_host(&self) -> Result<Option<String>, S3SettingsError> {
        let BucketLocation { host, uses_tls, .. } = self.validated_bucket_location()?;
        let is_local =
            host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        Ok((!uses_tls && !is_local).then_some(host))
    }
}

/// The `[attachments]` section of the settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AttachmentsSettings {
    /// Makes a cluster keep files in an object store. Without it, files are in the database.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Settings>,
}

#[cfg(test)]
mod tests {
    use super::S3SettingsError::*;
    use super::*;

    fn settings_with(change: impl FnOnce(&mut S3Settings)) -> S3Settings {
        let mut settings = S3Settings { bucket: "files".into(), ..Default::default() };
        change(&mut settings);
        settings
    }

    fn settings_with_endpoint(endpoint: &str) -> S3Settings {
        settings_with(|s| s.endpoint = Some(endpoint.into()))
    }

    #[test]
    fn bucket_name_is_in_path_or_host() {
        let url = |settings: &S3Settings| settings.validated_bucket_location().unwrap().url;
        let aws_settings = settings_with(|s| s.region = "eu-central-1".into());
        assert_eq!(url(&aws_settings), "https://s3.eu-central-1.amazonaws.com/files");
        let host_style = settings_with(|s| s.path_style = false);
        assert_eq!(url(&host_style), "https://files.s3.us-east-1.amazonaws.com");
        assert_eq!(
            url(&settings_with_endpoint("https://minio.example:9000")),
            "https://minio.example:9000/files"
        );
        assert_eq!(
            url(&settings_with_endpoint("https://minio.example/")),
            "https://minio.example/files"
        );
    }

    #[track_caller]
    fn assert_rejected(settings: &S3Settings, expected: &S3SettingsError) {
        let error = settings.validated_bucket_location().unwrap_err();
        assert_eq!(error.to_string(), expected.to_string(), "{settings:?}");
    }

    #[test]
    fn invalid_settings_name_the_wrong_field() {
        for endpoint in
            ["", "minio", "ftp://a", "https://", "https://u:p@a", "https://a/b", "https://a?b"]
        {
            assert_rejected(&settings_with_endpoint(endpoint), &InvalidEndpoint);
        }
        for bucket in ["", "..", "a/b", "a b", "ä"] {
            assert_rejected(&settings_with(|s| s.bucket = bucket.into()), &InvalidBucketName);
        }
        for prefix in ["a//b", "..", "a/../b", "a b", "a/./b"] {
            assert_rejected(&settings_with(|s| s.prefix = prefix.into()), &InvalidPrefix);
        }

        for prefix in ["", "/", "a", "/a/b.c/"] {
            settings_with(|s| s.prefix = prefix.into()).validated_bucket_location().expect(prefix);
        }
        assert_rejected(&settings_with(|s| s.region = "eu/1".into()), &InvalidRegion);
        let key_without_secret = settings_with(|s| s.access_key_id = Some("a".into()));
        assert_rejected(&key_without_secret, &InconsistentCredentials);

        let two_key_sources = S3Settings {
            secret_access_key: Some("b".into()),
            credentials_file: Some("c".into()),
            ..key_without_secret
        };
        assert_rejected(&two_key_sources, &InconsistentCredentials);
    }

    #[test]
    fn unencrypted_endpoint_requires_allow_http() {
        let mut unencrypted = settings_with_endpoint("http://minio.example:9000");
        assert_rejected(&unencrypted, &UnencryptedEndpoint);
        unencrypted.allow_http = true;
        assert_eq!(
            unencrypted.unencrypted_remote_host().unwrap().as_deref(),
            Some("minio.example")
        );
        for local in ["http://127.0.0.1:9000", "http://[::1]", "https://minio.example"] {
            let settings = S3Settings { allow_http: true, ..settings_with_endpoint(local) };
            assert_eq!(settings.unencrypted_remote_host().unwrap(), None, "{local}");
        }
    }

    #[test]
    fn debug_output_hides_secret_key() {
        let settings = settings_with(|s| s.secret_access_key = Some("wJalrXUt".into()));
        assert!(!format!("{settings:?}").contains("wJalrXUt"));
    }
}
