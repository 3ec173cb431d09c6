//! Starts the repair of conversations whose state contradicts that of their agents.

use super::{RETRY_PAUSE, Router};
use crate::agent_views::{AgentUpdateEffect, has_active_reservation};
use crate::operations::{ConversationOperation, RoutingTaskResult};
use crate::reconcile::{self, Inconsistency, ReconcileData};
use frontdesk_conversation_rpc::api::paging::OpenConversationPager;
use frontdesk_conversation_rpc::api::reconcile_schedule::{ReconcileCause, is_push_overdue};
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_presence_core::{AgentView, ReservationState};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;

impl Router {
    pub(super) fn repair_if_inconsistent(&mut self, conversation: ConversationId) {
        if !self.operations.has_running_operation(conversation)
            && self.conversations.remove_if_done_else_needs_repair(conversation)
        {
            self.repair_known_conversation(conversation, vec![]);
        }
    }

    /// Checks a known conversation, including all agents who may hold capacity for it.
    pub(super) fn repair_known_conversation(
        &mut self,
        conversation: ConversationId,
        mut agents_to_check: Vec<AgentId>,
    ) {
        let Some(routed) = self.conversations.find_conversation(conversation) else {
            return;
        };
        agents_to_check.extend(routed.held_capacity.map(|held| held.agent));
        let site = routed.site.clone();
        self.start_repair(conversation, site, agents_to_check);
    }

    fn start_repair(
        &mut self,
        conversation: ConversationId,
        site: SiteId,
        agents_to_check: Vec<AgentId>,
    ) {
        if !self.owns_site(&site) {
            return;
        }
        let repair = ConversationOperation::Repair { site, agents_to_check };
        if self.operations.start_or_queue_operation(conversation, repair).is_err() {
            self.check_again_later(conversation, RETRY_PAUSE);
        }
    }

    /// Continues work that could not be finished. That check knows only one agent who may hold
    /// capacity, so a comparison follows too, and finds any others.
    pub(super) fn check_again_later(&mut self, conversation: ConversationId, wait: Millis) {
        self.conversations.schedule_check(conversation, self.saga.now() + wait);
        self.reconciles.request_comparison(ReconcileCause::Doubt);
    }

    /// Returns everything that an offline agent has or is offered, so that others get it.
    pub(super) fn repair_conversations_of_agent(&mut self, view: &AgentView) {
        let routed = &self.conversations;
        let mut conversations: Vec<_> = routed.conversation_ids_of_agent(view.id).collect();
        conversations.retain(|c| routed.find_conversation(*c).is_some_and(|r| r.site == view.site));
        let reserved =
            view.reservations.iter().filter(|r| !matches!(r.state, ReservationState::WrapUp(_)));
        conversations.extend(reserved.map(|r| r.conversation));
        conversations.sort();
        conversations.dedup();
        for conversation in conversations {
            self.start_repair(conversation, view.site.clone(), vec![view.id]);
        }
    }

    pub(super) fn start_comparison(&mut self) {
        let cause = self.reconciles.begin_comparison();
        if cause.needs_whole_list() {
            self.pager = OpenConversationPager::default();
        }
        self.conversations.done_since_reconcile_start.clear();

        let saga = self.saga.clone();
        // A failed comparison must not advance the pass.
        let pager = self.pager.clone();
        let agents = self.agent_views.all_agents();
        let read = async move { reconcile::read_reconcile_data(&saga, pager, agents).await };
        self.operations
            .spawn_read(cause.to_work_cause().apply_to(read), RoutingTaskResult::ReconcileDataRead);
    }

    pub(super) fn handle_reconcile_data(&mut self, data: Result<ReconcileData, ApiError>) {
        let data = match data {
            Ok(data) => data,
            Err(e) => {
                metric_catalog::ROUTING_RECONCILE_FAILURES.increment(1);
                frontdesk_telemetry::warn_after_start!(
                    event = "routing.reconcile_failed",
                    error = %e,
                    "failed to look for interrupted assignments, retrying"
                );
                self.reconciles.retry_comparison();
                return;
            }
        };

        let cause = self.reconciles.finish_comparison(data.pager.has_ended_pass());
        if !self.reconciles.is_takeover_pending() {
            self.unlisted_shards.clear();
        }

        let missed_changes = self.apply_listed_state(&data);
        let repairs = self.repair_inconsistencies(&data);
        self.repair_conversations_missing_from_list(&data);
        self.pager = data.pager;

        if cause == ReconcileCause::Audit {
            metric_catalog::ROUTING_AUDIT_REPAIRS.increment((missed_changes + repairs) as u64);
        }
        if repairs > 0 {
            // A repair may have to be repeated, for example while its agent is away.
            self.reconciles.request_comparison(ReconcileCause::Doubt);
        }
        self.request_all_matching_rounds();
    }

