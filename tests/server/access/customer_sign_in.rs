//! Tests customers who sign in with a JWT from the site's back end.

use frontdesk_client::Transport;
use frontdesk_proto::grpc_error::error_of_status;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    ErrorCode, IssueVisitorTokenRequest, ListConversations, RefreshToken, StartConversation, Token,
};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::documented_commands::find_code_blocks;
use frontdesk_tests::jwt::{sign_with_private_key, sign_with_secret};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, message_text, message_texts, new_message};
use serde_json::json;
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

fn seconds_from_now(seconds: i64) -> i64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is before 1970");
    now.as_secs().cast_signed() + seconds
}

pub(crate) fn create_secret(server: &TestServer, options: &[&str]) -> String {
    server.run_ctl(&[&["identity", "create-secret"], options].concat()).trim().to_owned()
}

pub(crate) fn customer_jwt(secret: &str, sub: &str) -> String {
    jwt_with_email(secret, sub, &format!("{sub}@shop.example"))
}

pub(crate) fn jwt_with_email(secret: &str, sub: &str, email: &str) -> String {
    let name = format!("Name of {sub}");
    let exp = seconds_from_now(600);
    let attributes = json!({ "tier": "gold" });
    let claims = json!({
        "sub": sub, "exp": exp, "name": name, "attributes": attributes,
        "email": email, "email_verified": true,
    });
    sign_with_secret(secret, &claims)
}

/// A refusal is its HTTP status and its reason.
async fn request_token(server: &TestServer, jwt: &str, previous: &str) -> Result<Token, String> {
    let site_key = &server.ready_message().site_key;
    let body = json!({ "siteKey": site_key, "identityToken": jwt, "previousToken": previous });
    server.stranger().call_over_http("IssueVisitorToken", body).await.parse_or_rejection()
}

async fn rejection_of(server: &TestServer, jwt: &str) -> String {
    request_token(server, jwt, "").await.expect_err("the JWT was accepted")
}

pub(crate) async fn connect_visitor(
    server: &TestServer,
    jwt: &str,
    previous: &str,
) -> (TestConnection, String) {
    let token = request_token(server, jwt, previous).await.expect("the token was refused").token;
    (server.connect_with_token(Transport::WebSocketJson, &token).await, token)
}

