//! The desk's tables on PostgreSQL. Each change is one statement, so that any number of processes
//! may make changes at once. If an answer is lost, the store reads whether the change was made.

mod audit;
mod conversation_links;
mod courier_erasure;
mod identity_bindings;
mod incoming_mail;
mod mail;
mod own_accounts;
mod row_decoding;
mod rule_counts;
mod search_index;
mod site_setup;
mod subscribers;
#[cfg(test)]
mod tests;
mod visitor_blocks;

use super::connection_pool::{PostgresPool, QueryParams};
use super::error::{PostgresOpenError, StatementError};
use super::schema_migration::migrate_schema;
use super::settings::PostgresSettings;
use crate::desk::{AttachmentListQuery, DeskStore, DeskStoreError, Versioned};
use crate::sql_common::{attachment_state_name, role_name};
use async_trait::async_trait;
use frontdesk_core::audit::{AuditEntry, AuditQuery};
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{AgentId, AttachmentId, SiteId};
use frontdesk_core::site::{AgentAccount, AttachmentRecord, AttachmentState, SiteConfig};
use std::collections::BTreeMap;
use tokio_postgres::Row;
use uuid::Uuid;

/// The desk makes few requests.
const DESK_CONNECTIONS: u8 = 2;

const SELECT_ALL_SITES: &str = "SELECT version, settings FROM sites ORDER BY id";
const SELECT_SITE_BY_ID: &str = "SELECT version, settings FROM sites WHERE id = $1";
const SELECT_SITE_BY_KEY: &str = "SELECT version, settings FROM sites WHERE key = $1";
const INSERT_SITE: &str = "INSERT INTO sites (id, version, key, settings) VALUES ($1, 1, $2, $3)
    ON CONFLICT (id) DO NOTHING RETURNING version";
const UPDATE_SITE: &str = "UPDATE sites SET version = version + 1, key = $2, settings = $3
    WHERE id = $1 AND version = $4 RETURNING version";
const SELECT_SITE_VERSION: &str = "SELECT version FROM sites WHERE id = $1";
const SELECT_ACCOUNTS_BY_SITE: &str = "SELECT id, site, email, role, profile, disabled, generation
    FROM accounts WHERE site = $1 ORDER BY email";
const SELECT_ACCOUNT_BY_ID: &str = "SELECT id, site, email, role, profile, disabled, generation
    FROM accounts WHERE site = $1 AND id = $2";
const SELECT_ACCOUNT_BY_EMAIL: &str = "SELECT id, site, email, role, profile, disabled, generation,
    password_hash FROM accounts WHERE site = $1 AND email = $2";
const INSERT_ACCOUNT: &str = "INSERT INTO accounts
    (id, site, email, role, profile, disabled, password_hash) VALUES ($1, $2, $3, $4, $5, $6, $7)";
const UPDATE_ACCOUNT: &str = "UPDATE accounts SET role = $3, profile = $4, disabled = $5,
    generation = generation + CASE WHEN role <> $3 OR ($5 AND NOT disabled) THEN 1 ELSE 0 END
    WHERE site = $1 AND id = $2 RETURNING id";
const UPDATE_PASSWORD_HASH: &str = "UPDATE accounts SET password_hash = $3,
    generation = generation + CASE WHEN password_hash <> $3 THEN 1 ELSE 0 END
    WHERE site = $1 AND id = $2 RETURNING id";
const INCREMENT_GENERATION: &str = "UPDATE accounts SET generation = generation + 1
    WHERE site = $1 AND id = $2 RETURNING generation";
const SELECT_GENERATIONS: &str = "SELECT id, generation FROM accounts
    WHERE site = $1 AND generation > 0";
const INSERT_ATTACHMENT: &str = "INSERT INTO attachments
    (id, site, conversation, name, media_type, size, created_at, state)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8)";
const ADVANCE_ATTACHMENT: &str = "UPDATE attachments
    SET name = $3, media_type = $4, size = $5, created_at = $6, state = $7
    WHERE id = $1 AND site = $2 AND state IN ($7, $8) RETURNING id";
const SELECT_ATTACHMENT_BY_ID: &str =
    "SELECT id, site, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = $1 AND id = $2";
const SELECT_ATTACHMENTS_BY_CONVERSATION: &str =
    "SELECT id, site, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = $1 AND conversation = $2 AND state <> 'pending'
    ORDER BY created_at, id";
const SELECT_ATTACHMENTS_BEFORE: &str =
    "SELECT id, site, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = $1 AND created_at < $2 ORDER BY created_at, id LIMIT $3";
