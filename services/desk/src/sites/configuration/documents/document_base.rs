//! The state of a site that a document is merged with, and checked against.

use crate::sites::configuration::outcome::DocumentSource;
use crate::sites::configuration::taken_addresses::TakenEmailAddresses;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};

/// The only parts of the platform's document that can change.
pub(crate) const SETTINGS_OF_PLATFORM: [&str; 6] =
    ["identity", "keep_card_numbers", "message_checks", "origins", "title", "webhooks"];

/// The state to which a document is applied.
pub(crate) struct DocumentBase<'b> {
    pub(crate) site: &'b SiteConfig,
    pub(crate) accounts: &'b [AgentAccount],
    /// The export of `site` and `accounts`. Empty if there is nothing to keep.
    pub(crate) exported: &'b str,
    /// The parts that the document leaves out are deleted.
    pub(crate) prune: bool,
    pub(crate) source: DocumentSource,
    pub(crate) taken_addresses: &'b TakenEmailAddresses,
}
