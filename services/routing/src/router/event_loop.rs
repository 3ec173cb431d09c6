//! The router's loop. It waits for messages, changes, finished operations and timers, and passes
//! each to the part of the router that handles it.

use super::{RETRY_PAUSE, Router, RouterMessage, STOP_TIMEOUT};
use crate::agent_notices;
use crate::operations::{ConversationOperation, RoutingTaskResult};
use crate::saga::SagaReport;
use frontdesk_conversation_rpc::api::reconcile_schedule::ReconcileCause;
use frontdesk_core::ids::{ConversationId, OfferId};
use frontdesk_core::principal::Principal;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::FairReceiver;
use frontdesk_rpc::api::presence::PresenceChange;
use frontdesk_runtime::Pacer;
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch};
use frontdesk_telemetry::{metric_catalog, traces};
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

/// A round ranks all agents, however few conversations wait.
const BUSY_ROUND_INTERVAL: Duration = Duration::from_millis(100);

/// One conversation causes two or three rounds.
const ROUNDS_WITHOUT_PAUSE: u32 = 64;

/// A round wakes no other process, so only a traffic spike is a reason for fewer rounds.
const OPERATIONS_OF_SPIKE: usize = 6;

impl Router {
    pub(super) async fn run_until_stopped(
        &mut self,
        mailbox: &mut FairReceiver<RouterMessage>,
        control: &mut mpsc::Receiver<RouterMessage>,
        stop: &CancellationToken,
    ) {
        let mut agent_changes = self.saga.deps().presence.subscribe_presence_changes();
        let feed = self.saga.deps().sites.change_feed();
        let mut settings = ChangeWatch::new(feed, &[ChangeTopic::Settings]);
        let mut rounds = Pacer::with_free_turns(BUSY_ROUND_INTERVAL, ROUNDS_WITHOUT_PAUSE)
            .with_crowded_batch(OPERATIONS_OF_SPIKE);
        loop {
            self.end_waits_if_clock_was_set_back();
            let wake_time = self.next_wake_time();
            let needs_round = self.matcher.sites_needing_round(&self.operations).next().is_some();
            // Many operations share slower Raft writes, for which new offers would wait anyway.
            rounds.record_batch_size(self.operations.running_count());
            tokio::select! {
                () = stop.cancelled() => break,
                message = mailbox.recv() => match message {
                    Some(message) => self.handle_router_message(message),
                    None => break,
                },
                Some(message) = control.recv() => self.handle_router_message(message),
                change = agent_changes.recv() => if !self.handle_agent_change(change) { break },
                changed = settings.changed_sites() => {
                    self.match_changed_sites(changed);
                    settings.confirm();
                }
                Some(result) = self.operations.next_result() => self.handle_task_result(result),
                () = sleep_until(wake_time) => self.run_due_work(),
                () = rounds.wait_for_turn(), if needs_round => self.start_matching_rounds(),
            }
        }
    }

    /// Waits for running operations. Queued ones are dropped, which rejects them.
    pub(super) async fn wait_for_operations(&mut self) {
        let all_finished = async { while self.operations.next_result().await.is_some() {} };
        if timeout(STOP_TIMEOUT, all_finished).await.is_err() {
            tracing::warn!(
                event = "routing.stop_timed_out",
                "routing stopped with unfinished assignments, the next start continues them"
            );
        }
    }

    fn handle_router_message(&mut self, message: RouterMessage) {
        match message {
            RouterMessage::UpdateConversations(summaries) => {
                for summary in summaries {
                    self.apply_summary_and_notify_agents(&summary);
                    self.repair_if_inconsistent(summary.id);
                }
            }
            RouterMessage::ShardsAcquired(shards) => {
                self.unlisted_shards.extend(shards);
                self.reconciles.request_comparison(ReconcileCause::Takeover);
            }
            RouterMessage::ShardsReleased => self.forget_released_sites(),
            RouterMessage::Gap => self.reconciles.request_comparison(ReconcileCause::Gap),
            RouterMessage::StartOperation(conversation, mut operation) => {
                if let ConversationOperation::Accept { principal, offer, is_known_offer, .. } =
                    &mut *operation
                {
                    *is_known_offer = self.has_open_offer(principal, conversation, *offer);
                }
                // On a rejection the caller has already been answered.
                let _ = self.operations.start_or_queue_operation(conversation, *operation);
            }
            RouterMessage::PushFrameToAgent { site, agent, frame } => {
                let bus = self.saga.deps().bus.as_ref();
                let views = &self.agent_views;
                agent_notices::publish_frame_to_agent(bus, views, &site, agent, frame, Vec::new());
            }
            RouterMessage::SlowDownOffers(site) => {
                self.matcher.slow_down_offers(site, self.saga.now());
            }
            RouterMessage::Query(answer) => answer(self),
            RouterMessage::Traced(traced) => {
                let (scope, message) = *traced;
                traces::run_sync_in_trace_scope(Some(scope), || {
                    self.handle_router_message(message)
                });
            }
        }
    }

