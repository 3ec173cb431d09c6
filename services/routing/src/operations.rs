//! Runs the operations on conversations: at most one at a time for each conversation. A few more
//! may wait behind it.

use crate::error::RoutingError;
use crate::reconcile::ReconcileData;
use crate::routed_conversations::HeldCapacity;
use crate::saga::{OfferPlan, SagaReport, SagaRunner};
use frontdesk_conversation::AssignRequest;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_core::ids::{AgentId, ConversationId, OfferId, QueueId, SiteId};
use frontdesk_core::limits::fair_slots::FairSlots;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks;
use frontdesk_telemetry::metric_catalog;
use frontdesk_telemetry::traces::{self, TraceScope};
use std::collections::{HashMap, VecDeque};
use std::future::Future;
use std::sync::Arc;
use tokio::sync::oneshot;
use tokio::task::{Id, JoinSet};

/// Maximum number of conversations with a running operation, without the reserve for quiet sites.
/// Each is a task of about 4 KiB.
const MAX_RUNNING_OPERATIONS: usize = 1_024;
/// No new offers start beyond this number. The rest is reserved for operations that end chats and
/// release capacity.
const MAX_RUNNING_FOR_NEW_OFFERS: usize = 512;
/// Operations that may wait behind another one of the same conversation.
const MAX_QUEUED_PER_CONVERSATION: usize = 4;

pub(crate) type OperationReplySender = oneshot::Sender<Result<(), ApiError>>;

pub(crate) enum ConversationOperation {
    Offer(OfferPlan),
    Accept {
        principal: Principal,
        offer: OfferId,
        /// The router knows that this agent has this offer, so the saga need not read that.
        is_known_offer: bool,
        reply: OperationReplySender,
    },
    Decline {
        principal: Principal,
        offer: OfferId,
        reason: String,
        reply: OperationReplySender,
    },
    Assign {
        request: AssignRequest,
        reply: OperationReplySender,
    },
    Repair {
        site: SiteId,
        agents_to_check: Vec<AgentId>,
    },
}

/// The result of a finished task.
pub(crate) enum RoutingTaskResult {
    OperationFinished(ConversationId, Box<SagaReport>),
    /// The operation panicked because of a bug.
    OperationPanicked(ConversationId),
    SiteConfigRead(SiteId, Result<Arc<EngineConfig>, ApiError>),
    ReconcileDataRead(Result<ReconcileData, ApiError>),
}

struct RunningOperation {
    /// The site whose slot it takes.
    site: SiteId,
    /// The capacity that the running operation is about to reserve, and the queue it counts for.
    offered_capacity: Option<(HeldCapacity, QueueId)>,
    queued_operations: VecDeque<(ConversationOperation, Option<TraceScope>)>,
}

/// The tasks of routing. Dropping this aborts them.
pub(crate) struct OperationRunner {
    saga: SagaRunner,
    running_operations: HashMap<ConversationId, RunningOperation>,
    slots: FairSlots,
    tasks: JoinSet<RoutingTaskResult>,
    /// The fallback result of each task if it panics, so that its work is repeated.
    results_after_panic: HashMap<Id, RoutingTaskResult>,
}

impl OperationRunner {
    pub(crate) fn new(saga: SagaRunner) -> Self {
        Self {
            saga,
            running_operations: HashMap::new(),
            slots: FairSlots::default(),
            tasks: JoinSet::new(),
            results_after_panic: HashMap::new(),
        }
    }

    pub(crate) fn has_running_operation(&self, conversation: ConversationId) -> bool {
        self.running_operations.contains_key(&conversation)
    }

    pub(crate) fn running_count(&self) -> usize {
        self.running_operations.len()
    }

    /// How many offers of the site can start now.
    pub(crate) fn max_new_offers(&self, site: &SiteId) -> usize {
        self.slots.free_slots(site, MAX_RUNNING_FOR_NEW_OFFERS)
    }

    /// The capacity that running operations are about to reserve.
    pub(crate) fn capacity_being_offered(
        &self,
    ) -> impl Iterator<Item = (ConversationId, HeldCapacity, &QueueId)> {
        self.running_operations.iter().filter_map(|(c, running)| {
            let (held, queue) = running.offered_capacity.as_ref()?;
            Some((*c, *held, queue))
        })
    }

    /// Starts an operation, or queues it behind the running one of the same conversation.
    pub(crate) fn start_or_queue_operation(
        &mut self,
        conversation: ConversationId,
        operation: ConversationOperation,
    ) -> Result<(), RoutingError> {
        if let Some(running) = self.running_operations.get_mut(&conversation) {
            return running.queue_operation(operation);
        }

        let limit = if matches!(operation, ConversationOperation::Offer(_)) {
            MAX_RUNNING_FOR_NEW_OFFERS
        } else {
            MAX_RUNNING_OPERATIONS
        };
        let site = operation.site().clone();
        if self.slots.free_slots(&site, limit) == 0 {
            metric_catalog::ROUTING_REJECTED.increment(1);
            operation.reply_with_error(RoutingError::Overloaded);
            return Err(RoutingError::Overloaded);
        }

        self.slots.take_slot(&site);
        let running =
            RunningOperation { site, offered_capacity: None, queued_operations: VecDeque::new() };
        self.running_operations.insert(conversation, running);
        self.spawn_operation(conversation, operation, traces::current_trace_scope());
        Ok(())
    }

