//! A feature declares its kinds of access here, so that removed access stays removed.

use super::facts::{AccessFacts, LoggedFacts};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::{ChangeAttempts, DeskStoreError, Statement};

/// A statement that changes a fact must be marked as `changing`, with `ChangeTopic::Access` if no
/// cache depends on it. Otherwise the log learns of it only at the next regular comparison.
#[async_trait]
pub(crate) trait AccessKind: Sync {
    /// The log stores it, so it must never change.
    fn name(&self) -> &'static str;

    /// An older version could not replay the entry, so the kind waits for this format.
    fn needed_format(&self) -> DataFormat {
        DataFormat::FIRST
    }

    /// Whether a fact takes access away by existing, as a block does.
    fn has_restrictions(&self) -> bool {
        false
    }

    /// Whether the log must encrypt the values.
    fn has_secrets(&self) -> bool {
        false
    }

    /// Only one kind is read after its site was deleted.
    fn is_of_deleted_site(&self) -> bool {
        false
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError>;

    /// Must be safe to repeat, also by several processes at once. It must ignore a fact about an
    /// account or another object that the database lacks.
    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError>;
}

/// Stores the changed settings together with the statements that `change` returns. All desks start
/// at once after a restore, so `change` runs again if another one was faster.
pub(crate) async fn change_site_again(
    store: &DeskStore,
    site: &SiteId,
    change: impl Fn(&mut SiteConfig) -> Result<Vec<Statement>, DeskError> + Send,
) -> Result<(), DeskError> {
    let mut attempts = ChangeAttempts::default();
    while attempts.wait_for_next().await {
        let Some(stored) = store.find_site(site).await? else { return Ok(()) };
        let mut config = stored.value.clone();
        let statements = change(&mut config)?;
        if config == stored.value && statements.is_empty() {
            return Ok(());
        }

        match store.put_site_together_with(&config, stored.version, statements).await {
            Err(DeskStoreError::VersionConflict { .. }) => {}
            written => return Ok(written?),
        }
    }
    Err(DeskError::Unavailable("other calls keep changing the site".into()))
}
