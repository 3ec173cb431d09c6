//! Starts the repair of conversations whose state contradicts that of their agents.

use super::{RETRY_PAUSE, Router};
use crate::agent_views::AgentUpdateEffect;
use crate::operations::ConversationOperation;
use crate::reconcile::{self, Inconsistency, ReconcileData};
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::presence::{AgentView, ReservationState};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// After a comparison the router pauses for this many times its duration, to limit the load.
const RECONCILE_PAUSE_FACTOR: u32 = 5;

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
            self.conversations.schedule_check(conversation, self.saga.now() + RETRY_PAUSE);
        }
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

    pub(super) fn handle_reconcile_data(&mut self, data: Result<ReconcileData, ApiError>) {
        let duration =
            self.reconcile_started_at.take().map_or(Duration::ZERO, |since| since.elapsed());
        let data = match data {
            Ok(data) => data,
            Err(e) => {
                metric_catalog::ROUTING_RECONCILE_FAILURES.increment(1);
                frontdesk_telemetry::warn_after_start!(
                    event = "routing.reconcile_failed",
                    error = %e,
                    "failed to look for interrupted assignments, retrying"
                );
                self.next_reconcile = Instant::now() + RETRY_PAUSE.to_duration();
                return;
            }
        };

        self.next_reconcile =
            Instant::now() + self.reconcile_interval.max(duration * RECONCILE_PAUSE_FACTOR);
        for agent in &data.agents {
            self.update_agent(agent.clone());
        }

        let done = std::mem::take(&mut self.conversations.done_since_reconcile_start);
        for summary in data.open_conversations.iter().filter(|s| !done.contains(&s.id)) {
            self.conversations.forget_if_lost_by_journal(summary);
            self.apply_summary_and_notify_agents(summary);
        }

        let mut inconsistencies = reconcile::find_inconsistencies(&data, self.saga.now());
        // Ignores conversations with a running operation, and contradictions that have disappeared
        // meanwhile.
        inconsistencies.retain(|conversation, inconsistency| {
            self.owns_site(&inconsistency.site)
                && !done.contains(conversation)
                && !self.operations.has_running_operation(*conversation)
                && !self.is_inconsistency_resolved(*conversation, inconsistency)
        });
        metric_catalog::ROUTING_INTERRUPTED_ASSIGNMENTS.increment(inconsistencies.len() as u64);

        for (conversation, inconsistency) in inconsistencies {
            self.start_repair(conversation, inconsistency.site, inconsistency.agents_to_check);
        }
        self.repair_conversations_missing_from_list(&data);
        match &mut self.pager {
            Some(pager) => *pager = data.pager,
            None => self.reconcile_everything_now(),
        }
    }

    pub(super) fn reconcile_everything_now(&mut self) {
        (self.pager, self.next_reconcile) = (None, Instant::now());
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
        match self.agent_views.update_agent(view.clone()) {
            AgentUpdateEffect::Outdated => return,
            AgentUpdateEffect::Changed => {}
            AgentUpdateEffect::WentOffline => self.repair_conversations_of_agent(&view),
        }
        self.matcher.mark_site_dirty(&view.site);
    }
}
