//! The certificate with which a server proves to an ACME authority that it has a domain (RFC 8737).

use rcgen::{CertificateParams, CustomExtension, KeyPair};
use rustls::ServerConfig;
use rustls::crypto::ring;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use std::error::Error;
use std::sync::Arc;

const ALPN_ACME: &[u8] = b"acme-tls/1";

/// `digest` is the SHA-256 of the challenge's key authorization.
pub(super) fn build_challenge(
    domain: &str,
    digest: &[u8],
) -> Result<Arc<ServerConfig>, Box<dyn Error + Send + Sync>> {
    let key = KeyPair::generate()?;
    let mut params = CertificateParams::new([domain.into()])?;
    params.custom_extensions = vec![CustomExtension::new_acme_identifier(digest)];
    let chain = vec![params.self_signed(&key)?.into()];
    let key = ring::sign::any_ecdsa_type(&PrivatePkcs8KeyDer::from(key.serialize_der()).into())?;
    // `with_single_cert` would reject the critical extension.
    let resolver = SingleCertAndKey::from(CertifiedKey::new(chain, key));
    let mut config = ServerConfig::builder_with_provider(frontdesk_runtime::tls_provider())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(resolver));
    config.alpn_protocols = vec![ALPN_ACME.to_vec()];
    Ok(Arc::new(config))
}
