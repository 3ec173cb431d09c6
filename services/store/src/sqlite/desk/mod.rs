//! The desk's tables on SQLite. They are small and seldom written, so one thread does all the work.
//! Only pages of the audit log and sums of counts have another thread, because they read many rows.

mod accounts;
mod attachments;
mod audit;
mod conversation_links;
mod courier_erasure;
mod identity_bindings;
mod incoming_mail;
mod mail;
mod own_accounts;
mod rule_counts;
mod schema;
mod search_index;
mod site_setup;
mod sites;
mod subscribers;
#[cfg(test)]
mod tests;
mod visitor_blocks;

pub(in crate::sqlite) use schema::{DESK_FILE_NAME, NEWEST_DESK_FORMAT};

use super::data_folder::DataFolder;
use super::database_file::{
    open_reader_connection, open_writer_connection, retry_wal_truncation, truncate_wal,
};
use super::error::{SqliteOpenError, is_data_corruption};
use super::thread_pool::{DatabaseTaskError, DatabaseThreadPool};
use crate::desk::{AttachmentListQuery, DeskStore, DeskStoreError, Versioned};
use async_trait::async_trait;
use frontdesk_core::audit::{AuditEntry, AuditQuery};
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{AgentId, AttachmentId, SiteId};
use frontdesk_core::site::{AgentAccount, AttachmentRecord, AttachmentState, SiteConfig};
use rusqlite::Connection;
use rusqlite::ffi::{
    SQLITE_CONSTRAINT_FOREIGNKEY, SQLITE_CONSTRAINT_PRIMARYKEY, SQLITE_CONSTRAINT_UNIQUE,
};
use std::collections::BTreeMap;
use std::time::Duration;

/// Calls that may wait: 1,024 at 50 µs are 50 ms.
const MAX_WAITING_CALLS: usize = 1024;
/// Attachment records that one transaction removes: 400 KiB of pages.
const REMOVALS_PER_TRANSACTION: usize = 100;
/// How long a removal tries to empty the log. A backup may be reading it.
const WAL_TRUNCATE_TIMEOUT: Duration = Duration::from_secs(5);

/// The desk's tables in `desk.db` of the data folder. Dropping it completes all waiting calls.
/// Answered calls are on stable storage in any case.
#[derive(Debug)]
pub struct SqliteDesk {
    database_thread: DatabaseThreadPool,
    audit_reader_thread: DatabaseThreadPool,
    search_file: search_index::SearchIndexFile,
    /// Keeps the folder locked until the thread has ended.
    _folder: DataFolder,
}

/// The result of a statement. SQLite's errors are separate from refusals.
type StatementResult<T> = rusqlite::Result<Result<T, DeskStoreError>>;

impl SqliteDesk {
    /// Opens or creates the tables. Blocks for some milliseconds.
    ///
    /// # Errors
    /// The file is damaged, is newer than this program, or cannot be written.
    pub fn open(folder: &DataFolder) -> Result<Self, SqliteOpenError> {
        let path = folder.path().join(schema::DESK_FILE_NAME);
        let connection = open_writer_connection(&path, &schema::DESK_FORMAT)?;
        connection
            .pragma_update(None, "foreign_keys", true)
            .map_err(|source| SqliteOpenError::Sqlite { path: path.clone(), source })?;
        let start_thread = |name, connection| {
            DatabaseThreadPool::start_threads(name, vec![connection], MAX_WAITING_CALLS)
                .map_err(|source| SqliteOpenError::Folder { path: path.clone(), source })
        };
        Ok(Self {
            database_thread: start_thread("desk-store", connection)?,
            audit_reader_thread: start_thread("desk-audit", open_reader_connection(&path)?)?,
            search_file: search_index::SearchIndexFile::open(folder.path())?,
            _folder: folder.clone(),
        })
    }

    /// Completes all waiting calls and ends the thread. Later calls are `Unavailable`. This
    /// function blocks, so call it on a blocking thread.
    pub fn close(&self) {
        self.database_thread.finish_tasks_and_stop();
        self.audit_reader_thread.finish_tasks_and_stop();
        self.search_file.close();
    }

