//! Calculates the effect of a document on given accounts, without a store. A replay of chats
//! uses it. It must not change the configuration.

use super::taken_addresses::TakenEmailAddresses;
use crate::sites::configuration::documents::document_base::DocumentBase;
use crate::sites::configuration::outcome::{DocumentSource, SiteConfigProblem};
use crate::sites::configuration::read_document::{accounts_of_document, read_document};
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use uuid::Uuid;

/// The configuration that a document would produce.
#[derive(Debug, Clone)]
pub struct ConfigPreview {
    /// Has no public key.
    pub site: SiteConfig,
    /// The given accounts with the document's changes.
    pub existing_accounts: Vec<AgentAccount>,
    /// Accounts that the document would create. Their ids are valid only in this preview.
    pub new_accounts: Vec<AgentAccount>,
}

/// Calculates the effect of a document.
///
/// # Errors
/// The problems of the document and their positions.
pub fn preview_config(
    text: &str,
    site: &SiteId,
    accounts: &[AgentAccount],
) -> Result<ConfigPreview, Vec<SiteConfigProblem>> {
    let base = DocumentBase {
        site: &SiteConfig { id: site.clone(), ..SiteConfig::default() },
        accounts,
        exported: "",
        prune: true,
        source: DocumentSource::Edited,
        taken_addresses: &TakenEmailAddresses::default(),
    };
    let document = read_document(text, &base, Timestamp::ZERO)?.document;
    let mut last_id = 0;
    let (listed, new_accounts) = accounts_of_document(&document, accounts, || {
        last_id += 1;
        Uuid::from_u128(last_id)
    });
    let with_changes =
        |old: &AgentAccount| listed.iter().find(|new| new.id == old.id).unwrap_or(old).clone();
    let existing_accounts = accounts.iter().map(with_changes).collect();
    Ok(ConfigPreview { site: document.site, existing_accounts, new_accounts })
}