const SELECT_UNSENT_ATTACHMENTS_BEFORE: &str =
    "SELECT id, site, conversation, name, media_type, size, created_at, state
    FROM attachments WHERE site = $1 AND created_at < $2
    AND state <> 'sent' AND state <> 'sending'
    ORDER BY created_at, id LIMIT $3";
const DELETE_ATTACHMENTS: &str = "DELETE FROM attachments WHERE site = $1 AND id = ANY($2)";

/// Any number of processes may use the same database.
pub struct PostgresDesk {
    pool: PostgresPool,
    /// For pages of the audit log and sums of counts, because they may read many rows.
    audit_reader_pool: PostgresPool,
    /// Only a courier opens the connections of these two pools.
    index_writer_pool: PostgresPool,
    index_reader_pool: PostgresPool,
}

impl PostgresDesk {
    /// Creates or updates the tables.
    pub async fn open(settings: &PostgresSettings) -> Result<Self, PostgresOpenError> {
        migrate_schema(settings).await?;
        Ok(Self {
            pool: PostgresPool::new(settings, DESK_CONNECTIONS)?,
            audit_reader_pool: PostgresPool::new(settings, 1)?,
            index_writer_pool: PostgresPool::new(settings, 1)?,
            index_reader_pool: PostgresPool::new(settings, 2)?,
        })
    }

    /// The version of a site; 0 if there is none.
    async fn load_site_version(&self, site: &str) -> Result<u64, DeskStoreError> {
        Ok(self
            .query_row(SELECT_SITE_VERSION, &[&site])
            .await?
            .as_ref()
            .map_or(0, row_decoding::version_from_row))
    }

