//! Finds the access that a site has lost since its last comparison, and writes it to the log.

use super::facts::{AccessDigests, LoggedFact, LoggedRemovals, compare_facts};
use super::kind::AccessKind;
use super::schedule::ComparisonSchedule;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::site_records::SiteRecords;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::ids::{AuditId, SiteId};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_store::desk::{ChangeAttempts, Row, Statement, as_json};
use frontdesk_desk_store::erasure_log::ErasureLog;
use frontdesk_desk_store::sql;
use frontdesk_runtime::Job;
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch, ChangedSites};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use uuid::Uuid;

const TOPICS: &[ChangeTopic] =
    &[ChangeTopic::Settings, ChangeTopic::Accounts, ChangeTopic::SignIns, ChangeTopic::Access];
/// A slow log must not hold up the next change. The regular comparison writes the entry later.
const WRITE_DEADLINE: Duration = Duration::from_secs(5);
/// A crash can keep only changes from the log whose calls were still running.
const RECENT_CHANGES: usize = 200;
/// The job ends only if there is no log, and then has nothing to do.
const IDLE_INTERVAL: Duration = Duration::from_secs(3_600);

/// The desk's side of the erasure log. `visitor_data` adds the entries about erased customers.
pub(crate) struct RemovalLog {
    pub(super) desk: Arc<SiteRecords>,
    pub(super) kinds: Vec<&'static dyn AccessKind>,
    pub(crate) files: Option<ErasureLog>,
    pub(crate) schedule: Mutex<ComparisonSchedule>,
    /// The number of a row in the change log. A failover can lose rows, so it resets this.
    compared_until: AtomicU64,
}

pub(super) fn recording_job(_: FeatureDeps, log: Arc<RemovalLog>) -> Job {
    Job::every("desk.removals", IDLE_INTERVAL, move || log.clone().follow_changes())
}

