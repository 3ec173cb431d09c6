//! Tests the permissions for the client protocol.

use super::permission_fixture::PermissionFixture;
use super::permission_table::{may_change_assigned_agent, request_rules};
use super::{AccessResult, CALLER_CASES, CallerRole, ConversationScope, all_key_scopes};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{AgentStatus, ApiKeyScope, Error, ErrorCode, Hello};
use frontdesk_tests::test_connection::{TestConnection, new_uuid};

#[tokio::test(flavor = "multi_thread")]
async fn every_request_enforces_its_permissions() {
    let mut fixture = PermissionFixture::start().await;
    let mut mismatches = Vec::new();
    for rule in request_rules() {
        for (role, scope) in CALLER_CASES {
            let id = fixture.caller_conversation(role, scope).await;
            let request_name = rule.name;
            let request = rule.sample_request(&id, &fixture.colleague_id);
            let expected = rule.expected_access(role, scope);
            let colleague = fixture.colleague_id.clone();
            let connection = fixture.caller_connection(role, scope).await;
            let answer = connection.request_reply(request.clone()).await.err();
            let actual = AccessResult::from_error(answer.as_ref());
            if actual != expected {
                mismatches.push(format!(
                    "{request_name} {role:?} {scope:?}: got {actual:?}, expected {expected:?}"
                ));
            }
            if actual == AccessResult::NotFound {
                let missing_id = new_uuid();
                let request = rule.sample_request(&missing_id, &colleague);
                if let Some(difference) =
                    find_answer_difference(connection, request, (&id, answer), &missing_id).await
                {
                    mismatches.push(format!(
                        "{request_name} {role:?} {scope:?} reveals that the conversation exists: \
                         {difference}"
                    ));
                }
            }
            if actual == AccessResult::Allowed && may_change_assigned_agent(&request) {
                fixture.discard_conversation(role, scope);
            }
        }
    }
    assert!(mismatches.is_empty(), "{mismatches:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisors_requests_about_others_conversations_are_logged() {
    let role = CallerRole::Supervisor;
    let scope = ConversationScope::SameSite;
    let mut fixture = PermissionFixture::start().await;
    // Only available agents can be invited.
    fixture.caller_connection(CallerRole::Agent, scope).await.set_status(AgentStatus::Busy).await;

    for rule in request_rules() {
        let id = fixture.caller_conversation(role, scope).await;
        let mut request = rule.sample_request(&id, &fixture.colleague_id);
        if let Request::Leave(leave) = &mut request {
            // Leaving a conversation oneself is not logged.
            leave.agent_id = new_uuid();
        }
        fixture.read_new_audit_actions().await;

        // It does not matter here whether the request was refused for another reason.
        let _ = fixture.caller_connection(role, scope).await.request_reply(request.clone()).await;
        assert_eq!(
            fixture.read_new_audit_actions().await,
            rule.audit_action.as_slice(),
            "{}",
            rule.name
        );

        if may_change_assigned_agent(&request) {
            fixture.discard_conversation(role, scope);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn bot_needs_the_scope_of_a_request_and_the_rights_of_an_agent() {
    let reading = "hello refresh_token subscribe unsubscribe get_history list_conversations list_team \
                   list_macros watch_inbox";
    let mut fixture = PermissionFixture::start().await;
    let role = CallerRole::Agent;
    let place = ConversationScope::SameSite;
    let id = fixture.caller_conversation(role, place).await;
    for scope in all_key_scopes() {
        let token = fixture.sign_in_with_key(&fixture.create_key(scope).await).await;
        let mut bot = fixture.server.connect_without_hello(Transport::Grpc).await;
        let welcome = bot.request_reply(Request::Hello(Hello { token, ..Hello::default() })).await;
        let may_connect = matches!(scope, ApiKeyScope::Read | ApiKeyScope::Send);
        assert_eq!(
            welcome.err().map(|e| e.code()),
            (!may_connect).then_some(ErrorCode::PermissionDenied)
        );

        for rule in request_rules().filter(|_| may_connect) {
            let is_in_scope =
                scope == ApiKeyScope::Send || reading.split(' ').any(|name| name == rule.name);
            let expected =
                if is_in_scope { rule.expected_access(role, place) } else { AccessResult::Denied };
            let error =
                bot.request_reply(rule.sample_request(&id, &fixture.colleague_id)).await.err();
            assert_eq!(
                AccessResult::from_error(error.as_ref()),
                expected,
                "{} {scope:?}",
                rule.name
            );
        }
    }
}

/// Compares the answer for an existing conversation with that for one that does not exist.
async fn find_answer_difference(
    connection: &mut TestConnection,
    request_about_missing: Request,
    (id, answer): (&str, Option<Error>),
    missing_id: &str,
) -> Option<String> {
    // For a start, an unused id is valid and creates the conversation.
    if let Request::Start(_) = request_about_missing {
        return None;
    }
    let missing_answer = connection.request_reply(request_about_missing).await.err();
    let normalize_answer = |error: Option<Error>, id: &str| format!("{error:?}").replace(id, "ID");
    let existing_text = normalize_answer(answer, id);
    let missing_text = normalize_answer(missing_answer, missing_id);
    (existing_text != missing_text).then(|| format!("{existing_text} instead of {missing_text}"))
}
