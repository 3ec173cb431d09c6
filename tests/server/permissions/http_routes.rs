//! Tests the permissions for the HTTP routes that are no methods of the schema.

use super::permission_fixture::PermissionFixture;
use super::{CALLER_CASES, CallerRole, ConversationScope, all_key_scopes};
use frontdesk_proto::v1::ApiKeyScope;
use frontdesk_tests::caller::all_methods;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::new_uuid;
use http::Method;
use serde_json::Value;

const DOWNLOAD: &str = "GET /v1/attachments/{id}";
const TRANSCRIPT: &str = "GET /v1/conversations/{id}/transcript";
const UPLOAD: &str = "POST /v1/conversations/{id}/attachments";
const EMAIL: &str = "POST /v1/email";
pub(super) const PROTECTED_ROUTES: [&str; 4] = [DOWNLOAD, TRANSCRIPT, UPLOAD, EMAIL];
/// Any key may connect, because each tool checks its own scope.
pub(super) const MCP: &str = "POST /v1/mcp";

/// The paths below `/v1` that need no `authorization`. They return no personal data, need a secret
/// from a message or a signature, or carry the requests that `client_requests` tests.
const OPEN_PATHS: [&str; 10] = [
    "/v1/actions/",
    "/v1/emailFrame",
    "/v1/images/",
    "/v1/sites/",
    "/v1/widget/",
    "/v1/unsubscribe/",
    "/v1/hooks/",
    "/v1/customerLinks/",
    "/v1/ws",
    "/v1/frames",
];

#[tokio::test(flavor = "multi_thread")]
async fn every_described_route_is_tested_or_open() {
    let server = TestServer::start().await;
    let description: Value = server.http_client().get("/openapi.json").await.parse_json_body();
    for (path, verbs) in description["paths"].as_object().expect("the description has no paths") {
        let is_open =
            !path.starts_with("/v1/") || OPEN_PATHS.iter().any(|open| path.starts_with(open));
        for (verb, operation) in verbs.as_object().expect("the path has no operations") {
            let route = format!("{} {path}", verb.to_uppercase());
            let is_method =
                all_methods().iter().any(|m| operation["operationId"] == m.descriptor.name());
            let is_tested = route == MCP || PROTECTED_ROUTES.contains(&&*route);
            assert!(is_open || is_method || is_tested, "{route}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_readers_of_a_conversation_reach_its_files_and_transcript() {
    let mut fixture = PermissionFixture::start().await;
    for (role, scope) in CALLER_CASES {
        let conversation = fixture.caller_conversation(role, scope).await;
        let (_, file) =
            call_route(&fixture, UPLOAD, fixture.visitor_token_for(&conversation), &conversation)
                .await;
        let file: Value = serde_json::from_str(&file).expect("the answer is not JSON");
        let file = file["id"].as_str().expect("the upload has failed");
        let token = fixture.caller_token(role, scope).to_owned();
        let is_supervising = (role, scope) == (CallerRole::Supervisor, ConversationScope::SameSite);
        for (route, id) in [(DOWNLOAD, file), (TRANSCRIPT, &conversation), (UPLOAD, &conversation)]
        {
            let case = format!("{route} for {role:?} {scope:?}");
            fixture.read_new_audit_actions().await;
            let (status, body) = call_route(&fixture, route, &token, id).await;
            if scope == ConversationScope::Own || is_supervising {
                assert!(status < 300, "{case}: {body}");
            } else {
                let missing_id = new_uuid();
                let (_, missing_body) = call_route(&fixture, route, &token, &missing_id).await;
                assert_eq!((status, body.replace(id, &missing_id)), (404, missing_body), "{case}");
            }

            if status < 300 && route != UPLOAD {
                let action =
                    if route == DOWNLOAD { "download_file" } else { "download_transcript" };
                assert_eq!(fixture.read_new_audit_actions().await, [action], "{case}");
            }
        }
        assert_eq!(call_route(&fixture, EMAIL, &token, "").await.0, 403, "{role:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn routes_need_a_token_or_a_key_with_their_scope() {
    let fixture = PermissionFixture::start().await;
    let mut callers = vec![(String::new(), [401; 4]), ("nonsense".to_owned(), [401; 4])];
    for scope in all_key_scopes() {
        // A key that passes gets 404 for the invented id, or 415 for a body that is no mail.
        let statuses = match scope {
            ApiKeyScope::Read | ApiKeyScope::ConversationsRead | ApiKeyScope::Notes => {
                [404, 404, 403, 403]
            }
            ApiKeyScope::Send | ApiKeyScope::ConversationsWrite => [404, 404, 404, 403],
            ApiKeyScope::Email => [403, 403, 403, 415],
            _ => [403; 4],
        };
        let key = fixture.create_key(scope).await;
        callers.extend([(fixture.sign_in_with_key(&key).await, statuses), (key, statuses)]);
    }

    let visitor = fixture.caller_token(CallerRole::Visitor, ConversationScope::Own);
    for (token, expected) in [("", 401), ("nonsense", 401), (visitor, 403)] {
        assert_eq!(call_route(&fixture, MCP, token, "").await.0, expected, "{token}");
    }

    for (token, statuses) in callers {
        for (route, expected) in PROTECTED_ROUTES.into_iter().zip(statuses) {
            let (status, body) = call_route(&fixture, route, &token, &new_uuid()).await;
            assert_eq!(status, expected, "{route} with {token}: {body}");
        }
    }
}

pub(super) async fn call_route(
    fixture: &PermissionFixture,
    route: &str,
    token: &str,
    id: &str,
) -> (u16, String) {
    let (method, path) = route.split_once(' ').expect("the route is not METHOD PATH");
    let method = method.parse::<Method>().expect("unknown HTTP method");
    let body = if method == Method::POST { "{}" } else { "" };
    let http = fixture.server.http_client();
    let request = http.build_request_with_token(token, method, &path.replace("{id}", id));
    let response = http.send_request(request.header("x-file-name", "a.txt"), body.into()).await;
    (response.status.as_u16(), response.body_text())
}
