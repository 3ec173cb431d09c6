//! How far the erasure of a conversation has come in the journal.

use crate::{ConversationSummary, ErasedReason};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use serde::{Deserialize, Serialize};

/// A conversation whose erasure has been decided but is not finished. The journal stores it, so
/// that the erasure continues after a failure or a crash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingErasure {
    pub conversation: ConversationId,
    pub site: SiteId,
    pub reason: ErasedReason,
    /// The stored events up to this one have lost their content.
    pub erased_up_to: Seq,
}

impl PendingErasure {
    /// An erasure that has not begun.
    pub fn of_conversation(summary: &ConversationSummary, reason: ErasedReason) -> Self {
        let conversation = summary.id;
        let site = summary.site.clone();
        Self { conversation, site, reason, erased_up_to: Seq::ZERO }
    }
}

/// Where the bytes of erased data may still be, although nothing reads them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ErasedDataRemnants {
    /// In no file.
    None,
    /// In the files of a database server, until it cleans up.
    UntilVacuum,
}
