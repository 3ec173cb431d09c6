//! The tables of import jobs. Each write of a run fails with `Missing` once its lease has ended.

use super::settings::{ImportSettings, name_import_source};
use crate::integrations::import::derive_uuid;
use crate::shared::store::DeskStore;
use crate::shared::task_queue::{QueuedTaskKind, TaskLease, TaskOutcome};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::integrations::import_jobs::{ImportPhase, ImportProgress};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::{Row, Statement, StoreResult, as_json, as_name};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use parking_lot::Mutex;
use prost::Message as _;
use std::time::Duration;
use uuid::Uuid;

/// The name of a task is that of its old desk.
pub(super) const IMPORTS: QueuedTaskKind = QueuedTaskKind {
    name: "desk.imports",
    lease: Millis::from_secs(10),
    poll_interval: Duration::from_secs(60),
    runs_per_desk: 8,
    runs_per_site: 4,
    outlasts_site: false,
    health: Some(HealthKind::Import),
};

pub(super) const REPORT_PAGE_LINES: usize = 1_000;
const MAX_REPORT_TEXT_BYTES: usize = 500;
const COLUMNS: &str = "site, id, settings, progress, tokens";

/// A site has one job for each old desk.
pub(super) fn import_job_id(site: &SiteId, import_source: &str) -> Uuid {
    derive_uuid(site, "job", import_source)
}

pub(super) struct StoredImport {
    pub(super) site: SiteId,
    pub(super) id: Uuid,
    pub(super) settings: ImportSettings,
    pub(super) progress: ImportProgress,
    pub(super) tokens: Option<Vec<u8>>,
}

impl StoredImport {
    fn from_row(row: &mut Row) -> StoreResult<Self> {
        Ok(Self {
            site: row.read()?,
            id: row.read()?,
            settings: row.read_json()?,
            progress: row.read_json()?,
            tokens: row.read()?,
        })
    }

    pub(super) fn health_subject(&self) -> HealthSubject {
        HealthSubject::of_site(
            &self.site,
            HealthKind::Import,
            &name_import_source(&self.settings.login),
        )
    }

    fn secret_context(&self) -> String {
        format!("import {} {}", self.site, self.id)
    }

    /// The address is encrypted with the tokens, so a changed row cannot redirect them.
    pub(super) fn seal_login(&mut self, store: &DeskStore, login: &v1::ImportLogin) {
        self.tokens = Some(store.encrypt_secret(&self.secret_context(), &login.encode_to_vec()));
    }

    /// Lacks the tokens if they cannot be decrypted. The old desk then asks for new ones.
    pub(super) fn unseal_login(&self, store: &DeskStore) -> v1::ImportLogin {
        let sealed = self.tokens.as_deref().unwrap_or_default();
        let plain = store.decrypt_secret(&self.secret_context(), sealed).ok();
        let login = plain.and_then(|plain| v1::ImportLogin::decode(plain.as_slice()).ok());
        login.unwrap_or_else(|| self.settings.login.clone())
    }
}

/// A job while it runs. An administrator's change ends its lease.
pub(super) struct ImportClaim {
    /// As it was when the run began.
    pub(super) job: StoredImport,
    pub(super) progress: Mutex<ImportProgress>,
    lease: TaskLease,
}

pub(super) enum ImportRemark {
    Warning(String),
    Rejection(String),
}

impl ImportClaim {
    pub(super) fn new(job: StoredImport, lease: TaskLease) -> Self {
        Self { progress: Mutex::new(job.progress.clone()), job, lease }
    }

    pub(super) fn checkpoint(&self) -> Vec<Statement> {
        vec![self.lease.guard(), self.progress_update()]
    }

    pub(super) fn to_outcome(&self) -> TaskOutcome {
        let next_run_at = self.progress.lock().work_due_at();
        TaskOutcome { last_writes: vec![self.progress_update()], next_run_at }
    }

