//! Tests what outsiders can see of a server: its schema, its folder, its secrets, and whether they
//! can keep the staff from signing in.

use bytes::Bytes;
use frontdesk_tests::binary_paths::frontdesk_binary_path;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::process::TestProcess;
use frontdesk_tests::server::{ServerOptions, TestServer};
use http::Method;
use serde_json::json;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

const SECRET: &str = "hunter2";

#[tokio::test(flavor = "multi_thread")]
async fn dev_server_has_reflection() {
    let server = TestServer::start().await;
    let http = server.http_client();
    let path = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
    let request = http.build_request(Method::POST, path).header("content-type", "application/grpc");

    let answer = http.send_request(request, Bytes::new()).await;

    assert_eq!(answer.status, 200);
    // An unknown method has its status in the headers.
    assert!(!answer.headers.contains_key("grpc-status"));
}

#[tokio::test(flavor = "multi_thread")]
async fn existing_data_folder_becomes_private() {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    fs::set_permissions(&folder, Permissions::from_mode(0o755)).expect("cannot set the mode");
    let _server = ServerOptions::default().with_data_folder(folder.path()).start_server().await;
    let mode = fs::metadata(&folder).expect("cannot read the mode").permissions().mode();
    assert_eq!(mode & 0o777, 0o700);
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_process_without_tls_warns_at_its_start() {
    let mut command = Command::new(frontdesk_binary_path());
    command.args(["routing", "--name", "routing-1", "--internal-listen", "127.0.0.1:0"]);
    command.env("FRONTDESK_CLUSTER__VOTERS", r#"[{id=1,name="p",address="127.0.0.1:1"}]"#);
    let process = TestProcess::start(&mut command).allow_cluster_warnings();
    let process = process.expect_log_event("cluster.tls_missing");
    wait_until("the process warns", || async {
        process.recent_output().contains("cluster.tls_missing").then_some(())
    })
    .await;
}

#[test]
fn cluster_process_without_tls_does_not_start_on_a_reachable_port() {
    let mut command = Command::new(frontdesk_binary_path());
    // No machine has this address, so a process that skips the check ends with another error.
    command.args(["routing", "--name", "routing-1", "--internal-listen", "203.0.113.7:7100"]);
    command.env("FRONTDESK_CLUSTER__VOTERS", r#"[{id=1,name="p",address="127.0.0.1:1"}]"#);

    let output = command.output().expect("cannot run the binary");

    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains("cluster.allow_without_tls"), "{error}");
}

#[test]
fn secrets_in_wrong_places_are_not_printed() {
    let login = format!("x://u:{SECRET}@h");
    let pem = format!("BEGIN PRIVATE KEY {SECRET}");
    for (variable, value) in [
        ("REDIS__ADDRESS", login.clone()),
        ("REDIS__HOST", login.clone()),
        ("REDIS__PORT", login.clone()),
        ("REDIS__SENTINELS", format!("[\":{SECRET}@h\"]")),
        ("REDIS__CLIENT_KEY", pem),
        ("POSTGRES__URL", login.clone()),
        ("ATTACHMENTS__S3__ENDPOINT", login.clone()),
        ("TELEMETRY__TRACES__ENDPOINT", format!("https://h/?key={SECRET}")),
        ("GATEWAY__TRUSTED_PROXIES", format!("[\"{login}\"]")),
        ("GATEWAY__TOKEN_KEYS", format!("[{{kid=\"a\",secret=\"{SECRET}\"")),
        ("GATEWAY__TOKEN_KEYS", format!("[{{kid=\"a\",secret=\"b\",algorithm=\"{SECRET}\"}}]")),
    ] {
        let mut command = Command::new(frontdesk_binary_path());
        assert_prints_no_secret(command.arg("config").env(format!("FRONTDESK_{variable}"), value));
    }

    let mut command = Command::new(frontdesk_binary_path());
    command.args(["ctl", "queues", "--email", "a@b", "--target", &login]);
    assert_prints_no_secret(command.env("FRONTDESK_PASSWORD", SECRET));
}

#[track_caller]
fn assert_prints_no_secret(command: &mut Command) {
    let output = command.output().expect("cannot run the program");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(!text.contains(SECRET), "{command:?} printed: {text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn known_browser_signs_in_while_its_account_is_attacked() {
    let server = TestServer::start().await;
    let account = server.agent_account(0);
    let browser_token = server.sign_in(&account).await.browser_token;
    let sign_in_status = async |password: Option<&str>, browser_token: &str| {
        let request = json!({
            "site": "demo", "email": account.email, "password": password, "browserToken": browser_token,
        });
        server.http_client().post_json("/v1/auth:signIn", &request).await.status.as_u16()
    };
    wait_until("the attacker is throttled", || async {
        (sign_in_status(Some("a wrong password"), "").await == 429).then_some(())
    })
    .await;
    assert_eq!(sign_in_status(account.password.as_deref(), &browser_token).await, 200);
}
