//! The interface of the search index. It stores numbers that `desk-core` computes, and no text. It
//! can be rebuilt from the journal at any time.

use super::error::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_desk_core::conversations::search::{IndexEntry, IndexMatch, IndexQuery, Term};
use std::collections::BTreeMap;

/// Indexing and searching delay no short statement of the store.
#[async_trait]
pub trait SearchIndexStore: Send + Sync {
    /// The sorted terms of those conversations that have an entry.
    async fn load_index_terms(
        &self,
        site: &SiteId,
        conversations: Vec<ConversationId>,
    ) -> Result<BTreeMap<ConversationId, Vec<Term>>, DeskStoreError>;

    /// Adds entries of different conversations, or replaces their terms, all or none. An entry
    /// keeps its first position.
    async fn put_index_entries(
        &self,
        site: &SiteId,
        entries: Vec<IndexEntry>,
    ) -> Result<(), DeskStoreError>;

    /// Repeating it is harmless.
    async fn erase_index_entries(
        &self,
        site: &SiteId,
        conversations: Vec<ConversationId>,
    ) -> Result<(), DeskStoreError>;

    /// Removes the terms that entries have lost from the files that the store controls.
    async fn forget_replaced_terms(&self) -> Result<(), DeskStoreError>;

    /// At most `limit` matches, the highest position first.
    async fn find_index_matches(
        &self,
        query: &IndexQuery,
        limit: u32,
    ) -> Result<Vec<IndexMatch>, DeskStoreError>;

    /// Whether `mark_site_as_indexed` was called for this edition of the indexed words. The mark is
    /// lost together with the index.
    async fn is_site_indexed(&self, site: &SiteId, edition: u32) -> Result<bool, DeskStoreError>;

    /// Removes the marks of all editions. The entries go with their conversations.
    async fn forget_indexed_site(&self, site: &SiteId) -> Result<(), DeskStoreError>;

    async fn mark_site_as_indexed(&self, site: &SiteId, edition: u32)
    -> Result<(), DeskStoreError>;
}

/// The row that marks a site as indexed. No id of a site has a slash.
pub(crate) fn name_index_mark(site: &SiteId, edition: u32) -> String {
    format!("{site}/{edition}")
}
