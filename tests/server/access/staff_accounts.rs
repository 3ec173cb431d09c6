//! Tests invitations, new passwords, own profiles and signing in without a site.

use crate::server::is_in_data_folder;
use frontdesk_client::Transport;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use serde_json::{Value, json};

const SIGNED_OUT_CLOSE_CODE: u32 = 4205;

/// The status and the body of the answer. `token` may be empty.
pub(crate) async fn call(
    server: &TestServer,
    token: &str,
    method: &str,
    body: Value,
) -> (u16, Value) {
    let response = server.caller(token).call_over_http(method, body).await;
    (response.status.as_u16(), response.parse_json_body())
}

fn create_link_token(server: &TestServer, command: &str, email: &str) -> String {
    let link = server.run_ctl(&["agents", command, email]);
    link.trim().split_once("/#link=").expect("the output is no link").1.to_owned()
}

async fn sign_in_status(server: &TestServer, email: &str, password: &str) -> u16 {
    call(server, "", "SignIn", json!({ "email": email, "password": password })).await.0
}

#[tokio::test(flavor = "multi_thread")]
async fn invited_person_chooses_and_changes_the_password() {
    let server = TestServer::start().await;
    let email = server.agent_account(0).email;
    let replaced = create_link_token(&server, "reset-password", &email);
    let token = create_link_token(&server, "invite", &email);
    assert!(!is_in_data_folder(&server, &token));
    assert_eq!(call(&server, "", "ReadPasswordLink", json!({ "token": replaced })).await.0, 404);
    let (_, described) = call(&server, "", "ReadPasswordLink", json!({ "token": token })).await;
    assert_eq!(described["link"]["email"], *email);

    let use_link = async |password: &str| {
        let body = json!({ "token": token, "password": password, "name": "Kim" });
        call(&server, "", "UsePasswordLink", body).await
    };
    assert_eq!(use_link("short").await.0, 400);
    for weak in ["1234567890", "Password123!", &email] {
        assert_eq!(use_link(weak).await.1["reason"], "weak_password", "{weak}");
    }
    let (_, signed_in) = use_link("first password").await;
    assert_eq!(signed_in["subject"]["name"], "Kim", "{signed_in}");
    assert_eq!(use_link("stolen password").await.0, 404);
    assert_eq!(sign_in_status(&server, &email, "first password").await, 200);

    let old_token = signed_in["token"].as_str().expect("there is no token");
    let mut other_device = server.connect_with_token(Transport::WebSocketJson, old_token).await;
    let change_password = async |old: &str| {
        let body = json!({ "oldPassword": old, "newPassword": "second password" });
        call(&server, old_token, "ChangeOwnPassword", body).await
    };
    let (status, rejection) = change_password("a wrong password").await;
    assert_eq!((status, &rejection["reason"]), (403, &json!("wrong_password")));
    let weak = json!({ "oldPassword": "first password", "newPassword": "qwertyuiop" });
    assert_eq!(call(&server, old_token, "ChangeOwnPassword", weak).await.0, 400);
    let (_, changed) = change_password("first password").await;
    assert_eq!(other_device.wait_for_close().await, SIGNED_OUT_CLOSE_CODE);
    let new_token = changed["token"].as_str().expect("there is no token");
    server.caller(new_token).call_json("GetWaitingCount", json!({})).await;
    assert_eq!(sign_in_status(&server, &email, "first password").await, 401);
    assert_eq!(sign_in_status(&server, &email, "second password").await, 200);
    let key = server.run_ctl(&["bots", "create", "Relay", "--scope", "email"]);
    let end_of_key = key[key.len() - 20..].trim();
    assert!(
        !is_in_data_folder(&server, "second password") && !is_in_data_folder(&server, end_of_key)
    );
    for action in ["create_password_link", "change_password"] {
        let entries = server.run_ctl_json(&["audit", "--action", action]);
        assert_eq!(entries.as_array().map(Vec::len), Some(2), "{entries}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_changes_name_and_picture() {
    let server = TestServer::start().await;
    let signed_in = server.sign_in(&server.agent_account(0)).await;
    let id = signed_in.subject.expect("the token has no subject").id;
    let load_picture = async |site: &str| {
        let answer =
            server.http_client().get(&format!("/v1/sites/{site}/agents/{id}/picture")).await;
        (answer.status.as_u16(), answer.header("content-type").to_owned())
    };
    let change = async |body| call(&server, &signed_in.token, "ChangeOwnProfile", body).await.0;
    assert_eq!(change(json!({ "name": "Kim", "picture": "PHN2Zy8+" })).await, 400, "an SVG");
    assert_eq!(change(json!({ "name": "Kim", "picture": crate::server::PIXEL_PNG })).await, 200);
    assert_eq!(change(json!({ "name": "Kim Novak" })).await, 200);
    assert!(server.run_ctl(&["config", "get"]).contains("Kim Novak"));
    assert_eq!(load_picture(&signed_in.site).await, (200, "image/png".into()));
    assert_eq!(load_picture("another-site").await.0, 204);
    assert_eq!(change(json!({ "name": "Kim Novak", "picture": "" })).await, 200);
    assert_eq!(load_picture(&signed_in.site).await.0, 204);
}

#[tokio::test(flavor = "multi_thread")]
async fn password_link_ends_when_its_creator_is_disabled() {
    let server = TestServer::start().await;
    let creator = server.agent_account(0);
    let boss = server.supervisor_account();
    let change_creator = |disabled: bool| {
        let email = &creator.email;
        let role = &boss.role;
        let agent = json!({ "email": email, "name": "Al", "role": role, "disabled": disabled });
        server.apply_document(&json!({ "agents": [agent] }).to_string());
    };
    change_creator(false);

    let request = json!({ "account": boss.email, "purpose": "PASSWORD_LINK_PURPOSE_RESET" });
    let caller = server.caller(&server.sign_in(&creator).await.token);
    let link = caller.call_json("CreatePasswordLink", request).await;
    change_creator(true);
    change_creator(false);
    let request = json!({ "token": link["token"], "password": "a long enough password" });
    assert_eq!(call(&server, "", "UsePasswordLink", request).await.0, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn request_for_a_new_password_is_anonymous_and_keeps_the_invitation() {
    let server = TestServer::start().await;
    let email = server.agent_account(0).email;
    let auditor = server.supervisor().await;
    let token = create_link_token(&server, "invite", &email);
    // Requests are handled in their order, so the entry of the second follows the first link.
    for _ in 0..2 {
        server.stranger().call_json("RequestPasswordReset", json!({ "email": email })).await;
    }

    let newest = wait_until("the requests are logged", || async {
        let filter = json!({ "action": "create_password_link" });
        let log = auditor.call_json("ListAuditEntries", filter).await;
        log["entries"].get(2).map(|_| log["entries"][0].to_string())
    })
    .await;
    let status = call(&server, "", "ReadPasswordLink", json!({ "token": token })).await.0;
    assert_eq!((status, newest.contains("unknown person")), (200, true), "{newest}");
}
