//! `AdminService`: gRPC calls for supervisors. Each call sees only the caller's site.

mod callers;
mod configuration;
mod conversation_list;
pub(crate) mod mail;
mod search;
mod streams;
mod supervisor_calls;
mod webhooks;

use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::api::ApiState;
use crate::api::accounts;
use crate::api::admin_stream::AdminStream;
use crate::api::audit_log_page;
use crate::api::expensive_queries::begin_expensive_query;
use crate::api::route_explanation::explain_queue_choice;
use crate::api::statistics_requests::{check_period, check_statistics_request};
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::audit;
use crate::identity::auth;
use crate::identity::customers::resolve_visitor_selector;
use crate::identity::passwords::{create_password_link, list_password_links};
use crate::identity::visitor_blocks::{block_visitor, lift_visitor_block, list_visitor_blocks};
use crate::identity::{api_keys, identity_secrets};
use crate::live::delivery::conversation_follower::load_history_page;
use crate::live::requests::common::history_event_to_push;
use frontdesk_core::audit::AuditAction;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::{Audience, Principal};
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::convert::{agent_view_to_agent_state, summary_to_conversation_state};
use frontdesk_proto::v1::{self, admin_service_server::AdminService};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::convert::{queue_view_to_proto, routing_explanation_to_proto};
use std::sync::Arc;
use supervisor_calls::{CallingSupervisor, supervisor_calls};
use tonic::{Request, Response, Status};

pub(crate) struct GrpcAdminService {
    shared: Arc<ApiState>,
}

impl GrpcAdminService {
    pub(crate) fn new(shared: Arc<ApiState>) -> Self {
        Self { shared }
    }

    async fn authenticate_and_begin_expensive_query<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Principal, LimitPermit), Status> {
        let principal = self.authenticate_supervisor(request).await?;
        let permit = begin_expensive_query(&self.shared, &principal, peer_of_request(request));
        Ok((principal, permit.map_err(|e| error_to_client_grpc_status(&e))?))
    }

    /// Records in the audit log that the caller reads a conversation, then returns it.
    async fn audit_and_load_conversation_summary(
        &self,
        principal: &Principal,
        peer: PeerAddress,
        action: AuditAction,
        id: ConversationId,
    ) -> Result<ConversationSummary, ApiError> {
        let call = self.shared.deps.sessions.read_conversation_summary(id, Some(principal.clone()));
        let summary = with_deadline(CALL_DEADLINE, "sessions", call).await?;
        audit::record_every_access_unless_own(&self.shared, principal, peer, action, &summary)
            .await?;
        Ok(summary)
    }
}

#[tonic::async_trait]
impl AdminService for GrpcAdminService {
    type ListRecordedArrivalsStream = AdminStream<v1::RecordedArrivalsPage>;
    type ExportVisitorStream = AdminStream<v1::ExportVisitorPage>;
    type FollowConversationStream = AdminStream<v1::EventPush>;

    supervisor_calls! {
        get_mail_server_status(GetMailServerStatusRequest) -> GetMailServerStatusResponse
            = mail::check_server;
        send_test_mail(SendTestMailRequest) -> SendTestMailResponse = mail::send_test;
        mail_password_link(MailPasswordLinkRequest) -> MailPasswordLinkResponse
            = mail::send_password_link;
        list_webhooks(ListWebhooksRequest) -> ListWebhooksResponse = webhooks::list;
        create_webhook_secret(CreateWebhookSecretRequest) -> CreateWebhookSecretResponse
            = webhooks::create_secret;
        test_webhook(TestWebhookRequest) -> TestWebhookResponse = webhooks::test;
        retry_webhook(RetryWebhookRequest) -> RetryWebhookResponse = webhooks::retry;
        replay_webhook(ReplayWebhookRequest) -> ReplayWebhookResponse = webhooks::replay;
        skip_webhook(SkipWebhookRequest) -> SkipWebhookResponse = webhooks::skip;
        list_conversations(AdminListConversationsRequest) -> ConversationList
            = conversation_list::list_conversations;
        rebuild_search_index(RebuildSearchIndexRequest) -> RebuildSearchIndexResponse
            = search::rebuild_search_index;
    }

    search::search_calls! {
        search_conversations(SearchConversationsRequest) -> SearchConversationsResponse;
        list_customers(ListCustomersRequest) -> ListCustomersResponse;
        get_customer(GetCustomerRequest) -> GetCustomerResponse;
    }

    async fn list_agents(
        &self,
        request: Request<v1::ListAgentsRequest>,
    ) -> Result<Response<v1::ListAgentsResponse>, Status> {
        let principal = self.authenticate_supervisor_or_bot(&request).await?;
        let call = self.shared.deps.presence.list_agents(Some(&principal.site));
        let agents = with_deadline(CALL_DEADLINE, "presence", call)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        let agents = agents.iter().map(|a| agent_view_to_agent_state(a)).collect();
        Ok(Response::new(v1::ListAgentsResponse { agents }))
    }

