//! Decides when to match a site, and runs matching rounds: from waiting conversations and available
//! agents to new offers.

use crate::agent_views::AgentViews;
use crate::explanations::RecentExplanations;
use crate::matching_input::{self, MatchingInput};
use crate::metrics;
use crate::operations::OperationRunner;
use crate::routed_conversations::{HeldCapacity, RoutedConversations};
use crate::saga::{OfferPlan, build_agent_queue_limit};
use frontdesk_core::agent_matching::{
    self, AgentCandidate, MatchOutcome, MatchRequest, MatchingRules, ProposedAssignment,
};
use frontdesk_core::engine_config::EngineConfig;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, SiteId};
use frontdesk_core::presence::AgentView;
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::api::routing::RoutingExplanation;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Instant;

/// Offers in one round, so that other events do not wait for long. Another round follows at once.
/// This is half of the limit for concurrent operations with offers.
const MAX_OFFERS_PER_ROUND: usize = 256;
/// If fewer operations than this can start, a round is not worth its cost and is postponed.
const MIN_OFFERS_PER_ROUND: usize = 64;
/// Conversations read from each queue beyond the free capacity.
const EXTRA_READ_PER_QUEUE: u32 = 16;

#[derive(Default)]
pub(crate) struct SiteAgentMatcher {
    /// Sites that need a new round because something has changed.
    dirty_sites: BTreeSet<SiteId>,
    /// Sites whose waiting conversations are being read for a round.
    sites_in_preparation: BTreeSet<SiteId>,
    next_round_times: BTreeMap<SiteId, Timestamp>,
    /// Sites where reading only a few conversations per queue was not enough.
    sites_to_read_fully: BTreeSet<SiteId>,
    pub(crate) explanations: RecentExplanations,
}

impl SiteAgentMatcher {
    /// Requests a new round for a site.
    pub(crate) fn mark_site_dirty(&mut self, site: &SiteId) {
        if !self.dirty_sites.contains(site) {
            self.dirty_sites.insert(site.clone());
        }
    }

    /// Requests a round for a later time, when a timeout changes the result.
    pub(crate) fn schedule_matching_round(&mut self, site: &SiteId, at: Timestamp) {
        let scheduled = self.next_round_times.entry(site.clone()).or_insert(at);
        *scheduled = at.min(*scheduled);
    }

    pub(crate) fn mark_due_sites_dirty(&mut self, now: Timestamp) {
        let due = self.next_round_times.iter().filter(|(_, at)| **at <= now);
        self.dirty_sites.extend(due.map(|(site, _)| site.clone()));
        self.next_round_times.retain(|_, at| *at > now);
    }

    pub(crate) fn next_matching_round_time(&self) -> Option<Timestamp> {
        self.next_round_times.values().min().copied()
    }

    /// Returns the sites that need a round now. Changes during the preparation of a round are left
    /// for the next one. A site without room for more operations waits until some end.
    pub(crate) fn sites_needing_round(
        &self,
        operations: &OperationRunner,
    ) -> impl Iterator<Item = &SiteId> {
        let has_room = |site: &&SiteId| operations.max_new_offers(site) >= MIN_OFFERS_PER_ROUND;
        self.dirty_sites.difference(&self.sites_in_preparation).filter(has_room)
    }

    pub(crate) fn take_dirty_sites(&mut self, operations: &OperationRunner) -> Vec<SiteId> {
        let ready: Vec<SiteId> = self.sites_needing_round(operations).cloned().collect();
        for site in &ready {
            self.dirty_sites.remove(site);
            self.sites_in_preparation.insert(site.clone());
        }
        ready
    }

    /// Marks the preparation of a site's round as finished.
    pub(crate) fn finish_round_preparation(&mut self, site: &SiteId) {
        self.sites_in_preparation.remove(site);
    }

    /// How many conversations the next round reads from each queue. This matches the free capacity,
    /// unless that was not enough last time. `None` if no agent has capacity; a change of that
    /// starts another round.
    pub(crate) fn conversations_to_read_per_queue(
        &self,
        site: &SiteId,
        agent_views: &AgentViews,
        operations: &OperationRunner,
    ) -> Option<u32> {
        // So many agents with a free slot reach the limit, however large the team is.
        let free_slots = agent_views
            .agents_of_site(site)
            .map(|view| view.free_slots())
            .filter(|free_slots| *free_slots > 0)
            .take(matching_input::MAX_READ_PER_QUEUE as usize)
            .fold(0_u32, u32::saturating_add);
        if free_slots == 0 {
            return None;
        }

        // Queues still count conversations that are about to be offered, so these are added.
        let offered_conversations =
            u32::try_from(operations.capacity_being_offered().count()).unwrap_or(u32::MAX);
        let read_limit = free_slots
            .saturating_add(offered_conversations)
            .saturating_add(EXTRA_READ_PER_QUEUE)
            .min(matching_input::MAX_READ_PER_QUEUE);
        Some(if self.sites_to_read_fully.contains(site) {
            matching_input::MAX_READ_PER_QUEUE
        } else {
            read_limit
        })
    }

    /// Checks whether the round read enough conversations to use the free capacity. If not, the
    /// next round reads more.
    fn schedule_full_read_if_needed(
        &mut self,
        input: &MatchingInput,
        candidates: &[AgentCandidate],
        outcome: &MatchOutcome,
    ) {
        let free_slots_of = |candidate: &AgentCandidate| {
            u64::from(candidate.agent.free_slots().saturating_sub(candidate.pending_slots))
        };
        let assigned_slots: u64 = outcome.assignments.iter().map(|a| u64::from(a.weight)).sum();
        let mut free_slots = 0_u64;
        let has_slots_left = candidates.iter().any(|candidate| {
            free_slots += free_slots_of(candidate);
            free_slots > assigned_slots
        });

        let site = &input.config.id;
        if outcome.has_more || !has_slots_left {
            self.sites_to_read_fully.remove(site);
        } else if input.is_truncated {
            self.sites_to_read_fully.insert(site.clone());
            self.mark_site_dirty(site);
        }
    }

