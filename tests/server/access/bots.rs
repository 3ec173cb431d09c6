//! Tests bots that sign in with API keys. `bad_input` tests the scopes.

use frontdesk_client::{Client, Login, Transport};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AgentStatus, ApiKeyScope, Hello, ParticipantKind, RefreshToken, Token};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_uuid};
use serde_json::json;

const KEY_REJECTED: &str = "401 api_key_rejected";

fn create_key(server: &TestServer, bot: &str) -> String {
    server.run_ctl(&["bots", "create", bot]).trim().to_owned()
}

/// A refusal is its HTTP status and its reason.
async fn sign_in_with_key(server: &TestServer, key: &str) -> Result<Token, String> {
    server.stranger().call_over_http("SignIn", json!({ "apiKey": key })).await.parse_or_rejection()
}

/// Makes a call with the key itself as the bearer token.
async fn status_with_key(server: &TestServer, key: &str) -> http::StatusCode {
    server.caller(key).call_over_http("GetWaitingCount", json!({})).await.status
}

async fn connect_bot(server: &TestServer, key: &str) -> (TestConnection, Token) {
    let token = sign_in_with_key(server, key).await.expect("the key was refused");
    (server.connect_with_token(Transport::Grpc, &token.token).await, token)
}

async fn is_token_rejected(server: &TestServer, token: &str) -> bool {
    let path = format!("/v1/conversations/{}/transcript", new_uuid());
    let is_rejected = server.http_client().get_with_token(token, &path).await.status == 401;
    let mut connection = server.connect_without_hello(Transport::Grpc).await;
    let hello = Hello { token: token.to_owned(), ..Hello::default() };
    assert_eq!(connection.request_reply(Request::Hello(hello)).await.is_err(), is_rejected);
    is_rejected
}

#[tokio::test(flavor = "multi_thread")]
async fn one_command_creates_a_bot_that_visitors_recognise() {
    let server = TestServer::start().await;
    let key = create_key(&server, "Parcel Helper");
    let (mut bot, token) = connect_bot(&server, &key).await;
    assert!(token.scopes().eq([ApiKeyScope::Read, ApiKeyScope::Send]));
    bot.set_status(AgentStatus::Online).await;

    let (mut visitor, id) =
        server.start_chat(Transport::WebSocketJson, "Where is my parcel?").await;
    bot.wait_for_offer_and_accept(&id).await;
    bot.send_message(&id, "On its way").await;
    let author = visitor.wait_for_message("On its way").await.by.expect("there is no author");
    assert_eq!((author.kind(), &*author.name), (ParticipantKind::Bot, "Parcel Helper"));
    let assigned = visitor.wait_for_event_type("assigned").await;
    assert!(matches!(assigned, Body::Assigned(to) if to.agent.as_ref() == Some(&author)));

    let (_, secret) = key.rsplit_once('_').expect("the key has no parts");
    assert!(!crate::server::is_in_data_folder(&server, secret), "the key is stored");
    let list = server.run_ctl(&["bots", "keys"]);
    assert!(
        list.contains("parcel-helper@bots.invalid  read,send") && !list.contains(secret),
        "{list}"
    );
    let sign_ins = server.run_ctl_json(&["audit", "--action", "sign_in", "--actor", &author.id]);
    assert_eq!(sign_ins[0]["details"], json!({ "method": "api_key", "key_id": 1 }));
}