    fn spawn_operation(
        &mut self,
        conversation: ConversationId,
        operation: ConversationOperation,
        trace: Option<TraceScope>,
    ) {
        if let (Some(running), ConversationOperation::Offer(plan)) =
            (self.running_operations.get_mut(&conversation), &operation)
        {
            running.offered_capacity = Some((plan.held_capacity, plan.queue.clone()));
        }
        let saga = self.saga.clone();
        let after_panic = RoutingTaskResult::OperationPanicked(conversation);
        let task = tasks::spawn_in_set(&mut self.tasks, "routing.operation", async move {
            let mut report =
                traces::run_in_trace_scope(trace, run_operation(saga, conversation, operation))
                    .await;
            report.trace = report.trace.or(trace);
            RoutingTaskResult::OperationFinished(conversation, Box::new(report))
        });
        self.results_after_panic.insert(task.id(), after_panic);
        metric_catalog::ROUTING_RUNNING_OPERATIONS.set(self.running_operations.len() as f64);
    }

    /// Ends an operation and starts the next one of the same conversation. Returns true if there is
    /// none.
    pub(crate) fn finish_and_start_next_operation(&mut self, conversation: ConversationId) -> bool {
        let Some(running) = self.running_operations.get_mut(&conversation) else {
            return true;
        };
        running.offered_capacity = None;

        match running.queued_operations.pop_front() {
            Some((operation, trace)) => {
                self.spawn_operation(conversation, operation, trace);
                false
            }
            None => {
                self.slots.release_slot(&running.site);
                self.running_operations.remove(&conversation);
                metric_catalog::ROUTING_RUNNING_OPERATIONS
                    .set(self.running_operations.len() as f64);
                true
            }
        }
    }

    /// Runs a read that does not belong to a single conversation. `to_result` also gets an error if
    /// the read panics.
    pub(crate) fn spawn_read<T: Send + 'static>(
        &mut self,
        read: impl Future<Output = Result<T, ApiError>> + Send + 'static,
        to_result: impl Fn(Result<T, ApiError>) -> RoutingTaskResult + Send + 'static,
    ) {
        let after_panic = to_result(Err(ApiError::Internal("the read panicked".into())));
        let task = tasks::spawn_in_set(&mut self.tasks, "routing.read", async move {
            let result = read.await;
            to_result(result)
        });
        self.results_after_panic.insert(task.id(), after_panic);
    }

    /// Waits for the next result; `None` if nothing is running. Cancel-safe.
    pub(crate) async fn next_result(&mut self) -> Option<RoutingTaskResult> {
        loop {
            match self.tasks.join_next_with_id().await? {
                Ok((id, result)) => {
                    self.results_after_panic.remove(&id);
                    return Some(result);
                }
                Err(e) => {
                    tracing::error!(
                        event = "routing.task_panicked",
                        error = %e,
                        "routing task panicked, retrying its work"
                    );
                    if let Some(result) = self.results_after_panic.remove(&e.id()) {
                        return Some(result);
                    }
                }
            }
        }
    }
}

impl RunningOperation {
    fn queue_operation(&mut self, operation: ConversationOperation) -> Result<(), RoutingError> {
        if let ConversationOperation::Repair { agents_to_check: added_agents, .. } = &operation {
            let queued_repair =
                self.queued_operations.iter_mut().find_map(|(queued, _)| match queued {
                    ConversationOperation::Repair { agents_to_check, .. } => Some(agents_to_check),
                    _ => None,
                });
            if let Some(agents_to_check) = queued_repair {
                agents_to_check.extend(added_agents);
                return Ok(());
            }
        }

        if self.queued_operations.len() >= MAX_QUEUED_PER_CONVERSATION {
            metric_catalog::ROUTING_REJECTED.increment(1);
            operation.reply_with_error(RoutingError::ConversationBusy);
            return Err(RoutingError::ConversationBusy);
        }
        self.queued_operations.push_back((operation, traces::current_trace_scope()));
        Ok(())
    }
}

impl ConversationOperation {
    fn site(&self) -> &SiteId {
        match self {
            Self::Offer(OfferPlan { site, .. }) | Self::Repair { site, .. } => site,
            Self::Accept { principal, .. } | Self::Decline { principal, .. } => &principal.site,
            Self::Assign { request, .. } => &request.by.site,
        }
    }

    fn reply_with_error(self, error: RoutingError) {
        if let Self::Accept { reply, .. }
        | Self::Decline { reply, .. }
        | Self::Assign { reply, .. } = self
        {
            // Fails if the caller has given up, which is fine.
            let _ = reply.send(Err(error.into()));
        }
    }
}

async fn run_operation(
    saga: SagaRunner,
    conversation: ConversationId,
    operation: ConversationOperation,
) -> SagaReport {
    let (reply, (report, answer)) = match operation {
        ConversationOperation::Offer(plan) => return saga.make_offer(&plan).await,
        ConversationOperation::Repair { site, agents_to_check } => {
            return saga.repair_conversation(conversation, site, agents_to_check).await;
        }
        ConversationOperation::Accept { principal, offer, is_known_offer, reply } => {
            (reply, saga.accept_offer(&principal, conversation, offer, is_known_offer).await)
        }
        ConversationOperation::Decline { principal, offer, reason, reply } => {
            (reply, saga.decline_offer(&principal, conversation, offer, &reason).await)
        }
        ConversationOperation::Assign { request, reply } => {
            (reply, saga.assign_conversation(request, conversation).await)
        }
    };

    // Fails if the caller has given up. The completed steps stay in effect.
    let _ = reply.send(answer);
    report
}
