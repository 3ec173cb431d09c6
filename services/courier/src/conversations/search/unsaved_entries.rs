//! Searches the entries that only memory has. A busy site has thousands, and each search asks all of
//! them. So a short filter lies beside each entry, which rules out most without a look at their terms.

use crate::follow::KeptValues;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::conversations::search::{IndexEntry, IndexMatch, IndexQuery, Term};
use std::cmp::Reverse;
use std::sync::Arc;

/// With the 300 terms of a usual chat, about 6 % of absent terms pass the filter.
const FILTER_WORDS: usize = 32;

pub(super) struct UnsavedEntries(KeptValues<IndexEntry, TermFilter>);

impl UnsavedEntries {
    pub(super) fn new() -> Self {
        Self(KeptValues::new())
    }

    pub(super) fn insert(&self, site: &SiteId, entry: &Arc<IndexEntry>) {
        self.0.insert(site, entry.conversation, entry, TermFilter::from_terms(&entry.terms));
    }

    /// The newest entries that meet any of the queries, which belong to one site.
    pub(super) fn find_matches(&self, queries: &[IndexQuery], limit: u32) -> Vec<IndexMatch> {
        let Some(first) = queries.first() else { return Vec::new() };
        let needed = Vec::from_iter(queries.iter().map(|one| (one.all_terms(), &one.reader_terms)));
        let mut candidates = self.0.list_of_site(&first.site, |filter| {
            needed.iter().any(|(all, any)| filter.may_have_all(all) && filter.may_have_any(any))
        });

        candidates.sort_by_cached_key(|entry| Reverse(entry.position));
        candidates
            .iter()
            .filter(|entry| queries.iter().any(|query| query.matches_entry(entry)))
            .take(limit as usize)
            .map(|entry| IndexMatch { conversation: entry.conversation, position: entry.position })
            .collect()
    }
}

/// A Bloom filter. A term is a hash already, and sets two bits of one word, so a test reads memory once.
struct TermFilter([u64; FILTER_WORDS]);

impl TermFilter {
    fn from_terms(terms: &[Term]) -> Self {
        let mut words = [0; FILTER_WORDS];
        for (word, bits) in terms.iter().map(place_of_term) {
            words[word] |= bits;
        }
        Self(words)
    }

    fn may_have(&self, term: &Term) -> bool {
        let (word, bits) = place_of_term(term);
        self.0[word] & bits == bits
    }

    fn may_have_all(&self, terms: &[Term]) -> bool {
        terms.iter().all(|term| self.may_have(term))
    }

    /// An empty list is no condition.
    fn may_have_any(&self, terms: &[Term]) -> bool {
        terms.is_empty() || terms.iter().any(|term| self.may_have(term))
    }
}

fn place_of_term(term: &Term) -> (usize, u64) {
    let hash = term.0.cast_unsigned();
    let bits = (1 << (hash % 64)) | (1 << (hash / 64 % 64));
    ((hash / 64 / 64) as usize % FILTER_WORDS, bits)
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::ConversationId;
    use frontdesk_core::time::Timestamp;
    use frontdesk_desk_core::conversations::search::{EntryTerms, SearchFilter};
    use uuid::Uuid;

    fn site() -> SiteId {
        "shop".parse().unwrap()
    }

    /// Chat `n` contains `order<k>x` for each divisor `k` of `n`.
    fn chat(n: u64) -> Arc<IndexEntry> {
        let site = site();
        let mut terms = EntryTerms::from_stored_terms(&site, &[]);
        for divisor in (1..=n).filter(|k| n.is_multiple_of(*k)) {
            terms.add_text(&format!("order{divisor}x"));
        }
        let id = ConversationId::from_uuid(Uuid::from_u128(n.into()));
        Arc::new(terms.into_entry(id, Timestamp::from_millis(n * 7 % 601)))
    }

    fn query(text: &str) -> IndexQuery {
        IndexQuery::from_filter(&site(), &SearchFilter { text: text.into(), ..Default::default() })
    }

    #[test]
    fn finds_the_newest_matches_as_a_scan_of_all_terms_would() {
        let mut chats = Vec::from_iter((1..=600).map(chat));
        let unsaved = UnsavedEntries::new();
        chats.iter().for_each(|entry| unsaved.insert(&site(), entry));
        chats.sort_by_key(|entry| Reverse(entry.position));

        for k in 1..=60 {
            let mut for_readers = query("");
            for_readers.reader_terms = query(&format!("order{}x absent", k + 7)).all_terms();
            let queries = [query(&format!("order{k}x order2x")), for_readers];
            let matching = chats.iter().filter(|c| queries.iter().any(|q| q.matches_entry(c)));
            let expected = Vec::from_iter(matching.take(20).map(|entry| entry.conversation));
            let found = unsaved.find_matches(&queries, 20);
            assert!(!expected.is_empty());
            assert_eq!(Vec::from_iter(found.iter().map(|one| one.conversation)), expected);
        }
    }

    #[test]
    fn filter_rules_out_most_absent_terms() {
        let term = |n: u32| query(&format!("word{n}x")).all_terms().pop().unwrap();
        let filter = TermFilter::from_terms(&Vec::from_iter((0..300).map(term)));
        let passed = (300..5_300).filter(|n| filter.may_have(&term(*n))).count();
        assert!(passed < 500, "{passed} of 5,000 passed");
    }
}
