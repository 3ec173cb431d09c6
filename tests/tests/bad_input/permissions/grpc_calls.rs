//! Tests the permissions for every call of the public gRPC services.

use super::permission_fixture::PermissionFixture;
use super::{CALLER_CASES, CallerRole, ConversationScope};
use frontdesk_proto::FILE_DESCRIPTOR_SET;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::admin_service_client::AdminServiceClient;
use frontdesk_proto::v1::{
    AdminListConversationsRequest, ApplyConfigurationRequest, BlockVisitorRequest,
    CreateApiKeyRequest, CreateIdentitySecretRequest, CreatePasswordLinkRequest, Cursor,
    EraseVisitorRequest, ExplainAssignmentRequest, ExplainQueueChoiceRequest, ExportVisitorRequest,
    FollowConversationRequest, GetConversationRequest, GetCustomerRequest, GetRuleCountsRequest,
    GetStatisticsRequest, LiftVisitorBlockRequest, ListAgentsRequest, ListApiKeysRequest,
    ListAuditEntriesRequest, ListCustomersRequest, ListIdentitySecretsRequest,
    ListPasswordLinksRequest, ListQueuesRequest, ListRecordedArrivalsRequest,
    ListVisitorBlocksRequest, PasswordLinkPurpose, RebuildSearchIndexRequest,
    RemoveIdentitySecretRequest, RevokeApiKeyRequest, SearchConversationsRequest,
    SignOutAccountRequest, TryRulesRequest, UnlinkProviderRequest,
};
use frontdesk_proto::v1::{CreateWebhookSecretRequest, ReplayWebhookRequest};
use frontdesk_tests::test_connection::new_uuid;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use std::collections::BTreeMap;
use tonic::transport::Channel;
use tonic::{Code, Request, Status};

/// Who may use a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CallPermission {
    /// Everybody with a site's public key or a password.
    Anybody,
    /// Everybody with a token in Hello. The other table lists the permissions for requests on the
    /// connection.
    TokenInHello,
    /// Agents and supervisors, for their own site.
    StaffOfSite,
    /// Supervisors, for their own site.
    SupervisorOfSite,
    /// Supervisors, for a conversation of their site.
    SupervisorOfConversation,
    /// Supervisors, for an account, visitor, credential or version. This test uses a missing one.
    SupervisorOfPerson,
}