    async fn query_rows(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Vec<Row>, DeskStoreError> {
        self.pool.query_rows(sql, params).await.map_err(statement_error_to_desk_error)
    }

    async fn query_row(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Option<Row>, DeskStoreError> {
        self.pool.query_row(sql, params).await.map_err(statement_error_to_desk_error)
    }
}

fn statement_error_to_desk_error(failure: StatementError) -> DeskStoreError {
    match failure {
        StatementError::Damaged(reason) => DeskStoreError::Damaged(reason),
        other => DeskStoreError::Unavailable(other.to_string()),
    }
}

/// Converts a violated unique key or reference into a refusal.
fn map_constraint_violation(failure: StatementError, taken_name: &'static str) -> DeskStoreError {
    match failure {
        StatementError::AlreadyExists(_) => DeskStoreError::Taken(taken_name),
        StatementError::MissingReference(_) => DeskStoreError::Missing("site"),
        other => statement_error_to_desk_error(other),
    }
}

/// The error for a change that names an old version.
fn site_version_conflict(version: u64) -> DeskStoreError {
    DeskStoreError::VersionConflict { entity: "site", stored_version: version }
}

/// PostgreSQL does not allow NUL in text, and refuses queries that contain it.
fn has_no_nul(text: &str) -> bool {
    !text.contains('\0')
}

#[async_trait]
impl DeskStore for PostgresDesk {
    async fn list_sites(&self) -> Result<Vec<Versioned<SiteConfig>>, DeskStoreError> {
        self.query_rows(SELECT_ALL_SITES, &[])
            .await?
            .iter()
            .map(row_decoding::site_from_row)
            .collect()
    }

    async fn find_site(
        &self,
        id: &SiteId,
    ) -> Result<Option<Versioned<SiteConfig>>, DeskStoreError> {
        self.query_row(SELECT_SITE_BY_ID, &[&id.as_str()])
            .await?
            .as_ref()
            .map(row_decoding::site_from_row)
            .transpose()
    }

    async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Versioned<SiteConfig>>, DeskStoreError> {
        if !has_no_nul(key) {
            return Ok(None);
        }
        self.query_row(SELECT_SITE_BY_KEY, &[&key])
            .await?
            .as_ref()
            .map(row_decoding::site_from_row)
            .transpose()
    }

    async fn put_site_if_unchanged(
        &self,
        site: SiteConfig,
        expected_version: u64,
    ) -> Result<u64, DeskStoreError> {
        let settings = serde_json::to_string(&site).map_err(row_decoding::damaged_error)?;
        let (id, expected) = (site.id.as_str(), expected_version.cast_signed());
        let result = if expected_version == 0 {
            self.pool.query_row(INSERT_SITE, &[&id, &site.widget_key, &settings]).await
        } else {
            self.pool.query_row(UPDATE_SITE, &[&id, &site.widget_key, &settings, &expected]).await
        };
        match result {
            Ok(Some(row)) => Ok(row_decoding::version_from_row(&row)),
            Ok(None) => Err(site_version_conflict(self.load_site_version(id).await?)),
            // If several callers add the same site, one may conflict with the winner's key before
            // it sees the winner's site. It gets the version conflict, like the others.
            Err(failure @ StatementError::AlreadyExists(_)) => {
                match self.load_site_version(id).await? {
                    stored_version if stored_version == expected_version => {
                        Err(map_constraint_violation(failure, "site key"))
                    }
                    stored_version => Err(site_version_conflict(stored_version)),
                }
            }
            Err(StatementError::OutcomeUnknown(reason)) => {
                let new_version = expected_version.saturating_add(1);
                let expected_site = Some(Versioned { version: new_version, value: site.clone() });
                let stored = self.find_site(&site.id).await?;
                if stored == expected_site {
                    Ok(new_version)
                } else {
                    Err(DeskStoreError::Unavailable(reason))
                }
            }
            Err(failure) => Err(map_constraint_violation(failure, "site key")),
        }
    }

    async fn list_accounts(&self, site: &SiteId) -> Result<Vec<AgentAccount>, DeskStoreError> {
        self.query_rows(SELECT_ACCOUNTS_BY_SITE, &[&site.as_str()])
            .await?
            .iter()
            .map(row_decoding::account_from_row)
            .collect()
    }

    async fn find_account(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<Option<AgentAccount>, DeskStoreError> {
        let found = self.query_row(SELECT_ACCOUNT_BY_ID, &[&site.as_str(), &id.as_uuid()]).await?;
        found.as_ref().map(row_decoding::account_from_row).transpose()
    }

    async fn find_account_and_password_hash(
        &self,
        site: &SiteId,
        email: &str,
    ) -> Result<Option<(AgentAccount, String)>, DeskStoreError> {
        if !has_no_nul(email) {
            return Ok(None);
        }
        let found = self.query_row(SELECT_ACCOUNT_BY_EMAIL, &[&site.as_str(), &email]).await?;
        found.map(|row| Ok((row_decoding::account_from_row(&row)?, row.get(7)))).transpose()
    }

    async fn add_account(
        &self,
        account: AgentAccount,
        password_hash: String,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &account.id.as_uuid(),
            &account.site.as_str(),
            &account.email,
            &role_name(account.role),
            &serde_json::to_string(&account.profile).map_err(row_decoding::damaged_error)?,
            &account.disabled,
            &password_hash,
        ];
        match self.pool.query_rows(INSERT_ACCOUNT, params).await {
            Ok(_) => Ok(()),
            Err(StatementError::OutcomeUnknown(reason)) => {
                let is_stored =
                    self.find_account(&account.site, account.id).await? == Some(account);
                if is_stored { Ok(()) } else { Err(DeskStoreError::Unavailable(reason)) }
            }
            Err(failure) => Err(map_constraint_violation(failure, "account")),
        }
    }

    async fn change_account(&self, account: AgentAccount) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &account.site.as_str(),
            &account.id.as_uuid(),
            &role_name(account.role),
            &serde_json::to_string(&account.profile).map_err(row_decoding::damaged_error)?,
            &account.disabled,
        ];
        // A lost answer is not checked, because repeating the change is harmless.
        let changed = self.query_row(UPDATE_ACCOUNT, params).await?;
        changed.map(drop).ok_or(DeskStoreError::Missing("account"))
    }

    async fn set_password_hash(
        &self,
        site: &SiteId,
        id: AgentId,
        password_hash: String,
    ) -> Result<(), DeskStoreError> {
        // A lost answer is not checked, because repeating the change is harmless.
        let updated = self
            .query_row(UPDATE_PASSWORD_HASH, &[&site.as_str(), &id.as_uuid(), &password_hash])
            .await?;
        updated.map(drop).ok_or(DeskStoreError::Missing("account"))
    }

    async fn revoke_account_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError> {
        // A lost answer is not checked, because repeating the call is harmless.
        let updated =
            self.query_row(INCREMENT_GENERATION, &[&site.as_str(), &id.as_uuid()]).await?;
        let row = updated.ok_or(DeskStoreError::Missing("account"))?;
        row_decoding::token_generation_from_row(&row, 0)
    }

    async fn list_token_generations(
        &self,
        site: &SiteId,
    ) -> Result<BTreeMap<AgentId, u32>, DeskStoreError> {
        let rows = self.query_rows(SELECT_GENERATIONS, &[&site.as_str()]).await?;
        let generation_of_account = |row: &Row| {
            Ok((AgentId::from_uuid(row.get(0)), row_decoding::token_generation_from_row(row, 1)?))
        };
        rows.iter().map(generation_of_account).collect()
    }