    async fn list_queues(
        &self,
        request: Request<v1::ListQueuesRequest>,
    ) -> Result<Response<v1::ListQueuesResponse>, Status> {
        let principal = self.authenticate_supervisor_or_bot(&request).await?;
        let call = self.shared.deps.queueing.list_site_queues(&principal.site);
        let queues = with_deadline(CALL_DEADLINE, "queueing", call)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        let queues = queues.iter().map(queue_view_to_proto).collect();
        Ok(Response::new(v1::ListQueuesResponse { queues }))
    }

    async fn sign_out_account(
        &self,
        request: Request<v1::SignOutAccountRequest>,
    ) -> Result<Response<v1::SignOutAccountResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        let account = &request.get_ref().account;
        let ended = accounts::sign_out_account(
            &self.shared,
            &principal,
            peer_of_request(&request),
            account,
        )
        .await;
        let ended = ended.map_err(|e| error_to_client_grpc_status(&e))?;
        let (agent_id, email) = (ended.agent.to_string(), ended.email);
        Ok(Response::new(v1::SignOutAccountResponse { agent_id, email }))
    }

    async fn create_password_link(
        &self,
        request: Request<v1::CreatePasswordLinkRequest>,
    ) -> Result<Response<v1::CreatePasswordLinkResponse>, Status> {
        let caller = self.authenticate_audit_author(&request).await?;
        to_grpc_response(create_password_link(&self.shared, caller, request.get_ref()).await)
    }

    async fn list_password_links(
        &self,
        request: Request<v1::ListPasswordLinksRequest>,
    ) -> Result<Response<v1::ListPasswordLinksResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        to_grpc_response(list_password_links(&self.shared, &principal.site).await)
    }

    async fn block_visitor(
        &self,
        request: Request<v1::BlockVisitorRequest>,
    ) -> Result<Response<v1::VisitorBlock>, Status> {
        let caller = (&self.authenticate_supervisor(&request).await?, peer_of_request(&request));
        to_grpc_response(block_visitor(&self.shared, caller, request.get_ref()).await)
    }

    async fn list_visitor_blocks(
        &self,
        request: Request<v1::ListVisitorBlocksRequest>,
    ) -> Result<Response<v1::ListVisitorBlocksResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        to_grpc_response(list_visitor_blocks(&self.shared, &principal.site).await)
    }

    async fn lift_visitor_block(
        &self,
        request: Request<v1::LiftVisitorBlockRequest>,
    ) -> Result<Response<v1::VisitorBlock>, Status> {
        let caller = self.authenticate_audit_author(&request).await?;
        let visitor = &request.get_ref().visitor_id;
        to_grpc_response(lift_visitor_block(&self.shared, caller, visitor).await)
    }

    async fn unlink_provider(
        &self,
        request: Request<v1::UnlinkProviderRequest>,
    ) -> Result<Response<v1::UnlinkProviderResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        let account = &request.get_ref().account;
        let unlinked = accounts::unlink_provider_identity(
            &self.shared,
            &principal,
            peer_of_request(&request),
            account,
        )
        .await;
        let unlinked = unlinked.map_err(|e| error_to_client_grpc_status(&e))?;
        let identity = |OidcIdentity { issuer, subject }| v1::ProviderIdentity { issuer, subject };
        Ok(Response::new(v1::UnlinkProviderResponse {
            agent_id: unlinked.agent.to_string(),
            email: unlinked.email,
            removed_identities: unlinked.removed_identities.into_iter().map(identity).collect(),
        }))
    }

    async fn create_api_key(
        &self,
        request: Request<v1::CreateApiKeyRequest>,
    ) -> Result<Response<v1::CreateApiKeyResponse>, Status> {
        let author = self.authenticate_audit_author(&request).await?;
        to_grpc_response(api_keys::create_api_key(&self.shared, author, request.into_inner()).await)
    }

    async fn list_api_keys(
        &self,
        request: Request<v1::ListApiKeysRequest>,
    ) -> Result<Response<v1::ListApiKeysResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        to_grpc_response(api_keys::list_api_keys(&self.shared, &principal.site).await)
    }

    async fn revoke_api_key(
        &self,
        request: Request<v1::RevokeApiKeyRequest>,
    ) -> Result<Response<v1::ApiKey>, Status> {
        let author = self.authenticate_audit_author(&request).await?;
        to_grpc_response(
            accounts::revoke_api_key(&self.shared, author, &request.get_ref().key_id).await,
        )
    }

    async fn create_identity_secret(
        &self,
        request: Request<v1::CreateIdentitySecretRequest>,
    ) -> Result<Response<v1::CreateIdentitySecretResponse>, Status> {
        let author = self.authenticate_audit_author(&request).await?;
        to_grpc_response(
            identity_secrets::create_identity_secret(&self.shared, author, request.get_ref()).await,
        )
    }

    async fn list_identity_secrets(
        &self,
        request: Request<v1::ListIdentitySecretsRequest>,
    ) -> Result<Response<v1::ListIdentitySecretsResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        to_grpc_response(
            identity_secrets::list_identity_secrets(&self.shared, &principal.site).await,
        )
    }

    async fn remove_identity_secret(
        &self,
        request: Request<v1::RemoveIdentitySecretRequest>,
    ) -> Result<Response<v1::IdentitySecret>, Status> {
        let author = self.authenticate_audit_author(&request).await?;
        to_grpc_response(
            identity_secrets::remove_identity_secret(
                &self.shared,
                author,
                &request.get_ref().secret_id,
            )
            .await,
        )
    }

    async fn get_conversation(
        &self,
        request: Request<v1::GetConversationRequest>,
    ) -> Result<Response<v1::GetConversationResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        let id: ConversationId = parse_conversation_id(&request.get_ref().conversation_id)?;
        let loaded = self
            .audit_and_load_conversation_summary(
                &principal,
                peer_of_request(&request),
                AuditAction::READ_CONVERSATION,
                id,
            )
            .await;
        let summary = loaded.map_err(|e| error_to_client_grpc_status(&e))?;
        let page = load_history_page(&self.shared, &principal, id, Seq::ZERO)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        let events: Result<Vec<_>, ApiError> =
            page.events.iter().map(history_event_to_push).collect();
        Ok(Response::new(v1::GetConversationResponse {
            conversation: Some(summary_to_conversation_state(&summary, Audience::Internal)),
            events: events.map_err(|e| error_to_client_grpc_status(&e))?,
        }))
    }

    async fn apply_configuration(
        &self,
        request: Request<v1::ApplyConfigurationRequest>,
    ) -> Result<Response<v1::ApplyConfigurationResponse>, Status> {
        let principal = self.authenticate_supervisor_or_bot(&request).await?;
        let (peer, request) = (peer_of_request(&request), request.into_inner());
        to_grpc_response(
            configuration::apply_configuration(&self.shared, &principal, peer, request).await,
        )
    }

    async fn get_configuration(
        &self,
        request: Request<v1::GetConfigurationRequest>,
    ) -> Result<Response<v1::Configuration>, Status> {
        let site = self.authenticate_supervisor_or_bot(&request).await?.site;
        let call =
            self.shared.deps.desk.export_site_document(&site, request.get_ref().known_version);
        to_grpc_response(with_deadline(CALL_DEADLINE, "desk", call).await)
    }

    async fn get_configuration_version(
        &self,
        request: Request<v1::GetConfigurationVersionRequest>,
    ) -> Result<Response<v1::Configuration>, Status> {
        let site = self.authenticate_supervisor(&request).await?.site;
        let call =
            self.shared.deps.desk.export_site_document_version(&site, request.get_ref().version);
        to_grpc_response(with_deadline(CALL_DEADLINE, "desk", call).await)
    }

    async fn list_configuration_versions(
        &self,
        request: Request<v1::ListConfigurationVersionsRequest>,
    ) -> Result<Response<v1::ListConfigurationVersionsResponse>, Status> {
        let site = self.authenticate_supervisor(&request).await?.site;
        let request = request.into_inner();
        to_grpc_response(configuration::list_history(&self.shared, &site, request).await)
    }

    async fn upload_image(
        &self,
        request: Request<v1::UploadImageRequest>,
    ) -> Result<Response<v1::UploadImageResponse>, Status> {
        let (principal, _permit) = self.authenticate_and_begin_expensive_query(&request).await?;
        let content = request.into_inner().content;
        to_grpc_response(configuration::upload_image(&self.shared, &principal.site, content).await)
    }

    async fn get_setup_status(
        &self,
        request: Request<v1::GetSetupStatusRequest>,
    ) -> Result<Response<v1::SetupStatus>, Status> {
        let site = self.authenticate_supervisor(&request).await?.site;
        to_grpc_response(configuration::load_setup_status(&self.shared, &site).await)
    }

    async fn explain_assignment(
        &self,
        request: Request<v1::ExplainAssignmentRequest>,
    ) -> Result<Response<v1::ExplainAssignmentResponse>, Status> {
        let principal = self.authenticate_supervisor(&request).await?;
        let id: ConversationId = parse_conversation_id(&request.get_ref().conversation_id)?;
        let deps = &self.shared.deps;
        let call = deps.routing.explain_routing(&principal.site, id);
        let explained = with_deadline(CALL_DEADLINE, "routing", call)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        let explained = explained.ok_or_else(|| {
            Status::not_found("no routing decision is recorded for this conversation")
        })?;
        let call = deps.presence.list_agents(Some(&principal.site));
        let agents = with_deadline(CALL_DEADLINE, "presence", call)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        Ok(Response::new(routing_explanation_to_proto(&explained, &agents)))
    }

    async fn explain_queue_choice(
        &self,
        request: Request<v1::ExplainQueueChoiceRequest>,
    ) -> Result<Response<v1::ExplainQueueChoiceResponse>, Status> {
        let principal = self.authenticate_supervisor_or_bot(&request).await?;
        let explained = explain_queue_choice(&self.shared, &principal, request.into_inner()).await;
        explained.map(Response::new)
    }

    async fn get_statistics(
        &self,
        request: Request<v1::GetStatisticsRequest>,
    ) -> Result<Response<v1::GetStatisticsResponse>, Status> {
        let (principal, _permit) = self.authenticate_and_begin_expensive_query(&request).await?;
        check_statistics_request(request.get_ref())?;
        let report = self
            .shared
            .deps
            .statistics
            .compute_statistics_report(&principal.site, request.into_inner())
            .await;
        report.map(Response::new).map_err(|e| error_to_client_grpc_status(&e))
    }

    async fn get_rule_counts(
        &self,
        request: Request<v1::GetRuleCountsRequest>,
    ) -> Result<Response<v1::GetRuleCountsResponse>, Status> {
        let (caller, _permit) = self.authenticate_and_begin_expensive_query(&request).await?;
        let call = self.shared.deps.statistics.read_rule_counts(&caller.site, request.into_inner());
        to_grpc_response(call.await)
    }

    async fn try_rules(
        &self,
        request: Request<v1::TryRulesRequest>,
    ) -> Result<Response<v1::TryRulesResponse>, Status> {
        let (caller, _permit) = self.authenticate_and_begin_expensive_query(&request).await?;
        check_period(request.get_ref().from, None)?;
        let call = self.shared.deps.statistics.try_rules(&caller.site, request.into_inner());
        to_grpc_response(call.await)
    }

    async fn list_audit_entries(
        &self,
        request: Request<v1::ListAuditEntriesRequest>,
    ) -> Result<Response<v1::ListAuditEntriesResponse>, Status> {
        let (principal, _permit) = self.authenticate_and_begin_expensive_query(&request).await?;
        let answer =
            audit_log_page::list_audit_entries(&self.shared, &principal, request.into_inner())
                .await;
        answer.map(Response::new).map_err(|e| error_to_client_grpc_status(&e))
    }

    async fn list_recorded_arrivals(
        &self,
        request: Request<v1::ListRecordedArrivalsRequest>,
    ) -> Result<Response<Self::ListRecordedArrivalsStream>, Status> {
        self.stream_recorded_arrivals(request).await
    }

    async fn follow_conversation(
        &self,
        request: Request<v1::FollowConversationRequest>,
    ) -> Result<Response<Self::FollowConversationStream>, Status> {
        self.stream_conversation_events(request).await
    }

    async fn export_visitor(
        &self,
        request: Request<v1::ExportVisitorRequest>,
    ) -> Result<Response<Self::ExportVisitorStream>, Status> {
        self.stream_visitor_export(request).await
    }

    async fn erase_visitor(
        &self,
        request: Request<v1::EraseVisitorRequest>,
    ) -> Result<Response<v1::EraseVisitorResponse>, Status> {
        let (principal, _permit) = self.authenticate_and_begin_expensive_query(&request).await?;
        let author = audit::audit_author(&self.shared, &principal, peer_of_request(&request));
        let v1::EraseVisitorRequest { visitor, dry_run } = request.into_inner();
        let author = author.filter(|_| !dry_run);
        let visitor = resolve_visitor_selector(&principal.site, &visitor);
        let erased = self
            .shared
            .deps
            .visitor_data
            .erase_visitor_data(&principal.site, &visitor, author)
            .await;
        erased.map(Response::new).map_err(|e| error_to_client_grpc_status(&e))
    }
}

fn to_grpc_response<T>(answer: Result<T, ApiError>) -> Result<Response<T>, Status> {
    answer.map(Response::new).map_err(|e| error_to_client_grpc_status(&e))
}

fn bearer_token_of_request<T>(request: &Request<T>) -> Result<&str, Status> {
    let value = request.metadata().get("authorization").and_then(|v| v.to_str().ok());
    auth::parse_bearer_token(value).map_err(|e| error_to_client_grpc_status(&e))
}

fn peer_of_request<T>(request: &Request<T>) -> PeerAddress {
    request.extensions().get::<PeerAddress>().copied().unwrap_or_default()
}

fn parse_conversation_id(id: &str) -> Result<ConversationId, Status> {
    id.parse().map_err(|e: frontdesk_core::ids::InvalidId| error_to_client_grpc_status(&e.into()))
}
