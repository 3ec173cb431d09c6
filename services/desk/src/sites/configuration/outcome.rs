//! The options and the results of applying a document.

use frontdesk_desk_core::sites::configuration::privacy::RetentionPeriods;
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

/// Where a document comes from. That decides how far its values count as decisions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum DocumentSource {
    /// A person has written it, perhaps long ago. Only the values that it contains are decisions.
    #[default]
    File,
    /// A program has edited the document in force, so an absent value is a decision too.
    Edited,
    /// An earlier version. Its values are older than any removal of access since then.
    Restore,
    /// The version before a restore. It opens only what that restore has closed.
    Undo,
}

impl DocumentSource {
    pub(super) fn is_earlier_version(self) -> bool {
        matches!(self, Self::Restore | Self::Undo)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum ConsequenceKind {
    WidensAccess,
    Publishes,
    Destroys,
    /// The setting keeps its value, because nobody has decided on one of the other kinds.
    Withheld,
}

/// An effect of a document that its author should know of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Consequence {
    pub(crate) kind: ConsequenceKind,
    /// Such as `agents`, `kim@shop.example` and `disabled`.
    pub(crate) path: Vec<String>,
    pub(crate) text: String,
    /// Only the period that gets shorter.
    pub(crate) shorter_retention: Option<RetentionPeriods>,
}

impl Consequence {
    pub(super) fn new(kind: ConsequenceKind, path: &[impl ToString], text: String) -> Self {
        let path = path.iter().map(ToString::to_string).collect();
        Self { kind, path, text, shorter_retention: None }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ApplyOptions {
    pub(crate) source: DocumentSource,
    /// Deletes what the document leaves out, except accounts.
    pub(crate) prune: bool,
    /// `None` accepts any version.
    pub(crate) expected_version: Option<u32>,
    /// Stores nothing if the document has a change that is not open to API keys, or that
    /// destroys something.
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
    pub(crate) consequences: Vec<Consequence>,
    /// Only for an earlier version: the whole configuration afterwards.
    pub(crate) restored_json: String,
}
