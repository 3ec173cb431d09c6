//! Tests the permissions for every HTTP route in the API description.

use super::permission_fixture::PermissionFixture;
use super::{CALLER_CASES, CallerRole, ConversationScope, table_names};
use bytes::Bytes;
use frontdesk_tests::test_connection::new_uuid;
use http::Method;
use serde_json::Value;
use std::ops::Range;

/// Who may use a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RoutePermission {
    /// Everybody. The route returns no personal data.
    Anybody,
    /// Everybody who may read the conversation.
    ConversationReaders,
    /// Everybody who may read the conversation of the file.
    AttachmentReaders,
    /// Every agent and supervisor.
    AnyStaff,
    /// The agent of the conversation, and the supervisors of its site.
    ConversationStaff,
    /// No person.
    OnlyApiKeys,
}

const ROUTE_PERMISSIONS: &[(&str, RoutePermission)] = &[
    ("GET /", RoutePermission::Anybody),
    ("GET /admin/", RoutePermission::Anybody),
    ("GET /admin/{path}", RoutePermission::Anybody),
    ("GET /auth/methods", RoutePermission::Anybody),
    // These routes need cookies that only the browser of a sign-in has.
    ("GET /auth/oidc/callback", RoutePermission::Anybody),
    ("GET /auth/oidc/start", RoutePermission::Anybody),
    ("GET /console/", RoutePermission::Anybody),
    ("GET /console/{path}", RoutePermission::Anybody),
    ("GET /demo/", RoutePermission::Anybody),
    ("GET /demo/config.json", RoutePermission::Anybody),
    ("GET /demo/{path}", RoutePermission::Anybody),
    ("GET /livez", RoutePermission::Anybody),
    ("GET /mailbox/", RoutePermission::Anybody),
    ("GET /openapi.json", RoutePermission::Anybody),
    ("GET /portal/", RoutePermission::Anybody),
    ("GET /portal/{path}", RoutePermission::Anybody),
    ("GET /readyz", RoutePermission::Anybody),
    ("GET /supervisor/", RoutePermission::Anybody),
    ("GET /supervisor/{path}", RoutePermission::Anybody),
    ("GET /v1/agent/waiting", RoutePermission::AnyStaff),
    ("GET /v1/attachments/{id}", RoutePermission::AttachmentReaders),
    ("GET /v1/canned-replies/uses", RoutePermission::AnyStaff),
    ("GET /v1/conversations/{id}/transcript", RoutePermission::ConversationReaders),
    ("GET /v1/images/{image}", RoutePermission::Anybody),
    ("GET /v1/sites/{site}/agents/{agent}/picture", RoutePermission::Anybody),
    // These routes need a secret from a mail, or the key that `frontdesk dev` prints.
    ("GET /v1/unsubscribe/{site}/{token}", RoutePermission::Anybody),
    ("GET /v1/widget/{key}", RoutePermission::Anybody),
    // The other table lists the permissions for requests on the WebSocket.
    ("GET /v1/ws", RoutePermission::Anybody),
    ("GET /widget/{path}", RoutePermission::Anybody),
    ("POST /auth/oidc/token", RoutePermission::Anybody),
    ("POST /mailbox/", RoutePermission::Anybody),
    // The table of the gRPC calls lists the permission of each method.
    ("POST /v1/admin/{method}", RoutePermission::Anybody),
    ("POST /v1/agent/password", RoutePermission::AnyStaff),
    ("POST /v1/agent/profile", RoutePermission::AnyStaff),
    ("POST /v1/agent/sign-in", RoutePermission::Anybody),
    ("POST /v1/canned-replies/uses", RoutePermission::AnyStaff),
    ("POST /v1/conversation-link", RoutePermission::Anybody),
    ("POST /v1/conversations/{id}/attachments", RoutePermission::ConversationReaders),
    ("POST /v1/conversations/{id}/block", RoutePermission::ConversationStaff),
    // The same requests as on the WebSocket.
    ("POST /v1/frames", RoutePermission::Anybody),
    ("POST /v1/mail", RoutePermission::OnlyApiKeys),
    ("POST /v1/password-link", RoutePermission::Anybody),
    ("POST /v1/password-link/request", RoutePermission::Anybody),
    ("POST /v1/password-link/use", RoutePermission::Anybody),
    ("POST /v1/unsubscribe/{site}/{token}", RoutePermission::Anybody),
    ("POST /v1/visitor/challenge", RoutePermission::Anybody),
    ("POST /v1/visitor/token", RoutePermission::Anybody),
    ("POST /v1/widget/{key}/counts", RoutePermission::Anybody),
];