    /// Other calls run between the transactions. Returns the number of changed records.
    async fn change_attachments_in_steps(
        &self,
        site: &SiteId,
        ids: &[AttachmentId],
        change: fn(&mut Connection, &SiteId, &[AttachmentId]) -> rusqlite::Result<usize>,
    ) -> Result<usize, DeskStoreError> {
        let mut changed = 0;
        for ids in ids.chunks(REMOVALS_PER_TRANSACTION) {
            let (site, ids) = (site.clone(), ids.to_vec());
            changed += self.run_change_on_thread(move |c| change(c, &site, &ids).map(Ok)).await?;
        }
        Ok(changed)
    }

    async fn run_change_on_thread<T, F>(&self, work: F) -> Result<T, DeskStoreError>
    where
        T: Send + 'static,
        F: FnOnce(&mut Connection) -> StatementResult<T> + Send + 'static,
    {
        self.database_thread.run_task(work).await.map_err(task_error_to_desk_error)?
    }

    async fn run_query_on_thread<T, F>(&self, query: F) -> Result<T, DeskStoreError>
    where
        T: Send + 'static,
        F: FnOnce(&Connection) -> rusqlite::Result<T> + Send + 'static,
    {
        self.database_thread
            .run_task(|connection| query(connection))
            .await
            .map_err(task_error_to_desk_error)
    }
}

fn task_error_to_desk_error(error: DatabaseTaskError) -> DeskStoreError {
    match error {
        DatabaseTaskError::Sqlite(e) if is_data_corruption(&e) => {
            DeskStoreError::Damaged(e.to_string())
        }
        other => DeskStoreError::Unavailable(other.to_string()),
    }
}

/// Converts a violated unique key or reference into a refusal.
fn map_constraint_violation<T>(
    result: rusqlite::Result<T>,
    taken: &'static str,
    missing: &'static str,
) -> StatementResult<T> {
    let code = match &result {
        Err(rusqlite::Error::SqliteFailure(e, _)) => e.extended_code,
        _ => return result.map(Ok),
    };
    match code {
        SQLITE_CONSTRAINT_UNIQUE | SQLITE_CONSTRAINT_PRIMARYKEY => {
            Ok(Err(DeskStoreError::Taken(taken)))
        }
        SQLITE_CONSTRAINT_FOREIGNKEY => Ok(Err(DeskStoreError::Missing(missing))),
        _ => result.map(Ok),
    }
}

#[async_trait]
impl DeskStore for SqliteDesk {
    async fn list_sites(&self) -> Result<Vec<Versioned<SiteConfig>>, DeskStoreError> {
        self.run_query_on_thread(sites::list_sites).await
    }

    async fn find_site(
        &self,
        id: &SiteId,
    ) -> Result<Option<Versioned<SiteConfig>>, DeskStoreError> {
        let id = id.clone();
        self.run_query_on_thread(move |connection| sites::find_site_by_id(connection, &id)).await
    }

    async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Versioned<SiteConfig>>, DeskStoreError> {
        let key = key.to_owned();
        self.run_query_on_thread(move |connection| sites::find_site_by_widget_key(connection, &key))
            .await
    }

