//! The role's service: it passes requests to the router's task and waits for the answers.

use crate::deps::RoutingDeps;
use crate::error::RoutingError;
use crate::operations::{ConversationOperation, OperationReplySender};
use crate::router::{MAILBOX_CAPACITY, Router, RouterMessage, start_router};
use crate::settings::RoutingSettings;
use async_trait::async_trait;
use frontdesk_conversation::{AssignRequest, ConversationSummary};
use frontdesk_conversation_rpc::api::routing::{ConversationObserver, Routing, RoutingExplanation};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{AgentId, ConversationId, Epoch, OfferId, SiteId};
use frontdesk_core::principal::{Participant, Principal};
use frontdesk_rpc::{AcquireError, ApiError, FairSender, ShardHost, ShardOwnership, fair_channel};
use frontdesk_runtime::Supervisor;
use frontdesk_telemetry::{metric_catalog, traces};
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

pub struct RoutingService {
    mailbox: FairSender<RouterMessage>,
    /// Changes of shards and gaps. They are apart from the mailbox, because they must never be
    /// rejected.
    control: mpsc::Sender<RouterMessage>,
    owned_shards: ShardOwnership,
}

/// A stop waits a few seconds for running operations. The next start completes or reverts the rest.
pub fn start_routing(
    deps: RoutingDeps,
    settings: &RoutingSettings,
) -> (Arc<RoutingService>, Supervisor) {
    let (mailbox, messages) = fair_channel(MAILBOX_CAPACITY);
    let (control, control_messages) = mpsc::channel(MAILBOX_CAPACITY);
    let owned_shards = deps.owned_shards.clone();

    let tasks =
        start_router(Router::new(deps, settings.audit_interval()), messages, control_messages);
    (Arc::new(RoutingService { mailbox, control, owned_shards }), tasks)
}

impl RoutingService {
    fn send_to_router(&self, site: &SiteId, message: RouterMessage) -> Result<(), RoutingError> {
        let message = match traces::current_trace_scope() {
            None => message,
            Some(scope) => RouterMessage::Traced(Box::new((scope, message))),
        };
        self.mailbox.try_send(Some(site.clone()), message).map_err(|e| match e {
            mpsc::error::TrySendError::Full(_) => {
                metric_catalog::ROUTING_REJECTED.increment(1);
                RoutingError::Overloaded
            }
            mpsc::error::TrySendError::Closed(_) => RoutingError::Stopping,
        })
    }

    async fn run_agent_operation(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        build_operation: impl FnOnce(OperationReplySender) -> ConversationOperation,
    ) -> Result<(), ApiError> {
        let (reply, answer) = oneshot::channel();
        self.send_request(
            &principal.site,
            RouterMessage::StartOperation(conversation, Box::new(build_operation(reply))),
        )?;
        answer.await.map_err(|_| RoutingError::Stopping)?
    }

    /// Sends the router a request about a site that this node owns.
    fn send_request(&self, site: &SiteId, message: RouterMessage) -> Result<(), ApiError> {
        if !self.owned_shards.is_shard_ready(ShardId::of_site(site)) {
            return Err(ApiError::OwnedByOtherNode);
        }
        Ok(self.send_to_router(site, message)?)
    }

    async fn ask_router<T: Send + 'static>(
        &self,
        site: &SiteId,
        read: impl FnOnce(&Router, &SiteId) -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let (reply, answer) = oneshot::channel();
        let site_id = site.clone();
        // Sending fails if the caller has given up, which is fine.
        let query = move |router: &Router| drop(reply.send(read(router, &site_id)));
        self.send_request(site, RouterMessage::Query(Box::new(query)))?;
        Ok(answer.await.map_err(|_| RoutingError::Stopping)?)
    }
}