    /// Runs one round. Returns the offers to make, and whether another round must follow because of
    /// the limit.
    pub(crate) fn plan_offers(
        &mut self,
        input: &MatchingInput,
        agent_views: &AgentViews,
        conversations: &mut RoutedConversations,
        operations: &OperationRunner,
        now: Timestamp,
    ) -> (Vec<OfferPlan>, bool) {
        let site = &input.config.id;
        let requests = self.build_match_requests(input, conversations, operations, now);
        if requests.is_empty() && !input.is_truncated {
            return (vec![], false);
        }

        let started_at = Instant::now();
        let candidates = build_agent_candidates(site, agent_views, conversations, operations);
        let max_offers = MAX_OFFERS_PER_ROUND.min(operations.max_new_offers(site));
        let outcome =
            agent_matching::run_limited_matching_round(&requests, &candidates, now, max_offers);
        metrics::record_matching_round(
            requests.len(),
            outcome.assignments.len(),
            started_at.elapsed(),
        );
        self.schedule_full_read_if_needed(input, &candidates, &outcome);

        let requests_by_conversation: HashMap<ConversationId, &MatchRequest> =
            requests.iter().map(|request| (request.entry.conversation, request)).collect();
        for trace in outcome.traces {
            let Some(request) = requests_by_conversation.get(&trace.conversation) else { continue };
            let queue = request.queue.clone();
            let since = request.entry.waiting_since;
            let explanation = RoutingExplanation {
                decided_at: now,
                queue,
                waiting_since: since,
                match_trace: trace,
            };
            self.explanations.store_explanation(site, explanation);
        }

        if let Some(recheck_at) = outcome.recheck_at {
            self.schedule_matching_round(site, recheck_at);
        }
        let to_offer_plan = |assignment| build_offer_plan(assignment, &input.config, agent_views);
        (outcome.assignments.iter().filter_map(to_offer_plan).collect(), outcome.has_more)
    }

    fn build_match_requests(
        &mut self,
        input: &MatchingInput,
        conversations: &RoutedConversations,
        operations: &OperationRunner,
        now: Timestamp,
    ) -> Vec<MatchRequest> {
        let mut requests = Vec::new();
        for (queue, entry) in &input.waiting {
            if operations.has_running_operation(entry.conversation) {
                continue;
            }
            let routed = conversations.find_conversation(entry.conversation);
            if routed.is_some_and(|routed| !routed.may_be_offered(entry.version)) {
                continue;
            }
            let paused = routed.and_then(|routed| routed.paused_until).filter(|until| now < *until);
            if let Some(until) = paused {
                self.schedule_matching_round(&input.config.id, until);
                continue;
            }

            requests.push(MatchRequest {
                queue: queue.clone(),
                entry: entry.clone(),
                ask_again_at: routed.and_then(|routed| routed.ask_again_at),
                rules: input
                    .config
                    .queue_or_default(queue)
                    .map_or_else(Arc::<MatchingRules>::default, |config| config.rules.clone()),
            });
        }
        requests
    }
}

/// The agents of a site, with the capacity that running operations are about to use. Presence may
/// not show it yet.
fn build_agent_candidates(
    site: &SiteId,
    agent_views: &AgentViews,
    conversations: &mut RoutedConversations,
    operations: &OperationRunner,
) -> Vec<AgentCandidate> {
    let mut offered_by_agent: BTreeMap<AgentId, Vec<(ConversationId, HeldCapacity, &QueueId)>> =
        BTreeMap::new();
    for (conversation, held, queue) in operations.capacity_being_offered() {
        offered_by_agent.entry(held.agent).or_default().push((conversation, held, queue));
    }

    let build_candidate = |view: &Arc<AgentView>| {
        let mut candidate = AgentCandidate::new(view.clone());
        let is_reserved =
            |c: &ConversationId| view.reservations.iter().any(|r| r.conversation == *c);
        let offered = offered_by_agent.get(&view.id).into_iter().flatten().copied();
        let is_offered = |c: &ConversationId| offered.clone().any(|(other, ..)| other == *c);
        let held = conversations.list_unreserved_capacity(view).into_iter();
        let held = held.filter(|(c, ..)| !is_offered(c));
        for (_, held, queue) in held.chain(offered.clone().filter(|(c, ..)| !is_reserved(c))) {
            candidate.pending_slots += held.slots;
            candidate.pending_queues.push(queue.clone());
        }
        candidate
    };
    agent_views.agents_of_site(site).map(build_candidate).collect()
}

fn build_offer_plan(
    assignment: &ProposedAssignment,
    config: &EngineConfig,
    agent_views: &AgentViews,
) -> Option<OfferPlan> {
    let view = agent_views.find_agent(&config.id, assignment.agent)?;
    let queue = config.queue_or_default(&assignment.queue)?;
    let agent = Participant::from_agent_profile(view.id, &view.profile);
    Some(OfferPlan {
        site: config.id.clone(),
        conversation: assignment.conversation,
        queue: assignment.queue.clone(),
        queue_limit: build_agent_queue_limit(&queue.rules, &assignment.queue, view),
        acceptance: queue.rules.acceptance,
        held_capacity: HeldCapacity { agent: assignment.agent, slots: assignment.weight },
        participant: agent,
        answer_timeout: queue.offer_timeout,
    })
}