#[tokio::test(flavor = "multi_thread")]
async fn revocation_ends_one_key_and_leaves_the_others() {
    let mut server = TestServer::start().await;
    let [old_key, new_key] = ["Helper", "helper"].map(|name| create_key(&server, name));
    let (mut old, old_token) = connect_bot(&server, &old_key).await;
    let (mut new, new_token) = connect_bot(&server, &new_key).await;
    assert_eq!(old_token.subject, new_token.subject);
    let swap = Request::RefreshToken(RefreshToken { token: new_token.token.clone() });
    old.request_reply(swap).await.expect_err("the connection has changed its key");
    let Ok(Frame::TokenRefreshed(refreshed)) =
        old.request_reply(Request::RefreshToken(RefreshToken::default())).await
    else {
        panic!("the token was not refreshed")
    };

    assert_eq!(status_with_key(&server, &old_key).await, 200);
    server.run_ctl(&["bots", "revoke", "1"]);
    assert_eq!(old.wait_for_close().await, 4205);
    new.set_status(AgentStatus::Online).await;
    for action in ["create_api_key", "revoke_api_key"] {
        let entries = server.run_ctl_json(&["audit", "--action", action]);
        assert_eq!(entries[0]["details"]["email"], "helper@bots.invalid", "{action}");
    }
    for is_restarted in [false, true] {
        if is_restarted {
            server.kill_and_restart().await;
        }
        assert_eq!(sign_in_with_key(&server, &old_key).await, Err(KEY_REJECTED.to_owned()));
        assert_eq!(status_with_key(&server, &old_key).await, 401);
        assert_eq!(status_with_key(&server, &new_key).await, 200);
        assert!(is_token_rejected(&server, &old_token.token).await);
        assert!(is_token_rejected(&server, &refreshed.token).await);
        assert!(!is_token_rejected(&server, &new_token.token).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn key_works_only_for_an_enabled_bot() {
    let server = TestServer::start().await;
    let supervisor = server.supervisor_account();
    let errors = server.try_ctl(&supervisor, &["bots", "create", &supervisor.email]).unwrap_err();
    assert!(errors.contains("is not a bot"), "{errors}");

    let apply_account = |settings: &str| {
        let agents = format!("agents: [{{ email: bot@x.example, name: Bot, {settings} }}]");
        server.replace_document(&format!("queues: [{{ name: general }}]\n{agents}"));
    };
    apply_account("bot: true");
    let key = create_key(&server, "bot@x.example");
    for settings in ["bot: false", "bot: true, disabled: true"] {
        apply_account("bot: true");
        let (mut bot, token) = connect_bot(&server, &key).await;
        assert_eq!(status_with_key(&server, &key).await, 200);
        apply_account(settings);
        assert_eq!(
            sign_in_with_key(&server, &key).await,
            Err(KEY_REJECTED.to_owned()),
            "{settings}"
        );
        assert_eq!(status_with_key(&server, &key).await, 401, "{settings}");
        assert!(is_token_rejected(&server, &token.token).await, "{settings}");
        assert_eq!(bot.wait_for_close().await, 4205, "{settings}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_keys_are_limited_but_do_not_delay_passwords() {
    let server = ServerOptions::default().with_default_limits().start_server().await;
    let key = create_key(&server, "Helper");
    for wrong in
        [format!("{key}0"), key.replace("_1_", "_2_"), key.replace("demo", "bank"), "x".into()]
    {
        assert_eq!(
            sign_in_with_key(&server, &wrong).await,
            Err(KEY_REJECTED.to_owned()),
            "{wrong}"
        );
    }
    for _ in 0..120 {
        assert_eq!(sign_in_with_key(&server, "x").await, Err(KEY_REJECTED.to_owned()));
    }

    server.sign_in(&server.agent_account(0)).await;
    for _ in 0..2_000 {
        let rejection = sign_in_with_key(&server, "x").await.expect_err("a wrong key was accepted");
        if rejection.starts_with("429") {
            return;
        }
    }
    panic!("wrong keys are not throttled");
}

#[tokio::test(flavor = "multi_thread")]
async fn foreign_page_cannot_try_keys() {
    let server = ServerOptions::default().expect_log_event("gateway.origin_rejected");
    let server = server.start_server().await;
    let key = create_key(&server, "Helper");
    let http = server.http_client();
    let foreign = "https://evil.example";
    let allowed = "http://localhost:3000";
    for (key, origin, status) in [("x", foreign, 403), (&key, foreign, 403), (&key, allowed, 200)] {
        let request = http.build_request(http::Method::POST, "/v1/auth:signIn");
        let body = json!({ "apiKey": key }).to_string();
        let response = http.send_request(request.header("origin", origin), body.into()).await;
        assert_eq!(response.status, status, "{origin}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn key_shows_its_last_use_and_expires_with_its_tokens_and_connections() {
    let server = TestServer::start().await;
    let admin = server.supervisor().await;
    let past = json!({ "bot": "Helper", "expiresAt": "2020-01-01T00:00:00Z" });
    assert_eq!(admin.call_over_http("CreateApiKey", past).await.status, 400);
    let key = server.run_ctl(&["bots", "create", "Helper", "--expires-in", "15s"]);
    let list_keys = || admin.call_json("ListApiKeys", json!({}));
    assert!(list_keys().await["keys"][0]["lastUsedAt"].is_null());
    let (mut bot, token) = connect_bot(&server, key.trim()).await;
    let used = list_keys().await;
    assert!(used["keys"][0]["lastUsedAt"].is_string() && used["keys"][0]["expiresAt"].is_string());
    assert_eq!(status_with_key(&server, key.trim()).await, 200);
    assert_eq!(list_keys().await, used, "the second use within a minute is not stored");

    assert_eq!(bot.wait_for_close().await, 4205);
    assert!(is_token_rejected(&server, &token.token).await);
    assert_eq!(status_with_key(&server, key.trim()).await, 401);
    assert_eq!(sign_in_with_key(&server, key.trim()).await, Err(KEY_REJECTED.into()));
}

#[tokio::test(flavor = "multi_thread")]
async fn bot_answers_a_form_and_hands_it_over_without_an_offer() {
    let server = TestServer::start().await;
    let sam = server.supervisor().await;
    let login = Login::key(create_key(&server, "Helper"));
    let mut chats = Client::open(server.base_url(), login).await.unwrap().assigned_chats();
    let id = crate::server::conversations::conversation_api::submit_form(&sam, "").await;
    let mut chat = with_step_timeout("the bot gets the form", chats.next()).await.unwrap();
    chat.send("I will ask a colleague").await.unwrap();
    chat.hand_over("general", "").await.unwrap();
    while with_step_timeout("the chat ends", chat.next()).await.unwrap().is_some() {}
    let state = sam.call_json("GetConversation", json!({ "conversationId": id })).await;
    let state = &state["conversation"];
    assert!(state["phase"] == "CONVERSATION_PHASE_INBOX" && state["assignee"].is_null(), "{state}");
}
