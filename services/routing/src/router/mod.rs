//! The only task that makes decisions. It receives all changes, matches sites and starts
//! operations. It must never wait for other roles. This file has its state, and `event_loop.rs`
//! drives it.

mod conversation_repairs;
mod event_loop;
mod matching_rounds;
mod restart;

pub(crate) use restart::start_router;

use crate::agent_notices;
use crate::agent_views::AgentViews;
use crate::deps::RoutingDeps;
use crate::operations::{ConversationOperation, OperationRunner};
use crate::routed_conversations::RoutedConversations;
use crate::saga::SagaRunner;
use crate::site_agent_matcher::SiteAgentMatcher;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_rpc::api::paging::OpenConversationPager;
use frontdesk_conversation_rpc::api::reconcile_schedule::ReconcileSchedule;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_runtime::Quarantine;
use frontdesk_telemetry::traces::{self, TraceScope};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Messages of one site that may wait for the router. Each takes some microseconds.
pub(crate) const MAILBOX_CAPACITY: usize = 1_024;
/// Pause before repeating work that failed because another role was unavailable.
const RETRY_PAUSE: Millis = Millis::from_secs(1);

/// How long a stop waits for running operations: the longest step of one operation.
const STOP_TIMEOUT: Duration = Duration::from_secs(8);

/// A notification or request for the router.
pub(crate) enum RouterMessage {
    UpdateConversations(Vec<Arc<ConversationSummary>>),
    /// This node owns more shards. All their data must be read at once.
    ShardsAcquired(Vec<ShardId>),
    /// This node owns fewer shards.
    ShardsReleased,
    /// Changes of conversations may have been lost.
    Gap,
    StartOperation(ConversationId, Box<ConversationOperation>),
    /// Sends a frame to all connections of an agent.
    PushFrameToAgent {
        site: SiteId,
        agent: AgentId,
        frame: Vec<u8>,
    },
    /// A gateway reports that messages are late.
    SlowDownOffers(SiteId),
    /// Reads the router's state and sends the answer.
    Query(Box<dyn FnOnce(&Router) + Send>),
    /// A message of a recorded trace. The operations that it starts belong to that trace.
    Traced(Box<(TraceScope, RouterMessage)>),
}

pub(crate) struct Router {
    saga: SagaRunner,
    agent_views: AgentViews,
    pub(crate) conversations: RoutedConversations,
    pub(crate) matcher: SiteAgentMatcher,
    operations: OperationRunner,
    audit_interval: Duration,
    reconciles: ReconcileSchedule,
    pager: OpenConversationPager,
    /// Their sites get no offers until their conversations are listed. Otherwise a new chat would
    /// overtake those that waited before the takeover.
    unlisted_shards: BTreeSet<ShardId>,
    last_turn_at: Timestamp,
    /// Sites whose matching panics.
    pub(crate) quarantine: Quarantine<SiteId>,
}

impl Router {
    pub(crate) fn new(deps: RoutingDeps, audit_interval: Duration) -> Self {
        let saga = SagaRunner::new(deps);
        Self {
            agent_views: AgentViews::default(),
            conversations: RoutedConversations::default(),
            matcher: SiteAgentMatcher::default(),
            operations: OperationRunner::new(saga.clone()),
            audit_interval,
            reconciles: ReconcileSchedule::new(audit_interval),
            pager: OpenConversationPager::default(),
            unlisted_shards: ShardId::all().collect(),
            last_turn_at: saga.now(),
            quarantine: Quarantine::default(),
            saga,
        }
    }

    /// A site in which nobody waits needs no round, so the changes of its agents cost no more. A
    /// round that cannot make offers would also use up a turn of the pacer, and delay the next one.
    fn request_matching_round(&mut self, site: &SiteId) {
        if self.conversations.waiting.has_waiting_conversations(site) && self.is_listed(site) {
            self.matcher.mark_site_dirty(site);
        }
    }

    fn is_listed(&self, site: &SiteId) -> bool {
        !self.unlisted_shards.contains(&ShardId::of_site(site))
    }

    fn request_all_matching_rounds(&mut self) {
        for site in self.conversations.waiting.sites_with_waiting_conversations() {
            self.matcher.mark_site_dirty(site);
        }
    }

    /// Whether this node matches the site.
    fn owns_site(&self, site: &SiteId) -> bool {
        self.saga.deps().owned_shards.owns_shard(ShardId::of_site(site))
    }

    /// Forgets the sites that another node owns now. Running operations continue; either node may
    /// complete them.
    fn forget_released_sites(&mut self) {
        let routed = self.conversations.all_conversations();
        let released: Vec<_> =
            routed.filter(|(_, r)| !self.owns_site(&r.site)).map(|(id, _)| id).collect();
        released.into_iter().for_each(|id| self.conversations.forget_conversation(id));
    }

    fn apply_summary_and_notify_agents(&mut self, summary: &ConversationSummary) {
        if !self.owns_site(&summary.site) || !self.conversations.is_news(summary) {
            return;
        }

        let was_waiting = self.conversations.waiting.is_waiting(summary.id);
        let bus = self.saga.deps().bus.as_ref();
        for notice in self.conversations.apply_summary(summary, self.saga.now()) {
            agent_notices::publish_notice(bus, &self.agent_views, notice);
        }
        self.conversations.keep_trace_while_waiting(summary.id, traces::current_trace_context());

        // A chat that leaves its queue may have kept slots from the lighter ones behind it.
        if was_waiting || self.conversations.waiting.is_waiting(summary.id) {
            self.request_matching_round(&summary.site);
        }
    }
}
