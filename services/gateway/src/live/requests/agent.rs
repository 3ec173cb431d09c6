//! Requests that only agents and supervisors may send.

use super::conversation_editor::ConversationChange;
use super::execution::{RequestExecution, RequestResult};
use super::submission::submit_change;
use super::{agent_lookup, common};
use crate::live::client::ConnectedClient;
use crate::live::team_cache::MAX_LISTED_COLLEAGUES;
use frontdesk_conversation::Command;
use frontdesk_conversation::content::payment_cards::{MaskCardNumbers as _, has_card_number};
use frontdesk_conversation_proto::{
    agent_status_from_proto, agent_view_to_agent_state, field_definition_to_proto,
    named_priorities_to_proto, participant_to_proto,
};
use frontdesk_core::ids::{AgentId, ConversationId, OfferId};
use frontdesk_core::limits::start_throttle::TimedRequest;
use frontdesk_core::size_limits;
use frontdesk_desk_core::team::team_roster::{NameQuery, TeamRoster};
use frontdesk_presence_core::AgentStatus;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(super) fn set_agent_status(client: &Arc<ConnectedClient>, r: v1::SetStatus) -> RequestResult {
    let agent = client.require_agent_or_supervisor()?;
    let status = agent_status_from_proto(r.status())
        .ok_or_else(|| ApiError::InvalidArgument("status is missing or unknown".into()))?;
    size_limits::STATUS_REASON.check_text("reason", &r.reason)?;
    let client = client.clone();
    // Two changes in a row must take effect in this order.
    Ok(RequestExecution::ordered(async move {
        let site = &client.principal().site;
        let mut reason = r.reason;
        if has_card_number(&reason)
            && !client.shared.deps.load_site(site).await?.privacy.keep_card_numbers
        {
            reason.mask_card_numbers();
        }
        let view =
            client.shared.deps.presence.set_agent_status(site, agent, status, &reason).await?;
        Ok(Some(Frame::AgentState(agent_view_to_agent_state(&view))))
    }))
}

/// Accepts an offered conversation and follows it from its beginning.
pub(super) fn accept_offer(client: &Arc<ConnectedClient>, r: &v1::AcceptOffer) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let id: ConversationId = r.conversation_id.parse()?;
    let offer: OfferId = r.offer_id.parse()?;
    let client = client.clone();
    Ok(RequestExecution::Concurrent(Box::pin(async move {
        let call = client.shared.deps.routing.accept_offer(client.principal(), id, offer);
        client.shared.overload.measure_request(TimedRequest::AcceptOffer, call).await?;
        // The notice of the assignment may have arrived first. Then the connection follows already.
        common::ensure_following_and_return_state(&client, id).await
    })))
}

pub(super) fn decline_offer(client: &Arc<ConnectedClient>, r: v1::DeclineOffer) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let id: ConversationId = r.conversation_id.parse()?;
    let offer: OfferId = r.offer_id.parse()?;
    size_limits::REASON.check_text("reason", &r.reason)?;
    let client = client.clone();
    Ok(RequestExecution::Concurrent(Box::pin(async move {
        client.shared.deps.routing.decline_offer(client.principal(), id, offer, &r.reason).await?;
        Ok(Some(Frame::Done(v1::Done {})))
    })))
}

pub(super) fn set_conversation_tags(
    client: &Arc<ConnectedClient>,
    r: v1::SetTags,
) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let tags = r.tags.into_iter().map(Into::into).collect();
    let seen_seq = ConversationChange::parse_seen_seq(r.seen_seq);
    let command = Command::SetTags { tags, seen_seq };
    submit_change(client, &r.conversation_id, ConversationChange::update(vec![command]))
}

/// The agents, skills and queues to which a conversation can be transferred.
pub(super) fn list_team(client: &Arc<ConnectedClient>, r: &v1::ListTeam) -> RequestResult {
    let me = client.require_agent_or_supervisor()?;
    let query = agent_lookup::parse_name_query(&r.query)?;
    if r.agent_ids.len() > MAX_LISTED_COLLEAGUES {
        let reason = format!("agent_ids are at most {MAX_LISTED_COLLEAGUES}");
        return Err(ApiError::InvalidArgument(reason));
    }
    let ids = r.agent_ids.iter().map(|id| id.parse()).collect::<Result<BTreeSet<AgentId>, _>>()?;

    let client = client.clone();
    Ok(RequestExecution::Concurrent(Box::pin(async move {
        let site = agent_lookup::load_own_site(&client).await?;
        let roster = client.shared.teams.load_roster(&client.shared.deps, &site.id).await?;
        let skills = roster
            .skills_of_colleagues(me)
            .map(|(skill, level)| (skill.to_string(), u32::from(level.as_number())))
            .collect();

        let titles = site.queues.iter().filter_map(|q| Some((q.id.to_string(), q.title.clone()?)));
        let cards = site.active_customer_cards().map(|card| v1::CardDefinition {
            name: card.id.to_string(),
            title: card.card_title().into(),
        });
        Ok(Some(Frame::Team(v1::Team {
            cards: cards.collect(),
            sends_email: site.email.sends_email(),
            queue_titles: titles.collect(),
            skill_titles: site.skill_titles.clone().into_iter().collect(),
            priorities: named_priorities_to_proto(&site.tickets.priorities),
            fields: site.tickets.fields.iter().map(field_definition_to_proto).collect(),
            skills,
            queues: site.queues.iter().map(|q| q.id.to_string()).collect(),
            ..find_colleagues(&roster, &query, &ids)
        })))
    })))
}

fn find_colleagues(roster: &TeamRoster, query: &NameQuery, ids: &BTreeSet<AgentId>) -> v1::Team {
    let mut found = roster
        .find_most_available(query)
        .filter(|agent| ids.is_empty() || ids.contains(&agent.id))
        .filter(|agent| agent.status != AgentStatus::Offline || !agent.profile.bot);

    let mut team = v1::Team::default();
    for agent in found.by_ref().take(MAX_LISTED_COLLEAGUES) {
        if agent.status == AgentStatus::Offline {
            let person = agent.profile.to_participant(agent.id);
            team.offline_agents.push(participant_to_proto(&person));
            team.collaborator_ids
                .extend(roster.is_collaborator(agent.id).then(|| agent.id.to_string()));
        } else {
            team.agents.push(agent_view_to_agent_state(agent));
        }
    }
    team.has_more = found.next().is_some();
    team
}
