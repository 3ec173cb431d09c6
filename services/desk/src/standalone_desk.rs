//! Builds the features that need only the database, each after those that it uses.

use crate::access::access_kinds::list_access_kinds;
use crate::access::accounts::Accounts;
use crate::access::api_keys::{ApiKeys, FirstOperatorKey};
use crate::access::passwords::PasswordChecker;
use crate::access::removals::RemovalLog;
use crate::access::sign_in::SignIns;
use crate::conversations::virus_scanner::ClamdAddress;
use crate::integrations::import::ImportTargets;
use crate::knowledge::articles::ArticleCache;
use crate::knowledge::help::HelpLibraries;
use crate::settings::{DeskSettings, RelaySettings};
use crate::shared::error::DeskError;
use crate::shared::site_records::SiteRecords;
use crate::sites::configuration::SiteDocuments;
use crate::sites::setup::SiteSetup;
use derive_more::Deref;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::sync::Arc;
use std::time::Duration;

/// The desk without the other roles and without jobs. Commands of operators need no more.
#[derive(Deref)]
pub struct StandaloneDesk {
    #[deref(forward)]
    pub(crate) records: Arc<SiteRecords>,
    pub(crate) documents: Arc<SiteDocuments>,
    pub accounts: Arc<Accounts>,
    pub sign_ins: Arc<SignIns>,
    pub setup: Arc<SiteSetup>,
    pub(crate) api_keys: Arc<ApiKeys>,
    pub(crate) articles: Arc<ArticleCache>,
    pub(crate) import_targets: Arc<ImportTargets>,
    pub(crate) help: Arc<HelpLibraries>,
    pub(crate) relay: Arc<RelaySettings>,
    pub(crate) retention_interval: Duration,
    pub(crate) removals: Arc<RemovalLog>,
}

impl StandaloneDesk {
    /// Fails for the settings that `new` rejects.
    pub async fn check_settings(settings: &DeskSettings) -> Result<(), DeskError> {
        settings.relay.to_checked().map_err(DeskError::Invalid)?;
        parse_scanner_address(settings)?;
        parse_operator_key(settings)?;
        PasswordChecker::new(settings).await.map(drop)
    }

    /// Needs a database with `DESK_SCHEMAS`. This takes as long as hashing one password.
    ///
    /// # Errors
    /// `Invalid` if the settings are out of range.
    pub async fn new(database: DeskDatabase, settings: &DeskSettings) -> Result<Self, DeskError> {
        let relay = Arc::new(settings.relay.to_checked().map_err(DeskError::Invalid)?);
        let erasure_log = settings.erasure_log.open_log().map_err(DeskError::Invalid)?;
        let passwords = Arc::new(PasswordChecker::new(settings).await?);
        let scanner = parse_scanner_address(settings)?;
        let kinds =
            if erasure_log.is_some() { list_access_kinds(&database).await? } else { Vec::new() };
        let records = Arc::new(SiteRecords::new(database).with_virus_scanner(scanner));
        let removals = Arc::new(RemovalLog::new(records.clone(), kinds, erasure_log));

        let documents = Arc::new(SiteDocuments::new(
            records.clone(),
            passwords.clone(),
            settings.domain_grants.clone(),
        ));
        let accounts =
            Arc::new(Accounts::new(records.clone(), passwords.clone(), documents.clone()));
        let sign_ins = Arc::new(SignIns::new(
            records.clone(),
            passwords.clone(),
            documents.clone(),
            accounts.clone(),
        ));
        let api_keys = Arc::new(ApiKeys::new(
            records.clone(),
            documents.clone(),
            accounts.clone(),
            sign_ins.clone(),
            passwords.clone(),
            parse_operator_key(settings)?,
        ));
        let setup = Arc::new(SiteSetup::new(
            records.clone(),
            passwords,
            documents.clone(),
            accounts.clone(),
            settings.setup.clone(),
        ));

        let articles = Arc::new(ArticleCache::new(records.clone()));
        let help = Arc::new(HelpLibraries::new(records.clone(), articles.clone()));
        let import_targets = Arc::new(ImportTargets::new(documents.clone(), articles.clone()));
        Ok(Self {
            records,
            documents,
            accounts,
            sign_ins,
            setup,
            api_keys,
            articles,
            import_targets,
            help,
            relay,
            retention_interval: Duration::from_secs(settings.retention_check_secs),
            removals,
        })
    }

    /// Removes the access again that a restore has brought back. A server calls it before it serves
    /// anybody, with the encryption keys loaded.
    ///
    /// # Errors
    /// The database has failed. An erasure log that is away is no error.
    pub async fn remove_restored_access(&self) -> Result<(), DeskError> {
        self.store.end_lost_sign_ins(SystemClock.now()).await?;
        self.removals.replay_before_serving().await;
        Ok(())
    }
}

fn parse_operator_key(settings: &DeskSettings) -> Result<Option<FirstOperatorKey>, DeskError> {
    settings.operator_key.as_deref().map(FirstOperatorKey::from_setting).transpose()
}

fn parse_scanner_address(settings: &DeskSettings) -> Result<Option<ClamdAddress>, DeskError> {
    let address = settings.virus_scanner.as_deref().map(ClamdAddress::from_setting);
    address.transpose().map_err(DeskError::Invalid)
}
