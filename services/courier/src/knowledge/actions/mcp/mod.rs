//! Calls the tools of a shop's MCP server. It must never call a tool that has changed, and never
//! send a write twice.
//!
//! Each call opens a session of its own and first lists the tools, so any courier can make it, and a
//! change is noticed before it can have an effect.
//!
//! MCP has no idempotency key, so a server cannot recognise a repeated refund. A courier therefore
//! claims the call in the database just before it leaves. If it crashes afterwards, the next courier
//! finds the claim and reports an unknown outcome, and the team looks in the shop.
//!
//! The claim also tells whether a failed call has left. If it is still free, as when the tool was
//! paused, the courier takes it so that no other can send the call, and reports that nothing was sent.

mod session;
pub(crate) mod store;
mod transport;

use crate::CourierContext;
use crate::shared::signed_requests::{DeliveryError, WebhookSender};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_desk_core::integrations::webhooks::WebhookConfig;
use frontdesk_desk_core::knowledge::actions::{
    ActionCall, ActionConfig, ActionOutcome, ActionTool, ListedTool,
};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_proto::v1;
use frontdesk_runtime::outbound::OutboundError;
use session::McpSession;
use std::time::Duration;

/// For the four or more requests of a session. A turn may wait for two of them.
const READ_DEADLINE: Duration = Duration::from_secs(5);
const CONFIRMED_DEADLINE: Duration = Duration::from_secs(10);

pub(crate) struct McpServer<'s> {
    pub(crate) context: &'s CourierContext,
    pub(crate) sender: &'s WebhookSender,
    pub(crate) site: &'s SiteId,
    pub(crate) webhook: &'s WebhookConfig,
}

impl McpServer<'_> {
    pub(crate) async fn list_tools(&self) -> Result<Vec<ListedTool>, DeliveryError> {
        let listing = tokio::time::timeout(READ_DEADLINE, self.open_and_list()).await;
        let (_, tools) = listing.map_err(|_| OutboundError::TimedOut)??;
        Ok(tools)
    }

    async fn open_and_list(&self) -> Result<(McpSession, Vec<ListedTool>), DeliveryError> {
        let session = McpSession::open_session(self.sender, self.site, self.webhook).await?;
        let tools = session.list_tools().await?;
        Ok((session, tools))
    }

    pub(super) async fn check_tool(&self, tool: &ActionTool) -> Result<(), DeliveryError> {
        let is_paused = tool.is_paused_by(&self.list_tools().await?);
        if is_paused { Err(DeliveryError::PausedTool) } else { Ok(()) }
    }

    pub(super) async fn call_tool(
        &self,
        conversation: ConversationId,
        tool: &ActionTool,
        call: &ActionCall,
    ) -> Result<ActionOutcome, DeliveryError> {
        let deadline = if call.run_id().is_some() { CONFIRMED_DEADLINE } else { READ_DEADLINE };
        let calling = tokio::time::timeout(deadline, self.check_and_call(conversation, tool, call));
        calling.await.map_err(|_| OutboundError::TimedOut)?
    }

    async fn check_and_call(
        &self,
        conversation: ConversationId,
        tool: &ActionTool,
        call: &ActionCall,
    ) -> Result<ActionOutcome, DeliveryError> {
        let Some(arguments) = call.tool_arguments() else {
            return Ok(ActionOutcome::Failed("the tool cannot identify this customer".into()));
        };
        let (session, listed) = self.open_and_list().await?;
        if tool.is_paused_by(&listed) {
            return Err(DeliveryError::PausedTool);
        }

        if let Some(run) = call.run_id()
            && !self.claim_run(conversation, run).await?
        {
            return Ok(ActionOutcome::Failed("the call may have been sent before".into()));
        }
        Ok(session.call_tool(&tool.name, arguments).await?)
    }

    /// Whether a confirmed call that has failed is sure not to have left. It then never will.
    pub(super) async fn withdraw_call(
        &self,
        conversation: ConversationId,
        call: &ActionCall,
    ) -> bool {
        let Some(run) = call.tool().and(call.run_id()) else { return false };
        self.claim_run(conversation, run).await.unwrap_or(false)
    }

    async fn claim_run(
        &self,
        conversation: ConversationId,
        run: &str,
    ) -> Result<bool, DeliveryError> {
        let run = format!("{conversation} {run}");
        let claim = self.context.store.claim_tool_call(self.site, &run, self.sender.now());
        claim.await.map_err(|_| DeliveryError::DatabaseUnavailable)
    }

    /// Also tells Health, so that its entry ends as soon as the owner has accepted a change.
    pub(crate) async fn review_tools(
        &self,
        actions: &[ActionConfig],
    ) -> Result<v1::ListMcpToolsResponse, DeliveryError> {
        let listed = self.list_tools().await?;
        let store = &self.context.store;
        let words = DeliveryError::PausedTool.to_string();

        let mut paused_actions = Vec::new();
        for action in actions.iter().filter(|action| action.webhook == self.webhook.id) {
            let name = action.name.as_str();
            let subject = HealthSubject::of_site(self.site, HealthKind::Action, name);
            let entry = store.find_health_entry(&subject).await.ok().flatten();
            let was_paused = entry.is_some_and(|entry| entry.words == words);

            if action.tool.as_ref().is_some_and(|tool| tool.is_paused_by(&listed)) {
                paused_actions.push(name.to_owned());
                store.report_broken(&subject, &words, self.sender.now()).await;
            } else if was_paused {
                store.report_working(&subject, self.sender.now()).await;
            }
        }

        let to_proto = |tool: ListedTool| v1::ShopTool {
            name: tool.name,
            definition: tool.definition.to_string(),
        };
        let tools = listed.into_iter().map(to_proto).collect();
        Ok(v1::ListMcpToolsResponse { tools, paused_actions })
    }
}
