//! The state of a site that a document is merged with, and checked against.

use super::taken_addresses::TakenEmailAddresses;
use frontdesk_desk_core::site::{AgentAccount, SiteConfig};

/// The state to which a document is applied.
pub(super) struct DocumentBase<'b> {
    pub(super) site: &'b SiteConfig,
    pub(super) accounts: &'b [AgentAccount],
    /// The export of `site`, if the parts that the document leaves out stay.
    pub(super) kept_document: Option<&'b str>,
    pub(super) taken_addresses: &'b TakenEmailAddresses,
}
