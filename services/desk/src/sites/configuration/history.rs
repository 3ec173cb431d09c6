//! Reads the document in force, and keeps its earlier versions.
//!
//! The site and its accounts are the truth. If they differ from the newest stored document, reading
//! them adds a version. So a version never stands for two different documents.

use super::change_lines::shorten_line;
use super::outcome::{ApplyOptions, DocumentSource};
use super::site_documents::SiteDocuments;
use super::{change_lines, export};
use crate::shared::error::DeskError;
use crate::sites::config_history::store::{ConfigChange, StoredConfigVersion};
use crate::sites::configuration::read_document::to_stored_form;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::history::{ConfigAuthor, ConfigVersion};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_store::desk::{ChangeAttempts, DeskStoreError, Versioned};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use serde_json::Value;

/// Limits for the history of a site.
const MAX_VERSIONS: u32 = 500;
const MAX_HISTORY_BYTES: u32 = 32 * 1024 * 1024;
/// Limits for the change lines of a version. Its document is always complete.
const MAX_CHANGE_LINES: usize = 200;
const MAX_CHANGE_LINE_BYTES: usize = 500;

/// The configuration in force, read from the store.
pub(super) struct CurrentConfig {
    pub(super) site: Versioned<SiteConfig>,
    pub(super) accounts: Vec<AgentAccount>,
    pub(super) history_entry: StoredConfigVersion,
}

impl SiteDocuments {
    /// Adds a version after `author` has changed an account without a document. If this fails, the
    /// next reader of the document adds the version, without an author.
    pub(crate) async fn record_config_version(&self, site: &SiteId, author: ConfigAuthor) {
        if let Err(error) = self.load_current_config(site, Some(author)).await {
            tracing::warn!(
                event = "desk.config_version_not_recorded",
                %site,
                %error,
                "failed to add a change to the history, it will appear without its author"
            );
        }
    }

    /// The document in force, and options that apply an edit only while it stays in force.
    pub(super) async fn load_document_to_edit(
        &self,
        site: &SiteId,
    ) -> Result<(Value, ApplyOptions), DeskError> {
        let current = self.load_current_config(site, None).await?.history_entry;
        let document = current.document.parse::<Value>();
        let document = document.map_err(|e| DeskError::Internal(e.to_string()))?;

        let expected_version = Some(current.version.number);
        let source = DocumentSource::Edited;
        Ok((document, ApplyOptions { source, expected_version, ..ApplyOptions::default() }))
    }

    /// An earlier document, and options that restore it only while the current one stays in force.
    pub(super) async fn load_version_to_restore(
        &self,
        site: &SiteId,
        number: u32,
    ) -> Result<(String, ApplyOptions), DeskError> {
        let current = self.load_current_config(site, None).await?.history_entry.version;
        let earlier = self.store.find_config_version(site, Some(number)).await?;
        let earlier = earlier.ok_or(DeskError::NotFound("version"))?;

        let is_undo = current.is_restore && number == current.number - 1;
        let options = ApplyOptions {
            source: if is_undo { DocumentSource::Undo } else { DocumentSource::Restore },
            prune: true,
            expected_version: Some(current.number),
            holds_sensitive_changes: false,
        };
        Ok((earlier.document, options))
    }

    /// The newest version of which the text is an unchanged export.
    pub(super) async fn find_version_with_text(
        &self,
        site: &SiteId,
        text: &str,
    ) -> Result<Option<u32>, DeskError> {
        let text = text.to_owned();
        let stored_form = self.document_worker.run_in_turn(move || to_stored_form(&text)).await?;
        let Some(document) = stored_form else { return Ok(None) };
        Ok(self.store.find_version_with_document(site, &document).await?)
    }

