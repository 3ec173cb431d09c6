//! Tests that a sign-in with a generated password can only replace that password, on every
//! transport and whichever command has generated it.

use super::http_routes::{MCP, PROTECTED_ROUTES, call_route};
use super::method_requests::{call_grpc_path, encode_request, request_about_nothing};
use super::methods::{error_over_grpc, error_over_http};
use super::permission_fixture::PermissionFixture;
use super::permission_table::request_rules;
use frontdesk_client::Transport;
use frontdesk_desk_rpc::api_methods::GRPC_ONLY_SERVICES;
use frontdesk_proto::grpc_error::error_of_status;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{Callers, ClientFrame, Error, ErrorCode, Hello, RefreshToken};
use frontdesk_tests::binary_paths::frontdesk_command;
use frontdesk_tests::caller::all_methods;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::test_connection::new_uuid;
use serde_json::{Value, json};

const REASON: &str = "own_password_required";
const OWN_PASSWORD: &str = "plum orchard in the rain";
const REJECTED_CLOSE_CODE: u32 = 4200;

/// Returns the request with which the new administrator signs in.
async fn create_administrator(fixture: &PermissionFixture) -> Value {
    let account = json!({ "email": "kim@x.example", "name": "Kim", "role": "administrator" });
    let request = json!({ "document": json!({ "agents": [account] }).to_string() });
    let applied = fixture.auditor.call_json("ApplyConfiguration", request).await;
    json!({ "email": "kim@x.example", "password": applied["createdAccounts"][0]["password"] })
}

async fn sign_in(fixture: &PermissionFixture, login: &Value) -> String {
    let answer = fixture.server.stranger().call_json("SignIn", login.clone()).await;
    answer["token"].as_str().expect("there is no token").to_owned()
}

fn asks_for_own_password(error: Option<&Error>) -> bool {
    error.is_some_and(|error| error.code() == ErrorCode::PermissionDenied && error.reason == REASON)
}

#[tokio::test(flavor = "multi_thread")]
async fn generated_password_opens_only_the_method_that_replaces_it() {
    let fixture = PermissionFixture::start().await;
    let token = sign_in(&fixture, &create_administrator(&fixture).await).await;
    let caller = fixture.server.caller(&token);

    let mut open = Vec::new();
    for method in all_methods().iter().filter(|method| method.rules.callers() != Callers::Anybody) {
        let request = request_about_nothing(method);
        let over_grpc = error_over_grpc(&caller, method, encode_request(method, &request)).await;
        let over_http = error_over_http(&caller, method, request).await;
        if ![over_grpc, over_http].iter().all(|error| asks_for_own_password(error.as_ref())) {
            open.push(method.descriptor.name().to_owned());
        }
    }

    let pool = all_methods()[0].descriptor.parent_pool();
    let services = pool.services().filter(|service| GRPC_ONLY_SERVICES.contains(&service.name()));
    // A chat has its token in the first frame, so the next test covers it.
    for service in services.filter(|service| service.name() != "ChatService") {
        for method in service.methods() {
            let path = format!("/{}/{}", service.full_name(), method.name());
            let status = call_grpc_path(&caller, &path, Vec::new()).await.err();
            if !asks_for_own_password(status.as_ref().and_then(error_of_status).as_ref()) {
                open.push(path);
            }
        }
    }

    for route in PROTECTED_ROUTES.into_iter().chain([MCP]) {
        let (_, body) = call_route(&fixture, route, &token, &new_uuid()).await;
        if !asks_for_own_password(serde_json::from_str(&body).ok().as_ref()) {
            open.push(route.to_owned());
        }
    }
    assert_eq!(open, ["ChangeOwnPassword"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn generated_password_opens_no_live_request() {
    let fixture = PermissionFixture::start().await;
    let token = sign_in(&fixture, &create_administrator(&fixture).await).await;

    for transport in Transport::ALL {
        for rule in request_rules() {
            // A client need not wait for the answer to its Hello.
            let hello = Request::Hello(Hello { token: token.clone(), ..Hello::default() });
            let request = rule.sample_request(&new_uuid(), &fixture.colleague_id);
            let frames = [(1, hello), (2, request)]
                .map(|(id, request)| ClientFrame { id, request: Some(request) });
            let mut connection = fixture.server.connect_without_hello(transport).await;
            connection.send_frames(frames.into()).await;

            let case = format!("{} over {transport:?}", rule.name);
            let error = connection.wait_for_reply(1).await.err();
            assert!(asks_for_own_password(error.as_ref()), "{case}: {error:?}");
            assert_eq!(connection.wait_for_close().await, REJECTED_CLOSE_CODE, "{case}");
            for frame in connection.unread_frames() {
                let is_rejection = matches!(frame, Frame::Error(_) | Frame::ConnectionClosing(_));
                assert!(is_rejection, "{case}: {frame:?}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_generated_password_must_be_replaced_and_ctl_says_so() {
    let fixture = PermissionFixture::start().await;
    let server = &fixture.server;
    let create = ["sites", "create", "tea", "--admin-email=lee@tea.example", "--output=json"];
    let site: Value = serde_json::from_str(&expect_success(server.run_on_data(&create))).unwrap();
    let recover = ["recover", "account", "admin@x.example", "--site=second", "--password"];
    let recovered = expect_success(server.run_on_data(&recover));
    let recovered = recovered.split_whitespace().last();
    let logins = [
        create_administrator(&fixture).await,
        json!({ "email": site["email"], "password": site["password"] }),
        json!({ "email": "admin@x.example", "password": recovered }),
    ];

    for login in logins {
        let email = login["email"].as_str().unwrap();
        let generated = login["password"].as_str().unwrap();
        let run_ctl = |password: &str, arguments: &[&str]| {
            let mut command = frontdesk_command();
            command.args(["ctl", "--target", &server.url, "--email", email]).args(arguments);
            command.env("FRONTDESK_PASSWORD", password).output().unwrap()
        };
        let first_token = sign_in(&fixture, &login).await;

        let rejected = run_ctl(generated, &["audit"]);
        let advice = String::from_utf8_lossy(&rejected.stderr);
        assert!(!rejected.status.success() && advice.contains("ChangeOwnPassword"), "{advice}");

        let own = format!("{OWN_PASSWORD} {}", new_uuid());
        let change = json!({ "oldPassword": generated, "newPassword": own }).to_string();
        let changed = expect_success(run_ctl(generated, &["call", "ChangeOwnPassword", &change]));
        expect_success(run_ctl(&own, &["audit"]));

        let changed: Value = serde_json::from_str(&changed).unwrap();
        let full_token = changed["token"].as_str().unwrap();
        let mut connection = server.connect_with_token(Transport::WebSocketJson, full_token).await;
        let refresh = Request::RefreshToken(RefreshToken { token: first_token });
        assert!(asks_for_own_password(connection.request_reply(refresh).await.err().as_ref()));
    }
}
