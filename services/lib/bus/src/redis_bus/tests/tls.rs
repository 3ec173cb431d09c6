//! Tests with a TLS server: the common tests, and certificates that must be refused.

use super::super::connection::RedisConnector;
use super::connect_patient_bus;
use crate::testing::RedisServer;
use crate::{RedisSettings, conformance};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The files of a certificate authority and of a certificate that it issued.
struct TestCertificateFiles {
    ca: PathBuf,
    cert: PathBuf,
    key: PathBuf,
}

fn create_certificate_files(folder: &Path, of: &str, name: &str) -> TestCertificateFiles {
    let write = |file: &str, pem: String| {
        let path = folder.join(format!("{of}-{file}.pem"));
        std::fs::write(&path, pem).unwrap();
        path
    };
    let ca_key = KeyPair::generate().unwrap();
    let mut ca = CertificateParams::new(Vec::new()).unwrap();
    // The authority needs a name of its own: OpenSSL treats a certificate with the name of its
    // issuer as self-signed.
    ca.distinguished_name.push(DnType::CommonName, of);
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);

    let ca_cert = ca.self_signed(&ca_key).unwrap();
    let key = KeyPair::generate().unwrap();
    let leaf = CertificateParams::new(vec![name.to_owned()]).unwrap();
    let leaf = leaf.signed_by(&key, &Issuer::new(ca, ca_key)).unwrap();
    TestCertificateFiles {
        ca: write("ca", ca_cert.pem()),
        cert: write("cert", leaf.pem()),
        key: write("key", key.serialize_pem()),
    }
}

/// Starts a server with a TLS port, and returns the settings to reach it.
fn start_tls_server(ours: &TestCertificateFiles, clients: &str) -> (RedisServer, RedisSettings) {
    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let text = |path: &Path| path.to_str().unwrap().to_owned();
    let server = RedisServer::start_with_arguments(&[
        "--tls-port",
        &port.to_string(),
        "--tls-cert-file",
        &text(&ours.cert),
        "--tls-key-file",
        &text(&ours.key),
        "--tls-ca-cert-file",
        &text(&ours.ca),
        "--tls-auth-clients",
        clients,
    ]);

    let mut settings = server.settings();
    (settings.port, settings.tls) = (port, true);
    settings.ca = Some(ours.ca.clone());
    settings.connect_timeout_ms = 10_000;
    (server, settings)
}

async fn try_connect(settings: &RedisSettings) -> Result<(), String> {
    let mut connector = RedisConnector::new(Arc::new(settings.to_connection_plan().unwrap()));
    connector.open_connection().await.map(drop).map_err(|e| e.to_string())
}

#[tokio::test]
async fn tls_server_passes_conformance_tests() {
    let folder = tempfile::tempdir().unwrap();
    let ours = create_certificate_files(folder.path(), "ours", "127.0.0.1");
    let (_server, settings) = start_tls_server(&ours, "no");
    conformance::run_conformance_tests(|| connect_patient_bus(&settings)).await;
}

#[tokio::test]
async fn untrusted_server_certificate_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let ours = create_certificate_files(folder.path(), "ours", "127.0.0.1");
    let theirs = create_certificate_files(folder.path(), "theirs", "127.0.0.1");
    let (_server, good) = start_tls_server(&ours, "no");
    try_connect(&good).await.unwrap();
    for ca in [Some(theirs.ca), None] {
        let error = try_connect(&RedisSettings { ca, ..good.clone() }).await.unwrap_err();
        assert!(error.contains("UnknownIssuer"), "{error}");
    }
    let named = create_certificate_files(folder.path(), "named", "redis.example");
    let (_server, elsewhere) = start_tls_server(&named, "no");
    let error = try_connect(&elsewhere).await.unwrap_err();
    assert!(error.contains("not valid for name"), "{error}");
}

#[tokio::test]
async fn client_certificate_is_sent_when_required() {
    let folder = tempfile::tempdir().unwrap();
    let ours = create_certificate_files(folder.path(), "ours", "127.0.0.1");
    let (_server, mut settings) = start_tls_server(&ours, "yes");
    assert!(try_connect(&settings).await.is_err());
    settings.client_cert = Some(ours.cert);
    settings.client_key = Some(ours.key);
    try_connect(&settings).await.unwrap();
}
