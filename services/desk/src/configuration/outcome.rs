//! The options and the results of applying a document.

use frontdesk_proto::v1::ProblemCause;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SiteConfigProblem {
    /// From 1; 0 in a part that the document leaves out.
    pub line: u64,
    pub column: u64,
    /// A path such as `queues[1].max_wait`; may be empty.
    pub field: String,
    /// One line of text.
    pub reason: String,
    pub cause: Option<Box<ProblemCause>>,
}

#[derive(derive_more::Debug, Clone, PartialEq, Eq)]
pub(crate) struct CreatedAccountWithPassword {
    pub(crate) email: String,
    /// The only copy in plain text: only its hash is stored.
    #[debug(skip)]
    pub(crate) password: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ApplyOptions {
    /// Deletes what the document leaves out, except accounts.
    pub(crate) prune: bool,
    /// `None` accepts any version.
    pub(crate) expected_version: Option<u32>,
    /// Stores nothing if the document has a change that is not open to API keys.
    pub(crate) holds_sensitive_changes: bool,
}

/// The result of applying a site's configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ApplySiteConfigResult {
    pub(crate) version: u32,
    /// One line for each difference: `+` added, `-` removed, `~` changed.
    pub(crate) change_lines: Vec<String>,
    /// The parts that the document leaves out, and that only `prune` deletes.
    pub(crate) kept_parts: Vec<String>,
    /// If this is not empty, nothing was changed.
    pub(crate) problems: Vec<SiteConfigProblem>,
    /// Such as "promote kim@shop.example". If this is not empty, nothing was changed.
    pub(crate) held_changes: Vec<String>,
    pub(crate) created_accounts: Vec<CreatedAccountWithPassword>,
}