    async fn find_account_by_identity(
        &self,
        site: &SiteId,
        identity: &OidcIdentity,
    ) -> Result<Option<AgentAccount>, DeskStoreError> {
        self.select_account_by_identity(site, identity).await
    }

    async fn list_account_identities(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<Vec<OidcIdentity>, DeskStoreError> {
        self.select_identities_of_account(site, id).await
    }

    async fn bind_identity(
        &self,
        site: &SiteId,
        id: AgentId,
        identity: &OidcIdentity,
    ) -> Result<(), DeskStoreError> {
        self.insert_identity_binding(site, id, identity).await
    }

    async fn unbind_identities_and_revoke_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError> {
        self.delete_bindings_and_revoke_tokens(site, id).await
    }

    async fn add_attachment_record(
        &self,
        attachment: AttachmentRecord,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &attachment.id.as_uuid(),
            &attachment.site.as_str(),
            &attachment.conversation.as_uuid(),
            &attachment.file_name,
            &attachment.media_type,
            &i64::from(attachment.size_bytes),
            &attachment.created_at.as_millis().cast_signed(),
            &attachment_state_name(attachment.state),
        ];
        match self.pool.query_rows(INSERT_ATTACHMENT, params).await {
            Ok(_) => Ok(()),
            Err(StatementError::OutcomeUnknown(reason)) => {
                let stored = self.find_attachment_record(&attachment.site, attachment.id).await?;
                let is_stored = stored == Some(attachment);
                if is_stored { Ok(()) } else { Err(DeskStoreError::Unavailable(reason)) }
            }
            Err(failure) => Err(map_constraint_violation(failure, "attachment id")),
        }
    }

    async fn advance_attachment_record(
        &self,
        attachment: AttachmentRecord,
        previous_state: AttachmentState,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &attachment.id.as_uuid(),
            &attachment.site.as_str(),
            &attachment.file_name,
            &attachment.media_type,
            &i64::from(attachment.size_bytes),
            &attachment.created_at.as_millis().cast_signed(),
            &attachment_state_name(attachment.state),
            &attachment_state_name(previous_state),
        ];
        let changed = self.query_row(ADVANCE_ATTACHMENT, params).await?;
        changed.map(drop).ok_or(DeskStoreError::Missing("attachment"))
    }

    async fn find_attachment_record(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, DeskStoreError> {
        let found =
            self.query_row(SELECT_ATTACHMENT_BY_ID, &[&site.as_str(), &id.as_uuid()]).await?;
        found.as_ref().map(row_decoding::attachment_from_row).transpose()
    }

    async fn list_attachment_records(
        &self,
        site: &SiteId,
        query: AttachmentListQuery,
    ) -> Result<Vec<AttachmentRecord>, DeskStoreError> {
        let site = site.as_str();
        let found = match query {
            AttachmentListQuery::InConversation(conversation) => {
                self.query_rows(
                    SELECT_ATTACHMENTS_BY_CONVERSATION,
                    &[&site, &conversation.as_uuid()],
                )
                .await?
            }
            AttachmentListQuery::UploadedBefore(before, limit) => {
                let before_ms = before.as_millis().cast_signed();
                self.query_rows(SELECT_ATTACHMENTS_BEFORE, &[&site, &before_ms, &i64::from(limit)])
                    .await?
            }
            AttachmentListQuery::UnsentBefore(before, limit) => {
                let params: QueryParams<'_> =
                    &[&site, &before.as_millis().cast_signed(), &i64::from(limit)];
                self.query_rows(SELECT_UNSENT_ATTACHMENTS_BEFORE, params).await?
            }
        };
        found.iter().map(row_decoding::attachment_from_row).collect()
    }

    async fn remove_attachment_records(
        &self,
        site: &SiteId,
        ids: &[AttachmentId],
    ) -> Result<(), DeskStoreError> {
        let ids: Vec<Uuid> = ids.iter().map(|id| id.as_uuid()).collect();
        self.query_rows(DELETE_ATTACHMENTS, &[&site.as_str(), &ids]).await.map(drop)
    }

    async fn add_audit_entry(&self, entry: AuditEntry) -> Result<(), DeskStoreError> {
        self.insert_audit_entry(entry).await
    }

    async fn list_audit_entries(
        &self,
        query: AuditQuery,
    ) -> Result<Vec<AuditEntry>, DeskStoreError> {
        self.select_audit_entries(&query).await
    }
}
