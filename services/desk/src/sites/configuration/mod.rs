//! A site's configuration as a document: checks, applies and exports it, and keeps its history. A
//! document with any problem must change nothing.
//!
//! A file, a settings page and a restore all reach the store through `apply`. That one step also
//! finds the `consequences` of a document: what it opens to more people, publishes or destroys.
//!
//! The settings are types of `desk-core`. Only `access_kind`, `checks`, `consequences`,
//! `guarded_settings`, `key_limits`, `new_address`, `new_rules`, `renamed_company` and `renamed_tag`
//! know single settings; the other modules follow the schema of these types.

mod access_changes;
pub(crate) mod access_kind;
pub(crate) mod api;
mod apply;
mod change_lines;
mod checks;
mod consequences;
pub(crate) mod documents;
pub(crate) mod duration_units;
mod expired_counts;
mod export;
mod guarded_settings;
mod history;
mod holidays;
mod key_limits;
mod merge;
mod new_address;
mod new_rules;
pub(crate) mod new_site;
pub(crate) mod outcome;
mod preview_config;
mod problems;
pub(crate) mod read_document;
pub(crate) mod renamed_choices;
pub(crate) mod renamed_company;
pub(crate) mod renamed_tag;
pub(crate) mod schema_check;
mod site_documents;
mod taken_addresses;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use checks::list_rejected_rules;
pub use documents::paste_damage::find_paste_damage;
pub use preview_config::{ConfigPreview, preview_config};
pub(crate) use site_documents::SiteDocuments;
pub(crate) use taken_addresses::MailboxServers;

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;

pub(crate) const FEATURE: Feature<SiteDocuments> =
    Feature { tables: FeatureTables::NONE, handlers: &[api::add_handlers], jobs: &[] };