    async fn put_site_if_unchanged(
        &self,
        site: SiteConfig,
        expected_version: u64,
    ) -> Result<u64, DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            sites::put_site_if_unchanged(connection, &site, expected_version)
        })
        .await
    }

    async fn list_accounts(&self, site: &SiteId) -> Result<Vec<AgentAccount>, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| accounts::list_accounts(connection, &site)).await
    }

    async fn find_account(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<Option<AgentAccount>, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| {
            accounts::find_account_by_id(connection, &site, id)
        })
        .await
    }

    async fn find_account_and_password_hash(
        &self,
        site: &SiteId,
        email: &str,
    ) -> Result<Option<(AgentAccount, String)>, DeskStoreError> {
        let (site, email) = (site.clone(), email.to_owned());
        self.run_query_on_thread(move |connection| {
            accounts::find_account_and_password_hash(connection, &site, &email)
        })
        .await
    }

    async fn add_account(
        &self,
        account: AgentAccount,
        password_hash: String,
    ) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            accounts::add_account(connection, &account, &password_hash)
        })
        .await
    }

    async fn change_account(&self, account: AgentAccount) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| accounts::change_account(connection, &account))
            .await
    }

    async fn set_password_hash(
        &self,
        site: &SiteId,
        id: AgentId,
        password_hash: String,
    ) -> Result<(), DeskStoreError> {
        let site = site.clone();
        self.run_change_on_thread(move |connection| {
            accounts::set_password_hash(connection, &site, id, &password_hash)
        })
        .await
    }

    async fn revoke_account_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError> {
        let site = site.clone();
        self.run_change_on_thread(move |connection| {
            accounts::revoke_account_tokens(connection, &site, id)
        })
        .await
    }

    async fn list_token_generations(
        &self,
        site: &SiteId,
    ) -> Result<BTreeMap<AgentId, u32>, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| {
            accounts::list_token_generations(connection, &site)
        })
        .await
    }

    async fn find_account_by_identity(
        &self,
        site: &SiteId,
        identity: &OidcIdentity,
    ) -> Result<Option<AgentAccount>, DeskStoreError> {
        let (site, identity) = (site.clone(), identity.clone());
        self.run_query_on_thread(move |connection| {
            identity_bindings::find_account_by_identity(connection, &site, &identity)
        })
        .await
    }

    async fn list_account_identities(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<Vec<OidcIdentity>, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| {
            identity_bindings::list_account_identities(connection, &site, id)
        })
        .await
    }

    async fn bind_identity(
        &self,
        site: &SiteId,
        id: AgentId,
        identity: &OidcIdentity,
    ) -> Result<(), DeskStoreError> {
        let (site, identity) = (site.clone(), identity.clone());
        self.run_change_on_thread(move |connection| {
            identity_bindings::bind_identity(connection, &site, id, &identity)
        })
        .await
    }

    async fn unbind_identities_and_revoke_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError> {
        let site = site.clone();
        self.run_change_on_thread(move |connection| {
            identity_bindings::unbind_identities_and_revoke_tokens(connection, &site, id)
        })
        .await
    }

    async fn add_attachment_record(
        &self,
        attachment: AttachmentRecord,
    ) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            attachments::add_attachment_record(connection, &attachment)
        })
        .await
    }

    async fn advance_attachment_record(
        &self,
        attachment: AttachmentRecord,
        previous_state: AttachmentState,
    ) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            attachments::advance_attachment_record(connection, &attachment, previous_state)
        })
        .await
    }

    async fn find_attachment_record(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| {
            attachments::find_attachment_record(connection, &site, id)
        })
        .await
    }

    async fn list_attachment_records(
        &self,
        site: &SiteId,
        query: AttachmentListQuery,
    ) -> Result<Vec<AttachmentRecord>, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| {
            attachments::list_attachment_records(connection, &site, &query)
        })
        .await
    }

    async fn remove_attachment_records(
        &self,
        site: &SiteId,
        ids: &[AttachmentId],
    ) -> Result<(), DeskStoreError> {
        // The rows are deleted last. If the log keeps their names, the caller still finds the rows
        // and tries again.
        let clear = attachments::clear_attachment_records;
        if self.change_attachments_in_steps(site, ids, clear).await? > 0 {
            let truncate = |wait| self.run_query_on_thread(move |c| truncate_wal(c, wait));
            retry_wal_truncation(WAL_TRUNCATE_TIMEOUT, truncate).await?;
            let delete = attachments::delete_attachment_records;
            self.change_attachments_in_steps(site, ids, delete).await?;
        }
        Ok(())
    }

    async fn add_audit_entry(&self, entry: AuditEntry) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| audit::add_audit_entry(connection, &entry))
            .await
    }

    async fn list_audit_entries(
        &self,
        query: AuditQuery,
    ) -> Result<Vec<AuditEntry>, DeskStoreError> {
        self.audit_reader_thread
            .run_task(move |connection| audit::list_audit_entries(connection, &query))
            .await
            .map_err(task_error_to_desk_error)
    }
}