    fn progress_update(&self) -> Statement {
        let progress = self.progress.lock();
        sql!(
            "UPDATE import_jobs SET progress = $3, tokens = $4 WHERE site = $1 AND id = $2",
            self.job.site,
            self.job.id,
            as_json(&*progress),
            self.job.tokens.as_ref().filter(|_| progress.phase.keeps_token())
        )
    }

    pub(super) fn report_line(&self, record: &str, remark: &ImportRemark) -> Statement {
        let (ImportRemark::Warning(problem) | ImportRemark::Rejection(problem)) = remark;
        let clean = |text: &str| {
            Shortened::to_bytes(text, MAX_REPORT_TEXT_BYTES).with_ellipsis().replace('\0', "")
        };
        let kind = self.progress.lock().kind;
        sql!(
            "INSERT INTO import_report_lines (site, job, kind, record, problem, is_rejection)
            VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING",
            self.job.site,
            self.job.id,
            as_name(&kind),
            clean(record),
            clean(problem),
            matches!(remark, ImportRemark::Rejection(_))
        )
    }
}

impl DeskStore {
    pub(super) async fn list_import_jobs(&self, site: &SiteId) -> StoreResult<Vec<StoredImport>> {
        let select = sql!(
            "SELECT {COLUMNS} FROM import_jobs WHERE site = $1 ORDER BY started_at DESC LIMIT 20",
            site
        );
        self.fetch_all(select, StoredImport::from_row).await
    }

    pub(super) async fn find_import_job(
        &self,
        site: &SiteId,
        id: Uuid,
    ) -> StoreResult<Option<StoredImport>> {
        let select =
            sql!("SELECT {COLUMNS} FROM import_jobs WHERE site = $1 AND id = $2", site, id);
        self.fetch_optional(select, StoredImport::from_row).await
    }

    /// Ends the lease of a run, and schedules the job's next work.
    pub(super) async fn put_import_job(&self, job: &StoredImport) -> StoreResult<()> {
        let import_source = name_import_source(&job.settings.login);
        let task = IMPORTS.schedule(&job.site, &import_source, job.progress.work_due_at());
        let upsert = sql!(
            "INSERT INTO import_jobs ({COLUMNS}, started_at)
            VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (site, id) DO UPDATE
            SET settings = $3, progress = $4, tokens = $5, started_at = $6",
            job.site,
            job.id,
            as_json(&job.settings),
            as_json(&job.progress),
            job.tokens.as_ref().filter(|_| job.progress.phase.keeps_token()),
            job.progress.started_at
        );
        self.transaction(vec![task, upsert]).await.map(drop)
    }

    pub(super) async fn count_import_report(&self, job: &StoredImport) -> StoreResult<u32> {
        let select = sql!(
            "SELECT count(*) FROM import_report_lines WHERE site = $1 AND job = $2",
            job.site,
            job.id
        );
        self.fetch_one(select.long_read(), Row::read).await
    }

    pub(super) async fn read_import_report(
        &self,
        job: &StoredImport,
        skipped: u32,
    ) -> StoreResult<Vec<v1::ImportReportLine>> {
        let select = sql!(
            "SELECT kind, record, problem FROM import_report_lines WHERE site = $1 AND job = $2
            ORDER BY kind, record, problem LIMIT {REPORT_PAGE_LINES} OFFSET $3",
            job.site,
            job.id,
            skipped
        );
        let lines = self.fetch_all(select.long_read(), |row| {
            Ok(v1::ImportReportLine {
                kind: row.read()?,
                external_id: row.read()?,
                problem: row.read()?,
            })
        });
        lines.await
    }

    /// Deletes the lines that the next run writes again if they still hold.
    pub(super) async fn prune_import_report(&self, previous: &StoredImport) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM import_report_lines WHERE site = $1 AND job = $2 AND (is_rejection OR $3)",
            previous.site,
            previous.id,
            previous.progress.phase == ImportPhase::Undone
        );
        self.execute(delete).await
    }
}
