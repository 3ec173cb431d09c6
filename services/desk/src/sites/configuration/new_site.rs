//! The configuration with which a site begins. Stores nothing.

use super::api::invalid_document_error;
use super::export;
use super::outcome::DocumentSource;
use super::taken_addresses::TakenEmailAddresses;
use crate::access::passwords::random_characters;
use crate::shared::error::DeskError;
use crate::sites::configuration::documents::document_base::DocumentBase;
use crate::sites::configuration::read_document::{accounts_of_document, read_document};
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation::tickets::TicketSettings;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};

const FIRST_QUEUE: &str = "general";
/// Length of the site's public key, without the prefix `pk_`.
const WIDGET_KEY_CHARS: usize = 28;

pub(crate) fn new_site_config(id: SiteId) -> Result<SiteConfig, DeskError> {
    Ok(SiteConfig {
        title: id.to_string(),
        id,
        widget_key: format!("pk_{}", random_characters(WIDGET_KEY_CHARS)),
        default_queue: FIRST_QUEUE.parse()?,
        queues: vec![QueueConfig { id: FIRST_QUEUE.parse()?, ..QueueConfig::default() }],
        ..SiteConfig::default()
    })
}

/// Applies a document to a new site that has only its administrator. Returns the site, the
/// administrator and the other accounts.
pub(crate) fn plan_new_site(
    text: &str,
    administrator: AgentAccount,
    now: Timestamp,
) -> Result<(SiteConfig, AgentAccount, Vec<AgentAccount>), DeskError> {
    let tickets = TicketSettings::with_usual_priorities().into();
    let site = &SiteConfig { tickets, ..new_site_config(administrator.site.clone())? };
    let accounts = std::slice::from_ref(&administrator);
    let exported = export::export_json(site, accounts)?;
    let taken_addresses = &TakenEmailAddresses::default();
    let base = DocumentBase {
        site,
        accounts,
        exported: &exported,
        prune: false,
        source: DocumentSource::File,
        taken_addresses,
    };
    let document = read_document(text, &base, now).map_err(invalid_document_error)?.document;
    let (mut listed, colleagues) = accounts_of_document(&document, accounts, uuid::Uuid::now_v7);
    let first = listed.pop().unwrap_or(administrator);
    if first.role != UserRole::Administrator || first.disabled || first.profile.bot {
        let advice =
            format!("list {} as an enabled person with `role: administrator`", first.email);
        return Err(DeskError::Invalid(advice));
    }
    Ok((document.site, first, colleagues))
}
