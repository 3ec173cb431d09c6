//! Runs all roles in one process with embedded storage, for `frontdesk serve` and `frontdesk dev`.
//! The role crates are the same as in a cluster; this module only connects them.

pub(crate) mod acme;
mod acme_challenge;
mod acme_http;
pub(crate) mod dev;
mod observer_relay;
mod sample_questions;
mod sample_routine;
mod sample_shop;
mod sample_week;
pub(crate) mod serve;
mod upgrade_backup;

use crate::desk_schemas::all_desk_schemas;
use crate::gateway_attachments::GatewayAttachments;
use crate::health_listener::{
    self, AdminToken, AdminTokenTooShort, DebugPages, GatewayInspectorCell, HealthListenerState,
};
use crate::keys;
use crate::private_folder::create_private_folder;
use crate::process::ServerProcess;
use crate::scheduled_backups::BackupSchedule;
use crate::settings::FrontdeskSettings;
use frontdesk_assistant::AssistantService;
use frontdesk_bus::{Bus, LocalBus};
use frontdesk_core::ids::{InvalidId, NodeId};
use frontdesk_core::presence::{NodeRole, build_node_id};
use frontdesk_courier::{CourierDeps, CourierStartError, RunningCourier, start_courier};
use frontdesk_desk::{
    DeskDeps, DeskError, DeskService, RunningDesk, VisitorDataService, start_desk,
};
use frontdesk_gateway::{
    Gateway, GatewayDeps, GatewayStartError, ReadinessCheck, TokenAlgorithm, TokenKey,
};
use frontdesk_presence::{LocalRouter, PresenceService, PresenceSettings, PresenceStartError};
use frontdesk_queueing::QueueingService;
use frontdesk_rpc::{ApiError, ConversationObserver, Routing, ShardOwnership, SteadyClock};
use frontdesk_runtime::Supervisor;
use frontdesk_sessions::{SessionsDeps, SessionsService, SessionsStartError};
use frontdesk_store::attachments::{AttachmentStore, LocalAttachments};
use frontdesk_store::desk::DeskDatabase;
use frontdesk_store::sqlite::backup::BackupError;
use frontdesk_store::sqlite::{DataFolder, SqliteJournal, SqliteOpenError};
use frontdesk_telemetry::traces::ProcessIdentity;
use futures::FutureExt as _;
use observer_relay::ObserverRelay;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