    /// `author` is recorded if a version must be added.
    pub(super) async fn load_current_config(
        &self,
        id: &SiteId,
        author: Option<ConfigAuthor>,
    ) -> Result<CurrentConfig, DeskError> {
        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            // The site comes first. Its version then proves that the later reads belong to it.
            let site = self.store.find_site(id).await?.ok_or(DeskError::NotFound("site"))?;
            let newest = self.store.find_config_version(id, None).await?;
            let accounts = self.store.list_accounts(id).await?;
            let document = export::export_json(&site.value, &accounts)?;
            let now = SystemClock.now();
            let version = match newest {
                Some(history_entry) if history_entry.document == document => {
                    return Ok(CurrentConfig { site, accounts, history_entry });
                }
                Some(newest) => {
                    let lines = change_lines::describe_changes(&newest.document, &document);
                    new_version(newest.version.number + 1, now, author.clone(), &lines)
                }
                None => new_version(1, now, None, &[]),
            };

            let history_entry = StoredConfigVersion { version, document };
            let change = ConfigChange {
                site: site.clone(),
                changed_accounts: Vec::new(),
                with_changed_queues: Vec::new(),
                new_accounts: Vec::new(),
                history_entry: history_entry.clone(),
            };
            if self.commit_unless_outdated(change).await? {
                let site = Versioned { version: site.version + 1, ..site };
                return Ok(CurrentConfig { site, accounts, history_entry });
            }
        }
        Err(keeps_changing_error())
    }

    /// Returns `false` if another change came first. Nothing is stored then.
    pub(super) async fn commit_unless_outdated(
        &self,
        change: ConfigChange,
    ) -> Result<bool, DeskError> {
        // Before the commit, so that an error cannot hide a change that was stored.
        let site = &change.site.value.id;
        self.store.remove_old_config_versions(site, MAX_VERSIONS - 1, MAX_HISTORY_BYTES).await?;
        match self.store.commit_config_change(change).await {
            Ok(()) => Ok(true),
            Err(DeskStoreError::VersionConflict { .. } | DeskStoreError::Taken(_)) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Reads only one small row if `known_version` is in force.
    pub(crate) async fn export_site_document(
        &self,
        site: &SiteId,
        known_version: u32,
    ) -> Result<v1::Configuration, DeskError> {
        let newest = self.list_config_history(site, u32::MAX, 1).await?.pop();
        match newest.filter(|newest| newest.version == known_version) {
            Some(unchanged) => Ok(v1::Configuration {
                version: known_version,
                change: Some(unchanged),
                ..v1::Configuration::default()
            }),
            None => {
                let stored = self.load_current_config(site, None).await?.history_entry;
                self.document_worker.run_in_turn(move || to_configuration(stored)).await?
            }
        }
    }

    pub(crate) async fn export_config_version(
        &self,
        site: &SiteId,
        number: u32,
    ) -> Result<v1::Configuration, DeskError> {
        let stored = self.store.find_config_version(site, Some(number)).await?;
        let stored = stored.ok_or(DeskError::NotFound("version"))?;
        self.document_worker.run_in_turn(move || to_configuration(stored)).await?
    }

    pub(crate) async fn list_config_history(
        &self,
        site: &SiteId,
        before: u32,
        limit: u32,
    ) -> Result<Vec<v1::ConfigurationVersion>, DeskError> {
        let versions = self.store.list_config_versions(site, before, limit).await?;
        Ok(versions.into_iter().map(config_version_to_proto).collect())
    }
}

pub(super) fn keeps_changing_error() -> DeskError {
    DeskError::Unavailable("other calls keep changing the site".into())
}

pub(super) fn new_version(
    number: u32,
    created_at: Timestamp,
    author: Option<ConfigAuthor>,
    change_lines: &[String],
) -> ConfigVersion {
    let shorten = |line: &String| shorten_line(line, MAX_CHANGE_LINE_BYTES);
    let change_lines = change_lines.iter().take(MAX_CHANGE_LINES).map(shorten).collect();
    ConfigVersion { number, created_at, author, change_lines, is_restore: false }
}

fn to_configuration(stored: StoredConfigVersion) -> Result<v1::Configuration, DeskError> {
    let json = export::with_clear_units(&stored.document)?;
    Ok(v1::Configuration {
        version: stored.version.number,
        yaml: export::json_to_yaml(&json)?,
        json,
        change: Some(config_version_to_proto(stored.version)),
    })
}

fn config_version_to_proto(version: ConfigVersion) -> v1::ConfigurationVersion {
    let author = version.author.map(|author| (author.id.to_string(), author.name.to_string()));
    let (author_id, author_name) = author.unwrap_or_default();
    v1::ConfigurationVersion {
        version: version.number,
        created_at: Some(timestamp_to_proto(version.created_at)),
        author_id,
        author_name,
        changes: version.change_lines,
    }
}
