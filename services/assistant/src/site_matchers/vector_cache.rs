//! The vectors of a site's passages that this process knows, so that it embeds no text twice.

use super::site_index::SiteIndex;
use crate::matcher::Embedding;
use frontdesk_desk_core::knowledge::article_matcher::{Passage, VectorKey};
use std::collections::{HashMap, HashSet};
use tokio::sync::OwnedMutexGuard;
use tokio::time::Instant;

/// The remaining passages of a site with more are found by their letters.
const MAX_VECTOR_BYTES: usize = 128 << 20;

pub(super) type LockedVectors = OwnedMutexGuard<VectorCache>;

/// The embeddings of the actions' examples. They are few, so each process computes its own.
#[derive(Default)]
pub(super) struct WordingVectors {
    pub(super) model_id: String,
    pub(super) known: HashMap<String, Embedding>,
}

#[derive(Default)]
pub(super) struct VectorCache {
    pub(super) model_id: String,
    /// `keys` belong to this revision of the index.
    pub(super) revision: Option<u64>,
    /// One for each passage.
    pub(super) keys: Vec<VectorKey>,
    pub(super) known: HashMap<VectorKey, Embedding>,
    pub(super) has_read_store: bool,
    pub(super) failed_at: Option<Instant>,
}

impl VectorCache {
    pub(super) fn estimate_bytes(&self) -> usize {
        self.known.values().next().map_or(0, |vector| size_of_val(&**vector)) * self.known.len()
    }

    pub(super) fn align_with(&mut self, index: &SiteIndex) {
        self.revision = Some(index.revision);
        self.keys = index.passages().map(|passage| passage.vector_key(&self.model_id)).collect();
        self.has_read_store = false;

        let used: HashSet<_> = self.keys.iter().collect();
        self.known.retain(|key, _| used.contains(key));
    }

    pub(super) fn list_missing<'i>(&self, index: &'i SiteIndex) -> Vec<(VectorKey, &'i Passage)> {
        let has_room = self.estimate_bytes() < MAX_VECTOR_BYTES;
        let mut missing = Vec::from_iter(self.keys.iter().copied().zip(index.passages()));
        missing.retain(|(key, _)| has_room && !self.known.contains_key(key));
        missing.sort_by_key(|(key, one)| (one.section().is_some(), one.text.len(), key.0));
        missing.dedup_by_key(|(key, _)| *key);
        missing
    }
}
