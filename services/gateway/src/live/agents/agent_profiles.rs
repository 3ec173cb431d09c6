//! Keeps presence up to date about the agents who are connected here: repeats failed calls, sends
//! changed profiles and removes closed connections. Notifies no other role.

use crate::live::registry::{AgentConnection, ReaderConnection};
use crate::live::state::LiveState;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_presence_core::{AgentProfile, AgentStatus, AgentView};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::NewAgentConnection;
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch, ChangedSites};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

/// Keeps a change of a large team within the time that its writer waits.
pub(crate) const MAX_CONCURRENT_UPDATES: usize = 64;
/// A check repeats failed registrations, and finds agents who connected during a change.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Pause before a closed connection is reported to presence again.
const REMOVAL_RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Runs until the gateway stops.
pub(crate) async fn sync_profiles_to_presence(shared: Arc<LiveState>) {
    let mut watch = ChangeWatch::new(shared.deps.desk.change_feed(), &[ChangeTopic::Accounts]);
    let mut next_check = Instant::now() + CHECK_INTERVAL;
    loop {
        tokio::select! {
            biased;
            () = shared.stopping.cancelled() => return,
            () = sleep_until(next_check) => {
                if let Err(error) = update_profiles(&shared, &ChangedSites::All).await {
                    // The failing role logs the problem itself.
                    tracing::debug!(%error, "failed to update agent's profile, retrying");
                }
                next_check = Instant::now() + CHECK_INTERVAL;
            }
            changed = watch.changed_sites() => {
                watch.confirm_or_retry(update_profiles(&shared, &changed).await);
            }
        }
    }
}

/// Tries all connections of these sites, and returns the first error.
async fn update_profiles(shared: &LiveState, sites: &ChangedSites) -> Result<(), ApiError> {
    let mut by_site = BTreeMap::<SiteId, Vec<AgentConnection>>::new();
    for connection in shared.registry.agent_connections.list_agent_connections() {
        if sites.contains(&connection.reader.principal.site) {
            by_site.entry(connection.reader.principal.site.clone()).or_default().push(connection);
        }
    }

    let mut result = Ok(());
    for (site, connections) in by_site {
        if shared.stopping.is_cancelled() {
            break;
        }
        result = result.and(update_site_profiles(shared, &site, connections).await);
    }
    result
}

/// Repeats failed registrations even while the accounts cannot be listed.
async fn update_site_profiles(
    shared: &LiveState,
    site: &SiteId,
    mut connections: Vec<AgentConnection>,
) -> Result<(), ApiError> {
    let accounts = shared.teams.load_accounts(&shared.deps, site).await;
    connections.retain(|connection| {
        let agent = connection.reader.principal.agent_id();
        let account = agent.and_then(|agent| accounts.as_ref().ok()?.get(&agent));
        connection.needs_registration
            || account.is_some_and(|account| account.profile != connection.profile)
    });

    let mut result = accounts.map(drop);
    for batch in connections.chunks(MAX_CONCURRENT_UPDATES) {
        if shared.stopping.is_cancelled() {
            break;
        }
        let updates = batch.iter().map(|agent| update_changed_profile_in_presence(shared, agent));
        result = join_all(updates).await.into_iter().fold(result, Result::and);
    }
    result
}

async fn update_changed_profile_in_presence(
    shared: &LiveState,
    connection: &AgentConnection,
) -> Result<(), ApiError> {
    let AgentConnection { reader, profile, needs_registration, .. } = connection;
    let Some(agent) = reader.principal.agent_id() else { return Ok(()) };
    match shared.deps.find_account(&reader.principal.site, agent).await? {
        Some(account) if *needs_registration || account.profile != *profile => {
            register_agent_again(shared, reader, agent, &account.profile).await
        }
        _ => Ok(()),
    }
}

pub(crate) async fn register_agent(
    shared: &LiveState,
    reader: &ReaderConnection,
    agent: AgentId,
    profile: &AgentProfile,
) -> Result<AgentView, ApiError> {
    let request = NewAgentConnection {
        site: reader.principal.site.clone(),
        agent,
        profile: profile.clone(),
        gateway: shared.deps.node_id.clone(),
        connection: reader.connection_id,
    };
    let view = shared.deps.presence.add_agent_connection(request).await?;
    if reader.principal.role.may_reply() {
        return Ok(view);
    }

    // A collaborator's connection only carries mentions. Being offline keeps offers and transfers
    // away, and releases the live chats of an earlier role.
    shared.deps.presence.set_agent_status(&view.site, agent, AgentStatus::Offline, "").await
}

