//! One session with an MCP server. It ends when it is dropped, and never repeats a request.

use super::transport::{GuardedTransport, TransportError};
use crate::shared::signed_requests::{DeliveryError, WebhookSender};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::integrations::webhooks::{WebhookConfig, parse_webhook_url};
use frontdesk_desk_core::knowledge::actions::{ActionOutcome, ListedTool, read_tool_result};
use frontdesk_runtime::outbound::OutboundError;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, ClientCapabilities, ClientConfig, Implementation,
    PaginatedRequestParams, ProtocolVersion,
};
use rmcp::service::{ClientInitializeError, RunningService};
use rmcp::transport::streamable_http_client::StreamableHttpClientTransportConfig;
use rmcp::transport::{DynamicTransportError, StreamableHttpClientTransport};
use rmcp::{ClientLifecycleMode, ClientServiceExt as _, RoleClient, ServiceError};
use serde_json::{Map, Value, json};

const MAX_TOOL_PAGES: usize = 20;

pub(super) struct McpSession(RunningService<RoleClient, ClientConfig>);

impl McpSession {
    pub(super) async fn open_session(
        sender: &WebhookSender,
        site: &SiteId,
        server: &WebhookConfig,
    ) -> Result<Self, DeliveryError> {
        let mut headers = Vec::new();
        if server.secrets.newest_key().is_some() {
            let token = format!("Bearer {}", sender.read_issued_secret(server)?);
            headers.push(("authorization".to_owned(), token.into_bytes()));
        }
        for (name, value) in &server.headers {
            let context = server.header_encryption_context();
            headers.push((name.clone(), sender.database.decrypt_secret(&context, &value.0)?));
        }
        let url = parse_webhook_url(&server.url)?;
        let transport = GuardedTransport::new(sender.client_of_site(site), url, headers);

        // Most servers expect `initialize`, which the protocol has dropped in July 2026.
        match Self::shake_hands(transport.clone(), ClientLifecycleMode::Initialize).await {
            Err(OutboundError::Status(400) | OutboundError::UnusableAnswer) => {}
            other => return Ok(other?),
        }
        let preferred_versions = vec![ProtocolVersion::V_2026_07_28];
        let mode = ClientLifecycleMode::Discover { preferred_versions };
        Ok(Self::shake_hands(transport, mode).await?)
    }

    async fn shake_hands(
        transport: GuardedTransport,
        mode: ClientLifecycleMode,
    ) -> Result<Self, OutboundError> {
        // The transport has the address, whose path may be a secret.
        let mut settings = StreamableHttpClientTransportConfig::with_uri("");
        settings.reinit_on_expired_session = false;
        let transport = StreamableHttpClientTransport::with_client(transport, settings);

        let identity = Implementation::new("Frontdesk", env!("CARGO_PKG_VERSION"));
        let client = ClientConfig::new(ClientCapabilities::default(), identity)
            .with_protocol_version(ProtocolVersion::LATEST_WITH_INITIALIZE);
        let started = Box::pin(client.serve_with_lifecycle(transport, mode)).await;
        started.map(Self).map_err(|error| match error {
            ClientInitializeError::TransportError { error, .. } => find_outbound_error(&error),
            _ => OutboundError::UnusableAnswer,
        })
    }

    pub(super) async fn list_tools(&self) -> Result<Vec<ListedTool>, OutboundError> {
        let mut tools = Vec::new();
        let mut cursor = None;
        for _ in 0..MAX_TOOL_PAGES {
            let request = PaginatedRequestParams::default().with_cursor(cursor);
            let page = self.0.peer().list_tools(Some(request)).await.map_err(to_outbound_error)?;
            tools.extend(page.tools.iter().map(|tool| ListedTool::from_listing(&json!(tool))));

            cursor = page.next_cursor.filter(|next| !next.is_empty());
            if cursor.is_none() {
                return Ok(tools);
            }
        }
        Err(OutboundError::UnusableAnswer)
    }

    pub(super) async fn call_tool(
        &self,
        name: &str,
        arguments: Map<String, Value>,
    ) -> Result<ActionOutcome, OutboundError> {
        let request = CallToolRequestParams::new(name.to_owned()).with_arguments(arguments);
        match self.0.peer().call_tool_once(request).await.map_err(to_outbound_error)? {
            CallToolResponse::Complete(result) => Ok(read_tool_result(&json!(result))),
            // The tool wants further input, or will finish later.
            _ => Err(OutboundError::UnusableAnswer),
        }
    }
}

/// The server's own words stay out, because this error goes to the log and to Health.
fn to_outbound_error(error: ServiceError) -> OutboundError {
    match error {
        ServiceError::TransportSend(error) => find_outbound_error(&error),
        _ => OutboundError::UnusableAnswer,
    }
}

fn find_outbound_error(error: &DynamicTransportError) -> OutboundError {
    match error.error.downcast_ref::<TransportError>() {
        Some(TransportError::Client(error)) => error.clone(),
        _ => OutboundError::UnusableAnswer,
    }
}