const CALL_PERMISSIONS: &[(&str, CallPermission)] = &[
    ("AuthService/IssueVisitorToken", CallPermission::Anybody),
    ("AuthService/IssueVisitorChallenge", CallPermission::Anybody),
    ("AuthService/SignIn", CallPermission::Anybody),
    ("ChatService/Chat", CallPermission::TokenInHello),
    ("AdminService/ListAgents", CallPermission::SupervisorOfSite),
    ("AdminService/ListQueues", CallPermission::SupervisorOfSite),
    ("AdminService/ListConversations", CallPermission::SupervisorOfSite),
    ("AdminService/SearchConversations", CallPermission::StaffOfSite),
    ("AdminService/ListCustomers", CallPermission::StaffOfSite),
    ("AdminService/GetCustomer", CallPermission::StaffOfSite),
    ("AdminService/RebuildSearchIndex", CallPermission::SupervisorOfSite),
    ("AdminService/GetConversation", CallPermission::SupervisorOfConversation),
    ("AdminService/FollowConversation", CallPermission::SupervisorOfConversation),
    ("AdminService/ApplyConfiguration", CallPermission::SupervisorOfSite),
    ("AdminService/GetConfiguration", CallPermission::SupervisorOfSite),
    ("AdminService/GetConfigurationVersion", CallPermission::SupervisorOfPerson),
    ("AdminService/ListConfigurationVersions", CallPermission::SupervisorOfSite),
    ("AdminService/UploadImage", CallPermission::SupervisorOfSite),
    ("AdminService/GetSetupStatus", CallPermission::SupervisorOfSite),
    ("AdminService/ExplainAssignment", CallPermission::SupervisorOfConversation),
    ("AdminService/ExplainQueueChoice", CallPermission::SupervisorOfSite),
    ("AdminService/GetStatistics", CallPermission::SupervisorOfSite),
    ("AdminService/GetRuleCounts", CallPermission::SupervisorOfSite),
    ("AdminService/TryRules", CallPermission::SupervisorOfSite),
    ("AdminService/ListAuditEntries", CallPermission::SupervisorOfSite),
    ("AdminService/ListRecordedArrivals", CallPermission::SupervisorOfSite),
    ("AdminService/SignOutAccount", CallPermission::SupervisorOfPerson),
    ("AdminService/UnlinkProvider", CallPermission::SupervisorOfPerson),
    ("AdminService/CreatePasswordLink", CallPermission::SupervisorOfPerson),
    ("AdminService/ListPasswordLinks", CallPermission::SupervisorOfSite),
    ("AdminService/MailPasswordLink", CallPermission::SupervisorOfPerson),
    ("AdminService/SendTestMail", CallPermission::SupervisorOfSite),
    ("AdminService/GetMailServerStatus", CallPermission::SupervisorOfSite),
    ("AdminService/BlockVisitor", CallPermission::SupervisorOfPerson),
    ("AdminService/ListVisitorBlocks", CallPermission::SupervisorOfSite),
    ("AdminService/LiftVisitorBlock", CallPermission::SupervisorOfPerson),
    ("AdminService/ExportVisitor", CallPermission::SupervisorOfPerson),
    ("AdminService/EraseVisitor", CallPermission::SupervisorOfPerson),
    ("AdminService/ListWebhooks", CallPermission::SupervisorOfSite),
    ("AdminService/CreateWebhookSecret", CallPermission::SupervisorOfPerson),
    ("AdminService/TestWebhook", CallPermission::SupervisorOfPerson),
    ("AdminService/RetryWebhook", CallPermission::SupervisorOfPerson),
    ("AdminService/ReplayWebhook", CallPermission::SupervisorOfPerson),
    ("AdminService/SkipWebhook", CallPermission::SupervisorOfPerson),
    ("AdminService/CreateApiKey", CallPermission::SupervisorOfPerson),
    ("AdminService/ListApiKeys", CallPermission::SupervisorOfSite),
    ("AdminService/RevokeApiKey", CallPermission::SupervisorOfPerson),
    ("AdminService/CreateIdentitySecret", CallPermission::SupervisorOfSite),
    ("AdminService/ListIdentitySecrets", CallPermission::SupervisorOfSite),
    ("AdminService/RemoveIdentitySecret", CallPermission::SupervisorOfPerson),
];

/// All calls in the schema.
pub(super) fn list_schema_calls() -> Vec<String> {
    let schema = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).expect("cannot decode the schema");
    let public = schema.file.iter().filter(|file| file.package() == "frontdesk.v1");
    let calls = public.flat_map(|file| &file.service).flat_map(|service| {
        service.method.iter().map(|method| format!("{}/{}", service.name(), method.name()))
    });
    calls.collect()
}

/// Whether a call concerns an account, a visitor or a credential.
pub(super) fn is_about_people(name: &str) -> bool {
    CALL_PERMISSIONS.contains(&(name, CallPermission::SupervisorOfPerson))
}

