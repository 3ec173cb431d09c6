//! The tables of import jobs. Each write of a run fails with `Missing` once its claim has ended.

use super::settings::{ImportSettings, name_old_desk};
use crate::store::DeskStore;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_core::text::cut_to_bytes;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::health::HealthSubject;
use frontdesk_desk_core::import_jobs::{ImportPhase, ImportProgress};
use frontdesk_desk_store::desk::{Row, Statement, StoreResult, as_json, as_name};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use parking_lot::Mutex;
use prost::Message as _;
use uuid::Uuid;

pub(super) const CLAIM_LIFETIME: Millis = Millis::from_secs(10);
pub(super) const REPORT_PAGE_LINES: usize = 1_000;
const MAX_REPORT_TEXT_BYTES: usize = 500;
const MAX_RUNS_OF_SITE: u32 = 4;
const COLUMNS: &str = "site, id, settings, progress, tokens";
const IS_CLAIMED: &str =
    "site = $1 AND id = $2 AND claim = $3 AND site NOT IN (SELECT id FROM deleted_sites)";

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
        HealthSubject::of_site(&self.site, HealthKind::Import, &name_old_desk(&self.settings.login))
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

/// The right to work on a job. An administrator's change ends it.
pub(super) struct ImportClaim {
    /// As it was when it was claimed.
    pub(super) job: StoredImport,
    pub(super) progress: Mutex<ImportProgress>,
    id: Uuid,
}

pub(super) enum ImportRemark {
    Warning(String),
    Rejection(String),
}

impl ImportClaim {
    pub(super) fn renewal(&self, now: Timestamp) -> Statement {
        let update = sql!(
            "UPDATE import_jobs SET due_at = $4 WHERE {IS_CLAIMED}",
            self.job.site,
            self.job.id,
            self.id,
            now + CLAIM_LIFETIME
        );
        update.or_missing("import")
    }

    pub(super) fn checkpoint(&self) -> Statement {
        let progress = self.progress.lock();
        let update = sql!(
            "UPDATE import_jobs SET progress = $4, tokens = $5 WHERE {IS_CLAIMED}",
            self.job.site,
            self.job.id,
            self.id,
            as_json(&*progress),
            self.job.tokens.as_ref().filter(|_| progress.phase.keeps_token())
        );
        update.or_missing("import")
    }

    pub(super) fn release(&self) -> Statement {
        let due_at = self.progress.lock().work_due_at();
        sql!(
            "UPDATE import_jobs SET claim = NULL, due_at = $4 WHERE {IS_CLAIMED}",
            self.job.site,
            self.job.id,
            self.id,
            due_at
        )
    }

    pub(super) fn report_line(&self, record: &str, remark: &ImportRemark) -> Statement {
        let (ImportRemark::Warning(problem) | ImportRemark::Rejection(problem)) = remark;
        let clean = |text: &str| cut_to_bytes(text, MAX_REPORT_TEXT_BYTES).replace('\0', "");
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

pub(super) struct DueImport {
    site: SiteId,
    id: Uuid,
    pub(super) due_at: Timestamp,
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

    /// Ends the claim of a run.
    pub(super) async fn put_import_job(&self, job: &StoredImport) -> StoreResult<()> {
        let upsert = sql!(
            "INSERT INTO import_jobs ({COLUMNS}, started_at, due_at)
            VALUES ($1, $2, $3, $4, $5, $6, $7) ON CONFLICT (site, id) DO UPDATE
            SET settings = $3, progress = $4, tokens = $5, started_at = $6, due_at = $7, claim = NULL",
            job.site,
            job.id,
            as_json(&job.settings),
            as_json(&job.progress),
            job.tokens.as_ref().filter(|_| job.progress.phase.keeps_token()),
            job.progress.started_at,
            job.progress.work_due_at()
        );
        self.execute(upsert).await
    }

    /// Its time may be in the future.
    pub(super) async fn find_next_import(&self, now: Timestamp) -> StoreResult<Option<DueImport>> {
        let select = sql!(
            "SELECT site, id, due_at FROM import_jobs AS due WHERE due_at IS NOT NULL
            AND site NOT IN (SELECT id FROM deleted_sites)
            AND (SELECT count(claim) FROM import_jobs
                WHERE site = due.site AND id <> due.id AND due_at > $1) < {MAX_RUNS_OF_SITE}
            ORDER BY due_at LIMIT 1",
            now
        );
        let next = self.fetch_optional(select, |row| {
            Ok(DueImport { site: row.read()?, id: row.read()?, due_at: row.read()? })
        });
        next.await
    }

    /// `None` if the job is not due, or another desk was faster.
    pub(super) async fn claim_import(
        &self,
        due: &DueImport,
        now: Timestamp,
    ) -> StoreResult<Option<ImportClaim>> {
        let id = Uuid::from_bytes(rand::random());
        let update = sql!(
            "UPDATE import_jobs SET claim = $3, due_at = $4
            WHERE site = $1 AND id = $2 AND due_at <= $5 RETURNING {COLUMNS}",
            due.site,
            due.id,
            id,
            now + CLAIM_LIFETIME,
            now
        );
        let job = self.fetch_optional(update, StoredImport::from_row).await?;
        Ok(job.map(|job| ImportClaim { progress: Mutex::new(job.progress.clone()), job, id }))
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
