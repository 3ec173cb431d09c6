//! Tests the way of a call: its rules, the form of its request, its errors and its streams.

use super::request_check::check_request;
use crate::admission::peer_address::PeerAddress;
use crate::identity::token_issuing::issue_account_token;
use crate::testing::{GatewayFixture, HttpAnswer, send_request, test_principal};
use axum::body::{Body, BodyDataStream};
use axum::http::{Method, Request, StatusCode};
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::identity::sign_in_settings::{
    ApiKeyId, ApiKeyRecord, ApiKeyScope,
};
use frontdesk_desk_fakes::{SITE_KEY, test_supervisor_id};
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_rpc::api_methods::{ApiMethod, api_methods};
use frontdesk_fakes::{Fault, test_agent_id};
use frontdesk_proto::grpc_error::error_of_status;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1::{self, Budget, Callers};
use futures::StreamExt as _;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::{Code, Status};
use tower::ServiceExt as _;
use uuid::Uuid;

/// `route` is a verb and a path.
pub(super) async fn call(
    fixture: &GatewayFixture,
    bearer: &str,
    route: &str,
    body: &str,
) -> HttpAnswer {
    let (verb, path) = route.split_once(' ').unwrap();
    let bearer = format!("Bearer {bearer}");
    let headers = [("authorization", bearer.as_str())];
    send_request(fixture, verb.parse().unwrap(), path, &headers, body.to_owned()).await
}

pub(super) fn sample_route(method: &ApiMethod) -> String {
    let parts = method.http_path.split(['{', '}']).enumerate();
    let path: String = parts.map(|(n, part)| if n % 2 == 0 { part } else { "1" }).collect();
    format!("{} {path}", method.verb)
}

fn last_forwarded_request<R: UnaryRequest>(fixture: &GatewayFixture) -> R {
    let call = fixture.desk.forwarded_calls.lock().pop().unwrap();
    assert_eq!(call.method, R::PATH);
    R::decode(call.request.as_slice()).unwrap()
}

/// The error of a gRPC call as a supervisor. `None` if it succeeds.
async fn rejection_over_grpc(
    fixture: &GatewayFixture,
    path: &str,
    request: &[u8],
) -> Option<Status> {
    let frame = [&[0], &(request.len() as u32).to_be_bytes()[..], request].concat();
    let request = Request::post(path)
        .header("content-type", "application/grpc")
        .header("authorization", format!("Bearer {}", fixture.supervisor_token()));
    let routes = super::grpc_routes(&fixture.gateway.shared);
    let response = routes.oneshot(request.body(Body::from(frame)).unwrap()).await.unwrap();
    Status::from_header_map(response.headers())
}

async fn open_stream(
    fixture: &GatewayFixture,
    token: &str,
    verb: Method,
    path: &str,
) -> Result<BodyDataStream, StatusCode> {
    let request = Request::builder().method(verb).uri(path);
    let request = request.header("authorization", format!("Bearer {token}"));
    let response =
        fixture.http_router().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    match response.status() {
        StatusCode::OK => Ok(response.into_body().into_data_stream()),
        status => Err(status),
    }
}

async fn follow_new_conversation(
    fixture: &GatewayFixture,
    token: &str,
) -> Result<BodyDataStream, StatusCode> {
    let id =
        fixture.sessions.start_conversation(&test_principal(UserRole::Visitor, Uuid::now_v7()));
    open_stream(fixture, token, Method::GET, &format!("/v1/conversations/{id}:follow")).await
}

async fn read_lines(stream: BodyDataStream, seconds: u64) -> Vec<Value> {
    let lines = stream.map(|line| serde_json::from_slice(&line.unwrap()).unwrap());
    timeout(Duration::from_secs(seconds), lines.collect()).await.unwrap()
}

#[test]
fn method_for_anybody_is_never_forwarded() {
    let is_forwarded = |method: &&ApiMethod| method.descriptor.name() == "ListApiKeys";
    let mut method = api_methods().unwrap().iter().find(is_forwarded).unwrap().clone();
    assert!(super::handlers::check_handlers(std::slice::from_ref(&method)).is_ok());
    method.rules.set_callers(Callers::Anybody);
    assert!(super::handlers::check_handlers(&[method]).is_err());
}

#[tokio::test]
async fn request_is_read_only_for_an_admitted_caller() {
    let fixture = GatewayFixture::start().await;
    for (token, status) in [
        ("nonsense".to_owned(), 401),
        (fixture.new_visitor_token(), 403),
        (fixture.agent_token(), 403),
        (fixture.supervisor_token(), 413),
    ] {
        let answer = call(&fixture, &token, "POST /v1/apiKeys", &" ".repeat(40_000)).await;
        assert_eq!(answer.status, status);
    }
}

