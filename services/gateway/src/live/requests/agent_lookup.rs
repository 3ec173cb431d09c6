//! Looks up agents of the caller's site for requests that name them.

use crate::live::client::ConnectedClient;
use crate::live::state::LiveState;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::Participant;
use frontdesk_core::rejection;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::team_roster::NameQuery;
use frontdesk_presence_core::{AgentStatus, AgentView};
use frontdesk_proto::v1::{ServerFrame, server_frame::Frame};
use frontdesk_rpc::ApiError;
use prost::Message as _;
use std::sync::Arc;

/// A whole name fits.
const MAX_QUERY_BYTES: usize = 320;

pub(super) async fn load_own_site(client: &ConnectedClient) -> Result<Arc<SiteConfig>, ApiError> {
    client.shared.deps.load_site(&client.principal().site).await
}

/// An agent of the caller's site, as participants are named in events.
pub(super) async fn load_agent_participant(
    shared: &LiveState,
    site: &SiteId,
    agent: AgentId,
) -> Result<Participant, ApiError> {
    let account = shared.deps.find_account(site, agent).await?;
    let account = account.filter(|account| !account.disabled);
    let account = account.ok_or_else(|| ApiError::NotFound(format!("agent {agent}")))?;
    Ok(account.profile.to_participant(agent))
}

/// Like `load_agent_participant`, but fails when the agent is offline.
pub(super) async fn load_connected_agent(
    client: &ConnectedClient,
    agent: AgentId,
) -> Result<Participant, ApiError> {
    let participant =
        load_agent_participant(&client.shared, &client.principal().site, agent).await?;
    let view = client.shared.deps.presence.find_agent(&client.principal().site, agent).await?;
    if view.is_none_or(|view| view.status == AgentStatus::Offline) {
        return Err(ApiError::InvalidState(rejection::AGENT_OFFLINE.into()));
    }
    Ok(participant)
}

/// The agents of the caller's site that are not offline.
pub(super) async fn list_connected_agents(
    client: &ConnectedClient,
) -> Result<Vec<Arc<AgentView>>, ApiError> {
    let mut agents =
        client.shared.deps.presence.list_recent_agents(&client.principal().site).await?;
    agents.retain(|agent| agent.status != AgentStatus::Offline);
    Ok(agents)
}

pub(super) fn parse_name_query(text: &str) -> Result<NameQuery, ApiError> {
    if text.len() > MAX_QUERY_BYTES {
        return Err(ApiError::InvalidArgument(format!("query is at most {MAX_QUERY_BYTES} bytes")));
    }
    Ok(NameQuery::from_text(text))
}

/// Sends a frame to all connections of an agent, on any gateway. Nothing waits for the result. The
/// task ends with the answer or at its time limit.
pub(super) fn notify_agent_on_any_gateway(
    shared: &LiveState,
    site: &SiteId,
    agent: AgentId,
    frame: Frame,
) {
    let frame = ServerFrame { id: 0, frame: Some(frame) }.encode_to_vec();
    let routing = shared.deps.routing.clone();
    let site = site.clone();
    shared.tasks.spawn("gateway.notify_agent", async move {
        if let Err(error) = routing.push_frame_to_agent(&site, agent, frame).await {
            tracing::debug!(%agent, %error, "failed to notify agent of an invitation or mention");
        }
    });
}
