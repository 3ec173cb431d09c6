//! Tests that every method of the API obeys its rules in the schema, for every kind of caller.

use super::method_requests::{
    call_over_grpc, create_subjects, encode_request, missing_id, request_about,
    request_about_nothing,
};
use super::permission_fixture::PermissionFixture;
use super::{CallerRole, ConversationScope, all_key_scopes};
use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_proto::grpc_error::error_of_status;
use frontdesk_proto::v1::{ApiKeyScope, Callers, Error, ErrorCode};
use frontdesk_tests::caller::{TestCaller, all_methods};
use prost_reflect::FieldDescriptor;
use serde_json::{Value, json};

#[derive(Debug, Clone, Copy)]
enum CallerKind {
    Stranger,
    Person(CallerRole),
    Key(ApiKeyScope),
}

/// `None` if the caller may use the method.
fn expected_rejection(method: &ApiMethod, caller: CallerKind) -> Option<ErrorCode> {
    let is_allowed = match (caller, method.rules.callers()) {
        (_, Callers::Anybody) => true,
        (CallerKind::Stranger, _) => return Some(ErrorCode::Unauthenticated),
        (_, Callers::Operator) => false,
        (CallerKind::Person(CallerRole::Collaborator), Callers::Staff) => {
            method.rules.collaborators
        }
        (CallerKind::Person(role), Callers::Staff) => role != CallerRole::Visitor,
        (CallerKind::Person(role), Callers::Supervisors) => role >= CallerRole::Supervisor,
        (CallerKind::Person(role), _) => role == CallerRole::Administrator,
        (CallerKind::Key(scope), _) => {
            use ApiKeyScope as Scope;
            let also_opened: &[Scope] = match scope {
                Scope::Send | Scope::ConversationsRead => &[Scope::Read],
                Scope::ConversationsWrite => {
                    &[Scope::Notes, Scope::ConversationsRead, Scope::Read, Scope::Send]
                }
                Scope::Notes => &[Scope::ConversationsRead, Scope::Read],
                Scope::Articles => &[Scope::ArticlesRead],
                Scope::CustomersWrite => &[Scope::CustomersRead],
                _ => &[],
            };
            scope == method.rules.scope() || also_opened.contains(&method.rules.scope())
        }
    };
    (!is_allowed).then_some(ErrorCode::PermissionDenied)
}

/// `None` if the method's handler has answered, even if it has refused the request's content.
fn actual_rejection(error: Option<Error>) -> Option<ErrorCode> {
    let code = error.filter(|error| error.reason != "wrong_password")?.code();
    let by_handler =
        [ErrorCode::InvalidArgument, ErrorCode::NotFound, ErrorCode::FailedPrecondition];
    (!by_handler.contains(&code)).then_some(code)
}

pub(super) async fn error_over_http(
    caller: &TestCaller,
    method: &ApiMethod,
    request: Value,
) -> Option<Error> {
    let answer = caller.call_over_http(method.descriptor.name(), request).await;
    (answer.status != 200).then(|| answer.parse_json_body())
}

pub(super) async fn error_over_grpc(
    caller: &TestCaller,
    method: &ApiMethod,
    message: Vec<u8>,
) -> Option<Error> {
    let status = call_over_grpc(caller, method, message).await.err()?;
    Some(error_of_status(&status).unwrap_or_else(|| panic!("{}: {status}", method.grpc_path)))
}

pub(super) async fn assert_answered_as_if_missing(
    outsider: &TestCaller,
    method: &ApiMethod,
    existing: Vec<(FieldDescriptor, Value)>,
) {
    let missing: Vec<_> =
        existing.iter().map(|(field, _)| (field.clone(), missing_id(field.name()))).collect();
    let mut answers = Vec::new();
    for subjects in [&existing, &missing].into_iter().filter(|subjects| !subjects.is_empty()) {
        let request = request_about(method, subjects);
        let mut text = outsider.call_over_http(method.descriptor.name(), request).await.body_text();
        for (_, id) in missing.iter().chain(&existing) {
            let id = id.get(0).unwrap_or(id);
            text = text.replace(id.as_str().expect("the id is no text"), "ID");
        }
        answers.push(text);
    }
    assert_eq!(answers.first(), answers.last(), "{}", method.grpc_path);
}

