//! Checks the server's certificate as far as `sslmode` requires, and no further.

use super::PostgresOpenError;
use frontdesk_runtime::outbound::trusted_certificates::load_trusted_roots;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

/// How much of the server's certificate is checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CertificateCheck {
    /// Anybody on the network path can pretend to be the server.
    Nothing,
    /// A trusted authority must have signed it.
    Authority,
    /// It must also be valid for the host in the URL.
    HostName,
}

/// The usual check, with fewer requirements.
#[derive(Debug)]
pub(super) struct SslModeVerifier {
    /// `None` if nothing is checked.
    standard_verifier: Option<Arc<WebPkiServerVerifier>>,
    accepts_any_name: bool,
    provider: Arc<CryptoProvider>,
}

impl SslModeVerifier {
    pub(super) fn new(
        certificate_check: CertificateCheck,
        ca_file: Option<&Path>,
        provider: Arc<CryptoProvider>,
    ) -> Result<Self, PostgresOpenError> {
        let standard_verifier = match certificate_check {
            CertificateCheck::Nothing => None,
            CertificateCheck::Authority | CertificateCheck::HostName => {
                let roots = load_trusted_roots(ca_file).map_err(tls_setup_error)?;
                let builder =
                    WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider.clone());
                Some(builder.build().map_err(tls_setup_error)?)
            }
        };
        Ok(Self {
            standard_verifier,
            accepts_any_name: certificate_check != CertificateCheck::HostName,
            provider,
        })
    }
}

impl ServerCertVerifier for SslModeVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(standard_verifier) = &self.standard_verifier else {
            return Ok(ServerCertVerified::assertion());
        };
        use CertificateError::{NotValidForName, NotValidForNameContext};

        match standard_verifier.verify_server_cert(
            end_entity,
            intermediates,
            server_name,
            ocsp_response,
            now,
        ) {
            // The name is checked last, so everything else was valid.
            Err(Error::InvalidCertificate(NotValidForName | NotValidForNameContext { .. }))
                if self.accepts_any_name =>
            {
                Ok(ServerCertVerified::assertion())
            }
            verified => verified,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, cert, signed, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, cert, signed, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

pub(super) fn tls_setup_error(reason: impl Display) -> PostgresOpenError {
    PostgresOpenError::TlsSetupFailed(reason.to_string())
}