    /// False while an operation runs for the conversation, because that may end the offer.
    fn has_open_offer(
        &self,
        agent: &Principal,
        conversation: ConversationId,
        offer: OfferId,
    ) -> bool {
        let routed = self.conversations.find_conversation(conversation);
        let routed = routed.filter(|routed| routed.site == agent.site);
        let open = routed.and_then(|routed| agent_notices::find_offer_in_phase(&routed.phase));
        let open = open.filter(|open| open.id == offer && open.agent.id == agent.id);
        open.is_some_and(|open| !open.has_expired(self.saga.now()))
            && !self.operations.has_running_operation(conversation)
    }

    /// Returns false when presence has stopped.
    fn handle_agent_change(&mut self, change: Result<PresenceChange, RecvError>) -> bool {
        match change {
            Ok(change) => self.update_agent(change.agent),
            // The reconciler reads all agents again.
            Err(RecvError::Lagged(_)) => self.reconciles.request_comparison(ReconcileCause::Gap),
            Err(RecvError::Closed) => return false,
        }
        true
    }

    fn handle_task_result(&mut self, result: RoutingTaskResult) {
        match result {
            RoutingTaskResult::OperationFinished(conversation, report) => {
                self.handle_operation_report(conversation, *report)
            }
            RoutingTaskResult::OperationPanicked(conversation) => {
                self.check_again_later(conversation, RETRY_PAUSE);
                self.operations.finish_and_start_next_operation(conversation);
            }
            RoutingTaskResult::SiteConfigRead(site, config) => {
                self.quarantine.begin_work(site.clone());
                self.plan_and_start_offers(&site, config);
                self.quarantine.end_work();
            }
            RoutingTaskResult::ReconcileDataRead(data) => self.handle_reconcile_data(data),
        }
    }

    fn handle_operation_report(&mut self, conversation: ConversationId, report: SagaReport) {
        let now = self.saga.now();
        if let Some(summary) = &report.latest_summary {
            let apply = || self.apply_summary_and_notify_agents(summary);
            traces::run_sync_in_trace_scope(report.trace, apply);
        }
        if let Some(held) = report.held_capacity {
            self.conversations.set_held_capacity(conversation, held);
        }
        if let Some(view) = report.agent_view {
            self.update_agent(view);
        }
        if let Some(pause) = report.matching_pause {
            self.conversations.pause_matching(conversation, now + pause);
        }
        if report.is_missing {
            self.conversations.forget_conversation(conversation);
        }

        let is_at_rest = self.operations.finish_and_start_next_operation(conversation);
        match report.check_again_in {
            Some(wait) => {
                metric_catalog::ROUTING_POSTPONED_STEPS.increment(1);
                self.check_again_later(conversation, wait);
            }
            None if is_at_rest => self.repair_if_inconsistent(conversation),
            None => {}
        }

        // The conversation may be offered again, or the slots that it was about to take are free.
        let routed = self.conversations.find_conversation(conversation);
        let site = routed.map(|routed| routed.site.clone());
        if let Some(site) = site.or(report.latest_summary.map(|summary| summary.site.clone())) {
            self.request_matching_round(&site);
        }
    }

    fn end_waits_if_clock_was_set_back(&mut self) {
        let now = self.saga.now();
        if std::mem::replace(&mut self.last_turn_at, now).is_far_ahead_of(now) {
            self.conversations.end_all_waits(now);
            self.matcher.mark_due_sites_dirty(Timestamp::from_millis(u64::MAX));
            self.request_all_matching_rounds();
        }
    }

    fn next_wake_time(&self) -> Instant {
        let due_times =
            [self.conversations.next_check_time(), self.matcher.next_matching_round_time()];
        let now = self.saga.now();
        let wait = |due: Timestamp| Instant::now() + due.since(now).to_duration();
        let due = due_times.into_iter().flatten().min().map(wait);
        let reconcile = (!self.reconciles.is_running()).then(|| self.reconciles.next_start());
        let latest = Instant::now() + self.audit_interval;
        due.into_iter().chain(reconcile).min().unwrap_or(latest)
    }

    fn run_due_work(&mut self) {
        let now = self.saga.now();
        for conversation in self.conversations.take_due_checks(now) {
            self.repair_known_conversation(conversation, vec![]);
        }

        self.matcher.mark_due_sites_dirty(now);
        if !self.reconciles.is_running() && self.reconciles.next_start() <= Instant::now() {
            self.start_comparison();
        }
    }
}