/// Registers an open connection with presence again. After an error, `sync_profiles_to_presence`
/// repeats it.
pub(crate) async fn register_agent_again(
    shared: &LiveState,
    reader: &ReaderConnection,
    agent: AgentId,
    profile: &AgentProfile,
) -> Result<(), ApiError> {
    let connections = &shared.registry.agent_connections;
    if !connections.set_agent_profile(reader, profile, true) {
        // The connection was closed meanwhile and must stay removed.
        return Ok(());
    }
    let registered = register_agent(shared, reader, agent, profile).await;
    if !connections.set_agent_profile(reader, profile, registered.is_err()) {
        // The connection was closed during the call, which may have undone its removal.
        remove_closed_connection(shared, reader, agent).await;
    }
    registered.map(drop)
}

/// Removes a closed connection from presence. Retries until presence has answered or the gateway
/// stops. Presence removes all connections of a gateway that leaves the cluster.
pub(crate) async fn remove_closed_connection(
    shared: &LiveState,
    reader: &ReaderConnection,
    agent: AgentId,
) {
    let remove_connection = || {
        let site = &reader.principal.site;
        let gateway = &shared.deps.node_id;
        let presence = &shared.deps.presence;
        presence.remove_agent_connection(site, agent, gateway, reader.connection_id)
    };
    let mut removed = remove_connection().await;
    if let Err(error) = &removed {
        tracing::warn!(
            event = "gateway.agent_disconnect_failed",
            %agent,
            %error,
            "failed to report agent's disconnect to presence, retrying"
        );
    }

    while removed.is_err_and(|error| error.is_retryable()) {
        tokio::select! {
            () = shared.stopping.cancelled() => return,
            () = sleep(REMOVAL_RETRY_PAUSE) => {}
        }
        removed = remove_connection().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admission::peer_address::PeerAddress;
    use crate::identity::session_basis::SessionBasis;
    use crate::live::client::ConnectedClient;
    use crate::testing::{Fault, GatewayFixture, demo_site, new_reader};
    use frontdesk_core::limits::Resource;
    use frontdesk_core::principal::UserRole;
    use frontdesk_desk_rpc::desk::stand_in::Desk as _;
    use frontdesk_fakes::test_agent_id;

    fn connect_agent(fixture: &GatewayFixture, profile: AgentProfile) -> Arc<ConnectedClient> {
        let shared = fixture.gateway.shared.live.clone();
        let reader = new_reader(UserRole::Agent, test_agent_id().as_uuid());
        let person = shared
            .limiter
            .hold(Resource::SignedInConnections, &PeerAddress::default().anonymous_requester(), 1)
            .unwrap();
        let peer = PeerAddress::default();
        let basis = SessionBasis::Ordinary;
        ConnectedClient::new(shared, reader, peer, Some(profile), basis, person)
    }

    #[tokio::test(start_paused = true)]
    async fn changed_profile_is_sent_until_presence_answers() {
        let fixture = GatewayFixture::start().await;
        fixture.calls.inject("propose_action", Fault::Unavailable);
        // The agent's account has another profile.
        let _client = connect_agent(&fixture, AgentProfile { capacity: 1, ..Default::default() });
        sleep(CHECK_INTERVAL + REMOVAL_RETRY_PAUSE).await;
        assert_eq!(fixture.presence.connection_count(), 0);
        fixture.calls.heal();
        sleep(CHECK_INTERVAL).await;
        assert_eq!(fixture.presence.connection_count(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn rejoin_registers_agents_until_presence_answers() {
        let fixture = GatewayFixture::start().await;
        let account = fixture.desk.find_agent_account(&demo_site(), test_agent_id()).await;
        let _client = connect_agent(&fixture, account.unwrap().unwrap().profile.clone());
        fixture.calls.inject("propose_action", Fault::Unavailable);
        fixture.rejoin_count.send_modify(|count| *count += 1);
        sleep(REMOVAL_RETRY_PAUSE).await;
        assert_eq!(fixture.presence.connection_count(), 0);
        fixture.calls.heal();
        sleep(CHECK_INTERVAL).await;
        assert_eq!(fixture.presence.connection_count(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn closed_connection_is_reported_until_presence_answers() {
        let fixture = GatewayFixture::start().await;
        let client = connect_agent(&fixture, AgentProfile { capacity: 1, ..Default::default() });
        client.register_with_presence().await.unwrap();
        fixture.calls.inject("propose_action", Fault::Unavailable);
        drop(client);
        sleep(REMOVAL_RETRY_PAUSE / 2).await;
        assert_eq!(fixture.presence.connection_count(), 1);
        fixture.calls.heal();
        sleep(REMOVAL_RETRY_PAUSE).await;
        assert_eq!(fixture.presence.connection_count(), 0);
    }
}
