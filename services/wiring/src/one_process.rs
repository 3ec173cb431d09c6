//! Starts all roles in one process, in the order in which they need each other.

use crate::start_retries::retry_during_start;
use crate::wiring::Wiring;
use frontdesk_assistant::BuiltInModel;
use frontdesk_core::ids::NodeId;
use frontdesk_courier::{CourierSettings, CourierStartError};
use frontdesk_desk::{DeskError, DeskSettings, StandaloneDesk};
use frontdesk_desk_store::attachments::AttachmentStore;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_presence::PresenceService;
use frontdesk_presence_core::NodeRole;
use frontdesk_queueing::{QueueingService, QueueingSettings};
use frontdesk_routing::RoutingSettings;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::Clock;
use frontdesk_sessions::{SessionsService, SessionsSettings, SessionsStartError};
use frontdesk_store::journal::Journal;
use std::sync::Arc;

#[derive(Debug, thiserror::Error)]
pub enum OneProcessError {
    #[error(transparent)]
    Presence(#[from] ApiError),
    #[error(transparent)]
    Desk(#[from] DeskError),
    #[error(transparent)]
    Sessions(#[from] SessionsStartError),
    #[error(transparent)]
    Courier(#[from] CourierStartError),
}

pub struct RoleSettings<'a> {
    pub sessions: &'a SessionsSettings,
    pub queueing: &'a QueueingSettings,
    pub routing: &'a RoutingSettings,
    pub desk: &'a DeskSettings,
    pub courier: &'a CourierSettings,
}

/// The parts that touch a disk or a clock.
pub struct OneProcessParts {
    pub node: NodeId,
    /// A group of one voter that has elected itself. It stops with the roles.
    pub presence: Arc<PresenceService>,
    pub journal: Arc<dyn Journal>,
    pub database: DeskDatabase,
    pub files: Arc<dyn AttachmentStore>,
    /// `None` switches the assistant off.
    pub model: Option<BuiltInModel>,
    pub clock: Arc<dyn Clock>,
}

/// The roles that the process itself calls, to set up a site and for its debug pages.
pub struct AllRoles {
    pub presence: Arc<PresenceService>,
    pub sessions: Arc<SessionsService>,
    pub queueing: Arc<QueueingService>,
    pub desk: Arc<StandaloneDesk>,
}

/// Activates the newest data format, so make the backup for a rollback before. No silence timer
/// ends until the caller has called `Wiring::start_silence_timers`.
pub async fn start_all_roles(
    settings: RoleSettings<'_>,
    parts: OneProcessParts,
) -> Result<(Wiring, AllRoles), OneProcessError> {
    let OneProcessParts { node, presence, journal, database, files, model, clock } = parts;
    retry_during_start(|| presence.join_node(node.clone(), NodeRole::Gateway)).await?;
    retry_during_start(|| presence.join_node(node.clone(), NodeRole::Sessions)).await?;
    retry_during_start(|| presence.activate_newest_format()).await?;
    let shards =
        retry_during_start(|| presence.assign_all_conversation_shards(node.clone())).await?;

    let mut wiring = Wiring::new(node, clock, presence.reachability_watch().clone());
    let desk = Arc::new(StandaloneDesk::new(database.clone(), settings.desk).await?);
    desk.remove_restored_access().await?;
    wiring.peers.desk = Some(desk.clone());
    wiring.peers.presence = Some(presence.clone());
    let stopping = presence.clone();
    wiring.on_stop(async move { stopping.shutdown().await });

    let sessions = wiring.start_sessions(settings.sessions, journal, &shards).await?;
    let queueing = wiring.start_queueing(settings.queueing);
    let routing = wiring.start_routing(settings.routing);
    wiring.relay.set_observers([queueing.clone(), routing]);

    let running_desk = wiring.start_desk(desk.clone(), files.clone());
    match model {
        Some(model) => wiring.start_assistant(settings.courier.build_outbound_client()?, model),
        None => wiring.switch_off_assistant(),
    }
    wiring.start_courier(settings.courier, database, files)?;
    sessions.notify_courier(wiring.peers.courier().notices);
    wiring.open_desk_api(running_desk);

    wiring.finish_start();
    Ok((wiring, AllRoles { presence, sessions, queueing, desk }))
}
