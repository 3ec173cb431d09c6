//! Tests that backups reveal no secret, and that an operator recovers from lost keys.

use super::lost_data::rejection_of_start;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use frontdesk_client::Transport;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use serde_json::{Value, json};
use std::fs;
use std::time::Duration;

#[tokio::test(flavor = "multi_thread")]
async fn backup_contains_no_key_and_no_secret() {
    let server = TestServer::start().await;
    let secret = add_webhook(&server, "crm", "url: 'https://crm.example'");
    let secret = BASE64_STANDARD.decode(&secret["whsec_".len()..]).unwrap();
    let backup = server.data_folder().with_file_name("backup");
    expect_success(server.run_on_data(&["ctl", "backup", backup.to_str().unwrap()]));

    let files = fs::read_dir(backup).unwrap().flat_map(|file| fs::read(file.unwrap().path()));
    let content: Vec<u8> = files.flatten().collect();
    let contains = |bytes: &[u8]| content.windows(bytes.len()).any(|window| window == bytes);
    assert!(contains(b"crm.example"));
    assert!(!contains(&secret) && !contains(&serde_json::to_vec(&secret).unwrap()));
    for name in ["token-key", "encryption-key"] {
        assert!(
            !contains(fs::read(server.data_folder().join(name)).unwrap().trim_ascii()),
            "{name}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_key_prevents_the_start_until_it_is_put_back_or_given_up() {
    let options = ServerOptions::default().expect_log_event("encryption.key_file_damaged");
    let mut server = options.start_server().await;
    let receiver = WebhookReceiver::start(Duration::ZERO).await;
    let fields = format!("url: '{}', only_from_rules: true", receiver.url());
    let secret = add_webhook(&server, "crm", &fields);
    let test_webhook = |server: &TestServer, name| {
        server.try_ctl(&server.supervisor_account(), &["webhooks", "test", name])
    };
    let token = server.request_visitor_token().await.token;
    let key_file = server.data_folder().join("encryption-key");
    let key = fs::read(&key_file).unwrap();

    let give_up_key = ["recover", "secrets", "--key-is-lost"];

    fs::remove_file(&key_file).unwrap();
    assert!(!server.run_on_data(&give_up_key).status.success(), "the server still has the key");
    server.kill();
    let other_key = "0".repeat(64);
    for content in [None, Some(other_key.as_str()), Some("damaged")] {
        if let Some(content) = content {
            fs::write(&key_file, content).unwrap();
        }
        assert!(rejection_of_start(server.data_folder(), &[]).contains("--key-is-lost"));
        assert!(server.doctor_line("encryption key").starts_with("FAIL"));
        assert!(!server.run_on_data(&give_up_key[..2]).status.success());
        assert_eq!(fs::read_to_string(&key_file).ok().as_deref(), content);
    }

    fs::write(&key_file, key).unwrap();
    server.start_again().await;
    test_webhook(&server, "crm").unwrap();
    assert!(receiver.requests()[0].is_signed_with(&secret));

    server.kill();
    fs::write(&key_file, "damaged").unwrap();
    assert!(expect_success(server.run_on_data(&give_up_key)).contains("webhook crm"));
    server.start_again().await;
    let mut visitor = server.connect_with_token(Transport::WebSocketJson, &token).await;
    visitor.start_conversation("Still there?").await;
    add_webhook(&server, "readable", &fields);
    assert!(!expect_success(server.run_on_data(&give_up_key)).contains("webhook readable"));
    assert!(server.doctor_line("encryption key").starts_with("ok"));
    assert!(test_webhook(&server, "crm").unwrap_err().contains("has no secret"));
    test_webhook(&server, "readable").unwrap();
    assert!(server.run_ctl(&["audit"]).contains("reset_webhook_secrets"));
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_removes_a_lost_or_unreadable_two_factor() {
    let mut server = TestServer::start().await;
    let mut agent = server.agent_account(0);
    let administrator = server.supervisor_account();
    for account in [&agent, &administrator] {
        let caller = server.caller(&server.sign_in(account).await.token);
        let method = "SetUpOwnTwoFactor";
        let mut request = json!({ "password": account.password });
        let offer: Value = caller.call_over_http(method, request.clone()).await.parse_json_body();
        let app = totp_rs::Totp::from_url(offer["details"]["uri"].as_str().unwrap()).unwrap();
        request["code"] = app.generate_current().to_string().into();
        caller.call_json(method, request).await;
    }
    let printed =
        expect_success(server.run_on_data(&["recover", "account", &agent.email, "--password"]));
    agent.password = printed.split_whitespace().last().map(str::to_owned);
    server.sign_in(&agent).await;

    let recover_secrets = |server: &TestServer| {
        expect_success(server.run_on_data(&["recover", "secrets", "--key-is-lost"]))
    };
    assert!(!recover_secrets(&server).contains(&administrator.email));
    fs::remove_file(server.data_folder().join("encryption-key")).unwrap();
    server.kill();
    assert!(recover_secrets(&server).contains(&administrator.email));
    server.start_again().await;
    assert_eq!(server.run_ctl(&["audit"]).matches("reset_two_factor").count(), 2);
}