/// Any other change could be a way to the role of an administrator.
#[test]
fn supervisors_change_content_and_blocks_but_no_settings() {
    let own = all_methods().iter().filter(|m| m.rules.callers() == Callers::Supervisors);
    let mut names: Vec<_> = own.filter(|m| m.verb != "GET").map(|m| m.descriptor.name()).collect();
    let only_calculate = ["PlanStaffing", "ReplayChats", "TryAssistant"];
    names.retain(|name| !name.starts_with("Explain") && !only_calculate.contains(name));
    let changes = "DeleteArticle OrderArticles SaveAssistantTest DeleteAssistantTest LiftVisitorBlock \
                   DeleteCompany RemoveMessage RenameTag SortQuestion SetReview RenameRoom \
                   DeleteRoom SetRoomMember";
    assert_eq!(names.join(" "), changes);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_method_admits_only_its_callers() {
    let fixture = PermissionFixture::start().await;
    let mut callers = Vec::new();
    for role in [
        CallerRole::Visitor,
        CallerRole::Collaborator,
        CallerRole::RestrictedAgent,
        CallerRole::Agent,
        CallerRole::Supervisor,
        CallerRole::Administrator,
    ] {
        let token = fixture.caller_token(role, ConversationScope::Own);
        callers.push((CallerKind::Person(role), token.to_owned()));
    }
    for scope in all_key_scopes() {
        let key = fixture.create_key(scope).await;
        let tokens = [fixture.sign_in_with_key(&key).await, key];
        callers.extend(tokens.map(|token| (CallerKind::Key(scope), token)));
    }
    let wrong_key = format!("{}0", fixture.create_key(ApiKeyScope::Send).await);
    callers
        .extend(["", "nonsense", &wrong_key].map(|token| (CallerKind::Stranger, token.to_owned())));

    let mut mismatches = Vec::new();
    for method in all_methods() {
        for (kind, token) in &callers {
            let caller = fixture.server.caller(token);
            let request = request_about_nothing(method);
            let over_grpc =
                error_over_grpc(&caller, method, encode_request(method, &request)).await;
            let over_http = error_over_http(&caller, method, request).await;
            let actual = [over_grpc, over_http].map(actual_rejection);
            if actual != [expected_rejection(method, *kind); 2] {
                mismatches.push(format!("{} for {kind:?}: {actual:?}", method.grpc_path));
            }
        }
    }
    assert!(mismatches.is_empty(), "{mismatches:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn another_sites_administrator_is_answered_as_if_nothing_existed() {
    let mut fixture = PermissionFixture::start().await;
    let token = fixture.caller_token(CallerRole::Administrator, ConversationScope::OtherSite);
    let outsider = fixture.server.caller(token);
    for method in all_methods().iter().filter(|m| m.rules.callers() != Callers::Anybody) {
        let existing = create_subjects(&mut fixture, method).await;
        assert_answered_as_if_missing(&outsider, method, existing).await;
    }
    for list in ["ListApiKeys", "ListVisitorBlocks", "ListIdentitySecrets", "ListConversations"] {
        assert_eq!(outsider.call_json(list, json!({})).await, json!({}), "{list}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_method_writes_the_audit_entry_that_it_declares() {
    let mut fixture = PermissionFixture::start().await;
    let token = fixture.caller_token(CallerRole::Administrator, ConversationScope::Own);
    let administrator = fixture.server.caller(token);
    let mut methods: Vec<_> = all_methods().iter().collect();
    // These need an authenticator app, which the browser test has.
    methods.retain(|method| !method.http_path.starts_with("/v1/profile/twoFactor:"));
    // Their entries are in the new site's log, which the desk's tests read.
    methods.retain(|method| !method.grpc_path.starts_with("/frontdesk.v1.SetupService/"));
    // `test_operator_access.py` has an operator's key.
    methods.retain(|method| method.rules.callers() != Callers::Operator);
    // A new password ends the caller's token.
    methods.sort_by_key(|method| method.descriptor.name() == "ChangeOwnPassword");

    for method in methods {
        let request = request_about(method, &create_subjects(&mut fixture, method).await);
        fixture.read_new_audit_actions().await;
        let error = error_over_http(&administrator, method, request).await;
        let logged = fixture.read_new_audit_actions().await;
        let is_as_declared = match &method.rules.audit {
            Some(audit) => logged.contains(&audit.action),
            None => logged.is_empty(),
        };
        assert!(is_as_declared, "{} has logged {logged:?}: {error:?}", method.grpc_path);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_method_rejects_an_unknown_field_and_names_it() {
    /// Field 999 with the value 1.
    const UNKNOWN_FIELD: [u8; 3] = [0xb8, 0x3e, 1];
    let fixture = PermissionFixture::start().await;
    for method in all_methods().iter().filter(|m| m.rules.callers() != Callers::Operator) {
        let mut request = request_about_nothing(method);
        let message = [encode_request(method, &request), UNKNOWN_FIELD.into()].concat();
        request["misspelt"] = json!(true);
        for (error, name) in [
            (error_over_grpc(&fixture.auditor, method, message).await, "999"),
            (error_over_http(&fixture.auditor, method, request).await, "misspelt"),
        ] {
            let error = error.unwrap_or_default();
            let is_named =
                error.code() == ErrorCode::InvalidArgument && error.message.contains(name);
            assert!(is_named, "{}: {error:?}", method.grpc_path);
        }
    }
}
