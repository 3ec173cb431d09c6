//! A fake `routing`: it carries out the agents' answers, but offers nothing and reserves nothing.

use crate::{Calls, FakeSessions};
use async_trait::async_trait;
use frontdesk_conversation::{AssignRequest, Command, ConversationSummary, OfferOutcome};
use frontdesk_conversation_rpc::api::routing::{Routing, RoutingExplanation};
use frontdesk_core::ids::{AgentId, ConversationId, OfferId, SiteId};
use frontdesk_core::principal::{Origin, Participant, Principal};
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub struct FakeRouting {
    pub(crate) calls: Arc<Calls>,
    pub(crate) sessions: Arc<FakeSessions>,
}

impl FakeRouting {
    async fn submit(
        &self,
        call: &'static str,
        id: ConversationId,
        command: Command,
    ) -> Result<(), ApiError> {
        let apply = || self.sessions.apply_command(id, &Origin::System, &command).map(drop);
        self.calls.answer("routing", call, apply).await
    }

    async fn list(
        &self,
        call: &'static str,
        is_wanted: impl Fn(&ConversationSummary) -> bool,
    ) -> Result<Vec<ConversationId>, ApiError> {
        let ids = self.sessions.summaries().into_iter().filter(is_wanted).map(|s| s.id).collect();
        self.calls.answer("routing", call, || Ok(ids)).await
    }
}

#[async_trait]
impl Routing for FakeRouting {
    async fn explain_routing(
        &self,
        _: &SiteId,
        _: ConversationId,
    ) -> Result<Option<RoutingExplanation>, ApiError> {
        self.calls.answer("routing", "explain_routing", || Ok(None)).await
    }

    async fn accept_offer(
        &self,
        by: &Principal,
        id: ConversationId,
        offer: OfferId,
    ) -> Result<(), ApiError> {
        let agent = by.agent_id().ok_or_else(|| ApiError::Forbidden("no agent".into()))?;
        self.submit("accept_offer", id, Command::Accept { offer, agent }).await
    }

    async fn decline_offer(
        &self,
        _: &Principal,
        id: ConversationId,
        offer: OfferId,
        reason: &str,
    ) -> Result<(), ApiError> {
        let outcome = OfferOutcome::Declined;
        let reason = reason.into();
        self.submit("decline_offer", id, Command::EndOffer { offer, outcome, reason }).await
    }

    async fn assign_conversation(
        &self,
        by: &Principal,
        id: ConversationId,
        assignee: &Participant,
        only_if_unassigned: bool,
    ) -> Result<(), ApiError> {
        let request =
            AssignRequest { by: by.clone(), assignee: assignee.clone(), only_if_unassigned };
        let command = Command::Assign { request: Box::new(request), has_reservation: true };
        self.submit("assign_conversation", id, command).await
    }

    async fn list_guest_conversations(
        &self,
        _: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError> {
        self.list("list_guest_conversations", |s| s.guests.iter().any(|g| g.id == agent.as_uuid()))
            .await
    }

    async fn list_invitations_and_mentions(
        &self,
        _: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError> {
        let is_asked =
            |s: &ConversationSummary| s.attention_requests.iter().any(|r| r.agent == agent);
        self.list("list_invitations_and_mentions", is_asked).await
    }

    async fn slow_down_offers(&self, _: &SiteId) -> Result<(), ApiError> {
        self.calls.answer("routing", "slow_down_offers", || Ok(())).await
    }

    async fn push_frame_to_agent(
        &self,
        _: &SiteId,
        agent: AgentId,
        frame: Vec<u8>,
    ) -> Result<(), ApiError> {
        self.calls.answer("routing", "push_frame_to_agent", || Ok(())).await?;
        self.sessions.notify_agent(agent, frame.into(), None);
        Ok(())
    }
}
