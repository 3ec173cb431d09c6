//! Finds unfinished operations by comparing the conversations with presence.
//!
//! A saga leaves no record of its own, so after a crash the only trace is that the two sides
//! disagree. An agent may hold slots for a conversation that does not name them, an offer may have
//! expired, or a conversation may name an agent who is offline or has no reservation. The router
//! looks for these cases and starts a repair for each. The same list of conversations also replaces
//! the pushes that were lost.
//!
//! `ReconcileSchedule` decides when: at once after a takeover or a gap, 10 s after a step has failed,
//! and otherwise once a minute, as an audit. An audit of a long list reads it in parts
//! (`OpenConversationPager`).

use crate::agent_views::has_active_reservation;
use crate::saga::SagaRunner;
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_conversation_rpc::api::paging::OpenConversationPager;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{AgentStatus, AgentView, ReservationState};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::MAX_PRELOADED_SITES;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// The state of both sides. The agents are read first.
#[derive(Default)]
pub(crate) struct ReconcileData {
    pub(crate) agents: Vec<Arc<AgentView>>,
    pub(crate) open_conversations: Vec<Arc<ConversationSummary>>,
    /// In a long list, `open_conversations` are only a part of this pager's pass.
    pub(crate) pager: OpenConversationPager,
}

/// A conversation whose state must be checked.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Inconsistency {
    pub(crate) site: SiteId,
    /// Agents who hold capacity for a conversation that they do not have, and guests who are
    /// offline.
    pub(crate) agents_to_check: Vec<AgentId>,
}

/// A pass begins with the agents from presence, and continues with the `known_agents`.
pub(crate) async fn read_reconcile_data(
    saga: &SagaRunner,
    mut pager: OpenConversationPager,
    known_agents: Vec<Arc<AgentView>>,
) -> Result<ReconcileData, ApiError> {
    let deps = saga.deps();
    let is_owned = |site: &SiteId| deps.owned_shards.owns_shard(ShardId::of_site(site));
    if !known_agents.is_empty()
        && !known_agents.iter().any(|agent| is_owned(&agent.site))
        && let Ok(sites) = deps.sites.list_site_configs().await
        && sites.len() < MAX_PRELOADED_SITES
        && !sites.iter().any(|site| is_owned(&site.id))
    {
        return Ok(ReconcileData::default());
    }

    let agents = if pager.begin_check(saga.now()) {
        deps.presence.list_agents(None).await?
    } else {
        known_agents
    };

    // If a conversation appears twice, the later summary is the current one.
    let mut open_conversations = BTreeMap::new();
    while let Some(page) = pager.fetch_next_conversations(deps.sessions.as_ref()).await? {
        open_conversations.extend(page.into_iter().map(|summary| (summary.id, Arc::new(summary))));
    }
    let open_conversations = open_conversations.into_values().collect();
    Ok(ReconcileData { agents, open_conversations, pager })
}

/// Returns the contradictions between both sides. The data may be outdated, so each conversation
/// must be read again before anything is changed.
pub(crate) fn find_inconsistencies(
    data: &ReconcileData,
    now: Timestamp,
) -> BTreeMap<ConversationId, Inconsistency> {
    let mut inconsistencies = BTreeMap::new();
    let open_conversations: HashMap<ConversationId, &ConversationSummary> =
        data.open_conversations.iter().map(|s| (s.id, s.as_ref())).collect();
    for agent in &data.agents {
        for reservation in &agent.reservations {
            let is_named = match open_conversations.get(&reservation.conversation) {
                Some(summary) => summary.assigned_or_offered_agent() == Some(agent.id),
                None => !data.pager.is_missing(reservation.conversation),
            };
            if !is_named && !matches!(reservation.state, ReservationState::WrapUp(_)) {
                let inconsistency = get_or_insert_inconsistency(
                    &mut inconsistencies,
                    reservation.conversation,
                    &agent.site,
                );
                inconsistency.agents_to_check.push(agent.id);
            }
        }
    }

    let agents: HashMap<(&SiteId, AgentId), &AgentView> =
        data.agents.iter().map(|a| ((&a.site, a.id), a.as_ref())).collect();
    for summary in &data.open_conversations {
        let view = |agent| agents.get(&(&summary.site, agent)).copied();
        let needs_check =
            |holder| contradicts_agent_state(summary.id, &summary.phase, view(holder), now);
        if summary.assigned_or_offered_agent().is_some_and(needs_check) {
            get_or_insert_inconsistency(&mut inconsistencies, summary.id, &summary.site);
        }
        let guests = summary.guests.iter().filter_map(Participant::agent_id);
        for guest in guests.filter(|guest| is_offline_or_unknown(view(*guest))) {
            get_or_insert_inconsistency(&mut inconsistencies, summary.id, &summary.site)
                .agents_to_check
                .push(guest);
        }
    }
    inconsistencies
}

/// The agent is offline after the grace period, or unknown to presence.
pub(crate) fn is_offline_or_unknown(view: Option<&AgentView>) -> bool {
    view.is_none_or(|view| view.status == AgentStatus::Offline)
}

fn get_or_insert_inconsistency<'a>(
    inconsistencies: &'a mut BTreeMap<ConversationId, Inconsistency>,
    conversation: ConversationId,
    site: &SiteId,
) -> &'a mut Inconsistency {
    let empty = || Inconsistency { site: site.clone(), agents_to_check: Vec::new() };
    inconsistencies.entry(conversation).or_insert_with(empty)
}

/// Whether a conversation must be checked because of the state of its agent.
pub(crate) fn contradicts_agent_state(
    conversation: ConversationId,
    phase: &ConversationPhase,
    view: Option<&AgentView>,
    now: Timestamp,
) -> bool {
    let Some(view) = view.filter(|view| view.status != AgentStatus::Offline) else {
        return true;
    };
    match phase {
        ConversationPhase::Offered(offer) => offer.has_expired(now),
        ConversationPhase::Assigned { .. } => !has_active_reservation(view, conversation),
        ConversationPhase::Waiting
        | ConversationPhase::Inbox
        | ConversationPhase::Snoozed(_)
        | ConversationPhase::Resolved { .. } => false,
    }
}
