//! Reads a customer's message as a question, a greeting, thanks or a rating.

pub(crate) mod phrases;
pub(crate) mod praise;
mod praise_phrases;
pub(crate) mod ratings;
pub(crate) mod verdict;
pub(crate) mod wording;