#[tokio::test]
async fn only_texts_make_a_request_large() {
    let fixture = GatewayFixture::start().await;
    let token = fixture.supervisor_token();
    let route = "POST /v1/configuration:apply";
    let long_text = json!({ "document": "\"[0],".repeat(40_000) }).to_string();
    assert_eq!(call(&fixture, &token, route, &long_text).await.status, 200);
    let tree = json!({ "document": vec![""; 140_000] }).to_string();
    let rejection = call(&fixture, &token, route, &tree).await.json();
    assert!(rejection["message"].as_str().unwrap().contains("too many values"));
    assert_eq!(call(&fixture, &token, "GET /v1/apiKeys", "{}").await.status, 400);

    let is_apply = |method: &&ApiMethod| method.grpc_path == v1::ApplyConfigurationRequest::PATH;
    let method = api_methods().unwrap().iter().find(is_apply).unwrap();
    let rejection = check_request(method, &[9_u8 << 3, 1].repeat(70_000)).unwrap_err();
    assert!(rejection.to_string().contains("too many values"));
}

#[tokio::test]
async fn path_query_and_body_become_the_forwarded_request() {
    let fixture = GatewayFixture::start().await;
    let token = fixture.supervisor_token();
    let route =
        "GET /v1/statistics?groupBy=queue&group_by=a+b&businessHours=true&to=1970-01-01T00:00:01Z";
    assert_eq!(call(&fixture, &token, route, "").await.json(), json!({}));
    let request: v1::GetStatisticsRequest = last_forwarded_request(&fixture);
    assert_eq!(request.group_by, ["queue", "a b"]);
    assert_eq!((request.business_hours, request.to.unwrap().seconds), (true, 1));

    let body = r#"{"allEvents": true}"#;
    call(&fixture, &token, "POST /v1/webhooks/a%3Ab:skip", body).await;
    let expected = v1::SkipWebhookRequest { name: "a:b".into(), all_events: true };
    assert_eq!(last_forwarded_request::<v1::SkipWebhookRequest>(&fixture), expected);

    assert_eq!(call(&fixture, &token, "POST /v1/webhooks/a:drop", "").await.status, 404);
    let wrong_verb = call(&fixture, &token, "PATCH /v1/apiKeys", "").await;
    assert_eq!((wrong_verb.status.as_u16(), wrong_verb.header("allow")), (405, "POST, GET"));
}

