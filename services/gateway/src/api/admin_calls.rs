//! `POST /v1/admin/{method}`: the calls of `AdminService` that have a single answer, as JSON.
//!
//! This module allows nothing. It runs the same code as gRPC, so permissions, limits and the audit
//! log cannot differ.

use crate::admission::client_json::parse_client_json;
use crate::admission::http_error::{HttpError, grpc_status_to_response, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::admission::small_bodies::read_limited_body;
use crate::api::ApiState;
use crate::api::admin::GrpcAdminService;
use crate::identity::auth::parse_bearer_token;
use axum::Extension;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use frontdesk_core::principal::UserRole;
use frontdesk_proto::v1::admin_service_server::AdminService as _;
use frontdesk_rpc::ApiError;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use tonic::metadata::MetadataMap;

/// As large as a gRPC message may be.
const MAX_BODY_BYTES: usize = 4 * 1024 * 1024;

macro_rules! admin_calls {
    ($($name:literal => $method:ident,)*) => {
        async fn run_admin_call(
            service: GrpcAdminService,
            name: &str,
            call: JsonCall,
        ) -> Result<Response, HttpError> {
            match name {
                $($name => Ok(encode_answer(service.$method(call.decode().await?).await)),)*
                _ => Err(ApiError::Unimplemented("this method is not served as JSON".into()).into()),
            }
        }
    };
}

admin_calls! {
    "ApplyConfiguration" => apply_configuration,
    "BlockVisitor" => block_visitor,
    "CreateApiKey" => create_api_key,
    "CreateIdentitySecret" => create_identity_secret,
    "CreatePasswordLink" => create_password_link,
    "CreateWebhookSecret" => create_webhook_secret,
    "EraseVisitor" => erase_visitor,
    "ExplainAssignment" => explain_assignment,
    "ExplainQueueChoice" => explain_queue_choice,
    "GetConfiguration" => get_configuration,
    "GetConfigurationVersion" => get_configuration_version,
    "GetConversation" => get_conversation,
    "GetMailServerStatus" => get_mail_server_status,
    "GetCustomer" => get_customer,
    "GetSetupStatus" => get_setup_status,
    "GetRuleCounts" => get_rule_counts,
    "GetStatistics" => get_statistics,
    "LiftVisitorBlock" => lift_visitor_block,
    "ListAgents" => list_agents,
    "ListApiKeys" => list_api_keys,
    "ListAuditEntries" => list_audit_entries,
    "ListConfigurationVersions" => list_configuration_versions,
    "ListConversations" => list_conversations,
    "ListCustomers" => list_customers,
    "ListIdentitySecrets" => list_identity_secrets,
    "ListPasswordLinks" => list_password_links,
    "ListQueues" => list_queues,
    "ListVisitorBlocks" => list_visitor_blocks,
    "ListWebhooks" => list_webhooks,
    "RebuildSearchIndex" => rebuild_search_index,
    "MailPasswordLink" => mail_password_link,
    "RemoveIdentitySecret" => remove_identity_secret,
    "ReplayWebhook" => replay_webhook,
    "RetryWebhook" => retry_webhook,
    "RevokeApiKey" => revoke_api_key,
    "SendTestMail" => send_test_mail,
    "SearchConversations" => search_conversations,
    "SignOutAccount" => sign_out_account,
    "SkipWebhook" => skip_webhook,
    "TestWebhook" => test_webhook,
    "TryRules" => try_rules,
    "UnlinkProvider" => unlink_provider,
    "UploadImage" => upload_image,
}

struct JsonCall {
    shared: Arc<ApiState>,
    peer: PeerAddress,
    headers: HeaderMap,
    body: Body,
}

impl JsonCall {
    /// An empty body stands for a request without fields.
    async fn decode<T: DeserializeOwned>(self) -> Result<tonic::Request<T>, HttpError> {
        let body = read_limited_body(self.body, MAX_BODY_BYTES).await?;
        check_staff_token(&self.shared, &self.headers)?;
        let text = std::str::from_utf8(&body)
            .map_err(|_| ApiError::InvalidArgument("the body is not UTF-8".into()))?;
        let message = parse_client_json(if text.is_empty() { "{}" } else { text })
            .map_err(|e| ApiError::InvalidArgument(format!("the body is not valid JSON: {e}")))?;
        let mut request = tonic::Request::new(message);
        *request.metadata_mut() = MetadataMap::from_headers(self.headers);
        request.extensions_mut().insert(self.peer);
        Ok(request)
    }
}

/// Parsing a large body takes long and multiplies its size, so strangers must not cause it.
fn check_staff_token(shared: &ApiState, headers: &HeaderMap) -> Result<(), ApiError> {
    let value = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    let verified = shared.token_issuer.verify(parse_bearer_token(value)?, shared.now());
    let verified = verified.map_err(|e| ApiError::Unauthenticated(e.to_string()))?;
    if verified.principal.role == UserRole::Visitor {
        return Err(ApiError::Forbidden("only a supervisor may do this".into()));
    }
    Ok(())
}

fn encode_answer<T: Serialize>(answer: Result<tonic::Response<T>, tonic::Status>) -> Response {
    match answer {
        Ok(response) => json_response(StatusCode::OK, response.get_ref()),
        Err(status) => grpc_status_to_response(&status),
    }
}

pub(crate) async fn serve_admin_call(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    Path(method): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let service = GrpcAdminService::new(shared.clone());
    run_admin_call(service, &method, JsonCall { shared, peer, headers, body }).await
}