impl RemovalLog {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        kinds: Vec<&'static dyn AccessKind>,
        files: Option<ErasureLog>,
    ) -> Self {
        let schedule = Mutex::new(ComparisonSchedule::new());
        Self { desk, kinds, files, schedule, compared_until: AtomicU64::new(0) }
    }

    /// That comparison also tells Health if it fails.
    fn request_comparison(&self) {
        self.schedule.lock().request();
    }

    async fn follow_changes(self: Arc<Self>) {
        if self.files.is_none() {
            return;
        }

        let mut watch = ChangeWatch::new(self.desk.store.change_feed(), TOPICS);
        loop {
            self.handle_changes(watch.changed_sites().await).await;
            watch.confirm();
        }
    }

    async fn handle_changes(&self, changed: ChangedSites) {
        let ChangedSites::Only(sites) = changed else {
            self.compared_until.store(0, Ordering::Relaxed);
            return self.request_comparison();
        };

        for site in &sites {
            if self.record_removals(site).await.is_err() {
                self.request_comparison();
            }
        }
    }

    /// Finds what `follow_changes` has missed, such as a change just before a crash. An idle site of
    /// a seller is left out, because every change of access has a row in the change log. One site that
    /// fails does not stop the others. Returns the first error.
    pub(crate) async fn record_missed_removals(&self) -> Result<(), DeskError> {
        let store = &self.desk.store;
        let mut sites = store.list_marked_site_ids(&SiteMark::Own).await?;
        // A row is written only for a difference, so a site without one was never compared.
        let select = sql!(
            "SELECT id FROM sites WHERE NOT EXISTS (SELECT 1 FROM known_access WHERE site = id)"
        );
        sites.extend(store.fetch_all(select, Row::read::<SiteId>).await?);

        let compared_until = self.compared_until.load(Ordering::Relaxed);
        let select = sql!(
            "SELECT number, changed_site FROM change_log
            WHERE number > $1 ORDER BY number DESC LIMIT {RECENT_CHANGES}",
            compared_until
        );
        let changes: Vec<(u64, SiteId)> =
            store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        let newest = changes.iter().map(|(number, _)| *number).max().unwrap_or(compared_until);
        sites.extend(changes.into_iter().map(|(_, site)| site));

        let mut result = Ok(());
        for site in &sites {
            result = result.and(self.record_removals(site).await);
        }
        result.inspect(|()| self.compared_until.store(newest, Ordering::Relaxed))
    }

    /// Fails only if the database does. A log that is away gets the entry later.
    pub(crate) async fn record_removals(&self, site: &SiteId) -> Result<(), DeskError> {
        if self.files.is_none() {
            return Ok(());
        }

        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            match self.store_difference(site).await {
                // Another desk has compared the site meanwhile.
                Err(DeskError::NotFound("revision")) => {}
                Err(error) => return Err(error),
                Ok(None) => return Ok(()),
                Ok(Some(id)) => {
                    self.copy_row_now_or_later(id).await;
                    return Ok(());
                }
            }
        }
        Err(DeskError::Unavailable("other desks keep comparing the site".into()))
    }

    /// Returns the id of the new row, if any access was removed.
    async fn store_difference(&self, id: &SiteId) -> Result<Option<AuditId>, DeskError> {
        let store = &self.desk.store;
        // The digests come first, so that they are never newer than the facts.
        let select = sql!("SELECT revision, digests FROM known_access WHERE site = $1", id);
        let known: Option<(u64, AccessDigests)> =
            store.fetch_optional(select, |row| Ok((row.read()?, row.read_json()?))).await?;
        let (revision, known) = known.unwrap_or_default();

        // `find_site` would hide a site that is being deleted.
        let select = sql!("SELECT settings FROM sites WHERE id = $1", id);
        let site: Option<SiteConfig> = store.fetch_optional(select, Row::read_json).await?;
        let Some(site) = site else { return Ok(None) };
        let mut digests = known.clone();
        let removals = self.find_removals(&site, &mut digests).await?;
        if digests == known {
            return Ok(None);
        }

        let put = sql!(
            "INSERT INTO known_access AS k (site, revision, digests) VALUES ($1, $2, $3)
            ON CONFLICT (site) DO UPDATE SET revision = $2, digests = $3 WHERE k.revision = $4",
            id,
            revision + 1,
            as_json(&digests),
            revision,
        );
        let mut statements = vec![put.or_missing("revision")];
        let entry = (!removals.access.is_empty()).then(|| AuditId::from_uuid(Uuid::now_v7()));
        statements.extend(entry.map(|entry| removals.insert_statement(entry)));
        store.transaction(statements).await?;
        Ok(entry)
    }

    async fn find_removals(
        &self,
        site: &SiteConfig,
        digests: &mut AccessDigests,
    ) -> Result<LoggedRemovals, DeskError> {
        let store = &self.desk.store;
        let is_deleted = store.is_site_deleted(&site.id).await?;
        let mut access = BTreeMap::new();
        for kind in &self.kinds {
            let known = digests.entry(kind.name().to_owned()).or_default();
            if kind.is_of_deleted_site() != is_deleted
                || !frontdesk_rpc::is_format_active(kind.needed_format())
            {
                continue;
            }

            let facts = kind.read_facts(store, site).await?;
            let mut changes = compare_facts(known, facts, kind.has_restrictions());
            if kind.has_secrets() {
                for (name, fact) in &mut changes {
                    self.encrypt_fact(name, fact);
                }
            }
            if !changes.is_empty() {
                access.insert(kind.name().to_owned(), changes);
            }
        }
        Ok(LoggedRemovals { site: site.id.clone(), widget_key: site.widget_key.clone(), access })
    }

    fn encrypt_fact(&self, name: &str, fact: &mut LoggedFact) {
        let LoggedFact::Changed(value) = &*fact else { return };
        let json = value.to_string();
        let sealed = self.desk.store.encrypt_secret(&encryption_context(name), json.as_bytes());
        *fact = LoggedFact::Encrypted(STANDARD.encode(sealed));
    }

    /// `None` unless the fact is encrypted, and the key opens it.
    pub(super) fn decrypt_fact(&self, name: &str, fact: &LoggedFact) -> Option<LoggedFact> {
        let LoggedFact::Encrypted(text) = fact else { return None };
        let sealed = STANDARD.decode(text).ok()?;
        let json = self.desk.store.decrypt_secret(&encryption_context(name), &sealed).ok()?;
        serde_json::from_slice(&json).ok().map(LoggedFact::Changed)
    }

    /// A log that is away does not hold up a removal. It gets the entry later, and Health tells.
    pub(crate) async fn copy_row_now_or_later(&self, id: AuditId) {
        let Some(files) = &self.files else { return };
        let copied = tokio::time::timeout(WRITE_DEADLINE, self.copy_row_to_log(files, id)).await;
        if !matches!(copied, Ok(Ok(()))) {
            self.request_comparison();
        }
    }

    pub(crate) async fn copy_row_to_log(
        &self,
        files: &ErasureLog,
        id: AuditId,
    ) -> Result<(), DeskError> {
        let select = sql!("SELECT erasure FROM logged_erasures WHERE id = $1", id);
        let entry: String = self.desk.store.fetch_one(select, Row::read).await?;
        files.write_entry(id, entry.into_bytes()).await.map_err(log_error)
    }
}

impl LoggedRemovals {
    pub(super) fn insert_statement(&self, id: AuditId) -> Statement {
        sql!(
            "INSERT INTO logged_erasures (id, is_done, erasure) VALUES ($1, true, $2)
            ON CONFLICT DO NOTHING",
            id,
            as_json(self),
        )
    }
}

fn encryption_context(fact_name: &str) -> String {
    format!("erasure log {fact_name}")
}

pub(crate) fn log_error(error: impl std::fmt::Display) -> DeskError {
    DeskError::Unavailable(format!("cannot use desk.erasure_log: {error}"))
}