#[async_trait]
impl ShardHost for RoutingService {
    async fn acquire_shards(&self, shards: &[(ShardId, Epoch)]) -> Result<(), AcquireError> {
        // Queries are answered at once. Missing data only delays routing, because presence and the
        // conversation check every step.
        let shards: Vec<ShardId> = shards.iter().map(|(shard, _)| *shard).collect();
        self.owned_shards.add_owned_shards(shards.iter().copied());
        self.owned_shards.mark_shards_ready(shards.iter().copied());
        let sent = self.control.send(RouterMessage::ShardsAcquired(shards)).await;
        sent.map_err(|_| AcquireError::Unavailable(RoutingError::Stopping.to_string()))
    }

    async fn release_shards(&self, shards: &[ShardId]) {
        self.owned_shards.remove_shards(shards);
        // Fails only when the role stops.
        let _ = self.control.send(RouterMessage::ShardsReleased).await;
    }
}

#[async_trait]
impl ConversationObserver for RoutingService {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        if changed.iter().any(|s| !self.owned_shards.owns_shard(ShardId::of_site(&s.site))) {
            return Err(ApiError::OwnedByOtherNode);
        }
        let mut changed_by_site = BTreeMap::<SiteId, Vec<_>>::new();
        for summary in changed {
            changed_by_site.entry(summary.site.clone()).or_default().push(summary);
        }
        // The rejection of one site's updates must not drop those of the others.
        let mut result = Ok(());
        for (site, changed) in changed_by_site {
            let sent = self.send_to_router(&site, RouterMessage::UpdateConversations(changed));
            result = result.and(sent);
        }
        Ok(result?)
    }

    async fn observe_gap(&self) -> Result<(), ApiError> {
        let sent = self.control.send(RouterMessage::Gap).await;
        Ok(sent.map_err(|_| RoutingError::Stopping)?)
    }
}

#[async_trait]
impl Routing for RoutingService {
    async fn accept_offer(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        offer: OfferId,
    ) -> Result<(), ApiError> {
        let caller = principal.clone();
        self.run_agent_operation(principal, conversation, |reply| ConversationOperation::Accept {
            principal: caller,
            offer,
            is_known_offer: false,
            reply,
        })
        .await
    }

    async fn decline_offer(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        offer: OfferId,
        reason: &str,
    ) -> Result<(), ApiError> {
        let caller = principal.clone();
        let reason = reason.to_owned();
        let build_operation =
            |reply| ConversationOperation::Decline { principal: caller, offer, reason, reply };
        self.run_agent_operation(principal, conversation, build_operation).await
    }

    async fn assign_conversation(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        assignee: &Participant,
        only_if_unassigned: bool,
    ) -> Result<(), ApiError> {
        let by = principal.clone();
        let assignee = assignee.clone();
        let request = AssignRequest { by, assignee, only_if_unassigned };
        let build_operation = |reply| ConversationOperation::Assign { request, reply };
        self.run_agent_operation(principal, conversation, build_operation).await
    }

    async fn push_frame_to_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
        frame: Vec<u8>,
    ) -> Result<(), ApiError> {
        self.send_request(
            site,
            RouterMessage::PushFrameToAgent { site: site.clone(), agent, frame },
        )
    }

    async fn slow_down_offers(&self, site: &SiteId) -> Result<(), ApiError> {
        self.send_request(site, RouterMessage::SlowDownOffers(site.clone()))
    }

    async fn list_guest_conversations(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError> {
        self.ask_router(site, move |router, site| {
            router.conversations.filter_with_extra_agents(site, |c| c.guests.contains(&agent))
        })
        .await
    }

    async fn list_invitations_and_mentions(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError> {
        self.ask_router(site, move |router, site| {
            router
                .conversations
                .filter_with_extra_agents(site, |c| c.invited_agents.contains(&agent))
        })
        .await
    }

    async fn explain_routing(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<Option<RoutingExplanation>, ApiError> {
        self.ask_router(site, move |router, site| {
            router.matcher.explanations.find_explanation(site, conversation)
        })
        .await
    }
}
