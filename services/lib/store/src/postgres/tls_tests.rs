//! Tests with a real server that accepts only TLS.

use super::connection_pool::{PostgresConnection, PostgresPool};
use super::test_server::TestPostgresServer;
use super::{PostgresOpenError, PostgresSettings, examine_postgres};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// An authority that issues certificates.
struct TestCertificateAuthority {
    pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl TestCertificateAuthority {
    fn new() -> Self {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(Vec::new()).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let pem = params.self_signed(&key).unwrap().pem();
        Self { pem, issuer: Issuer::new(params, key) }
    }

    /// A certificate for a name, and its key.
    fn issue_certificate(&self, name: &str, common_name: &str) -> (String, String) {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec![name.to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, common_name);
        (params.signed_by(&key, &self.issuer).unwrap().pem(), key.serialize_pem())
    }
}

fn write_text_file(folder: &Path, name: &str, text: &str) -> PathBuf {
    let path = folder.join(name);
    fs::write(&path, text).unwrap();
    path
}

fn user_settings(server: &TestPostgresServer, user: &str, query: &str) -> PostgresSettings {
    let url = server.database_url("postgres").replace("postgres@", &format!("{user}@")) + query;
    PostgresSettings { url, connect_timeout_seconds: 60, ..Default::default() }
}

async fn log_in(server: &TestPostgresServer, user: &str, query: &str) -> Result<(), String> {
    connect_with_tls(&user_settings(server, user, query)).await
}

async fn connect_with_tls(settings: &PostgresSettings) -> Result<(), String> {
    let connection =
        PostgresConnection::connect(&settings.connection_target().unwrap(), settings).await;
    let connection = connection.map_err(|e| e.to_string())?;
    let sql = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
    let row = connection.query_rows(sql, &[]).await.map_err(|e| e.to_string())?;
    assert!(row[0].get::<_, bool>(0), "the connection is not encrypted");
    Ok(())
}

#[tokio::test]
async fn ssl_mode_decides_which_certificates_are_accepted() {
    let own_authority = TestCertificateAuthority::new();
    let other_authority = TestCertificateAuthority::new();
    let (cert, key) = own_authority.issue_certificate("127.0.0.1", "database");
    let server = TestPostgresServer::start_with_tls(&cert, &key, &own_authority.pem).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let own_ca_file = write_text_file(folder.path(), "good.pem", &own_authority.pem);
    let other_ca_file = write_text_file(folder.path(), "bad.pem", &other_authority.pem);
    let settings_with_ca = |query: &str, ca: &PathBuf| PostgresSettings {
        ca: Some(ca.clone()),
        ..user_settings(&server, "postgres", query)
    };
    // The server listens a moment before it accepts connections.
    while log_in(&server, "postgres", "?sslmode=require").await.is_err() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    for mode in ["verify-full", "verify-ca", "require"] {
        let query = format!("?sslmode={mode}");
        connect_with_tls(&settings_with_ca(&query, &own_ca_file))
            .await
            .unwrap_or_else(|e| panic!("{mode}: {e}"));
        let error = connect_with_tls(&settings_with_ca(&query, &other_ca_file)).await.unwrap_err();
        assert!(error.contains("certificate"), "{mode}: {error}");
    }
    // Without a configured authority, these modes do not check the certificate.
    for mode in ["require", "prefer"] {
        log_in(&server, "postgres", &format!("?sslmode={mode}")).await.unwrap();
    }
    let system_ca_error = log_in(&server, "postgres", "?sslmode=verify-full").await.unwrap_err();
    assert!(system_ca_error.contains("certificate"), "{system_ca_error}");
    log_in(&server, "postgres", "").await.unwrap();
    let unencrypted_error = log_in(&server, "postgres", "?sslmode=disable").await.unwrap_err();
    assert!(
        unencrypted_error.contains("no encryption") || unencrypted_error.contains("pg_hba"),
        "{unencrypted_error}"
    );

    // This name leads to the server but is not in the certificate.
    let settings_with_other_host = |query: &str| {
        let mut settings = settings_with_ca(query, &own_ca_file);
        settings.url = settings.url.replace("127.0.0.1", "localhost");
        settings
    };
    connect_with_tls(&settings_with_other_host("?sslmode=verify-ca")).await.unwrap();
    let error =
        connect_with_tls(&settings_with_other_host("?sslmode=verify-full")).await.unwrap_err();
    assert!(error.contains("not valid for name"), "{error}");

    check_client_logins(&server, &own_authority, &other_authority, folder.path()).await;
}

/// Client certificates and passwords.
async fn check_client_logins(
    server: &TestPostgresServer,
    own_authority: &TestCertificateAuthority,
    other_authority: &TestCertificateAuthority,
    folder: &Path,
) {
    let ca = write_text_file(folder, "ca.pem", &own_authority.pem);
    let query = format!("?sslmode=verify-full&sslrootcert={}", ca.display());
    let root = user_settings(server, "postgres", &query);
    let connection =
        PostgresConnection::connect(&root.connection_target().unwrap(), &root).await.unwrap();
    connection
        .execute_sql_batch("CREATE USER certified; CREATE USER secretive PASSWORD 'let me in'")
        .await
        .unwrap();

    let settings_with_client_certificate = |authority: &TestCertificateAuthority, name: &str| {
        let (cert, key) = authority.issue_certificate("client.example", "certified");
        PostgresSettings {
            client_cert: Some(write_text_file(folder, &format!("{name}.crt"), &cert)),
            client_key: Some(write_text_file(folder, &format!("{name}.key"), &key)),
            ..user_settings(server, "certified", &query)
        }
    };
    connect_with_tls(&settings_with_client_certificate(own_authority, "ours")).await.unwrap();
    assert!(
        connect_with_tls(&settings_with_client_certificate(other_authority, "theirs"))
            .await
            .is_err()
    );
    assert!(
        log_in(server, "certified", &query).await.is_err(),
        "a login without a certificate must be refused"
    );

    let password_hash =
        connection.query_rows("SELECT rolpassword FROM pg_authid WHERE rolname = 'secretive'", &[]);
    let password_hash: String = password_hash.await.unwrap()[0].get(0);
    assert!(password_hash.starts_with("SCRAM-SHA-256$"));
    let query_with_binding = format!("{query}&channel_binding=require");
    log_in(server, "secretive:let%20me%20in", &query_with_binding).await.unwrap();
    let error = log_in(server, "secretive:let%20me", &query).await.unwrap_err();
    assert!(error.contains("password") && !error.contains("let me"), "{error}");
    assert!(examine_postgres(&root).await.unwrap().is_encrypted);

    // The server rejects this login with TLS, and accepts it without.
    connection.execute_sql_batch("CREATE USER unencrypted").await.unwrap();
    let examination = examine_postgres(&user_settings(server, "unencrypted", "")).await;
    assert!(!examination.unwrap().is_encrypted);
    assert!(examine_postgres(&user_settings(server, "unencrypted", &query)).await.is_err());
    let error = log_in(server, "certified", "").await.unwrap_err();
    assert!(error.contains("certificate") && error.contains("without TLS"), "{error}");

    let file = tempfile::NamedTempFile::new().unwrap();
    let mut settings = user_settings(server, "secretive", &query);
    settings.password_file = Some(file.path().into());
    let target = settings.connection_target().unwrap();
    for (password, is_accepted) in [("outdated\n", false), ("let me in\n", true)] {
        std::fs::write(file.path(), password).unwrap();
        assert_eq!(PostgresConnection::connect(&target, &settings).await.is_ok(), is_accepted);
    }
}

#[test]
fn invalid_settings_fail_without_showing_password() {
    let settings_with_query = |query: &str| PostgresSettings {
        url: format!("postgresql://u:hunter2@db/f{query}"),
        ..Default::default()
    };
    let error_for = |settings: &PostgresSettings| {
        let error =
            PostgresPool::new("test", settings, 1).err().map(|e: PostgresOpenError| e.to_string());
        let error = error.expect("an error");
        assert!(!error.contains("hunter2"), "{error}");
        error
    };
    for (query, expected) in [
        ("?sslmode=verify", "verify-full"),
        ("?sslmode=require&sslrootcert=/none.pem", "/none.pem"),
        ("?sslmode=require&sslcert=/a", "must be set together"),
        ("?sslmode=%ff", "not a PostgreSQL URL"),
    ] {
        assert!(error_for(&settings_with_query(query)).contains(expected), "{query}");
    }

    let key_without_certificate = PostgresSettings {
        client_key: Some("/k".into()),
        ..settings_with_query("?sslmode=require")
    };
    assert!(error_for(&key_without_certificate).contains("must be set together"));
    assert!(
        PostgresPool::new("test", &settings_with_query("?sslmode=disable&connect_timeout=3"), 1)
            .is_ok()
    );
}

#[test]
fn unencrypted_remote_host_is_found() {
    let unencrypted_host = |url: &str| {
        let settings = PostgresSettings { url: url.into(), ..Default::default() };
        settings.remote_host_without_verified_tls().unwrap()
    };
    assert_eq!(unencrypted_host("postgresql://u@db-1,db-2/f").as_deref(), Some("db-1"));
    assert_eq!(unencrypted_host("postgresql://u@db/f?sslmode=require").as_deref(), Some("db"));
    assert_eq!(
        unencrypted_host("postgresql://u@10.0.0.1/f?sslmode=prefer").as_deref(),
        Some("10.0.0.1")
    );

    for safe_url in [
        "postgresql://u@127.0.0.1/f",
        "postgresql://u@localhost/f?sslmode=prefer",
        "postgresql://u@db/f?sslmode=verify-ca",
        "postgresql://u@db/f?sslmode=verify-full",
        "postgresql://u@db/f?sslmode=require&sslrootcert=/ca.pem",
    ] {
        assert_eq!(unencrypted_host(safe_url), None, "{safe_url}");
    }
    let keyword_format = unencrypted_host("host=db user=u sslmode=require");
    assert_eq!(keyword_format.as_deref(), Some("db"));
}