#[tokio::test]
async fn faulty_field_is_rejected_by_name() {
    let fixture = GatewayFixture::start().await;
    for (route, body, field) in [
        ("POST /v1/customers/1:erase", r#"{"dryrun": true}"#, "dryrun"),
        ("POST /v1/customers/1:erase?dryRun=true", "{}", "dryRun"),
        ("POST /v1/customers/1:erase", r#"{"dryRun": true, "dry_run": false}"#, "dry_run"),
        ("POST /v1/customers/1:erase", r#"{"dryRun": true, "dryRun": false}"#, "dryRun"),
        ("POST /v1/apiKeys", r#"{"scopes": ["API_KEY_SCOPE_ALL"]}"#, "scopes"),
        ("POST /v1/apiKeys", r#"{"scopes": [77]}"#, "scopes"),
        ("POST /v1/auth:issueVisitorToken", r#"{"proof": {"nonse": 1}}"#, "proof"),
        ("GET /v1/auditEntries?acter=Sam", "", "acter"),
        ("GET /v1/auditEntries?pageSize=-1", "", "pageSize"),
        ("GET /v1/auditEntries?from=1969-01-01T00:00:00Z", "", "from"),
        ("GET /v1/configuration/versions/first", "", "version"),
        ("GET /v1/configuration/versions/0?version=5", "", "version"),
        ("POST /v1/webhooks/crm:skip", r#"{"name": "other"}"#, "name"),
    ] {
        let answer = call(&fixture, &fixture.supervisor_token(), route, body).await;
        assert_eq!(answer.status, 400, "{route} {body}");
        assert_eq!(answer.json()["problems"][0]["field"], field, "{route} {body}");
        assert!(answer.json()["message"].as_str().unwrap().contains(field), "{route} {body}");
    }
    assert!(fixture.desk.forwarded_calls.lock().is_empty());
}

#[tokio::test]
async fn grpc_rejects_unknown_fields_and_other_media_types() {
    let fixture = GatewayFixture::start().await;
    let path = v1::EraseCustomerRequest::PATH;
    let dry_run = [2 << 3, 1];
    let ninth_field = [9 << 3, 1];
    assert!(rejection_over_grpc(&fixture, path, &dry_run).await.is_none());
    assert!(last_forwarded_request::<v1::EraseCustomerRequest>(&fixture).dry_run);
    let status = rejection_over_grpc(&fixture, path, &ninth_field).await.unwrap();
    assert_eq!(status.code(), Code::InvalidArgument);
    assert_eq!(error_of_status(&status).unwrap().problems[0].field, "9");

    let request = Request::post(v1::SignInRequest::PATH).header("content-type", "text/plain");
    let routes = super::grpc_routes(&fixture.gateway.shared);
    let response = routes.oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    assert_eq!(response.status(), StatusCode::UNSUPPORTED_MEDIA_TYPE);
}

#[tokio::test]
async fn audit_rule_is_carried_out_before_the_call() {
    let fixture = GatewayFixture::start().await;
    let token = fixture.supervisor_token();
    let route = "POST /v1/statistics:replay";
    let body = r#"{"from":"1970-01-01T00:00:01Z"}"#;
    call(&fixture, &token, route, body).await;
    let entry = fixture.desk.audit_entries().remove(0);
    assert_eq!((entry.action.as_str(), entry.author.id), ("replay_chats", test_supervisor_id()));
    assert_eq!(&*entry.details, r#"{"from":"1970-01-01T00:00:01Z","to":null}"#);
    fixture.calls.inject("record_audit_entry", Fault::Unavailable);
    assert_eq!(call(&fixture, &token, route, body).await.status, 503);
}

#[tokio::test]
async fn bot_with_a_password_cannot_call_methods_for_people() {
    let fixture = GatewayFixture::start().await;
    fixture.desk.change_accounts(|account| account.profile.bot = true);
    let state = &fixture.gateway.shared;
    let site = test_principal(UserRole::Agent, Uuid::nil()).site;
    let bot = state.deps.desk.find_agent_account(&site, test_agent_id()).await.unwrap().unwrap();
    let token = issue_account_token(state, &bot, &Default::default()).unwrap().token;
    assert_eq!(call(&fixture, &token, "PATCH /v1/profile", "").await.status, 403);
    assert_eq!(call(&fixture, &token, "GET /v1/customers", "").await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn api_key_works_within_its_scopes_and_wrong_keys_are_limited() {
    let fixture = GatewayFixture::start_with_limit("network_sign_in_attempts_per_minute", 2).await;
    fixture.desk.change_accounts(|account| account.profile.bot = true);
    let key = ApiKeyRecord {
        id: ApiKeyId(1),
        bot: test_agent_id(),
        scopes: [ApiKeyScope::Configure].into(),
        key_hash: hash_secret("secret"),
        created_by: None,
        created_at: Timestamp::ZERO,
        expires_at: None,
    };
    fixture.desk.change_config(|site| site.sign_in.api_keys.push(key));

    for (key, route, status) in [
        ("fdk_demo_1_secret", "GET /v1/configuration", 200),
        ("fdk_demo_1_secret", "GET /v1/customers", 403),
        ("fdk_demo_1_secret", "POST /v1/apiKeys", 403),
        ("fdk_demo_1_guess", "GET /v1/configuration", 401),
        ("fdk_demo", "GET /v1/configuration", 401),
        ("fdk_demo_2_guess", "GET /v1/configuration", 401),
        ("fdk_demo_3_guess", "GET /v1/configuration", 429),
    ] {
        assert_eq!(call(&fixture, key, route, "").await.status, status, "{key} {route}");
    }
}

#[tokio::test]
async fn pages_of_other_sites_can_call_no_method() {
    for method in api_methods().unwrap() {
        // So many refusals would use up the budget of one gateway.
        let fixture = GatewayFixture::start().await;
        let bearer = format!("Bearer {}", fixture.supervisor_token());
        let route = sample_route(method);
        let path = route.split_once(' ').unwrap().1;
        let origin = ("origin", "https://evil.example");
        let headers = [origin, ("access-control-request-method", "POST")];
        let preflight = send_request(&fixture, Method::OPTIONS, path, &headers, "").await;
        let is_open = preflight.header("access-control-allow-origin") == "*";
        assert_eq!(is_open, method.rules.cross_origin, "{route}");

        let site_key = method.descriptor.input().get_field_by_name("site_key");
        let body = site_key.map(|_| json!({ "siteKey": SITE_KEY }).to_string()).unwrap_or_default();
        let headers = [origin, ("authorization", &bearer)];
        let answer = send_request(&fixture, method.verb.clone(), path, &headers, body).await;
        assert_eq!(answer.status, StatusCode::FORBIDDEN, "{route}");
    }
}

#[tokio::test]
async fn expensive_queries_are_limited_per_person_and_site() {
    // The test makes more calls than a person's usual burst, and that limit also answers 429.
    let fixture = GatewayFixture::start_with_limit("person_requests_per_second", 1_000).await;
    let token = fixture.supervisor_token();
    let begin_query = |person| {
        let person = test_principal(UserRole::Administrator, person);
        let requester = PeerAddress::default().signed_in_requester(&person);
        fixture.gateway.shared.limiter.hold(Resource::ExpensiveQueries, &requester, 1).unwrap()
    };
    for people in
        [vec![test_supervisor_id().as_uuid(); 2], (0..4).map(|_| Uuid::now_v7()).collect()]
    {
        let _running: Vec<_> = people.into_iter().map(begin_query).collect();
        let methods = api_methods().unwrap().iter();
        let methods = methods.filter(|method| method.rules.callers() != Callers::Operator);
        for method in methods.filter(|method| method.rules.budget() == Budget::ExpensiveQueries) {
            let route = sample_route(method);
            assert_eq!(call(&fixture, &token, &route, "").await.status, 429, "{route}");
        }
    }
    assert_eq!(call(&fixture, &token, "GET /v1/auditEntries", "").await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn stream_ends_and_frees_its_place_when_its_token_expires() {
    let fixture = GatewayFixture::start_with_limit("person_connections", 1).await;
    let id = test_supervisor_id().as_uuid();
    let lifetime = Millis::from_secs(60);
    let token = fixture.token_with_lifetime(UserRole::Administrator, id, lifetime);
    let lines = read_lines(follow_new_conversation(&fixture, &token).await.unwrap(), 61).await;
    assert_eq!(lines[1]["result"]["event"]["seq"], 2);
    assert_eq!(lines[2]["error"]["code"], "ERROR_CODE_UNAUTHENTICATED");

    let token = fixture.token_with_lifetime(UserRole::Administrator, id, lifetime);
    let _unread = follow_new_conversation(&fixture, &token).await.unwrap();
    sleep(Duration::from_secs(61)).await;
    assert!(follow_new_conversation(&fixture, &fixture.supervisor_token()).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn streams_count_as_connections() {
    for limit in ["person_connections", "network_connections"] {
        let fixture = GatewayFixture::start_with_limit(limit, 1).await;
        let token = fixture.supervisor_token();
        let first = follow_new_conversation(&fixture, &token).await.unwrap();
        let second = follow_new_conversation(&fixture, &token).await;
        assert_eq!(second.err(), Some(StatusCode::TOO_MANY_REQUESTS), "{limit}");
        drop(first);
        sleep(Duration::from_millis(1)).await;
        assert!(follow_new_conversation(&fixture, &token).await.is_ok(), "{limit}");
    }
}

#[tokio::test(start_paused = true)]
async fn slow_caller_learns_that_an_export_is_incomplete() {
    for expected in ["ERROR_CODE_UNAUTHENTICATED", "ERROR_CODE_UNAVAILABLE"] {
        let fixture = GatewayFixture::start().await;
        let visitor = test_principal(UserRole::Visitor, Uuid::now_v7());
        let id = fixture.sessions.start_conversation(&visitor);
        *fixture.desk.exported_conversations.lock() = vec![id; 10];
        let token = fixture.supervisor_token();
        let stream = open_stream(&fixture, &token, Method::POST, "/v1/customers/1:export").await;
        match expected {
            "ERROR_CODE_UNAVAILABLE" => fixture.gateway.shared.stopping.cancel(),
            _ => fixture.desk.change_accounts(|account| account.token_generation += 1),
        }
        sleep(Duration::from_secs(3)).await;
        let lines = read_lines(stream.unwrap(), 1).await;
        assert_eq!(lines.last().unwrap()["error"]["code"], expected);
    }
}

#[test]
fn openapi_has_types_and_comments_of_the_schema() {
    let text = super::openapi::openapi_document().unwrap();
    let document: Value = serde_json::from_str(text).unwrap();
    let skip = &document["paths"]["/v1/webhooks/{name}:skip"]["post"];
    assert_eq!(
        (&skip["parameters"][0]["name"], &skip["parameters"][0]["in"]),
        (&json!("name"), &json!("path"))
    );
    let fields = &skip["requestBody"]["content"]["application/json"]["schema"]["properties"];
    assert_eq!((&fields["allEvents"]["type"], &fields["name"]), (&json!("boolean"), &Value::Null));
    assert!(fields["allEvents"]["description"].as_str().unwrap().starts_with("Also gives up"));
    for reference in text.split(r##""$ref":"#"##).skip(1) {
        let pointer = reference.split('"').next().unwrap();
        assert!(document.pointer(pointer).is_some(), "{pointer} is not described");
    }
}
