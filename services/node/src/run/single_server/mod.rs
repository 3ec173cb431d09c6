//! Runs all roles in one process with embedded storage, for `frontdesk serve` and `frontdesk dev`.
//! `frontdesk_wiring` connects the roles. This module gives it the data folder and the listeners.

pub(crate) mod acme;
mod acme_challenge;
mod acme_http;
pub(crate) mod dev;
mod earlier_installation;
mod error;
pub(crate) mod samples;
pub(crate) mod serve;
mod upgrade_backup;

use crate::health_listener::{AdminToken, DebugPages, GatewayInspectorCell, HealthListenerState};
use crate::keys::encryption_reload::EncryptionKeyReloader;
use crate::run::certificate_expiry::watch_certificate_expiry;
use crate::run::disk_loss::DiskLossCheck;
use crate::run::gateway_attachments::GatewayAttachments;
use crate::run::process::ServerProcess;
use crate::scheduled_backups::BackupSchedule;
use crate::settings::FrontdeskSettings;
use crate::shared::desk_schemas::all_desk_schemas;
use crate::shared::private_folder::create_private_folder;
use crate::{health_listener, keys};
pub(crate) use error::SingleServerError;
use frontdesk_assistant::BuiltInModel;
use frontdesk_desk_store::attachments::{ATTACHMENTS_FOLDER, AttachmentStore, LocalAttachments};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_desk_store::sqlite::backup::BackupTarget;
use frontdesk_gateway::{Gateway, ReadinessCheck};
use frontdesk_presence::{LocalRouter, PresenceService, PresenceSettings};
use frontdesk_presence_core::build_node_id;
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::SteadyClock;
use frontdesk_runtime::supervision::check_tasks_are_running;
use frontdesk_sessions::SessionsStartError;
use frontdesk_store::journal::JournalError;
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use frontdesk_telemetry::traces::ProcessIdentity;
use frontdesk_wiring::{
    AllRoles, OneProcessError, OneProcessParts, RoleSettings, Wiring, start_all_roles,
};
use futures::FutureExt as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

/// The embedded storage that the roles share.
struct EmbeddedStorage {
    folder: DataFolder,
    journal: Arc<SqliteJournal>,
    desk_store: DeskDatabase,
    files: Arc<dyn AttachmentStore>,
    clock: Arc<SteadyClock>,
}

/// A process whose roles run. Clients can connect after `listen`.
pub(crate) struct SingleServer {
    process: ServerProcess,
    storage: EmbeddedStorage,
    wiring: Wiring,
    roles: AllRoles,
    gateway_deps: frontdesk_gateway::GatewayDeps,
    backups: Supervisor,
}

struct Listeners {
    gateway: frontdesk_gateway::RunningGateway,
    health_address: SocketAddr,
}

impl SingleServer {
    async fn start(command: &str, settings: &FrontdeskSettings) -> Result<Self, SingleServerError> {
        let identity = ProcessIdentity { role: command.into(), instance: command.into() };
        let process = ServerProcess::start(settings, &identity, None)?;

        let storage = open_storage(settings, &process.tasks).await?;
        process.tasks.spawn_job(storage.clock.clone().follow_system_clock());

        let backup_target = settings.backup.open_target().map_err(std::io::Error::other)?;
        let (mut wiring, roles) = start_roles(settings, &storage).await?;
        let files = Arc::new(GatewayAttachments(storage.files.clone()));
        let gateway_deps = wiring.connect_gateway(files, readiness_check(storage.journal.clone()));
        let backups = start_backups(settings, &storage, backup_target);
        Ok(Self { process, storage, wiring, roles, gateway_deps, backups })
    }

