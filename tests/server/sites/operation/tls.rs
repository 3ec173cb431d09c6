//! Tests TLS: the terminal commands and the load-test program connect to a gateway whose
//! certificate authority is trusted only through `SSL_CERT_FILE`.

use frontdesk_loadtest::results::RunVerdict;
use frontdesk_tests::binary_paths;
use frontdesk_tests::load_test::LoadTest;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::server::{ServerOptions, TestServer};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::Duration;

/// The smoke scenario takes a few seconds.
const SMOKE_TIMEOUT: Duration = Duration::from_secs(120);

/// Creates a certificate for this machine's names and addresses.
fn create_local_certificates() -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let path = folder.path().display().to_string();
    expect_success(binary_paths::run_frontdesk(&["cluster", "certificates", &path]));
    folder
}

/// Creates a certificate for this name, which does not resolve.
pub(crate) fn create_certificate_for_name(folder: &Path, name: &str) -> Result<(), rcgen::Error> {
    let write =
        |file, text: String| fs::write(folder.join(file), text).expect("cannot write the file");
    let mut authority = CertificateParams::new(Vec::new())?;
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate()?)?;
    let key = KeyPair::generate()?;
    let certificate = CertificateParams::new([name.to_owned()])?.signed_by(&key, &authority)?;
    write("ca.pem", authority.pem());
    write("cert.pem", certificate.pem());
    write("key.pem", key.serialize_pem());
    Ok(())
}

async fn start_tls_server(certificates: &Path) -> TestServer {
    ServerOptions::default()
        .with_extra_agents(3)
        .with_setting("gateway.tls.cert", certificates.join("cert.pem").display())
        .with_setting("gateway.tls.key", certificates.join("key.pem").display())
        .start_server()
        .await
}

fn run_ctl_queues(
    server: &TestServer,
    trusted_authority: &Path,
    extra_arguments: &[&str],
) -> Output {
    server
        .terminal_command(Some(&server.supervisor_account()), &["ctl", "queues"])
        .args(extra_arguments)
        .env("SSL_CERT_FILE", trusted_authority)
        .output()
        .expect("cannot run the program")
}

fn smoke_scenario_path() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../loadtest/scenarios/smoke.toml")
}

/// Runs a scenario that must pass.
fn run_smoke_scenario(
    server: &TestServer,
    trust_variables: &[(&str, &Path)],
    extra_arguments: &[&str],
) {
    let scenario = fs::read_to_string(smoke_scenario_path()).expect("cannot read the scenario");
    let trust_variables = trust_variables
        .iter()
        .map(|(name, path)| (*name, path.to_str().expect("the path is not UTF-8")));
    let trust_variables: Vec<_> = trust_variables.collect();
    let accounts = server.ready_json();
    let target = [server.base_url()];
    let run = LoadTest::start_scenario_with(
        accounts,
        &target,
        &scenario,
        extra_arguments,
        &trust_variables,
    );
    let result = run.wait_for_result(SMOKE_TIMEOUT);
    assert_eq!(result.verdict, RunVerdict::Passed, "{:?}", result.reasons);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_binary_and_transport_supports_tls() {
    let folder = create_local_certificates();
    let server = start_tls_server(folder.path()).await;
    assert!(server.base_url().starts_with("https://"), "{}", server.base_url());
    let trusted_authority = folder.path().join("ca.pem");

    expect_success(run_ctl_queues(&server, &trusted_authority, &[]));
    run_smoke_scenario(&server, &[("SSL_CERT_FILE", &trusted_authority)], &[]);

    let unknown_authority = create_local_certificates();
    let rejected = run_ctl_queues(&server, &unknown_authority.path().join("ca.pem"), &[]);
    let errors = String::from_utf8_lossy(&rejected.stderr);
    assert!(!rejected.status.success());
    assert!(errors.lines().count() == 1 && errors.contains("certificate"), "{errors}");
}

#[tokio::test(flavor = "multi_thread")]
async fn tls_name_option_replaces_the_dialled_name() {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    create_certificate_for_name(folder.path(), "chat.example")
        .expect("cannot create a certificate");
    let server = start_tls_server(folder.path()).await;
    let trusted_authority = folder.path().join("ca.pem");

    let tls_name_arguments = ["--tls-name", "chat.example"];
    expect_success(run_ctl_queues(&server, &trusted_authority, &tls_name_arguments));
    // Tests every transport, and workers that get the TLS name from their coordinator. Trust is set
    // up as in the chart: other authorities in a file and this one in a folder.
    let authority_folder = tempfile::tempdir().expect("cannot create a temporary folder");
    fs::copy(&trusted_authority, authority_folder.path().join("ca.crt"))
        .expect("cannot write the file");
    let other_authorities = create_local_certificates();
    let other_authority = other_authorities.path().join("ca.pem");
    let trust_variables =
        [("SSL_CERT_FILE", &*other_authority), ("SSL_CERT_DIR", authority_folder.path())];
    run_smoke_scenario(
        &server,
        &trust_variables,
        &[&tls_name_arguments[..], &["--each-address", "--workers", "2"]].concat(),
    );

    let accounts = folder.path().join("accounts.json");
    fs::write(&accounts, server.ready_json()).expect("cannot write the file");
    for wrong_arguments in [&[][..], &["--tls-name", "other.example"]] {
        let mut command = Command::new(binary_paths::loadtest_binary_path());
        command.arg("run").arg(smoke_scenario_path()).args(["--target", server.base_url()]);
        command.arg("--accounts").arg(&accounts);
        command.args(wrong_arguments).env("SSL_CERT_FILE", &trusted_authority);
        let rejected = command.output().expect("cannot run the program");
        for rejected in [rejected, run_ctl_queues(&server, &trusted_authority, wrong_arguments)] {
            let errors = String::from_utf8_lossy(&rejected.stderr);
            assert_eq!(rejected.status.code(), Some(1), "{wrong_arguments:?}: {errors}");
            assert!(
                errors.contains("certificate"),
                "{wrong_arguments:?}: the error does not name the certificate: {errors}"
            );
        }
    }
}
