//! Runs the role `sessions`, which owns conversations.

use super::ClusterRoleError;
use super::backends::{check_cluster_joined, connect_gateway_bus, open_when_postgres_is_reachable};
use super::role_process::{RoleProcess, hand_over_shards, leave_cluster};
use crate::health_listener::{DebugPages, check_journal_is_readable};
use frontdesk_core::ids::NodeId;
use frontdesk_core::presence::NodeRole;
use frontdesk_rpc::{ClusterClient, LocalRoles, RemoteConversationObserver, follow_placement};
use frontdesk_runtime::tasks;
use frontdesk_sessions::{SessionsDeps, SessionsService};
use frontdesk_store::postgres::PostgresJournal;
use futures::FutureExt as _;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// After this absence a gateway cannot return under the same id.
const GATEWAY_FORGET_AFTER: Duration = Duration::from_secs(60);
/// Interval of checks for removed gateways.
const GATEWAY_CHECK_INTERVAL: Duration = Duration::from_secs(10);

pub(super) async fn run_sessions(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let listener = process.bind_internal_listener().await?;
    let open = async |settings: &_| PostgresJournal::open(settings).await;
    let Some(journal) = open_when_postgres_is_reachable(&mut process, open).await? else {
        return Ok(());
    };
    let journal = Arc::new(journal);
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Sessions])?;
    let bus = connect_gateway_bus(&mut process, &cluster, None)?;
    let deps = SessionsDeps {
        journal: journal.clone(),
        bus: bus.clone(),
        observers: vec![
            Arc::new(RemoteConversationObserver::new(cluster.clone(), NodeRole::Queueing)),
            Arc::new(RemoteConversationObserver::new(cluster.clone(), NodeRole::Routing)),
        ],
        clock: cluster.cluster_clock(),
    };
    let mut settings = process.settings.sessions.clone();
    settings.announce_event_numbers = true;
    let sessions = Arc::new(SessionsService::start(settings, &[], deps).await?);
    sessions.follow_site_rules(process.connect_desk(&cluster));
    sessions.notify_courier(cluster.clone());
    let local = process.build_process_info_service();
    let roles = LocalRoles::default().add_process(Arc::new(local)).add_sessions(sessions.clone());
    let (has_joined, journal_reader) = (cluster.watch_joined(), journal.clone());
    let readiness = Arc::new(move || {
        let (has_joined, journal_reader) = (has_joined.clone(), journal_reader.clone());
        async move {
            check_cluster_joined(&has_joined)?;
            check_journal_is_readable(&*journal_reader).await
        }
        .boxed()
    });
    let pages = DebugPages::default()
        .with_placement_page(&cluster)
        .with_sessions_pages(&sessions)
        .with_bus_page(&bus);
    let listeners = process.serve_roles_and_health(listener, roles, readiness, pages).await?;
    // Both tasks end below, after all shards are released.
    let placement = tasks::spawn(
        "sessions.placement",
        follow_placement(cluster.clone(), NodeRole::Sessions, sessions.clone()),
    );
    let gateway_cleanup = tasks::spawn(
        "sessions.gateway_cleanup",
        forget_departed_gateways(cluster.clone(), sessions.clone()),
    );
    process.wait_for_stop_signal().await;
    hand_over_shards(&cluster, process.drain_timeout()).await;
    placement.abort();
    gateway_cleanup.abort();
    sessions.stop().await;
    leave_cluster(&cluster, tasks).await;
    listeners.stop().await;
    journal.close().await;
    Ok(())
}

/// Removes the state of gateways that left the cluster long ago.
async fn forget_departed_gateways(cluster: Arc<ClusterClient>, sessions: Arc<SessionsService>) {
    let mut last_seen: BTreeMap<NodeId, Instant> = BTreeMap::new();
    let mut check_interval = tokio::time::interval(GATEWAY_CHECK_INTERVAL);
    loop {
        check_interval.tick().await;
        let (view, now) = (cluster.watch_cluster_view().borrow().clone(), Instant::now());
        for member in view.nodes_with_role(NodeRole::Gateway) {
            last_seen.insert(member.id.clone(), now);
        }
        last_seen.retain(|_, seen| now.duration_since(*seen) < GATEWAY_FORGET_AFTER * 10);
        let has_departed = |seen: &Instant| now.duration_since(*seen) >= GATEWAY_FORGET_AFTER;
        let departed = last_seen.iter().filter(|(_, seen)| has_departed(seen));
        sessions
            .set_removed_gateways(departed.map(|(node, _)| node.clone()).collect::<BTreeSet<_>>());
    }
}