#[derive(Debug, thiserror::Error)]
pub(crate) enum SingleServerError {
    #[error(transparent)]
    Process(#[from] crate::process::ProcessStartError),
    #[error(transparent)]
    Open(#[from] SqliteOpenError),
    #[error(
        "cannot make the backup before the upgrade ({0}): free some space, or make a backup \
         elsewhere and set backup.before_upgrade to false"
    )]
    UpgradeBackup(#[from] BackupError),
    #[error("{0}, or restore a backup from before the upgrade")]
    TooOld(SqliteOpenError),
    #[error("cannot start: {0}")]
    Io(#[from] std::io::Error),
    #[error(transparent)]
    Presence(#[from] PresenceStartError),
    #[error(transparent)]
    Desk(#[from] DeskError),
    #[error(transparent)]
    Courier(#[from] CourierStartError),
    #[error(transparent)]
    Sessions(#[from] SessionsStartError),
    #[error(transparent)]
    Gateway(#[from] GatewayStartError),
    #[error(transparent)]
    Keys(#[from] keys::TokenKeysError),
    #[error(transparent)]
    Api(#[from] ApiError),
    #[error(transparent)]
    Id(#[from] InvalidId),
    #[error(transparent)]
    AdminToken(#[from] AdminTokenTooShort),
    #[error("cannot print the addresses and accounts: {0}")]
    Announce(#[from] serde_json::Error),
    #[error("{0} has the data of `frontdesk {1}`: choose another folder with --data")]
    FolderOfOtherCommand(PathBuf, &'static str),
}

/// The embedded storage and message bus that the roles share.
struct EmbeddedStorage {
    folder: DataFolder,
    journal: Arc<SqliteJournal>,
    desk_store: DeskDatabase,
    files: Arc<dyn AttachmentStore>,
    bus: Arc<LocalBus>,
    clock: Arc<SteadyClock>,
}

/// The roles, in the order in which they start.
struct RunningRoles {
    presence: Arc<PresenceService>,
    desk: Arc<DeskService>,
    sessions: Arc<SessionsService>,
    relay: Arc<ObserverRelay>,
    running_desk: RunningDesk,
    desk_jobs: Supervisor,
    change_poll: Supervisor,
    backups: Supervisor,
    queueing: Arc<QueueingService>,
    queueing_tasks: Supervisor,
    routing: Arc<dyn Routing>,
    routing_tasks: Supervisor,
    courier: RunningCourier,
    assistant: Arc<AssistantService>,
}

/// A process whose roles run. Clients can connect after `listen`.
struct SingleServer {
    process: ServerProcess,
    storage: EmbeddedStorage,
    node: NodeId,
    roles: RunningRoles,
}

struct Listeners {
    gateway: frontdesk_gateway::RunningGateway,
    health_address: SocketAddr,
}

impl SingleServer {
    async fn start(command: &str, settings: &FrontdeskSettings) -> Result<Self, SingleServerError> {
        let identity = ProcessIdentity { role: command.into(), instance: command.into() };
        let process = ServerProcess::start(settings, &identity)?;

        let storage = open_storage(settings).await?;
        process.tasks.spawn_job(storage.clock.clone().follow_system_clock());
        // One name for both commands, because the Raft log remembers it.
        let node = build_node_id("server", rand::random())?;
        let roles = start_roles(settings, &storage, &node).await?;
        Ok(Self { process, storage, node, roles })
    }

    async fn listen(
        &self,
        settings: &FrontdeskSettings,
        health_listen: Option<SocketAddr>,
    ) -> Result<Listeners, SingleServerError> {
        let Self { storage, roles, node, .. } = self;
        let mut gateway_settings = settings.gateway.clone();
        keys::load_configured_token_keys(&mut gateway_settings)?;
        if gateway_settings.token_keys.is_empty() && gateway_settings.token_keys_file.is_none() {
            let secret = keys::load_or_create_token_key(storage.folder.path())?;
            gateway_settings.token_keys.push(build_folder_token_key(&secret));
        }
        let gateway =
            Gateway::start(gateway_settings, build_gateway_deps(storage, roles, node)).await?;
        let state = HealthListenerState {
            metrics: self.process.metrics.clone(),
            readiness: journal_readiness_check(storage.journal.clone()),
            logs: self.process.logs.clone(),
            admin_token: AdminToken::new(&settings.telemetry.admin_token)?,
            debug: build_debug_pages(storage, roles, &gateway),
        };
        let health_listen = health_listen.or(settings.cluster.health_listen);
        // A free loopback port by default, so that several servers can run side by side.
        let address = health_listen.unwrap_or(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
        let health_address =
            health_listener::serve_health_listener(address, state, &self.process.tasks).await?;
        Ok(Listeners { gateway, health_address })
    }

    async fn run_until_stop_signal(mut self, settings: &FrontdeskSettings, listeners: Listeners) {
        let _keys =
            keys::reload_keys_on_change(listeners.gateway.token_keyring(), &settings.gateway);
        self.process.wait_for_stop_signal().await;

        stop_roles_and_storage(listeners.gateway, self.roles, self.storage).await;
        // Stopped last, so that the health listener answers until the end.
        self.process.tasks.stop().await;
    }
}

/// The debug pages, which here cover all roles.
fn build_debug_pages(
    storage: &EmbeddedStorage,
    roles: &RunningRoles,
    gateway: &frontdesk_gateway::RunningGateway,
) -> DebugPages {
    let (gateway_inspector, bus) = (GatewayInspectorCell::default(), storage.bus.clone());
    gateway_inspector.get_or_init(|| gateway.inspector());
    let bus: Arc<dyn Bus> = bus;
    DebugPages::default()
        .with_sessions_pages(&roles.sessions)
        .with_connections_pages(&gateway_inspector)
        .with_queueing_pages(&roles.queueing, storage.clock.clone())
        .with_raft_page(roles.presence.presence_group())
        .with_bus_page(&bus)
}

/// Stops in this order: new clients, new work, current work, storage.
async fn stop_roles_and_storage(
    gateway: frontdesk_gateway::RunningGateway,
    roles: RunningRoles,
    storage: EmbeddedStorage,
) {
    gateway.stop().await;
    // Unfinished work is safe to repeat.
    roles.change_poll.stop().await;
    roles.desk_jobs.stop().await;
    roles.backups.stop().await;
    roles.courier.stop().await;
    roles.relay.expect_observers_to_stop();
    roles.routing_tasks.stop().await;
    roles.queueing_tasks.stop().await;
    roles.sessions.stop().await;
    roles.presence.shutdown().await;
    let EmbeddedStorage { journal, desk_store, .. } = storage;
    let closed = tokio::task::spawn_blocking(move || {
        journal.close();
        desk_store.close();
    });
    if let Err(error) = closed.await {
        tracing::error!(
            event = "journal.shutdown_failed",
            %error,
            "failed to close the databases, the next start recovers them"
        );
    }
}

async fn open_storage(settings: &FrontdeskSettings) -> Result<EmbeddedStorage, SingleServerError> {
    create_private_folder(&settings.data)?;
    let folder = DataFolder::lock(&settings.data)?;
    upgrade_backup::back_up_before_upgrade(settings).await?;
    let secret = settings.encryption.find_or_create_secret(folder.path())?;
    let desk_store =
        DeskDatabase::open_sqlite(&folder, &all_desk_schemas())?.with_encryption_secret(&secret);
    keys::encryption::sync_token_key_copy(folder.path(), &desk_store)?;
    Ok(EmbeddedStorage {
        journal: Arc::new(SqliteJournal::open(&folder)?),
        desk_store,
        files: Arc::new(LocalAttachments::open(folder.path().join("attachments"))?),
        bus: Arc::new(LocalBus::new()),
        clock: Arc::default(),
        folder,
    })
}

async fn start_roles(
    settings: &FrontdeskSettings,
    storage: &EmbeddedStorage,
    node: &NodeId,
) -> Result<RunningRoles, SingleServerError> {
    let backup_target = settings.backup.open_target().map_err(std::io::Error::other)?;
    keys::encryption::register_encryption_key(&storage.desk_store).await?;
    let presence = PresenceService::start_and_wait_for_leader(
        &PresenceSettings::for_single_voter(storage.folder.path().join("presence")),
        Arc::new(LocalRouter::default()),
        storage.clock.clone(),
    )
    .await?;
    presence.join_node(node.clone(), NodeRole::Gateway).await?;
    presence.join_node(node.clone(), NodeRole::Sessions).await?;
    // The backup for a rollback was made before the storage was opened.
    presence.activate_newest_format().await?;
    let owned = presence.assign_all_conversation_shards(node.clone()).await?;
    let desk = Arc::new(DeskService::new(storage.desk_store.clone(), &settings.desk).await?);
    // `frontdesk recover` changes the database from another process.
    let change_poll = Supervisor::new();
    let polled = desk.clone();
    change_poll
        .spawn_restarting("changes.poll", move || frontdesk_rpc::poll_change_log(polled.clone()));

    // Sessions notifies queueing and routing, and they call sessions. The relay breaks this cycle:
    // it gets its observers later.
    let relay = Arc::new(ObserverRelay::default());
    let deps = SessionsDeps {
        journal: storage.journal.clone(),
        bus: storage.bus.clone(),
        observers: vec![relay.clone()],
        clock: storage.clock.clone(),
    };
    let sessions = Arc::new(SessionsService::start(settings.sessions.clone(), &owned, deps).await?);
    sessions.follow_site_rules(desk.clone());
    let deps = DeskDeps {
        service: desk.clone(),
        sessions: sessions.clone(),
        files: storage.files.clone(),
        clock: storage.clock.clone(),
        courier_tables: frontdesk_courier::COURIER_TABLES,
    };
    let desk_jobs = Supervisor::new();
    let running_desk = start_desk(deps, &desk_jobs);
    let (queueing, queueing_tasks) = frontdesk_queueing::start_queueing(
        frontdesk_queueing::QueueingDeps {
            sessions: sessions.clone(),
            presence: presence.clone(),
            desk: desk.clone(),
            owned_shards: ShardOwnership::owning_all_shards(),
            clock: storage.clock.clone(),
        },
        &settings.queueing,
    );
    let (routing, routing_tasks) = frontdesk_routing::start_routing(
        frontdesk_routing::RoutingDeps {
            sessions: sessions.clone(),
            presence: presence.clone(),
            queueing: queueing.clone(),
            desk: desk.clone(),
            bus: storage.bus.clone(),
            owned_shards: ShardOwnership::owning_all_shards(),
            clock: storage.clock.clone(),
        },
        &settings.routing,
    );
    let observers: [Arc<dyn ConversationObserver>; 2] = [queueing.clone(), routing.clone()];
    relay.set_observers(observers);
    let outbound = settings.courier.build_outbound_client()?;
    let assistant = Arc::new(AssistantService::new(desk.clone(), outbound));
    let courier = start_embedded_courier(
        settings,
        storage,
        &sessions,
        &desk,
        presence.clone(),
        &assistant,
        &running_desk.visitor_data,
    )?;
    let schedule = BackupSchedule {
        target: backup_target,
        settings: settings.backup.clone(),
        data: settings.data.clone(),
        database: storage.desk_store.clone(),
        clock: storage.clock.clone(),
    };
    let backups = Supervisor::new();
    backups.spawn_job(upgrade_backup::expiry_job(settings.data.clone()));
    backups.spawn_isolated("backup.schedule", schedule);
    Ok(RunningRoles {
        presence,
        desk,
        sessions,
        relay,
        running_desk,
        desk_jobs,
        change_poll,
        backups,
        queueing,
        queueing_tasks,
        routing,
        routing_tasks,
        courier,
        assistant,
    })
}

fn start_embedded_courier(
    settings: &FrontdeskSettings,
    storage: &EmbeddedStorage,
    sessions: &Arc<SessionsService>,
    desk: &Arc<DeskService>,
    presence: Arc<PresenceService>,
    assistant: &Arc<AssistantService>,
    visitor_data: &Arc<VisitorDataService>,
) -> Result<RunningCourier, CourierStartError> {
    let deps = CourierDeps {
        visitor_data: visitor_data.clone(),
        assistant: assistant.clone(),
        presence,
        sessions: sessions.clone(),
        desk: desk.clone(),
        store: storage.desk_store.clone(),
        files: storage.files.clone(),
        clock: storage.clock.clone(),
        owned_shards: ShardOwnership::owning_all_shards(),
    };
    let courier = start_courier(deps, &settings.courier)?;
    sessions.notify_courier(courier.calls().notices);
    Ok(courier)
}

fn build_gateway_deps(
    storage: &EmbeddedStorage,
    roles: &RunningRoles,
    node: &NodeId,
) -> GatewayDeps {
    GatewayDeps {
        sessions: roles.sessions.clone(),
        presence: roles.presence.clone(),
        queueing: roles.queueing.clone(),
        routing: roles.routing.clone(),
        desk: roles.desk.clone(),
        desk_api: roles.running_desk.public_api(roles.courier.calls(), roles.assistant.clone()),
        statistics: roles.running_desk.statistics.clone(),
        visitor_data: roles.running_desk.visitor_data.clone(),
        courier: roles.courier.calls(),
        bus: storage.bus.clone(),
        blobs: Arc::new(GatewayAttachments(storage.files.clone())),
        node_id: node.clone(),
        rejoin_count: tokio::sync::watch::channel(0).1,
        check_readiness: journal_readiness_check(storage.journal.clone()),
        clock: storage.clock.clone(),
    }
}

/// Ready if the journal can be read.
fn journal_readiness_check(journal: Arc<SqliteJournal>) -> ReadinessCheck {
    Arc::new(move || {
        let journal = journal.clone();
        async move { health_listener::check_journal_is_readable(&*journal).await }.boxed()
    })
}

fn build_folder_token_key(secret: &[u8]) -> TokenKey {
    use base64::Engine as _;
    TokenKey {
        kid: "dev".into(),
        algorithm: TokenAlgorithm::Hs256,
        secret: base64::engine::general_purpose::STANDARD.encode(secret),
        public_key: String::new(),
    }
}
