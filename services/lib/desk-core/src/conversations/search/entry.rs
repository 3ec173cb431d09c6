//! Computes the index entry of a conversation. Adding the same events again changes nothing.

use super::term::{Mark, Term, TermKind};
use super::tokenizer::{MinPrefixChars, for_each_indexed_word};
use frontdesk_conversation::{
    AskedQuestion, ConversationPhase, ConversationSummary, Event, EventBody, OWN_BUTTONS_QUESTION,
};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, SiteId};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::HashSet;

/// An entry with this many terms takes no further words. They are about 7,000 different words.
pub const MAX_WORD_TERMS: usize = 24_000;
/// Quotations and signatures leave the other half to what people write later.
const MAX_TERMS_FOR_FOLDED_TEXT: usize = MAX_WORD_TERMS / 2;
/// Leaves room for names, addresses and agents after the words have ended.
const MAX_PERMANENT_TERMS: usize = MAX_WORD_TERMS + 500;
const POSITION_ID_BITS: u32 = 20;

/// The numbers belong to the stored format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SearchedState {
    /// Any state but `Resolved`.
    Open = 1,
    /// Also while it is offered.
    Waiting = 2,
    Assigned = 3,
    Snoozed = 4,
    Resolved = 5,
}

impl SearchedState {
    pub(super) fn of_phase(phase: &ConversationPhase, has_assignee: bool) -> Self {
        match phase {
            ConversationPhase::Inbox if has_assignee => Self::Assigned,
            ConversationPhase::Inbox => Self::Waiting,
            ConversationPhase::Waiting | ConversationPhase::Offered(_) => Self::Waiting,
            ConversationPhase::Assigned { .. } => Self::Assigned,
            ConversationPhase::Snoozed(_) => Self::Snoozed,
            ConversationPhase::Resolved { .. } => Self::Resolved,
        }
    }
}

/// The place of a conversation in the index: its start in milliseconds, then some bits of its id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct IndexPosition(pub i64);

impl IndexPosition {
    /// After all conversations.
    pub const END: Self = Self(i64::MAX);

    /// Before all conversations that start at this time.
    pub fn first_at(time: Timestamp) -> Self {
        let latest_millis = (1 << (63 - POSITION_ID_BITS)) - 2;
        Self((time.as_millis().min(latest_millis) << POSITION_ID_BITS).cast_signed())
    }

    pub fn of_conversation(id: ConversationId, started_at: Timestamp) -> Self {
        let id_bits = id.as_uuid().as_u128() % (1 << POSITION_ID_BITS);
        Self(Self::first_at(started_at).0 | id_bits as i64)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IndexEntry {
    pub conversation: ConversationId,
    pub position: IndexPosition,
    /// Sorted, without repetitions.
    pub terms: Vec<Term>,
}

impl IndexEntry {
    /// Whether the two differ only in words.
    pub fn has_facts_of(&self, other_terms: &[Term]) -> bool {
        fn facts(terms: &[Term]) -> &[Term] {
            &terms[terms.partition_point(|term| term.is_word())..]
        }
        facts(&self.terms) == facts(other_terms)
    }
}

/// An entry that matches a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct IndexMatch {
    pub conversation: ConversationId,
    /// Continues the query with `IndexQuery::after_page`.
    pub position: IndexPosition,
}

/// The text that a person or a bot has written in this event. A question does not count, because
/// its choices would match every conversation that was asked it. Neither do the articles that the
/// assistant offers or quotes.
pub fn searchable_text(event: &Event) -> Option<&str> {
    let is_prepared = |ask: &AskedQuestion| ask.question.as_str() != OWN_BUTTONS_QUESTION;
    match &event.body {
        _ if event.by.is_assistant() || event.body.asked_question().is_some_and(is_prepared) => {
            None
        }
        EventBody::Message { text, .. }
        | EventBody::Note { text, .. }
        | EventBody::Whisper { text, .. }
        | EventBody::NoteEdited { text, .. }
        | EventBody::VoiceTranscribed { text, .. }
        | EventBody::SubjectChanged { subject: text, .. }
        | EventBody::Transferred { note: text, .. }
        | EventBody::Rated { comment: text, .. } => Some(text),
        EventBody::ContactProvided(contact) => Some(&contact.text),

        _ => None,
    }
}

/// Collects the terms of one conversation.
#[derive(Debug)]
pub struct EntryTerms<'s> {
    site: &'s SiteId,
    /// Sorted. A long conversation has thousands, so they are not hashed again for each message.
    stored: &'s [Term],
    added: HashSet<Term>,
}

impl<'s> EntryTerms<'s> {
    /// Keeps the words of the stored terms, and drops facts that may have changed.
    pub fn from_stored_terms(site: &'s SiteId, stored: &'s [Term]) -> Self {
        let stored = &stored[..stored.partition_point(|term| term.is_permanent())];
        Self { site, stored, added: [Term::of_mark(site, Mark::Any)].into() }
    }

