//! Decides what the search index contains and what a search asks for. A database only stores and
//! compares numbers (`Term`), so all databases find the same conversations, and no text of a visitor
//! or of a search reaches the syntax of a search engine.

mod customers;
mod endings;
mod entry;
mod excerpt;
mod folded_text;
mod numbers;
mod query;
mod term;
#[cfg(test)]
mod tests;
mod tokenizer;

pub use customers::{name_matches_query, terms_of_customer, terms_of_customer_query};
pub use endings::strip_ending;
pub use entry::{
    EntryTerms, IndexEntry, IndexMatch, IndexPosition, MAX_WORD_TERMS, SearchedState,
    searchable_text,
};
pub use excerpt::{Excerpt, ExcerptFinder, ExcerptPart};
pub use query::{IndexQuery, MatchFrequency, SearchFilter};
pub use term::Term;

pub(crate) use tokenizer::split_into_words;
