//! Starts all roles as `frontdesk serve` does. They run until their runtime is dropped, which is a
//! crash.

use crate::memory_journal::MemoryJournal;
use crate::week::api::Api;
use crate::week::calendar::{DAY, read_clock};
use async_trait::async_trait;
use frontdesk_assistant::BuiltInModel;
use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_desk_store::attachments::{
    AttachmentBody, AttachmentError, AttachmentStore, IncomingFile,
};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_gateway::{AttachmentBlobs, FileChunks, Gateway, RunningGateway};
use frontdesk_presence::{LocalRouter, MemoryDisk, PresenceService, PresenceSettings, VoterDisk};
use frontdesk_presence_core::build_node_id;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::{CONFIRMATION_INTERVAL, ReachabilityWatch};
use frontdesk_store::journal::Journal;
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use frontdesk_wiring::{OneProcessParts, RoleSettings, Wiring, schemas_of_roles, start_all_roles};
use futures::FutureExt as _;
use serde_json::{from_value, json};
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

pub(crate) const SETUP_TOKEN: &str = "simulation-simulation-simulation";
/// New conversations of one sender. The limit is low, so that a scene reaches it quickly.
pub(crate) const DAILY_EMAIL_STARTS: usize = 4;

/// Everything that outlasts a crash.
pub(crate) struct ServerDisk {
    journal: Arc<dyn Journal>,
    voter: MemoryDisk,
    pub(crate) folder: DataFolder,
    _temporary: TempDir,
}

pub(crate) struct SimulatedServer {
    pub(crate) api: Api,
    pub(crate) reachability: ReachabilityWatch,
    _wiring: Wiring,
    _gateway: RunningGateway,
}

/// Jumps ahead by a time in which the server was serving. A plain jump would be an outage to it.
pub(crate) async fn skip_served_time(reachability: &ReachabilityWatch, time: Duration) {
    let mut at = read_clock();
    let end = at + Millis::from(time);
    while at < end {
        at = end.min(at + Millis::from(CONFIRMATION_INTERVAL));
        reachability.confirm_service(at);
    }
    tokio::time::advance(time).await;
}

impl ServerDisk {
    pub(crate) fn create() -> Result<Self, Box<dyn Error>> {
        // In memory, a commit does not wait for a disk.
        let temporary = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir())?;
        let folder = DataFolder::lock(temporary.path())?;
        Ok(Self {
            journal: Arc::new(MemoryJournal::default()),
            voter: MemoryDisk::new()?,
            folder,
            _temporary: temporary,
        })
    }

    /// The journal's writer is a real thread, so a seed no longer decides the run.
    pub(crate) fn with_sqlite_journal(self) -> Result<Self, Box<dyn Error>> {
        Ok(Self { journal: Arc::new(SqliteJournal::open(&self.folder)?), ..self })
    }

    pub(crate) async fn start_server(&self) -> Result<SimulatedServer, Box<dyn Error>> {
        let settings = RoleSettings {
            sessions: &Default::default(),
            queueing: &Default::default(),
            routing: &Default::default(),
            desk: &from_value(json!({
                "password_cost": { "memory_kib": 8, "passes": 1 },
                "setup": { "token": SETUP_TOKEN },
            }))?,
            courier: &from_value(json!({
                "public_url": "https://desk.shop.example",
                "smtp_url": "smtp://localhost",
                "imap_url": "imap://support:secret@localhost/INBOX",
                "security_notice_secs": 30 * DAY,
                "trust_authentication_results": true,
            }))?,
        };
        let mut courier = settings.courier.clone();
        courier.limits.set_limit("person_email_starts_per_day", DAILY_EMAIL_STARTS as u64)?;
        let settings = RoleSettings { courier: &courier, ..settings };
        let (mut wiring, roles) = start_all_roles(settings, self.open_parts().await?).await?;

        let always_ready = Arc::new(|| std::future::ready(Ok(())).boxed());
        let deps = wiring.connect_gateway(Arc::new(DiscardedFiles), always_ready);
        let secret = "c2ltdWxhdGlvbi1zaW11bGF0aW9uLXNpbXVsYXRpb24=";
        let settings = from_value(json!({
            "token_keys": [{ "kid": "week", "secret": secret }],
            "unlimited_networks": ["0.0.0.0/0"],
            "visitor_token_seconds": 30 * DAY,
            "agent_idle_minutes": 30 * 24 * 60,
            "recent_sign_in_seconds": 30 * DAY,
            "agent_session_hours": 30 * 24,
        }))?;
        let (gateway, router) = Gateway::start_without_listener(settings, deps)?;
        wiring.start_silence_timers();
        let reachability = roles.presence.reachability_watch().clone();
        Ok(SimulatedServer {
            api: Api::new(router),
            reachability,
            _wiring: wiring,
            _gateway: gateway,
        })
    }

    async fn open_parts(&self) -> Result<OneProcessParts, Box<dyn Error>> {
        let database = DeskDatabase::open_sqlite(&self.folder, &schemas_of_roles())?
            .with_encryption_secret("simulation");
        database.load_encryption_keys("simulation", Default::default()).await?;

        let presence = PresenceService::start_with_voter_disk(
            VoterDisk::Memory(self.voter.clone()),
            &PresenceSettings::for_single_voter(""),
            Arc::new(LocalRouter::default()),
            Arc::new(read_clock),
        )
        .await?;
        presence.presence_group().wait_until_ready(Duration::from_secs(30)).await?;

        Ok(OneProcessParts {
            node: build_node_id("server", rand::random())?,
            presence,
            journal: self.journal.clone(),
            database,
            files: Arc::new(DiscardedFiles),
            model: Some(BuiltInModel::new(&Default::default(), self.folder.path())),
            clock: Arc::new(read_clock),
        })
    }
}

/// The only files are the originals of emails, and no scene reads one.
struct DiscardedFiles;

#[async_trait]
impl AttachmentStore for DiscardedFiles {
    async fn store_file(
        &self,
        _: &SiteId,
        _: AttachmentId,
        _: IncomingFile<'_>,
    ) -> Result<(), AttachmentError> {
        Ok(())
    }

    async fn open_file(
        &self,
        _: &SiteId,
        _: AttachmentId,
    ) -> Result<Option<AttachmentBody>, AttachmentError> {
        Ok(None)
    }

    async fn remove_file(&self, _: &SiteId, _: AttachmentId) -> Result<(), AttachmentError> {
        Ok(())
    }
}

#[async_trait]
impl AttachmentBlobs for DiscardedFiles {
    async fn store_file(
        &self,
        _: &SiteId,
        _: AttachmentId,
        _: FileChunks<'_>,
    ) -> Result<(), ApiError> {
        Ok(())
    }

    async fn open_file(
        &self,
        _: &SiteId,
        _: AttachmentId,
    ) -> Result<Option<FileChunks<'static>>, ApiError> {
        Ok(None)
    }

    async fn delete_file(&self, _: &SiteId, _: AttachmentId) -> Result<(), ApiError> {
        Ok(())
    }
}