    pub fn add_summary(&mut self, summary: &ConversationSummary) {
        self.add_fact(TermKind::Visitor, summary.visitor.id.as_bytes());
        self.add_name(&summary.visitor.name);
        for address in summary.addresses.iter() {
            let owner = address.claim().owner_id(self.site);
            self.add_term(Term::of_address_owner(self.site, owner));
            if address.is_email() {
                self.add_address(address.as_str());
            }
        }

        if let Some(customer) = &summary.customer {
            self.add_text(&customer.id);
            customer.attributes.values().for_each(|value| self.add_text(value));
        }
        summary.attributes.values().for_each(|value| self.add_text(value));

        let reference = summary.reference.to_string();
        self.add_text(&reference);
        self.add_fact(TermKind::Reference, reference);
        summary.tags.iter().for_each(|tag| self.add_tag(tag));
        self.add_queue(&summary.queue);
        self.add_state(SearchedState::of_phase(&summary.phase, summary.assignee.is_some()));
        if !summary.phase.is_live() {
            self.add_term(Term::of_mark(self.site, Mark::ReadableByAllAgents));
            self.add_fact(TermKind::ReadableInQueue, summary.queue.as_str());
        }

        for agent in summary.involved_agents() {
            self.add_fact(TermKind::Reader, agent.as_bytes());
        }
    }

    pub fn add_event(&mut self, event: &Event) {
        match &event.body {
            EventBody::Message { attachments, .. } | EventBody::Note { attachments, .. } => {
                attachments.iter().for_each(|file| self.add_text(&file.name));
            }
            EventBody::ContactProvided(contact) => {
                self.add_address(&contact.email);
                self.add_text(&contact.phone);
                self.add_text(&contact.phone.replace(|c: char| !c.is_numeric(), ""));
            }
            EventBody::Imported(run) => {
                self.add_words(
                    TermKind::Word,
                    &run.number,
                    MinPrefixChars::OF_TEXTS,
                    MAX_PERMANENT_TERMS,
                );
                for id in run.email_message_ids.values() {
                    self.add_fact(TermKind::Reference, format!("<{id}>"));
                }
            }
            EventBody::FieldsChanged { values } => {
                values.values().for_each(|value| self.add_text(value));
            }
            EventBody::Assigned { agent }
            | EventBody::AssigneeChanged { assignee: Some(agent), .. } => {
                self.add_agent(AgentId::from_uuid(agent.id))
            }
            _ => {}
        }

        self.add_text(searchable_text(event).unwrap_or_default());
        if let Some(email) = event.body.email_facts() {
            self.add_text(&email.subject);
            self.add_text(email.colleague_name().unwrap_or_default());
            // Only the whole address, because "support" would otherwise find every email.
            for address in email.to.iter().chain(&email.also_to) {
                self.add_fact(TermKind::Word, address.as_str());
            }
            for address in &email.cc {
                self.add_text(address.as_str());
            }
            let prefix = MinPrefixChars::OF_TEXTS;
            self.add_words(TermKind::Word, &email.folded_text, prefix, MAX_TERMS_FOR_FOLDED_TEXT);
        }
    }

    pub fn add_text(&mut self, text: &str) {
        self.add_words(TermKind::Word, text, MinPrefixChars::OF_TEXTS, MAX_WORD_TERMS);
    }

    pub fn add_name(&mut self, name: &str) {
        if !name.is_empty() {
            for kind in [TermKind::Name, TermKind::Word] {
                self.add_words(kind, name, MinPrefixChars::OF_NAMES, MAX_PERMANENT_TERMS);
            }
        }
    }

    /// An address counts as a name, too, so that a part of it finds the customer.
    pub fn add_address(&mut self, address: &str) {
        if !address.is_empty() && self.count_terms() < MAX_PERMANENT_TERMS {
            self.add_term(Term::of_address(self.site, address));
            for kind in [TermKind::Name, TermKind::Word] {
                self.add_words(kind, address, MinPrefixChars::OF_TEXTS, MAX_PERMANENT_TERMS);
            }
        }
    }

    pub fn add_agent(&mut self, agent: AgentId) {
        if self.count_terms() < MAX_PERMANENT_TERMS {
            self.add_fact(TermKind::Agent, agent.as_bytes());
        }
    }

    pub fn add_tag(&mut self, tag: &str) {
        self.add_term(Term::of_tag(self.site, tag));
    }

    pub fn add_queue(&mut self, queue: &QueueId) {
        self.add_fact(TermKind::Queue, queue.as_str());
    }

    pub fn add_state(&mut self, state: SearchedState) {
        self.add_fact(TermKind::State, [state as u8]);
        if state != SearchedState::Resolved {
            self.add_fact(TermKind::State, [SearchedState::Open as u8]);
        }
        if matches!(state, SearchedState::Resolved | SearchedState::Snoozed) {
            self.add_term(Term::of_mark(self.site, Mark::ReadableByAllAgents));
        }
    }

    pub fn into_entry(self, conversation: ConversationId, started_at: Timestamp) -> IndexEntry {
        let position = IndexPosition::of_conversation(conversation, started_at);
        let mut terms = Vec::with_capacity(self.count_terms());
        terms.extend(self.stored);
        terms.extend(self.added);
        // This sort finds the sorted part, and only merges it.
        terms.sort();
        IndexEntry { conversation, position, terms }
    }

    fn count_terms(&self) -> usize {
        self.stored.len() + self.added.len()
    }

    fn add_term(&mut self, term: Term) {
        if self.stored.binary_search(&term).is_err() {
            self.added.insert(term);
        }
    }

    fn add_fact(&mut self, kind: TermKind, value: impl AsRef<[u8]>) {
        self.add_term(Term::of_value(self.site, kind, value));
    }

    fn add_words(&mut self, kind: TermKind, text: &str, prefix: MinPrefixChars, max_terms: usize) {
        if self.count_terms() < max_terms {
            for_each_indexed_word(text, prefix, |word, _| {
                if self.count_terms() < max_terms {
                    self.add_fact(kind, word);
                }
            });
        }
    }
}
