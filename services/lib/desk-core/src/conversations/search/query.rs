//! Turns a search into a query of terms.

use super::entry::{IndexEntry, IndexPosition, SearchedState};
use super::term::{Mark, Term, TermKind};
use super::tokenizer::{other_spellings, searched_stems, searched_words};
use frontdesk_conversation::content::email_address::is_address_text;
use frontdesk_core::ids::{AgentId, QueueId, SiteId, VisitorId};
use frontdesk_core::principal::Principal;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A conversation must meet all conditions. An empty text is no condition.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct SearchFilter {
    pub text: String,
    /// Words of the visitor's name or address.
    pub name: String,
    /// A whole address, or words of it.
    pub address: String,
    pub tag: String,
    /// As `ConversationReference` prints it.
    pub reference: String,
    pub agent: Option<AgentId>,
    pub queue: Option<QueueId>,
    pub state: Option<SearchedState>,
    pub started_from: Option<Timestamp>,
    pub started_before: Option<Timestamp>,
    /// The visitors and the addresses of a customer, for `IndexQuery::of_person`.
    pub customer: Option<(Vec<VisitorId>, Vec<String>)>,
}

impl SearchFilter {
    /// This filter, and those that join the groups of a code in its text. A hit matches any of them.
    pub fn list_spellings(&self) -> Vec<Self> {
        let mut filters = vec![self.clone()];
        for text in other_spellings(&self.text) {
            filters.push(Self { text, ..self.clone() });
        }
        filters
    }
}

/// How many entries a query may match. A database chooses its plan by this, never its result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum MatchFrequency {
    Rare,
    Unknown,
}

/// Selects entries of one site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct IndexQuery {
    pub site: SiteId,
    required_terms: Vec<Term>,
    /// An entry has at least one of these terms, unless there are none.
    pub reader_terms: Vec<Term>,
    /// Like `reader_terms`.
    pub person_terms: Vec<Term>,
    /// Inclusive.
    pub from: IndexPosition,
    /// Exclusive.
    pub before: IndexPosition,
    pub frequency: MatchFrequency,
}

impl IndexQuery {
    pub fn from_filter(site: &SiteId, filter: &SearchFilter) -> Self {
        let mut terms = word_terms(site, TermKind::Word, &filter.text);
        terms.extend(word_terms(site, TermKind::Name, &filter.name));
        let has_whole_address = is_address_text(filter.address.trim());
        if has_whole_address {
            terms.push(Term::of_address(site, &filter.address));
        } else {
            terms.extend(word_terms(site, TermKind::Name, &filter.address));
        }
        if !filter.tag.is_empty() {
            terms.push(Term::of_tag(site, &filter.tag));
        }

        let fact = |kind, value: &[u8]| Term::of_value(site, kind, value);
        if !filter.reference.is_empty() {
            terms.push(fact(TermKind::Reference, filter.reference.as_bytes()));
        }
        terms.extend(filter.agent.map(|agent| fact(TermKind::Agent, agent.as_bytes())));
        terms.extend(filter.queue.iter().map(|q| fact(TermKind::Queue, q.as_str().as_bytes())));
        terms.extend(filter.state.map(|state| fact(TermKind::State, &[state as u8])));

        let is_rare = has_whole_address || !filter.reference.is_empty();
        Self {
            site: site.clone(),
            required_terms: terms,
            reader_terms: Vec::new(),
            person_terms: Vec::new(),
            from: IndexPosition::first_at(filter.started_from.unwrap_or_default()),
            before: filter.started_before.map_or(IndexPosition::END, IndexPosition::first_at),
            frequency: if is_rare { MatchFrequency::Rare } else { MatchFrequency::Unknown },
        }
    }

    /// Keeps what this member of the staff may read, by the state at the time of indexing.
    #[must_use]
    pub fn readable_by(mut self, reader: &Principal) -> Self {
        if !reader.role.may_supervise() {
            let site = &self.site;
            let terms = &mut self.reader_terms;
            let in_queue =
                |q: &QueueId| Term::of_value(site, TermKind::ReadableInQueue, q.as_str());
            match reader.queues.as_list() {
                Some(queues) => terms.extend(queues.iter().map(in_queue)),
                None => terms.push(Term::of_mark(site, Mark::ReadableByAllAgents)),
            }
            terms.push(Term::of_value(site, TermKind::Reader, reader.id.as_bytes()));
        }
        self
    }

    /// Keeps conversations of these visitors, and those of others with one of these addresses.
    #[must_use]
    pub fn of_person(mut self, visitors: &[VisitorId], addresses: &[impl AsRef<str>]) -> Self {
        let site = &self.site;
        let by_address = addresses.iter().map(|address| Term::of_address(site, address.as_ref()));
        let by_id = visitors.iter().map(|v| Term::of_value(site, TermKind::Visitor, v.as_bytes()));
        self.person_terms = by_address.chain(by_id).collect();
        self.frequency = MatchFrequency::Rare;
        self
    }

    /// Selects the conversations with an address that one of these visitors owns or has owned. Anybody
    /// may have claimed that address, so a match grants nothing.
    pub fn of_address_owners(site: &SiteId, owners: &[VisitorId]) -> Self {
        let person_terms = owners.iter().map(|id| Term::of_address_owner(site, *id)).collect();
        let all = Self::from_filter(site, &SearchFilter::default());
        Self { person_terms, frequency: MatchFrequency::Rare, ..all }
    }

    /// Continues after the last entry of the previous page.
    #[must_use]
    pub fn after_page(mut self, last_position: Option<IndexPosition>) -> Self {
        self.before = self.before.min(last_position.unwrap_or(IndexPosition::END));
        self
    }

    /// An entry has all of these terms. There is at least one.
    pub fn all_terms(&self) -> Vec<Term> {
        if self.required_terms.is_empty() {
            return vec![Term::of_mark(&self.site, Mark::Any)];
        }
        self.required_terms.clone()
    }

    /// The definition of a match, which each database must follow for the entries of the site.
    pub fn matches_entry(&self, entry: &IndexEntry) -> bool {
        let has_term = |term: &Term| entry.terms.binary_search(term).is_ok();
        let has_any = |terms: &[Term]| terms.is_empty() || terms.iter().any(has_term);
        (self.from..self.before).contains(&entry.position)
            && self.required_terms.iter().all(has_term)
            && has_any(&self.reader_terms)
            && has_any(&self.person_terms)
    }
}

pub(super) fn word_terms(site: &SiteId, kind: TermKind, text: &str) -> Vec<Term> {
    // A name has no endings: Hans is not Han.
    let mut words =
        if kind == TermKind::Word { searched_stems(text) } else { searched_words(text) };
    if words.is_empty() && !text.trim().is_empty() {
        // No entry has the empty word, so `???` finds nothing rather than everything.
        words.push(String::new());
    }
    words.iter().map(|word| Term::of_value(site, kind, word)).collect()
}
