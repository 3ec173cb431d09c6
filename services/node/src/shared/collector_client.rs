//! Builds the client for the collector of traces. It connects only when the first span is sent.

use frontdesk_runtime::outbound::trusted_certificates::{
    CertificateFileError, load_trusted_roots, read_certificates, read_pem_file,
};
use frontdesk_runtime::outbound::{ClientSetupError, client_builder};
use frontdesk_telemetry::traces::{
    CollectorClient, CollectorConfig, OtlpProtocol, TraceConfig, TraceSettings, TracesError,
};
use hyper_rustls::HttpsConnectorBuilder;
use rustls::ClientConfig;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use std::time::Duration;
use tonic::transport::Endpoint;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub(crate) enum TraceSetupError {
    #[error(transparent)]
    Settings(#[from] TracesError),
    #[error("a certificate or key for the collector of traces: {0}")]
    Certificates(#[from] CertificateFileError),
    #[error(transparent)]
    HttpClient(#[from] ClientSetupError),
}

/// `None` if tracing is off. Must be called within a runtime.
pub(crate) fn prepare_trace_export(
    settings: &TraceSettings,
) -> Result<Option<(TraceConfig, CollectorClient)>, TraceSetupError> {
    let Some(config) = TraceConfig::from_environment(settings) else { return Ok(None) };
    let client = build_collector_client(&config.collector)?;
    Ok(Some((config, client)))
}

/// The checks of [`prepare_trace_export`] that read no file.
pub(crate) fn check_trace_export(settings: &TraceSettings) -> Result<(), TracesError> {
    let Some(config) = TraceConfig::from_environment(settings) else { return Ok(()) };
    parse_collector_endpoint(&config.collector).map(drop)
}

fn parse_collector_endpoint(collector: &CollectorConfig) -> Result<Endpoint, TracesError> {
    Endpoint::from_shared(collector.url.clone())
        .ok()
        .filter(|endpoint| matches!(endpoint.uri().scheme_str(), Some("http" | "https")))
        .ok_or(TracesError::InvalidEndpoint)
}

fn build_collector_client(collector: &CollectorConfig) -> Result<CollectorClient, TraceSetupError> {
    let endpoint = parse_collector_endpoint(collector)?;
    let tls = build_collector_tls(collector)?;

    if collector.protocol == OtlpProtocol::HttpProtobuf {
        let builder = client_builder(None)?.tls_backend_preconfigured(tls);
        let client = builder.connect_timeout(CONNECT_TIMEOUT).build();
        return Ok(CollectorClient::Http(client.map_err(ClientSetupError::from)?));
    }

    // The TLS of tonic itself is a feature that would change every other channel of the binary.
    let connector =
        HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http2().build();
    let channel = endpoint.connect_timeout(CONNECT_TIMEOUT).connect_with_connector_lazy(connector);
    Ok(CollectorClient::Grpc(channel))
}

fn build_collector_tls(collector: &CollectorConfig) -> Result<ClientConfig, CertificateFileError> {
    let provider = frontdesk_runtime::tls_provider();
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions of TLS")
        .with_root_certificates(load_trusted_roots(collector.ca_file.as_deref())?);
    let Some((certificate_file, key_file)) = &collector.client_identity else {
        return Ok(builder.with_no_client_auth());
    };

    let key = PrivateKeyDer::from_pem_slice(&read_pem_file(key_file)?)
        .map_err(|_| CertificateFileError::new(key_file, "contains no private key"))?;
    builder
        .with_client_auth_cert(read_certificates(certificate_file)?, key)
        .map_err(|error| CertificateFileError::new(key_file, error))
}
