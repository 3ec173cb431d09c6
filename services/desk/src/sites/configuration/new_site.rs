//! The configuration with which a site begins. Stores nothing.

use super::api::invalid_document_error;
use super::export;
use super::outcome::DocumentSource;
use super::site_documents::SiteDocuments;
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
use std::sync::Arc;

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

/// The site, its administrator and the other accounts.
type PlannedSite = (SiteConfig, AgentAccount, Vec<AgentAccount>);

impl SiteDocuments {
    /// Applies a document to a new site that has only its administrator.
    pub(crate) async fn plan_new_site(
        &self,
        text: String,
        blank: SiteConfig,
        administrator: AgentAccount,
        now: Timestamp,
    ) -> Result<PlannedSite, DeskError> {
        let input = Arc::new((text, blank, administrator));
        let plan_among = |neighbours: Vec<SiteConfig>| {
            let input = input.clone();
            let grants = self.domain_grants.clone();
            self.document_worker.run_in_turn(move || {
                let (text, blank, administrator) = &*input;
                let taken =
                    TakenEmailAddresses::of_other_sites(&blank.id, neighbours.iter(), &grants);
                plan_first_document(text, blank, administrator.clone(), &taken, now)
            })
        };

        // Only the planned site tells which addresses to look for.
        let planned = plan_among(Vec::new()).await??;
        let neighbours = self.find_sites_with_addresses_of(&planned.0).await?;
        if neighbours.is_empty() { Ok(planned) } else { plan_among(neighbours).await? }
    }
}

fn plan_first_document(
    text: &str,
    blank: &SiteConfig,
    administrator: AgentAccount,
    taken_addresses: &TakenEmailAddresses,
    now: Timestamp,
) -> Result<PlannedSite, DeskError> {
    let tickets = TicketSettings::with_usual_priorities().into();
    let site = &SiteConfig { tickets, ..blank.clone() };
    let accounts = std::slice::from_ref(&administrator);
    let exported = export::export_json(site, accounts)?;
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
