//! Calculates the effect of a document on given accounts, without a store. `frontdesk ctl replay`
//! uses it. It must not change the configuration.

use super::mail::TakenMailAddresses;
use super::yaml_format::YamlAgent;
use super::{document_check, finish_problems, parse_config_document};
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_rpc::{AgentAccount, SiteConfig, SiteConfigProblem};
use std::collections::BTreeMap;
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
    let empty = SiteConfig {
        id: site.clone(),
        title: String::new(),
        mail: Default::default(),
        widget_key: String::new(),
        webhooks: Vec::new(),
        widget: Default::default(),
        origins: Vec::new(),
        // Replaced by the document's first queue or the default queue that it names.
        default_queue: "general".parse().expect("a slug"),
        queues: Vec::new(),
        routes: Vec::new(),
        calendars: BTreeMap::new(),
        privacy: Default::default(),
        sign_in: Default::default(),
        proof_of_work_bits: None,
        tickets: Default::default(),
        away_after_missed: None,
        rules: Default::default(),
    };
    let (document, taken) = (parse_config_document(text)?, TakenMailAddresses::default());
    let checked = document_check::check_document(document, &empty, accounts, &taken)
        .map_err(|problems| finish_problems(text, problems))?;
    let with_document_changes = |account: &AgentAccount| {
        let yaml_agent = checked.agents.iter().find(|agent| agent.email == account.email);
        yaml_agent.map_or_else(
            || account.clone(),
            |yaml_agent| document_check::account_with_document_changes(account, yaml_agent),
        )
    };
    let is_new = |agent: &&YamlAgent| accounts.iter().all(|account| account.email != agent.email);
    let new_accounts = checked.agents.iter().filter(is_new).zip(1..).map(|(agent, number)| {
        agent.to_new_account(site, AgentId::from_uuid(Uuid::from_u128(number)))
    });
    let new_accounts = new_accounts.collect();
    let existing_accounts = accounts.iter().map(with_document_changes).collect();
    Ok(ConfigPreview { site: checked.site, existing_accounts, new_accounts })
}