async fn list_conversation_ids(connection: &mut TestConnection) -> Vec<String> {
    let list = connection.request_or_panic(ListConversations { limit: 0, include_resolved: true });
    list.await.conversations.into_iter().map(|state| state.conversation_id).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn customer_finds_the_chat_on_every_device_and_agent_sees_signed_data() {
    let options = ServerOptions::default().expect_log_event("gateway.page_input_corrected");
    let server = options.start_server().await;
    let secret = create_secret(&server, &[]);
    let route = "{ name: vip, when: { attributes: { tier: [gold] } }, queue: sales }";
    server.replace_document(&format!(
        "queues: [{{ name: general }}, {{ name: sales }}]\nroutes: [{route}]"
    ));
    let (mut laptop, _) = connect_visitor(&server, &customer_jwt(&secret, "ada"), "").await;
    let typed = [("tier", "platinum"), ("cart", "3")].map(|(k, v)| (k.to_owned(), v.to_owned()));
    let start = StartConversation {
        visitor_name: "The Queen".into(),
        attributes: typed.into(),
        channel: "email".into(),
        ..StartConversation::default()
    };
    let id = laptop.request_or_panic(start).await.conversation_id;

    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let state = json!(agent.wait_for_offer_and_accept(&id).await);
    let name = "Name of ada";
    let email = "ada@shop.example";
    let signed = json!({
        "id": "ada", "name": name, "attributes": { "tier": "gold" },
        "email": email, "emailVerification": "VERIFICATION_JWT",
    });
    assert_eq!((&state["customer"], &state["attributes"]), (&signed, &json!({ "cart": "3" })));
    assert_eq!((&state["visitor"]["name"], &state["queue"]), (&json!(name), &json!("sales")));
    assert_ne!(state["channel"], "email", "a chat passes for an email");

    let (mut phone, _) = connect_visitor(&server, &customer_jwt(&secret, "ada"), "").await;
    assert_eq!(list_conversation_ids(&mut phone).await, [id]);
}

#[tokio::test(flavor = "multi_thread")]
async fn open_anonymous_chat_moves_to_the_customer_alone() {
    let mut server = TestServer::start().await;
    let secret = create_secret(&server, &[]);
    let (mut anonymous, anonymous_token) = connect_visitor(&server, "", "").await;
    let resolved_id = anonymous.start_conversation("earlier").await.conversation_id;
    anonymous.resolve_conversation(&resolved_id).await;
    let id = anonymous.start_conversation("before").await.conversation_id;
    let unconfirmed = new_message(&id, "once");
    anonymous.request_or_panic(unconfirmed.clone()).await;

    let jwt = customer_jwt(&secret, "ada");
    let (mut ada, ada_token) = connect_visitor(&server, &jwt, &anonymous_token).await;
    ada.subscribe_to_conversation(&id).await;
    assert!(ada.request_or_panic(unconfirmed).await.duplicate);
    ada.send_message(&id, "after").await;
    ada.wait_for_message("after").await;
    let rejection = anonymous.request_reply(Request::Send(new_message(&id, "intruder"))).await;
    assert_eq!(rejection.expect_err("the old token can write").code(), ErrorCode::NotFound);
    let is_leak = |frame: &Frame| match frame {
        Frame::Event(push) => push.event.as_ref().and_then(message_text) == Some("after"),
        _ => false,
    };
    assert!(!anonymous.unread_frames().any(is_leak), "the old connection still receives events");

    server.kill_and_restart().await;
    let transcript = format!("/v1/conversations/{id}/transcript");
    let response = server.http_client().get_with_token(&anonymous_token, &transcript).await;
    assert_eq!(response.status, 404);
    let bob_jwt = customer_jwt(&secret, "bob");
    for (jwt, previous, expected) in [
        (&*bob_jwt, &ada_token, vec![]),
        (&*bob_jwt, &anonymous_token, vec![]),
        ("", &ada_token, vec![]),
        ("", &anonymous_token, vec![resolved_id]),
        (&*jwt, &anonymous_token, vec![id.clone()]),
    ] {
        let (mut connection, _) = connect_visitor(&server, jwt, previous).await;
        assert_eq!(list_conversation_ids(&mut connection).await, expected);
    }
    let (mut ada, _) = connect_visitor(&server, &jwt, "").await;
    assert_eq!(message_texts(&ada.read_history(&id).await), ["before", "once", "after"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_new_jwt_extends_a_customers_token() {
    let server = TestServer::start().await;
    let secret = create_secret(&server, &[]);
    let exp = seconds_from_now(120);
    let jwt = sign_with_secret(&secret, &json!({ "sub": "ada", "exp": exp }));
    let token = request_token(&server, &jwt, "").await.expect("the JWT was refused");
    assert_eq!(token.expires_at.map(|at| at.seconds), Some(exp));

    let mut ada = server.connect_with_token(Transport::Grpc, &token.token).await;
    let (_, bob_token) = connect_visitor(&server, &customer_jwt(&secret, "bob"), "").await;
    for token in [String::new(), bob_token] {
        let rejection = ada.request_reply(Request::RefreshToken(RefreshToken { token })).await;
        assert_eq!(
            rejection.expect_err("the token was extended").code(),
            ErrorCode::Unauthenticated
        );
    }

    let (_, token) = connect_visitor(&server, &customer_jwt(&secret, "ada"), "").await;
    let refreshed = ada.request_reply(Request::RefreshToken(RefreshToken { token })).await;
    assert!(matches!(refreshed, Ok(Frame::TokenRefreshed(_))), "{refreshed:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_are_rotated_and_rejections_name_their_reason() {
    let server = TestServer::start().await;
    assert_eq!(
        rejection_of(&server, &customer_jwt("guess", "ada")).await,
        "401 identity_not_configured"
    );
    let first = create_secret(&server, &[]);
    let expiring_in =
        |seconds| sign_with_secret(&first, &json!({ "sub": 1, "exp": seconds_from_now(seconds) }));
    for (jwt, expected) in [
        ("nonsense".to_owned(), "401 identity_malformed"),
        ("eyJhbGciOiJub25lIn0.e30.".to_owned(), "401 identity_algorithm"),
        (customer_jwt("guess", "ada"), "401 identity_signature"),
        (expiring_in(-60), "401 identity_expired"),
        (expiring_in(7_200), "401 identity_lifetime"),
        (customer_jwt(&first, ""), "401 identity_claims"),
    ] {
        assert_eq!(rejection_of(&server, &jwt).await, expected);
    }

    let second = create_secret(&server, &["--expire-others-in", "1h"]);
    for secret in [&first, &second] {
        connect_visitor(&server, &customer_jwt(secret, "ada"), "").await;
    }
    let list = server.run_ctl_json(&["identity", "secrets"])["identitySecrets"].take();
    assert!(list[0]["expiresAt"].is_string() && list[1]["expiresAt"].is_null(), "{list}");
    server.run_ctl(&["identity", "remove-secret", list[0]["id"].as_str().expect("no id")]);
    assert_eq!(rejection_of(&server, &customer_jwt(&first, "ada")).await, "401 identity_signature");
    let third = create_secret(&server, &["--expire-others-in", "0s"]);
    assert_eq!(
        rejection_of(&server, &customer_jwt(&second, "ada")).await,
        "401 identity_signature"
    );

    let removals = server.run_ctl_json(&["audit", "--action", "remove_identity_secret"]);
    assert_eq!(removals[0]["details"]["secret_id"], list[0]["id"]);
    assert!(!crate::server::is_in_data_folder(&server, &third), "the secret is stored");
}

#[tokio::test(flavor = "multi_thread")]
async fn site_with_a_public_key_can_reject_anonymous_visitors() {
    let server = TestServer::start().await;
    let (mut anonymous, anonymous_token) = connect_visitor(&server, "", "").await;
    let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ED25519).expect("cannot generate a key");
    let identity = json!({ "allow_anonymous": false, "public_keys": [pair.public_key_pem()] });
    let document = json!({ "queues": [{ "name": "general" }], "identity": identity, "proof_of_work_bits": 24 });
    server.replace_document(&document.to_string());

    for previous in ["", &anonymous_token] {
        let rejection = request_token(&server, "", previous).await;
        assert_eq!(rejection, Err("403 anonymous_not_allowed".to_owned()));
    }
    let start = anonymous.request_reply(Request::Start(StartConversation::default())).await;
    assert_eq!(start.expect_err("an old token starts a chat").code(), ErrorCode::PermissionDenied);

    let api = server.stranger().connect().await;
    let site_key = server.ready_message().site_key.clone();
    let mut request = IssueVisitorTokenRequest { site_key, ..Default::default() };
    let rejection = api.call(request.clone()).await.expect_err("a token was issued");
    let reason = error_of_status(&rejection).expect("the status has no details").reason;
    assert_eq!(reason, "anonymous_not_allowed");
    let claims = json!({ "sub": 4711, "exp": seconds_from_now(600), "aud": "demo" });
    request.identity_token = sign_with_private_key(&pair.serialize_der(), &claims);
    let token = api.call(request).await.expect("the JWT was refused");
    assert_eq!(token.customer.expect("the token has no customer").id, "4711");
}

#[tokio::test(flavor = "multi_thread")]
async fn customer_is_exported_and_erased_by_subject() {
    const SUB: &str = "customer-marker";
    let server = TestServer::start().await;
    let jwt = customer_jwt(&create_secret(&server, &[]), SUB);
    let (mut anonymous, anonymous_token) = connect_visitor(&server, "", "").await;
    let chat = anonymous.start_conversation("before the sign-in").await;
    let staff = server.supervisor().await;
    let visitor = chat.visitor.expect("there is no visitor");
    staff.call_json("UpdateCustomer", json!({ "customerId": visitor.id, "phone": "110" })).await;
    let (mut customer, _) = connect_visitor(&server, &jwt, &anonymous_token).await;
    customer.start_conversation("after the sign-in").await;
    wait_until("the anonymous record is a part of the customer's", || async {
        let found = staff.call_json("ListCustomers", json!({ "query": "110" })).await;
        (found["customers"][0]["externalId"] == SUB).then_some(())
    })
    .await;

    let selector = format!("external_id={SUB}");
    let email = format!("{SUB}@shop.example");
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let export = folder.path().join("export");
    server.run_ctl(&[
        "customer",
        "export",
        &selector,
        "--output-folder",
        &export.display().to_string(),
    ]);
    let exported =
        std::fs::read_to_string(export.join("customer.json")).expect("there is no export");
    for expected in ["before the sign-in", "after the sign-in", &email] {
        assert!(exported.contains(expected), "{expected}: {exported}");
    }
    let by_email =
        server.run_ctl_json(&["customer", "erase", &format!("email={email}"), "--dry-run"]);
    assert_eq!(by_email["conversationCount"], 2);
    assert!(crate::server::is_in_data_folder(&server, SUB));
    assert_eq!(server.run_ctl_json(&["customer", "erase", &selector])["conversationCount"], 2);
    assert!(
        !crate::server::is_in_data_folder(&server, SUB),
        "the erasure left the customer's data"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn examples_in_the_guide_sign_valid_jwts() {
    let server = TestServer::start().await;
    let secret = create_secret(&server, &[]);
    for (language, program, call) in [
        ("js", "node", "console.log(chatIdentity({ id: 7, name: 'Zoë', email: 'z@x' }));"),
        ("python", "python3", "print(chat_identity({'id': 7, 'name': 'Zoë', 'email': 'z@x'}))"),
        ("php", "php", "echo chat_identity(['id' => 7, 'name' => 'Zoë', 'email' => 'z@x']);"),
    ] {
        let example = find_code_blocks("api/customers.md", language).swap_remove(0);
        let file =
            server.data_folder().join(if language == "js" { "example.mjs" } else { "example" });
        std::fs::write(&file, format!("{example}\n{call}\n")).expect("cannot write the file");
        let output =
            Command::new(program).arg(&file).env("FRONTDESK_IDENTITY_SECRET", &secret).output();
        let output = output.unwrap_or_else(|error| panic!("cannot run {program}: {error}"));
        assert!(output.status.success(), "{program}: {output:?}");
        let token = request_token(&server, &String::from_utf8_lossy(&output.stdout), "").await;
        let customer = token.expect(program).customer.expect("the token has no customer");
        assert_eq!((&*customer.id, &*customer.name), ("7", "Zoë"), "{program}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn company_routes_a_members_chat_and_opens_it_to_no_colleague() {
    let server = TestServer::start().await;
    let secret = create_secret(&server, &[]);
    server.replace_document(
        "queues: [{ name: general }, { name: sales }]\n\
         routes: [{ name: vip, when: { company: [Acme] }, queue: sales }]",
    );
    let acme = json!({ "name": "Acme", "domains": ["shop.example"] });
    server.supervisor().await.call_json("CreateCompany", acme).await;
    let (mut ada, _) = connect_visitor(&server, &customer_jwt(&secret, "ada"), "").await;
    let (mut kim, kim_token) = connect_visitor(&server, &customer_jwt(&secret, "kim"), "").await;

    let state = ada.request_or_panic(StartConversation::default()).await;

    assert_eq!(state.queue, "sales");
    assert!(list_conversation_ids(&mut kim).await.is_empty());
    let transcript = format!("/v1/conversations/{}/transcript", state.conversation_id);
    let response = server.http_client().get_with_token(&kim_token, &transcript).await;
    assert_eq!(response.status, 404);
}
