//! The input and the results of the matcher, which finds the articles for a customer's question.

use crate::ids::ArticleId;
use serde::{Deserialize, Serialize};

/// If the best match is less confident, no article is worth offering.
pub const MIN_OFFER_CONFIDENCE: f32 = 0.05;
/// The most questions in one call.
pub const MAX_MATCHED_QUESTIONS: usize = 500;

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct ArticleMatch {
    pub article: ArticleId,
    /// From 0 to 1. The same value means different precision on different sites.
    pub confidence: f32,
}

/// The texts by which a site's published public articles are found, in all languages.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct MatcherExamples {
    /// Changes whenever the examples do.
    pub revision: u64,
    pub examples: Vec<(ArticleId, String)>,
}

/// Only the beginning of a question or an example counts. It fits into the 512 tokens of a small
/// model for embeddings.
pub fn cut_matched_text(text: &str) -> &str {
    crate::text::cut_to_bytes(text.trim(), 500).trim_end()
}
