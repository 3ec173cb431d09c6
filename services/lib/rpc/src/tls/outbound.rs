//! TLS for connections to servers outside the cluster.

use super::TlsError;
use super::tls_configs::{parse_root_store, read_file};
use rustls::crypto::ring;
use rustls::{ClientConfig, RootCertStore};
use std::path::Path;
use std::sync::Arc;

/// Trusts the authorities in a PEM file, or without a file those of the operating system.
pub fn outbound_client_config(ca: Option<&Path>) -> Result<Arc<ClientConfig>, TlsError> {
    let roots = match ca {
        Some(path) => parse_root_store(path, &read_file(path)?)?,
        None => {
            let mut roots = RootCertStore::empty();
            // Unreadable certificates are skipped: servers that depend on them are refused.
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
            roots
        }
    };
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|e| TlsError::UnusableCertificate(e.to_string()))?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(Arc::new(config))
}
