//! The operations ("sagas") that assign a conversation to an agent and take it back. They are
//! responsible for guarantee P6 in the handbook: a chat has at most one agent, and no agent gets
//! more chats than their capacity.
//!
//! The two halves of that promise have different owners. The presence group counts an agent's
//! capacity in slots, and the conversation's journal records its agent, so no transaction can
//! change both. A saga therefore changes them in turn, and always takes the capacity first. For
//! example, a matching round has chosen Ben for Ada's chat:
//!
//! 1. Reserve. `presence` holds Ben's slots until a little after the offer will expire. It rejects
//!    the reservation if he is full, so a round may safely work with outdated data.
//! 2. Offer. The conversation takes `Command::Offer` only while it waits, and Ben's workspace
//!    rings.
//! 3. Accept. Ben answers the offer. In a queue with automatic acceptance, the saga goes on at
//!    once.
//! 4. Confirm. `presence` makes the reservation permanent. If it has expired meanwhile and Ben is
//!    full, the offer is withdrawn.
//! 5. Assign. The conversation takes `Command::Accept` only for its open offer, and appends
//!    `Assigned`.
//!
//! If Ben declines or lets the offer expire, the conversation returns to its old place in the queue
//! and his slots are released. They are also released when the chat is resolved, after the queue's
//! wrap-up time.
//!
//! A crash may interrupt a saga between any two steps, and the saga itself is stored nowhere. But
//! because capacity comes first, a crash leaves at worst a reservation without a chat, or an open
//! offer, and never an agent with too many chats. An unconfirmed reservation expires by itself. The
//! reconciler finds the rest by comparing both sides (`reconcile.rs`), and `repair.rs` then ends
//! the expired offer or releases the slots. Every step is safe to repeat.
//!
//! The staff also assigns through a saga (`assign.rs`), which reserves and confirms first if the
//! conversation is live. A conversation that has turned live in the meantime rejects a command that
//! comes without a reservation.
//!
//! Only one saga runs for a conversation at a time, and it reports its findings at the end. Each
//! command returns the conversation, so a saga reads it only after a command has failed, and before
//! it releases capacity. A pushed summary is not enough for a release. It may have waited while this
//! process was frozen, and the next owner may have given the chat to the same agent again. A saga
//! must never release the capacity of the agent that the conversation names.

mod assign;
mod offer;
mod offer_answer;
mod repair;

pub(crate) use offer::OfferPlan;

use crate::calls;
use crate::deps::RoutingDeps;
use crate::routed_conversations::HeldCapacity;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::agent_matching::MatchingRules;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::{Command, ConversationSummary};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::{AgentQueueLimit, AgentView};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::ReserveRequest;
use frontdesk_telemetry::traces::TraceScope;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;

/// A reservation lasts this much longer than its offer, so that an answer at the last moment still
/// succeeds.
const RESERVE_MARGIN: Millis = Millis::from_secs(10);
/// Pause before unfinished work is checked again.
const RECHECK_PAUSE: Millis = Millis::from_secs(1);

/// The findings of a saga.
#[derive(Default)]
pub(crate) struct SagaReport {
    /// The conversation as last read.
    pub(crate) latest_summary: Option<Arc<ConversationSummary>>,
    /// The conversation does not exist.
    pub(crate) is_missing: bool,
    /// The agent who holds capacity now. The outer `None` means that this is unknown.
    pub(crate) held_capacity: Option<Option<HeldCapacity>>,
    /// The agent's state, if the saga has read it again.
    pub(crate) agent_view: Option<Arc<AgentView>>,
    /// When to continue unfinished work.
    pub(crate) check_again_in: Option<Millis>,
    /// The conversation must not be matched again before this time has passed.
    pub(crate) matching_pause: Option<Millis>,
    /// Set if the saga's trace is recorded, so that the notices to agents belong to it.
    pub(crate) trace: Option<TraceScope>,
}

impl SagaReport {
    fn holding(self, held: HeldCapacity) -> Self {
        Self { held_capacity: Some(Some(held)), ..self }
    }

    fn new_unfinished() -> Self {
        Self { check_again_in: Some(RECHECK_PAUSE), ..Self::default() }
    }
}

/// The connections to other roles, which all sagas share.
#[derive(Clone)]
pub(crate) struct SagaRunner {
    deps: RoutingDeps,
    last_configs: Arc<Mutex<HashMap<SiteId, Arc<EngineConfig>>>>,
}

