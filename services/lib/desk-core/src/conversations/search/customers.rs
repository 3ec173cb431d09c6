//! The terms that find a customer's record.

use super::query::word_terms;
use super::term::{Term, TermKind};
use super::tokenizer::{MinPrefixChars, for_each_indexed_word, searched_words};
use crate::customers::records::CustomerRecord;
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::ids::SiteId;
use std::collections::BTreeSet;

pub fn terms_of_customer(site: &SiteId, record: &CustomerRecord) -> BTreeSet<Term> {
    let mut terms = BTreeSet::new();
    let mut add_words = |text: &str, prefix| {
        for_each_indexed_word(text, prefix, |word, _| {
            terms.insert(Term::of_value(site, TermKind::Name, word));
        });
    };
    add_words(&record.name, MinPrefixChars::OF_NAMES);
    let digits = record.phone.replace(|c: char| !c.is_numeric(), "");
    let addresses = record.addresses.iter().map(CustomerAddress::as_str);
    for text in addresses.chain([&*record.external_id, &*record.phone, &*digits]) {
        add_words(text, MinPrefixChars::OF_TEXTS);
    }
    terms
}

pub fn terms_of_customer_query(site: &SiteId, query: &str) -> Vec<Term> {
    word_terms(site, TermKind::Name, query)
}

/// Whether the name alone has all words of the query.
pub fn name_matches_query(name: &str, query: &str) -> bool {
    let mut missing = searched_words(query);
    for_each_indexed_word(name, MinPrefixChars::OF_NAMES, |word, _| {
        missing.retain(|searched| searched != word);
    });
    missing.is_empty()
}
