//! Tests every request, call and route with an API key of each scope.

use super::grpc_calls::{call_by_name, list_schema_calls, request_with_token};
use super::http_routes::call_route;
use super::permission_fixture::PermissionFixture;
use super::permission_table::request_name_and_permissions;
use super::{AccessResult, CallerRole, ConversationScope, sample_requests};
use frontdesk_client::Transport;
use frontdesk_proto::v1::admin_service_client::AdminServiceClient;
use frontdesk_proto::v1::auth_service_client::AuthServiceClient;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{
    ApiKeyScope, ApplyConfigurationRequest, CreateApiKeyRequest, ErrorCode, Hello,
    ListApiKeysRequest, RevokeApiKeyRequest, SignInRequest,
};
use frontdesk_tests::test_connection::{TestConnection, new_uuid};
use tonic::Code;
use tonic::transport::Channel;

const REQUESTS_OF_READ: [&str; 9] = [
    "hello",
    "refresh_token",
    "subscribe",
    "unsubscribe",
    "get_history",
    "list_conversations",
    "list_team",
    "list_macros",
    "list_tickets",
];
const CALLS_OF_READ: [&str; 3] = ["GetCustomer", "ListCustomers", "SearchConversations"];
const CALLS_OF_CONFIGURE: [&str; 5] =
    ["ApplyConfiguration", "ExplainQueueChoice", "GetConfiguration", "ListAgents", "ListQueues"];

async fn connect_admin(fixture: &PermissionFixture) -> AdminServiceClient<Channel> {
    let url = fixture.server.base_url().to_owned();
    AdminServiceClient::connect(url).await.expect("cannot connect to the admin service")
}

/// The token of a bot of the first site, which has no conversations.
async fn issue_bot_token(fixture: &PermissionFixture, scope: ApiKeyScope) -> String {
    let supervisor = fixture.caller_token(CallerRole::Supervisor, ConversationScope::Own);
    let (bot, scopes, queues) = ("Bot".to_owned(), vec![scope.into()], vec!["sales".to_owned()]);
    let request =
        request_with_token(supervisor, CreateApiKeyRequest { bot, scopes, queues, capacity: 0 });
    let created = connect_admin(fixture).await.create_api_key(request).await;
    let api_key = created.expect("cannot create the key").into_inner().api_key;
    let auth = AuthServiceClient::connect(fixture.server.base_url().to_owned()).await;
    let request = SignInRequest { api_key, ..SignInRequest::default() };
    let token = auth.expect("cannot connect").sign_in(request).await;
    token.expect("the key was refused").into_inner().token
}

#[tokio::test(flavor = "multi_thread")]
async fn every_request_needs_its_scope_and_the_rights_of_an_agent() {
    let mut fixture = PermissionFixture::start().await;
    let (role, place) = (CallerRole::Agent, ConversationScope::SameSite);
    let id = fixture.caller_conversation(role, place).await;
    for scope in [ApiKeyScope::Read, ApiKeyScope::Send] {
        let token = issue_bot_token(&fixture, scope).await;
        let (mut bot, _) =
            TestConnection::connect_with_token(&fixture.server, Transport::Grpc, &token).await;
        for request in sample_requests(&id, &fixture.colleague_id) {
            // The server never answers a Pong.
            if let Request::Pong(_) = request {
                continue;
            }
            let (name, permissions) = request_name_and_permissions(&request);
            let expected = match scope == ApiKeyScope::Send || REQUESTS_OF_READ.contains(&name) {
                true => permissions.expected_access(role, place),
                false => AccessResult::Denied,
            };
            let error = bot.request_reply(request).await.err();
            assert_eq!(AccessResult::from_error(error.as_ref()), expected, "{name} {scope:?}");
        }
    }
    let token = issue_bot_token(&fixture, ApiKeyScope::Configure).await;
    let mut bot = TestConnection::connect_without_hello(&fixture.server, Transport::Grpc).await;
    let refusal = bot.request_reply(Request::Hello(Hello { token, ..Hello::default() })).await;
    assert_eq!(refusal.expect_err("the key may connect").code(), ErrorCode::PermissionDenied);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_call_and_route_needs_its_scope() {
    let fixture = PermissionFixture::start().await;
    let mut admin = connect_admin(&fixture).await;
    for (scope, download_status, upload_status) in [
        (ApiKeyScope::Read, 404, 403),
        (ApiKeyScope::Send, 404, 404),
        (ApiKeyScope::Configure, 403, 403),
        (ApiKeyScope::Mail, 403, 403),
    ] {
        let token = issue_bot_token(&fixture, scope).await;
        for call in list_schema_calls() {
            let Some(name) = call.strip_prefix("AdminService/") else { continue };
            let is_allowed = match scope {
                ApiKeyScope::Configure => CALLS_OF_CONFIGURE.contains(&name),
                ApiKeyScope::Mail => false,
                _ => CALLS_OF_READ.contains(&name),
            };
            let answer = call_by_name(&mut admin, name, &token, &new_uuid()).await;
            let expected = if is_allowed { Ok(()) } else { Err(Code::PermissionDenied) };
            assert_eq!(answer.map_err(|status| status.code()), expected, "{name} {scope:?}");
        }
        for (route, expected) in [
            ("GET /v1/attachments/{id}", download_status),
            ("GET /v1/conversations/{id}/transcript", download_status),
            ("POST /v1/conversations/{id}/attachments", upload_status),
            ("POST /v1/mail", if scope == ApiKeyScope::Mail { 415 } else { 403 }),
        ] {
            let (status, _) = call_route(&fixture, route, &token, &new_uuid()).await;
            assert_eq!(status, expected, "{route} {scope:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn key_survives_its_own_configuration_and_other_sites_cannot_reach_it() {
    let fixture = PermissionFixture::start().await;
    let token = issue_bot_token(&fixture, ApiKeyScope::Configure).await;
    let mut admin = connect_admin(&fixture).await;
    let stranger = fixture.caller_token(CallerRole::Supervisor, ConversationScope::OtherSite);
    let list = admin.list_api_keys(request_with_token(stranger, ListApiKeysRequest {})).await;
    assert_eq!(list.expect("cannot list the keys").into_inner().keys, []);
    let revocation = request_with_token(stranger, RevokeApiKeyRequest { key_id: "1".into() });
    let refusal = admin.revoke_api_key(revocation).await.expect_err("the key was revoked");
    assert_eq!(refusal.code(), Code::NotFound);
    for expected_changes in [1, 0] {
        let document =
            "title: New\nqueues: [{ name: general, wrap_up: 0s }, { name: sales, wrap_up: 0s }]"
                .to_owned();
        let request = request_with_token(
            &token,
            ApplyConfigurationRequest { document, ..Default::default() },
        );
        let applied = admin.apply_configuration(request).await.expect("the key was refused");
        assert_eq!(applied.get_ref().changes.len().min(1), expected_changes, "{applied:?}");
    }
}
