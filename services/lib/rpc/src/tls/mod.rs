//! TLS between the roles and towards clients.
//!
//! Between roles both sides must present a certificate of the cluster's own authority. Certificates
//! are reloaded when their files change; open connections are not affected.

mod certificate_validity;
mod error;
mod local_authority;
mod reload;
mod stream;
#[cfg(test)]
mod tests;
mod tls_configs;

pub use certificate_validity::{CertificateValidity, read_validities_in_file};
pub use error::TlsError;
pub use local_authority::{create_local_ca_and_certificate, load_or_renew_local_certificates};
pub use reload::TlsIdentity;
pub use stream::ServerStream;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The name that every certificate between roles contains. Addresses of processes may change, this
/// name does not.
pub const INTERNAL_NAME: &str = "frontdesk.internal";

/// The certificate files of a process, in PEM format.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TlsFiles {
    /// This process's certificate chain, its own certificate first.
    pub cert: PathBuf,
    /// The private key of the first certificate.
    pub key: PathBuf,
    /// Authorities that must have signed the certificates of the other processes. Leave it out in
    /// `gateway.tls`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}
