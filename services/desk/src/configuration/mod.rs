//! A site's configuration as a document: checks, applies and exports it, and keeps its history. A
//! document with any problem must change nothing.
//!
//! The settings are types of `core`. Only `checks`, `key_limits`, `new_address`, `new_rules` and
//! `renamed_tag` know single settings; the other modules follow the schema of these types.

pub(crate) mod api;
mod apply;
mod change_lines;
mod checks;
mod document_tree;
mod document_worker;
mod export;
mod history;
mod key_limits;
mod merge;
mod new_address;
mod new_rules;
pub(crate) mod new_site;
pub(crate) mod outcome;
mod preview_config;
mod problems;
mod read_document;
mod renamed_tag;
mod schema_check;
#[cfg(test)]
pub(crate) mod tests;

pub use preview_config::{ConfigPreview, preview_config};

pub(crate) use checks::MailboxServers;

use crate::feature::Feature;
use crate::passwords::PasswordChecker;
use crate::state::DeskState;
use derive_more::Deref;
use document_worker::DocumentWorker;
use frontdesk_core::ids::AgentId;
use frontdesk_desk_core::site::{AgentAccount, SiteDocument};
use frontdesk_desk_store::desk::FeatureTables;
use serde_json::Value;
use std::collections::HashMap;
use std::sync::Arc;
use uuid::Uuid;

pub(crate) const FEATURE: Feature<SiteDocuments> =
    Feature { tables: FeatureTables::NONE, handlers: &[api::add_handlers], jobs: &[] };

/// Applies and exports the documents of all sites.
#[derive(Deref)]
pub(crate) struct SiteDocuments {
    #[deref(forward)]
    desk: Arc<DeskState>,
    password_checker: Arc<PasswordChecker>,
    document_worker: DocumentWorker,
    shared_email_domains: Vec<String>,
}

impl SiteDocuments {
    pub(crate) fn new(
        desk: Arc<DeskState>,
        password_checker: Arc<PasswordChecker>,
        shared_email_domains: Vec<String>,
    ) -> Self {
        Self {
            desk,
            password_checker,
            document_worker: DocumentWorker::default(),
            shared_email_domains,
        }
    }
}

/// The accounts that the document lists, as they will be: those that exist, and the new ones.
fn accounts_of_document(
    document: &SiteDocument,
    accounts: &[AgentAccount],
    mut new_id: impl FnMut() -> Uuid,
) -> (Vec<AgentAccount>, Vec<AgentAccount>) {
    let by_email: HashMap<_, _> = accounts.iter().map(|a| (&a.email, a)).collect();
    let site = &document.site.id;
    let mut existing = Vec::new();
    let mut new = Vec::new();
    for agent in &document.agents {
        match by_email.get(&agent.email) {
            Some(old) => existing.push(AgentAccount {
                sign_ins: old.sign_ins.clone(),
                ..agent.to_account(site, old.id, old.token_generation)
            }),
            None => new.push(agent.to_account(site, AgentId::from_uuid(new_id()), 0)),
        }
    }
    (existing, new)
}

/// For a list of named items: what an item is called, such as `queue`, and the field with its name.
fn item_kind_and_key(list_schema: &Value) -> Option<(String, &str)> {
    let item = &list_schema["items"];
    Some((item["title"].as_str()?.to_lowercase(), item["x-key"].as_str()?))
}
