//! Decides when to match a site, and runs matching rounds: from waiting conversations and available
//! agents to new offers.

use crate::agent_views::AgentViews;
use crate::explanations::RecentExplanations;
use crate::metrics;
use crate::operations::OperationRunner;
use crate::routed_conversations::{HeldCapacity, RoutedConversations};
use crate::saga::{OfferPlan, build_agent_queue_limit};
use frontdesk_conversation::agent_matching::{
    self, AgentCandidate, MatchRequest, MatchingRules, ProposedAssignment,
};
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::queue::{PriorityAndWeight, WaitingConversation};
use frontdesk_conversation_rpc::api::routing::RoutingExplanation;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, SiteId};
use frontdesk_core::limits::offer_pace::OfferPace;
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::AgentView;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Instant;

/// Offers in one round, so that other events do not wait for long. Another round follows at once.
/// This is half of the limit for concurrent operations with offers.
const MAX_OFFERS_PER_ROUND: usize = 256;
/// If fewer operations than this can start, a round is not worth its cost and is postponed.
const MIN_OFFERS_PER_ROUND: usize = 64;
/// A round looks at so many conversations of each queue, however long it is. That is many more than
/// the agents who become free at once, so chats that cannot be matched now do not block later ones.
const MAX_REQUESTS_PER_QUEUE: usize = 256;

#[derive(Default)]
pub(crate) struct SiteAgentMatcher {
    /// Sites that need a new round because something has changed.
    dirty_sites: BTreeSet<SiteId>,
    /// Sites whose settings are being read for a round.
    sites_in_preparation: BTreeSet<SiteId>,
    next_round_times: BTreeMap<SiteId, Timestamp>,
    /// Only the sites for which a gateway has reported an overload.
    paces: BTreeMap<SiteId, OfferPace>,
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

    pub(crate) fn slow_down_offers(&mut self, site: SiteId, now: Timestamp) {
        self.paces.retain(|_, pace| !pace.has_ended(now));
        let pace = self.paces.entry(site).or_insert_with(|| OfferPace::from_first_report(now));
        pace.record_report(now);
    }

    /// `None` if the site's pace allows no offer now. A later round is then scheduled.
    fn find_max_offers(&mut self, site: &SiteId, now: Timestamp) -> Option<usize> {
        let Some(pace) = self.paces.get(site) else { return Some(MAX_OFFERS_PER_ROUND) };
        if pace.has_ended(now) {
            self.paces.remove(site);
            return Some(MAX_OFFERS_PER_ROUND);
        }

        let next_batch_at = pace.next_batch_time();
        if now < next_batch_at {
            self.schedule_matching_round(site, next_batch_at);
            return None;
        }
        Some(pace.max_batch_size(now).min(MAX_OFFERS_PER_ROUND))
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

    /// Runs one round. Returns the offers to make, and whether another round must follow because of
    /// the limit.
    pub(crate) fn plan_offers(
        &mut self,
        config: &EngineConfig,
        agent_views: &AgentViews,
        conversations: &mut RoutedConversations,
        operations: &OperationRunner,
        reachability: Reachability,
        now: Timestamp,
    ) -> (Vec<OfferPlan>, bool) {
        let site = &config.id;
        let Some(max_offers) = self.find_max_offers(site, now) else { return (vec![], false) };
        let mut requests = self.build_match_requests(config, conversations, operations, now);
        if requests.is_empty() {
            return (vec![], false);
        }
        for request in &mut requests {
            request.entry.extend_transfer_after_outage(reachability);
        }

        let started_at = Instant::now();
        let candidates = build_agent_candidates(site, agent_views, conversations, operations);
        let max_offers = max_offers.min(operations.max_new_offers(site));
        let outcome =
            agent_matching::run_limited_matching_round(&requests, &candidates, now, max_offers);
        metrics::record_matching_round(
            requests.len(),
            outcome.assignments.len(),
            started_at.elapsed(),
        );
        if let Some(pace) = self.paces.get_mut(site) {
            pace.count_batch(outcome.assignments.len(), now);
        }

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
        let to_offer_plan =
            |assignment| build_offer_plan(assignment, config, agent_views, conversations);
        (outcome.assignments.iter().filter_map(to_offer_plan).collect(), outcome.has_more)
    }

    fn build_match_requests(
        &mut self,
        config: &EngineConfig,
        conversations: &RoutedConversations,
        operations: &OperationRunner,
        now: Timestamp,
    ) -> Vec<MatchRequest> {
        let mut requests = Vec::new();
        for (queue, line) in conversations.waiting.lines_of_site(&config.id) {
            let PriorityAndWeight { priority_minutes, weight } =
                config.priority_and_weight_of_queue(queue);
            let rules = config
                .queue_or_default(queue)
                .map_or_else(Arc::<MatchingRules>::default, |queue| queue.rules.clone());

            let at_rest = line.values().filter_map(|entry| {
                let routed = conversations.find_conversation(entry.conversation)?;
                let is_busy = routed.held_capacity.is_some()
                    || operations.has_running_operation(entry.conversation);
                (!is_busy).then_some((entry, routed))
            });
            for (entry, routed) in at_rest.take(MAX_REQUESTS_PER_QUEUE) {
                if let Some(until) = routed.paused_until.filter(|until| now < *until) {
                    self.schedule_matching_round(&config.id, until);
                    continue;
                }
                requests.push(MatchRequest {
                    queue: queue.clone(),
                    entry: WaitingConversation { priority_minutes, weight, ..entry.clone() },
                    ask_again_at: routed.ask_again_at,
                    rules: rules.clone(),
                });
            }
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
    conversations: &RoutedConversations,
) -> Option<OfferPlan> {
    let view = agent_views.find_agent(&config.id, assignment.agent)?;
    let queue = config.queue_or_default(&assignment.queue)?;
    let agent = view.profile.to_participant(view.id);
    let routed = conversations.find_conversation(assignment.conversation);
    Some(OfferPlan {
        site: config.id.clone(),
        conversation: assignment.conversation,
        queue: assignment.queue.clone(),
        queue_limit: build_agent_queue_limit(&queue.rules, &assignment.queue, view),
        acceptance: queue.rules.acceptance,
        held_capacity: HeldCapacity { agent: assignment.agent, slots: assignment.weight },
        participant: agent,
        answer_timeout: queue.offer_timeout,
        waiting_trace: routed.and_then(|routed| routed.waiting_trace.clone()),
    })
}