    /// Returns the number of conversations whose push was lost.
    fn apply_listed_state(&mut self, data: &ReconcileData) -> usize {
        for agent in &data.agents {
            self.update_agent(agent.clone());
        }

        let now = self.saga.now();
        let mut missed_changes = 0;
        for summary in &data.open_conversations {
            if self.conversations.is_recently_done(summary.id) {
                continue;
            }
            self.conversations.forget_if_lost_by_journal(summary);
            let is_missed = self.conversations.is_news(summary) && is_push_overdue(summary, now);
            missed_changes += usize::from(is_missed && self.owns_site(&summary.site));
            self.apply_summary_and_notify_agents(summary);
        }
        self.conversations.waiting.restart_waits_from_the_future(now);
        missed_changes
    }

    /// Returns the number of repairs.
    fn repair_inconsistencies(&mut self, data: &ReconcileData) -> usize {
        let mut inconsistencies = reconcile::find_inconsistencies(data, self.saga.now());
        // Ignores conversations with a running operation, and contradictions that have disappeared
        // meanwhile.
        inconsistencies.retain(|conversation, inconsistency| {
            self.owns_site(&inconsistency.site)
                && !self.conversations.is_recently_done(*conversation)
                && !self.operations.has_running_operation(*conversation)
                && !self.is_inconsistency_resolved(*conversation, inconsistency)
        });
        let repairs = inconsistencies.len();
        metric_catalog::ROUTING_INTERRUPTED_ASSIGNMENTS.increment(repairs as u64);

        for (conversation, inconsistency) in inconsistencies {
            self.start_repair(conversation, inconsistency.site, inconsistency.agents_to_check);
        }
        repairs
    }

    /// Whether a contradiction has disappeared according to later notifications. The two sides are
    /// read at different times, so some contradictions are not real.
    fn is_inconsistency_resolved(
        &self,
        conversation: ConversationId,
        inconsistency: &Inconsistency,
    ) -> bool {
        let Some(routed) = self.conversations.find_conversation(conversation) else { return false };
        let view = |agent| self.agent_views.find_agent(&inconsistency.site, agent).map(Arc::as_ref);
        let holder = routed.assigned_or_offered_agent();
        let has_reservation = |view: &AgentView| {
            let mut reservations =
                view.reservations.iter().filter(|r| r.conversation == conversation);
            reservations.any(|r| !matches!(r.state, ReservationState::WrapUp(_)))
        };

        let needs_check = holder.is_some_and(|agent| {
            let now = self.saga.now();
            reconcile::contradicts_agent_state(conversation, &routed.phase, view(agent), now)
        });
        let is_guest = |agent: &AgentId| routed.guests.contains(agent);
        let is_offline_guest =
            |agent: &AgentId| is_guest(agent) && reconcile::is_offline_or_unknown(view(*agent));
        let is_named =
            |agent: &AgentId| holder == Some(*agent) || !view(*agent).is_some_and(has_reservation);
        let is_cleared = |agent: &AgentId| !is_offline_guest(agent) && is_named(agent);
        !needs_check && inconsistency.agents_to_check.iter().all(is_cleared)
    }

    /// Checks known conversations that are missing from the list of open ones. They were resolved
    /// without a notification, or are newer than the list.
    fn repair_conversations_missing_from_list(&mut self, data: &ReconcileData) {
        let routed = self.conversations.all_conversations().map(|(conversation, _)| conversation);
        let missing: Vec<_> = routed
            .filter(|c| data.pager.is_missing(*c) && !self.operations.has_running_operation(*c))
            .collect();
        for conversation in missing {
            self.repair_known_conversation(conversation, vec![]);
        }
    }

    pub(super) fn update_agent(&mut self, view: Arc<AgentView>) {
        let previous = self.agent_views.find_agent(&view.site, view.id).cloned();
        match (self.agent_views.update_agent(view.clone()), previous) {
            (AgentUpdateEffect::Outdated, _) => return,
            (AgentUpdateEffect::WentOffline, _) => self.repair_conversations_of_agent(&view),
            (AgentUpdateEffect::Changed, Some(previous)) => {
                self.repair_lost_reservations(&previous, &view)
            }
            (AgentUpdateEffect::Changed, None) => {}
        }
        self.request_matching_round(&view.site);
    }

    /// Routing releases slots only after the chat has left its agent. If they go while the chat
    /// stays, a late call of a former owner has released them, and the agent could get too many chats.
    fn repair_lost_reservations(&mut self, previous: &AgentView, current: &AgentView) {
        let is_lost = |conversation: &ConversationId| {
            let routed = self.conversations.find_conversation(*conversation);
            !has_active_reservation(current, *conversation)
                && has_active_reservation(previous, *conversation)
                && routed.is_some_and(|r| r.assigned_or_offered_agent() == Some(current.id))
                && !self.operations.has_running_operation(*conversation)
        };
        let of_agent = self.conversations.conversation_ids_of_agent(current.id);
        let lost: Vec<ConversationId> = of_agent.filter(is_lost).collect();

        for conversation in lost {
            self.repair_known_conversation(conversation, vec![]);
            self.reconciles.request_comparison(ReconcileCause::Doubt);
        }
    }
}
