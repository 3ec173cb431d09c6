//! The table of versions, and the transaction that stores a new one.

use crate::access::account_store::{
    add_accounts_statement, change_accounts_statement, end_password_only_sign_ins_statement,
    mark_changed_queues_statement,
};
use crate::conversations::field_choices::CHOICE_RENAMES;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::sites::configuration::history::ConfigVersion;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_store::desk::{Row, StoreResult, Versioned, as_json, confirm_if_unanswered};
use frontdesk_desk_store::sql;

/// A version with its whole document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StoredConfigVersion {
    pub(crate) version: ConfigVersion,
    /// JSON.
    pub(crate) document: String,
}

/// Everything that a new version of a document changes.
#[derive(Debug, Clone)]
pub(crate) struct ConfigChange {
    /// The new configuration, with the version of the site that it replaces.
    pub(crate) site: Versioned<SiteConfig>,
    pub(crate) changed_accounts: Vec<AgentAccount>,
    /// The changed accounts that serve other queues than before.
    pub(crate) with_changed_queues: Vec<AgentId>,
    /// Each with the hash of its password.
    pub(crate) new_accounts: Vec<(AgentAccount, String)>,
    pub(crate) history_entry: StoredConfigVersion,
}

impl DeskStore {
    /// Stores all of a change or nothing.
    ///
    /// # Errors
    /// `VersionConflict` if the site has another version. `Taken` if the address of a new account
    /// or the number of the history entry is in use.
    pub(crate) async fn commit_config_change(&self, change: ConfigChange) -> StoreResult<()> {
        let site = &change.site.value;
        let entry = &change.history_entry;
        let insert = sql!(
            "INSERT INTO config_versions (site, version, size, summary, document)
            VALUES ($1, $2, $3, $4, $5)",
            site.id,
            entry.version.number,
            entry.document.len() as u64,
            as_json(&entry.version),
            entry.document,
        );

        let mut statements = vec![
            insert.or_taken("version"),
            change_accounts_statement(&site.id, &change.changed_accounts),
            add_accounts_statement(&change.new_accounts),
        ];
        if !change.with_changed_queues.is_empty() {
            let ids = &change.with_changed_queues;
            statements.push(mark_changed_queues_statement(&site.id, ids, entry.version.created_at));
        }
        if let Some(stored) = self.find_site(&site.id).await?
            && !site.tickets.list_renamed_choices(&stored.value.tickets).is_empty()
        {
            statements.push(CHOICE_RENAMES.schedule(&site.id, "", Some(entry.version.created_at)));
        }
        if site.require_two_factor {
            statements.push(end_password_only_sign_ins_statement(&site.id));
        }

        let written = self.put_site_together_with(site, change.site.version, statements).await;
        let is_stored = async {
            let stored = self.find_config_version(&site.id, Some(entry.version.number)).await?;
            Ok(stored.as_ref() == Some(entry))
        };
        confirm_if_unanswered(written, is_stored).await
    }

    /// Without a number: the newest.
    pub(crate) async fn find_config_version(
        &self,
        site: &SiteId,
        number: Option<u32>,
    ) -> StoreResult<Option<StoredConfigVersion>> {
        let select = sql!(
            "SELECT summary, document FROM config_versions
            WHERE site = $1 AND version BETWEEN $2 AND $3 ORDER BY version DESC LIMIT 1",
            site,
            number.unwrap_or(0),
            number.unwrap_or(u32::MAX),
        );
        self.fetch_optional(select, read_stored_version).await
    }

    /// The newest version that has exactly this document.
    pub(crate) async fn find_version_with_document(
        &self,
        site: &SiteId,
        document: &str,
    ) -> StoreResult<Option<u32>> {
        let select = sql!(
            "SELECT version FROM config_versions WHERE site = $1 AND size = $2 AND document = $3
            ORDER BY version DESC LIMIT 1",
            site,
            document.len() as u64,
            document,
        );
        self.fetch_optional(select, Row::read).await
    }

    pub(crate) async fn list_config_versions(
        &self,
        site: &SiteId,
        before: u32,
        limit: u32,
    ) -> StoreResult<Vec<ConfigVersion>> {
        let select = sql!(
            "SELECT summary FROM config_versions WHERE site = $1 AND version < $2
            ORDER BY version DESC LIMIT $3",
            site,
            before,
            limit,
        );
        self.fetch_all(select, Row::read_json).await
    }

    /// Keeps the newest versions within both limits, and always the very newest.
    pub(crate) async fn remove_old_config_versions(
        &self,
        site: &SiteId,
        max_count: u32,
        max_document_bytes: u32,
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM config_versions WHERE site = $1 AND version IN (SELECT version FROM (
                SELECT version, row_number() OVER newer AS place,
                    (sum(size) OVER newer)::bigint AS total
                FROM config_versions WHERE site = $1 WINDOW newer AS (ORDER BY version DESC)
            ) AS ranked WHERE place > 1 AND (place > $2 OR total > $3))",
            site,
            max_count,
            max_document_bytes,
        );
        self.execute(delete).await
    }
}

fn read_stored_version(row: &mut Row) -> StoreResult<StoredConfigVersion> {
    Ok(StoredConfigVersion { version: row.read_json()?, document: row.read()? })
}