#[test]
fn every_call_of_the_schema_has_a_permission() {
    let mut calls = list_schema_calls();
    let mut listed_calls: Vec<&str> = CALL_PERMISSIONS.iter().map(|(name, _)| *name).collect();
    calls.sort();
    listed_calls.sort_unstable();
    assert_eq!(calls, listed_calls);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_call_enforces_its_permission() {
    let mut fixture = PermissionFixture::start().await;
    let mut admin_client = AdminServiceClient::connect(fixture.server.base_url().to_owned())
        .await
        .expect("cannot connect to the admin service");
    let permissions: BTreeMap<&str, CallPermission> = CALL_PERMISSIONS.iter().copied().collect();
    let mut mismatches = Vec::new();
    for (name, permission) in permissions {
        let needs_conversation = match permission {
            CallPermission::Anybody | CallPermission::TokenInHello => continue,
            CallPermission::SupervisorOfSite | CallPermission::SupervisorOfPerson => false,
            CallPermission::StaffOfSite => false,
            CallPermission::SupervisorOfConversation => true,
        };
        let mut check = |caller_name: &str, answer: Result<(), Status>, expected: Code| {
            let actual = match answer.map_or_else(|status| status.code(), |()| Code::Ok) {
                // The request was refused, but not because of the caller's permissions.
                Code::InvalidArgument => Code::Ok,
                other => other,
            };
            if actual != expected {
                mismatches
                    .push(format!("{name} {caller_name}: got {actual:?}, expected {expected:?}"));
            }
        };
        for token in ["", "nonsense"] {
            let answer = call_by_name(&mut admin_client, name, token, &new_uuid()).await;
            check("without a valid token", answer, Code::Unauthenticated);
        }
        for (role, scope) in CALLER_CASES {
            let id = fixture.caller_conversation(role, scope).await;
            let token = fixture.caller_token(role, scope).to_owned();
            let expected = match (role, scope) {
                (CallerRole::Agent, _) if permission == CallPermission::StaffOfSite => Code::Ok,
                (CallerRole::Visitor | CallerRole::Agent, _) => Code::PermissionDenied,
                (CallerRole::Supervisor, ConversationScope::OtherSite) if needs_conversation => {
                    Code::NotFound
                }
                (CallerRole::Supervisor, _) if permission == CallPermission::SupervisorOfPerson => {
                    Code::NotFound
                }
                (CallerRole::Supervisor, _) => Code::Ok,
            };
            let answer = call_by_name(&mut admin_client, name, &token, &id).await;
            if expected == Code::NotFound {
                let missing_id = new_uuid();
                let normalize_answer = |answer: Result<(), Status>, id: &str| {
                    answer.map_err(|status| status.message().replace(id, "ID"))
                };
                let missing_answer =
                    call_by_name(&mut admin_client, name, &token, &missing_id).await;
                assert_eq!(
                    normalize_answer(answer.clone(), &id),
                    normalize_answer(missing_answer, &missing_id),
                    "{name}"
                );
            }
            check(&format!("{role:?} {scope:?}"), answer, expected);
        }
    }
    assert!(
        mismatches.is_empty(),
        "{} mismatches:\n  {}",
        mismatches.len(),
        mismatches.join("\n  ")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn every_call_with_a_single_answer_is_served_as_json() {
    let fixture = PermissionFixture::start().await;
    let schema = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).expect("cannot decode the schema");
    let services = schema.file.iter().flat_map(|file| &file.service);
    let methods = services.filter(|s| s.name() == "AdminService").flat_map(|s| &s.method);
    let http = fixture.server.http_client();
    let visitor = fixture.caller_token(CallerRole::Visitor, ConversationScope::Own);
    for method in methods {
        let path = format!("/v1/admin/{}", method.name());
        for (token, refusal) in [("nonsense", 401), (visitor, 403)] {
            let request = http.build_request_with_token(token, http::Method::POST, &path);
            let status = http.send_request(request, bytes::Bytes::new()).await.status.as_u16();
            assert_eq!(status, if method.server_streaming() { 501 } else { refusal }, "{path}");
        }
    }
}

pub(super) async fn call_by_name(
    admin_client: &mut AdminServiceClient<Channel>,
    call_name: &str,
    token: &str,
    conversation_id: &str,
) -> Result<(), Status> {
    let id = || conversation_id.to_owned();
    match call_name.strip_prefix("AdminService/").unwrap_or(call_name) {
        "ListAgents" => {
            drop(admin_client.list_agents(request_with_token(token, ListAgentsRequest {})).await?)
        }
        "ListQueues" => {
            drop(admin_client.list_queues(request_with_token(token, ListQueuesRequest {})).await?)
        }
        "ListConversations" => {
            let message = AdminListConversationsRequest::default();
            drop(admin_client.list_conversations(request_with_token(token, message)).await?);
        }
        "SearchConversations" => {
            let message = SearchConversationsRequest::default();
            drop(admin_client.search_conversations(request_with_token(token, message)).await?);
        }
        "ListCustomers" => {
            let message = ListCustomersRequest::default();
            drop(admin_client.list_customers(request_with_token(token, message)).await?);
        }
        "GetCustomer" => {
            let message = GetCustomerRequest { visitor_id: new_uuid(), ..Default::default() };
            drop(admin_client.get_customer(request_with_token(token, message)).await?);
        }
        "RebuildSearchIndex" => {
            let message = RebuildSearchIndexRequest {};
            drop(admin_client.rebuild_search_index(request_with_token(token, message)).await?);
        }
        "GetConversation" => {
            let message = GetConversationRequest { conversation_id: id() };
            drop(admin_client.get_conversation(request_with_token(token, message)).await?);
        }
        "FollowConversation" => {
            let cursor = Some(Cursor { conversation_id: id(), seq: 0, event_at: None });
            let message = FollowConversationRequest { cursor };
            drop(admin_client.follow_conversation(request_with_token(token, message)).await?);
        }
        "ApplyConfiguration" => {
            let message = ApplyConfigurationRequest { dry_run: true, ..Default::default() };
            drop(admin_client.apply_configuration(request_with_token(token, message)).await?);
        }
        "GetConfiguration" => drop(admin_client.get_configuration(empty_request(token)).await?),
        "GetConfigurationVersion" => {
            drop(admin_client.get_configuration_version(empty_request(token)).await?)
        }
        "ListConfigurationVersions" => {
            drop(admin_client.list_configuration_versions(empty_request(token)).await?)
        }
        "UploadImage" => drop(admin_client.upload_image(empty_request(token)).await?),
        "GetSetupStatus" => drop(admin_client.get_setup_status(empty_request(token)).await?),
        "ExplainAssignment" => {
            let message = ExplainAssignmentRequest { conversation_id: id() };
            drop(admin_client.explain_assignment(request_with_token(token, message)).await?);
        }
        "ExplainQueueChoice" => {
            drop(
                admin_client
                    .explain_queue_choice(request_with_token(
                        token,
                        ExplainQueueChoiceRequest::default(),
                    ))
                    .await?,
            );
        }
        "GetStatistics" => drop(
            admin_client
                .get_statistics(request_with_token(token, GetStatisticsRequest::default()))
                .await?,
        ),
        "GetRuleCounts" => {
            let message = GetRuleCountsRequest::default();
            drop(admin_client.get_rule_counts(request_with_token(token, message)).await?);
        }
        "TryRules" => {
            let message = TryRulesRequest::default();
            drop(admin_client.try_rules(request_with_token(token, message)).await?);
        }
        "ListAuditEntries" => drop(
            admin_client
                .list_audit_entries(request_with_token(token, ListAuditEntriesRequest::default()))
                .await?,
        ),
        "SignOutAccount" => {
            let message = SignOutAccountRequest { account: new_uuid() };
            drop(admin_client.sign_out_account(request_with_token(token, message)).await?);
        }
        "UnlinkProvider" => {
            let message = UnlinkProviderRequest { account: new_uuid() };
            drop(admin_client.unlink_provider(request_with_token(token, message)).await?);
        }
        "ExportVisitor" => {
            let message = ExportVisitorRequest { visitor: new_uuid() };
            drop(
                admin_client
                    .export_visitor(request_with_token(token, message))
                    .await?
                    .into_inner()
                    .message()
                    .await?,
            );
        }
        "EraseVisitor" => {
            let message = EraseVisitorRequest { visitor: new_uuid(), dry_run: false };
            drop(admin_client.erase_visitor(request_with_token(token, message)).await?);
        }
        "ListRecordedArrivals" => {
            let message = ListRecordedArrivalsRequest::default();
            drop(admin_client.list_recorded_arrivals(request_with_token(token, message)).await?);
        }
        name if name.contains("Webhook") => call_about_webhooks(admin_client, name, token).await?,
        other => call_about_credentials(admin_client, other, token).await?,
    }
    Ok(())
}

async fn call_about_credentials(
    admin_client: &mut AdminServiceClient<Channel>,
    call_name: &str,
    token: &str,
) -> Result<(), Status> {
    match call_name {
        "CreateApiKey" => {
            let message = CreateApiKeyRequest { bot: new_uuid(), ..Default::default() };
            drop(admin_client.create_api_key(request_with_token(token, message)).await?);
        }
        "CreatePasswordLink" => {
            let purpose = PasswordLinkPurpose::Reset.into();
            let message = CreatePasswordLinkRequest { account: new_uuid(), purpose };
            drop(admin_client.create_password_link(request_with_token(token, message)).await?);
        }
        "MailPasswordLink" => drop(admin_client.mail_password_link(empty_request(token)).await?),
        "SendTestMail" => drop(admin_client.send_test_mail(empty_request(token)).await?),
        "GetMailServerStatus" => {
            drop(admin_client.get_mail_server_status(empty_request(token)).await?)
        }
        "ListPasswordLinks" => {
            let message = ListPasswordLinksRequest {};
            drop(admin_client.list_password_links(request_with_token(token, message)).await?);
        }
        "BlockVisitor" => {
            let message = BlockVisitorRequest { conversation_id: new_uuid(), ..Default::default() };
            drop(admin_client.block_visitor(request_with_token(token, message)).await?);
        }
        "ListVisitorBlocks" => {
            let message = ListVisitorBlocksRequest {};
            drop(admin_client.list_visitor_blocks(request_with_token(token, message)).await?);
        }
        "LiftVisitorBlock" => {
            let message = LiftVisitorBlockRequest { visitor_id: new_uuid() };
            drop(admin_client.lift_visitor_block(request_with_token(token, message)).await?);
        }
        "ListApiKeys" => {
            let message = ListApiKeysRequest {};
            drop(admin_client.list_api_keys(request_with_token(token, message)).await?);
        }
        "RevokeApiKey" => {
            let message = RevokeApiKeyRequest { key_id: "999".into() };
            drop(admin_client.revoke_api_key(request_with_token(token, message)).await?);
        }
        "CreateIdentitySecret" => {
            let message = CreateIdentitySecretRequest::default();
            drop(admin_client.create_identity_secret(request_with_token(token, message)).await?);
        }
        "ListIdentitySecrets" => {
            let message = ListIdentitySecretsRequest {};
            drop(admin_client.list_identity_secrets(request_with_token(token, message)).await?);
        }
        "RemoveIdentitySecret" => {
            let message = RemoveIdentitySecretRequest { secret_id: new_uuid() };
            drop(admin_client.remove_identity_secret(request_with_token(token, message)).await?);
        }
        other => panic!("this function must call {other}"),
    }
    Ok(())
}

async fn call_about_webhooks(
    admin: &mut AdminServiceClient<Channel>,
    call_name: &str,
    token: &str,
) -> Result<(), Status> {
    match call_name {
        "ListWebhooks" => admin.list_webhooks(empty_request(token)).await.map(drop),
        "CreateWebhookSecret" => {
            let message = CreateWebhookSecretRequest { name: new_uuid(), ..Default::default() };
            admin.create_webhook_secret(request_with_token(token, message)).await.map(drop)
        }
        "TestWebhook" => admin.test_webhook(empty_request(token)).await.map(drop),
        "RetryWebhook" => admin.retry_webhook(empty_request(token)).await.map(drop),
        "ReplayWebhook" => {
            let from = Some(ProtoTimestamp { seconds: 1, nanos: 0 });
            let message = ReplayWebhookRequest { name: new_uuid(), from };
            admin.replay_webhook(request_with_token(token, message)).await.map(drop)
        }
        "SkipWebhook" => admin.skip_webhook(empty_request(token)).await.map(drop),
        other => panic!("this function must call {other}"),
    }
}

fn empty_request<T: Default>(token: &str) -> Request<T> {
    request_with_token(token, T::default())
}

pub(super) fn request_with_token<T>(token: &str, message: T) -> Request<T> {
    let mut request = Request::new(message);
    if !token.is_empty() {
        let bearer = format!("Bearer {token}").parse().expect("invalid header value");
        request.metadata_mut().insert("authorization", bearer);
    }
    request
}
