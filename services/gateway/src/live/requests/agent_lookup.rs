//! Looks up agents of the caller's site for requests that name them.

use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::live::LiveState;
use crate::live::connection::ConnectedClient;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::presence::{AgentStatus, AgentView};
use frontdesk_core::principal::Participant;
use frontdesk_proto::convert::participant_to_proto;
use frontdesk_proto::v1::{self, ServerFrame, server_frame::Frame};
use frontdesk_rpc::{ApiError, SiteConfig};
use prost::Message as _;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

const MAX_OFFLINE_PEOPLE: usize = 1_000;
const ACCOUNTS_DEADLINE: Duration = Duration::from_secs(1);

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
    Ok(Participant::from_agent_profile(agent, &account.profile))
}

/// Like `load_agent_participant`, but fails when the agent is offline.
pub(super) async fn load_connected_agent(
    client: &ConnectedClient,
    agent: AgentId,
) -> Result<Participant, ApiError> {
    let participant =
        load_agent_participant(&client.shared, &client.principal().site, agent).await?;
    let call = client.shared.deps.presence.find_agent(&client.principal().site, agent);
    let view = with_deadline(CALL_DEADLINE, "presence", call).await?;
    if view.is_none_or(|view| view.status == AgentStatus::Offline) {
        return Err(ApiError::InvalidState("the agent is offline".into()));
    }
    Ok(participant)
}

/// The agents of the caller's site that are not offline.
pub(super) async fn list_connected_agents(
    client: &ConnectedClient,
) -> Result<Vec<Arc<AgentView>>, ApiError> {
    let call = client.shared.deps.presence.list_agents(Some(&client.principal().site));
    let mut agents = with_deadline(CALL_DEADLINE, "presence", call).await?;
    agents.retain(|agent| agent.status != AgentStatus::Offline);
    Ok(agents)
}

/// Empty while no desk answers, because transfers must work without one.
pub(super) async fn list_offline_people(
    client: &ConnectedClient,
    connected: &[Arc<AgentView>],
) -> Vec<v1::Participant> {
    let call = client.shared.deps.desk.list_site_accounts(&client.principal().site);
    let mut accounts = with_deadline(ACCOUNTS_DEADLINE, "desk", call).await.unwrap_or_default();
    let connected: HashSet<AgentId> = connected.iter().map(|agent| agent.id).collect();
    accounts.retain(|one| !one.disabled && !one.profile.bot && !connected.contains(&one.id));
    let people = accounts.iter().map(|one| Participant::from_agent_profile(one.id, &one.profile));
    people.take(MAX_OFFLINE_PEOPLE).map(|person| participant_to_proto(&person)).collect()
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
        let call = routing.push_frame_to_agent(&site, agent, frame);
        if let Err(error) = with_deadline(CALL_DEADLINE, "routing", call).await {
            tracing::debug!(%agent, %error, "failed to notify agent of an invitation or mention");
        }
    });
}