/// The routes in a description, sorted.
pub(super) fn list_described_routes(api_description: &Value) -> Vec<String> {
    let paths = api_description["paths"].as_object().expect("the API description lists no paths");
    let routes = paths.iter().flat_map(|(path, item)| {
        let methods = item.as_object().expect("the API description lists no methods").keys();
        methods.map(move |method| format!("{} {path}", method.to_uppercase()))
    });
    let mut routes: Vec<String> = routes.collect();
    routes.sort();
    routes
}

/// The bodies lack required fields, so an allowed request may get 400 and change nothing.
fn expected_statuses(
    permission: RoutePermission,
    role: CallerRole,
    scope: ConversationScope,
) -> Range<u16> {
    let may_read = matches!(
        (role, scope),
        (_, ConversationScope::Own) | (CallerRole::Supervisor, ConversationScope::SameSite)
    );
    match permission {
        RoutePermission::OnlyApiKeys => 403..404,
        _ if permission != RoutePermission::AnyStaff && !may_read => 404..405,
        RoutePermission::AnyStaff | RoutePermission::ConversationStaff => match role {
            CallerRole::Visitor => 403..404,
            CallerRole::Agent | CallerRole::Supervisor => 200..401,
        },
        _ => 200..300,
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_route_enforces_its_permission() {
    let mut fixture = PermissionFixture::start().await;
    let api_description: Value =
        fixture.server.http_client().get("/openapi.json").await.expect_ok().parse_json_body();
    assert_eq!(
        list_described_routes(&api_description),
        table_names(ROUTE_PERMISSIONS),
        "each route needs an entry in ROUTE_PERMISSIONS"
    );

    let mut mismatches = Vec::new();
    for &(route, permission) in ROUTE_PERMISSIONS {
        if permission == RoutePermission::Anybody {
            continue;
        }
        for (role, scope) in CALLER_CASES {
            let id = match permission {
                RoutePermission::AttachmentReaders => upload_file(&mut fixture, role, scope).await,
                _ => fixture.caller_conversation(role, scope).await,
            };
            let expected = expected_statuses(permission, role, scope);
            let token = fixture.caller_token(role, scope).to_owned();
            let (status, body) = call_route(&fixture, route, &token, &id).await;
            if !expected.contains(&status) {
                mismatches.push(format!(
                    "{route} {role:?} {scope:?}: got {status}, expected {expected:?}"
                ));
            }
            if status == 404 {
                let missing_id = new_uuid();
                let (_, missing_body) = call_route(&fixture, route, &token, &missing_id).await;
                assert_eq!(
                    body.replace(&id, "ID"),
                    missing_body.replace(&missing_id, "ID"),
                    "{route}"
                );
            }
        }
        for token in ["", "nonsense"] {
            let (status, _) = call_route(&fixture, route, token, &new_uuid()).await;
            if status != 401 {
                mismatches
                    .push(format!("{route} without a valid token: got {status}, expected 401"));
            }
        }
    }
    assert!(
        mismatches.is_empty(),
        "{} mismatches:\n  {}",
        mismatches.len(),
        mismatches.join("\n  ")
    );
}

/// A file that the visitor has uploaded to the conversation that the caller asks about.
pub(super) async fn upload_file(
    fixture: &mut PermissionFixture,
    role: CallerRole,
    scope: ConversationScope,
) -> String {
    let id = fixture.caller_conversation(role, scope).await;
    let token = fixture.visitor_token_for(&id).to_owned();
    let route = "POST /v1/conversations/{id}/attachments";
    let (status, body) = call_route(fixture, route, &token, &id).await;
    assert_eq!(status, 201, "{body}");
    let attachment: Value = serde_json::from_str(&body).expect("the answer is not JSON");
    attachment["id"].as_str().expect("the attachment has no id").to_owned()
}

pub(super) async fn call_route(
    fixture: &PermissionFixture,
    route: &str,
    token: &str,
    id: &str,
) -> (u16, String) {
    let (method, path) = route.split_once(' ').expect("the route is not METHOD PATH");
    let (method, path) =
        (method.parse::<Method>().expect("unknown HTTP method"), path.replace("{id}", id));
    let http = fixture.server.http_client();
    let request = match token {
        "" => http.build_request(method.clone(), &path),
        token => http.build_request_with_token(token, method.clone(), &path),
    };
    let body = if method == Method::POST { "{}" } else { "" };
    let response =
        http.send_request(request.header("x-file-name", "a.txt"), Bytes::from(body)).await;
    (response.status.as_u16(), response.body_text())
}
