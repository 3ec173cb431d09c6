//! The router's loop. It waits for messages, changes, finished operations and timers, and passes
//! each to the part of the router that handles it.

use super::{RETRY_PAUSE, Router, RouterMessage, STOP_TIMEOUT};
use crate::operations::RoutingTaskResult;
use crate::saga::SagaReport;
use crate::{agent_notices, reconcile};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::FairReceiver;
use frontdesk_rpc::api::presence::PresenceChange;
use frontdesk_runtime::Pacer;
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch};
use frontdesk_telemetry::metric_catalog;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

/// A round reads the queues and ranks all agents, however few conversations wait.
const BUSY_ROUND_INTERVAL: Duration = Duration::from_millis(100);

/// One conversation causes about ten rounds.
const ROUNDS_WITHOUT_PAUSE: u32 = 64;

impl Router {
    pub(super) async fn run_until_stopped(
        &mut self,
        mailbox: &mut FairReceiver<RouterMessage>,
        shard_changes: &mut mpsc::Receiver<RouterMessage>,
        stop: &CancellationToken,
    ) {
        let mut agent_changes = self.saga.deps().presence.subscribe_presence_changes();
        let mut queue_changes = self.saga.deps().queueing.subscribe_queue_changes();
        let feed = self.saga.deps().sites.change_feed();
        let mut settings = ChangeWatch::new(feed, &[ChangeTopic::Settings]);
        let mut rounds = Pacer::with_free_turns(BUSY_ROUND_INTERVAL, ROUNDS_WITHOUT_PAUSE);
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
                Some(message) = shard_changes.recv() => self.handle_router_message(message),
                change = agent_changes.recv() => if !self.handle_agent_change(change) { break },
                change = queue_changes.recv() => if !self.handle_queue_change(change) { break },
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
            RouterMessage::ShardsAcquired => self.reconcile_everything_now(),
            RouterMessage::ShardsReleased => self.forget_released_sites(),
            // On a rejection the caller has already been answered.
            RouterMessage::StartOperation(conversation, operation) => {
                let _ = self.operations.start_or_queue_operation(conversation, *operation);
            }
            RouterMessage::PushFrameToAgent { site, agent, frame } => {
                let bus = self.saga.deps().bus.as_ref();
                let views = &self.agent_views;
                agent_notices::publish_frame_to_agent(bus, views, &site, agent, frame, Vec::new());
            }
            RouterMessage::Query(answer) => answer(self),
        }
    }

    /// Returns false when presence has stopped.
    fn handle_agent_change(&mut self, change: Result<PresenceChange, RecvError>) -> bool {
        match change {
            Ok(change) => self.update_agent(change.agent),
            // The reconciler reads all agents again.
            Err(RecvError::Lagged(_)) => self.reconcile_everything_now(),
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
                self.conversations.schedule_check(conversation, self.saga.now() + RETRY_PAUSE);
                self.operations.finish_and_start_next_operation(conversation);
            }
            RoutingTaskResult::MatchingInputRead(site, input) => {
                self.quarantine.begin_work(site.clone());
                self.plan_and_start_offers(&site, input);
                self.quarantine.end_work();
            }
            RoutingTaskResult::ActiveQueuesListed(queues) => {
                self.request_rounds_of_listed_queues(queues)
            }
            RoutingTaskResult::ReconcileDataRead(data) => self.handle_reconcile_data(data),
        }
    }

    fn handle_operation_report(&mut self, conversation: ConversationId, report: SagaReport) {
        let now = self.saga.now();
        if let Some(summary) = &report.latest_summary {
            self.apply_summary_and_notify_agents(summary);
            self.matcher.mark_site_dirty(&summary.site);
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
                self.conversations.schedule_check(conversation, now + wait);
            }
            None if is_at_rest => self.repair_if_inconsistent(conversation),
            None => {}
        }

        if let Some(routed) = self.conversations.find_conversation(conversation) {
            self.matcher.mark_site_dirty(&routed.site);
        }
    }

    fn end_waits_if_clock_was_set_back(&mut self) {
        let now = self.saga.now();
        if std::mem::replace(&mut self.last_turn_at, now).is_far_ahead_of(now) {
            self.conversations.end_all_waits(now);
            self.matcher.mark_due_sites_dirty(Timestamp::from_millis(u64::MAX));
            self.list_queues_at = Some(now);
        }
    }

    fn next_wake_time(&self) -> Instant {
        let due_times = [
            self.conversations.next_check_time(),
            self.matcher.next_matching_round_time(),
            self.list_queues_at,
        ];
        let now = self.saga.now();
        let wait = |due: Timestamp| Instant::now() + due.since(now).to_duration();
        let due = due_times.into_iter().flatten().min().map(wait);
        let reconcile = self.reconcile_started_at.is_none().then_some(self.next_reconcile);
        let latest = Instant::now() + self.reconcile_interval;
        due.into_iter().chain(reconcile).min().unwrap_or(latest)
    }

    fn run_due_work(&mut self) {
        let now = self.saga.now();
        for conversation in self.conversations.take_due_checks(now) {
            self.repair_known_conversation(conversation, vec![]);
        }

        self.matcher.mark_due_sites_dirty(now);
        if self.list_queues_at.is_some_and(|at| at <= now) {
            self.start_listing_queues();
        }
        if self.reconcile_started_at.is_none() && self.next_reconcile <= Instant::now() {
            self.reconcile_started_at = Some(Instant::now());
            let saga = self.saga.clone();
            let agents = self.agent_views.all_agents();
            self.conversations.done_since_reconcile_start.clear();
            let pager = self.pager.get_or_insert_default().clone();
            self.operations.spawn_read(
                async move { reconcile::read_reconcile_data(&saga, pager, agents).await },
                RoutingTaskResult::ReconcileDataRead,
            );
            self.start_listing_queues();
        }
    }
}