impl SagaRunner {
    pub(crate) fn new(deps: RoutingDeps) -> Self {
        Self { deps, last_configs: Arc::default() }
    }

    pub(crate) fn deps(&self) -> &RoutingDeps {
        &self.deps
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.deps.clock.now()
    }

    /// Returns a site's configuration, or the last known one if `desk` is unavailable.
    pub(crate) async fn fetch_site_config(
        &self,
        site: &SiteId,
    ) -> Result<Arc<EngineConfig>, ApiError> {
        match calls::call_with_retries("desk.site", || self.deps.sites.find_site_config(site)).await
        {
            Ok(Some(config)) => {
                self.last_configs.lock().insert(site.clone(), config.clone());
                Ok(config)
            }
            Ok(None) => Err(ApiError::NotFound(format!("site {site}"))),
            Err(e) => self.last_configs.lock().get(site).cloned().ok_or(e),
        }
    }

    async fn read_summary(
        &self,
        conversation: ConversationId,
    ) -> Result<Arc<ConversationSummary>, ApiError> {
        let sessions = &self.deps.sessions;
        let call = || sessions.read_conversation_summary(conversation, SystemRight::Routing.into());
        calls::call_with_retries("sessions.summary", call).await.map(Arc::new)
    }

    /// Returns the conversation after the command.
    async fn apply_command(
        &self,
        conversation: ConversationId,
        command: Command,
    ) -> Result<Arc<ConversationSummary>, ApiError> {
        let call = || self.deps.sessions.apply_system_command(conversation, &command);
        calls::call_with_retries("sessions.submit", call).await.map(Arc::new)
    }

    /// Like `apply_command`, but reads the conversation after a failure, because the command may
    /// still have taken effect. The conversation is `None` if that fails too.
    async fn apply_command_or_read(
        &self,
        conversation: ConversationId,
        command: Command,
    ) -> (Option<Arc<ConversationSummary>>, Result<(), ApiError>) {
        match self.apply_command(conversation, command).await {
            Ok(summary) => (Some(summary), Ok(())),
            Err(error) => (self.read_summary(conversation).await.ok(), Err(error)),
        }
    }

    async fn reserve_slots(&self, request: ReserveRequest) -> Result<(), ApiError> {
        let call = || self.deps.presence.reserve_capacity(request.clone());
        calls::propose_with_retries("presence.reserve", call).await
    }

    async fn confirm_reservation(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
    ) -> Result<(), ApiError> {
        let presence = &self.deps.presence;
        calls::propose_with_retries("presence.confirm", || {
            presence.confirm_reservation(site, agent, conversation)
        })
        .await
    }

    async fn release_reservation(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
        wrap_up: Millis,
    ) -> Result<(), ApiError> {
        let presence = &self.deps.presence;
        let call = || presence.release_reservation(site, agent, conversation, wrap_up);
        calls::propose_with_retries("presence.release", call).await
    }

    /// Releases the capacity of an unsuccessful offer at once. Returns the saga's report.
    async fn release_failed_offer(
        &self,
        summary: Arc<ConversationSummary>,
        held: HeldCapacity,
    ) -> SagaReport {
        let site = &summary.site;
        let conversation = summary.id;
        match self.release_reservation(site, held.agent, conversation, Millis::ZERO).await {
            Ok(()) => SagaReport { held_capacity: Some(None), ..report_with_summary(summary) },
            Err(e) => {
                tracing::debug!(
                    %conversation,
                    error = %e,
                    "failed to release agent capacity, retrying"
                );
                SagaReport {
                    latest_summary: Some(summary),
                    held_capacity: Some(Some(held)),
                    ..SagaReport::new_unfinished()
                }
            }
        }
    }
}

fn report_with_summary(summary: Arc<ConversationSummary>) -> SagaReport {
    SagaReport { latest_summary: Some(summary), ..SagaReport::default() }
}

/// Returns the queue limit that an agent's reservation counts towards. `None` if the queue has no
/// limits.
pub(crate) fn build_agent_queue_limit(
    rules: &MatchingRules,
    queue: &QueueId,
    agent: &AgentView,
) -> Option<AgentQueueLimit> {
    let build_limit =
        || AgentQueueLimit { queue: queue.clone(), max_per_agent: rules.max_per_agent };
    rules.has_conversation_limit(queue, agent).then(build_limit)
}