    async fn listen(
        &self,
        settings: &FrontdeskSettings,
        health_listen: Option<SocketAddr>,
    ) -> Result<Listeners, SingleServerError> {
        let mut gateway_settings = settings.gateway.clone();
        keys::load_configured_token_keys(&mut gateway_settings)?;
        if gateway_settings.token_keys.is_empty() && gateway_settings.token_keys_file.is_none() {
            let secret = keys::load_or_create_token_key(self.storage.folder.path())?;
            gateway_settings.token_keys.push(keys::build_folder_token_key(&secret));
        }
        let gateway = Gateway::start(gateway_settings, self.gateway_deps.clone()).await?;
        self.wiring.start_silence_timers();
        watch_certificate_expiry(settings, self.storage.desk_store.clone(), &self.process.tasks);

        let state = HealthListenerState {
            metrics: self.process.metrics.clone(),
            readiness: self.gateway_deps.check_readiness.clone(),
            logs: self.process.logs.clone(),
            admin_token: AdminToken::new(&settings.telemetry.admin_token)?,
            debug: build_debug_pages(self, &gateway),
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

        listeners.gateway.stop().await;
        self.backups.stop().await;
        self.wiring.stop(Duration::ZERO).await;
        close_storage(self.storage).await;
        // Stopped last, so that the health listener answers until the end.
        self.process.tasks.stop().await;
    }
}

/// The debug pages, which here cover all roles.
fn build_debug_pages(
    SingleServer { storage, roles, wiring, .. }: &SingleServer,
    gateway: &frontdesk_gateway::RunningGateway,
) -> DebugPages {
    let gateway_inspector = GatewayInspectorCell::new(gateway.inspector().into());
    DebugPages::default()
        .with_sessions_pages(&roles.sessions)
        .with_connections_pages(&gateway_inspector)
        .with_queueing_pages(&roles.queueing, storage.clock.clone())
        .with_raft_page(roles.presence.presence_group())
        .with_bus_page(wiring.bus())
}

async fn close_storage(storage: EmbeddedStorage) {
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

async fn open_storage(
    settings: &FrontdeskSettings,
    tasks: &Supervisor,
) -> Result<EmbeddedStorage, SingleServerError> {
    // This comes first, because a restore needs the folder to stay empty.
    earlier_installation::reject_start_without_its_data(settings).await?;
    create_private_folder(&settings.data)?;
    let folder = DataFolder::lock(&settings.data)?;
    upgrade_backup::back_up_before_upgrade(settings).await?;
    let desk_store = DeskDatabase::open_sqlite(&folder, &all_desk_schemas())?;
    // `frontdesk recover` needs both databases in the newest format, also if the key is lost.
    let journal = Arc::new(SqliteJournal::open(&folder)?);

    // Only a database without a key gets a new one.
    let encryption = &settings.encryption;
    let found = encryption.find_secret(folder.path())?.unwrap_or_default();
    encryption
        .require_fitting_key(&desk_store.clone().with_encryption_secret(&found), folder.path())
        .await?;
    let secret = encryption.find_or_create_secret(folder.path())?;
    let desk_store = desk_store.with_encryption_secret(&secret);

    let reloader = EncryptionKeyReloader {
        database: desk_store.clone(),
        settings: settings.encryption.clone(),
        data: settings.data.clone(),
        process: "server".into(),
        keys: secret,
    };
    reloader.start_reloading(tasks).await?;
    keys::encryption::sync_token_key_copy(folder.path(), &desk_store)?;
    Ok(EmbeddedStorage {
        journal,
        desk_store,
        files: Arc::new(LocalAttachments::open(folder.path().join(ATTACHMENTS_FOLDER))?),
        clock: Arc::default(),
        folder,
    })
}

async fn start_roles(
    settings: &FrontdeskSettings,
    storage: &EmbeddedStorage,
) -> Result<(Wiring, AllRoles), SingleServerError> {
    let presence = PresenceService::start_and_wait_for_leader(
        &PresenceSettings::for_single_voter(storage.folder.path().join("presence")),
        Arc::new(LocalRouter::default()),
        storage.clock.clone(),
    )
    .await?;

    let assistant = &settings.assistant;
    let parts = OneProcessParts {
        // One name for both commands, because the Raft log remembers it.
        node: build_node_id("server", rand::random())?,
        presence,
        journal: storage.journal.clone(),
        database: storage.desk_store.clone(),
        files: storage.files.clone(),
        model: assistant.enabled.then(|| BuiltInModel::new(assistant, storage.folder.path())),
        clock: storage.clock.clone(),
    };
    let FrontdeskSettings { sessions, queueing, routing, courier, .. } = settings;
    let desk = &settings.complete_desk_settings();
    match start_all_roles(RoleSettings { sessions, queueing, routing, desk, courier }, parts).await
    {
        Err(OneProcessError::Sessions(SessionsStartError::ClaimFailed(JournalError::Fenced {
            ..
        }))) => Err(SingleServerError::ForeignJournal(settings.data.clone())),
        started => Ok(started?),
    }
}

fn start_backups(
    settings: &FrontdeskSettings,
    storage: &EmbeddedStorage,
    target: Option<BackupTarget>,
) -> Supervisor {
    let schedule = BackupSchedule {
        target,
        settings: settings.backup.clone(),
        data: settings.data.clone(),
        database: storage.desk_store.clone(),
        clock: storage.clock.clone(),
    };
    let backups = Supervisor::new();
    backups.spawn_job(upgrade_backup::expiry_job(settings.data.clone()));
    backups.spawn_job(DiskLossCheck::new(settings, storage.desk_store.clone()).into_job());
    backups.spawn_isolated("backup.schedule", schedule);
    backups
}

/// Ready if the tasks run and the journal can be read.
fn readiness_check(journal: Arc<SqliteJournal>) -> ReadinessCheck {
    Arc::new(move || {
        let journal = journal.clone();
        async move {
            check_tasks_are_running()?;
            health_listener::check_journal_is_readable(&*journal).await
        }
        .boxed()
    })
}
