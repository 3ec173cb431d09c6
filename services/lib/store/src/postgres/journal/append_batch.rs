//! The consecutive appends of one conversation in a group. This module does no I/O.

use super::event_rows::{EventRow, KeyHash, pack_event_rows, unpack_key_hashes};
use super::key_index::{AppendPosition, KeyConflict};
use super::queued_append::QueuedAppend;
use crate::journal::AppendOutcome;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::CommitKind;
use frontdesk_core::ids::{Epoch, Seq, SiteId};

pub(super) struct ConversationBatch<'a> {
    pub(super) site: &'a SiteId,
    pub(super) position: AppendPosition,
    pub(super) kind: CommitKind,
    pub(super) append_count: usize,
    pub(super) rows: Vec<EventRow>,
    pub(super) keys: Vec<(KeyHash, Seq)>,
    /// With its encoding.
    pub(super) latest_summary: Option<(&'a ConversationSummary, &'a [u8])>,
    /// Set before the statement runs, which then rejects the batch.
    pub(super) key_conflict: Option<KeyConflict>,
}

impl<'a> ConversationBatch<'a> {
    pub(super) fn from_append(queued_append: &'a QueuedAppend) -> Self {
        Self::from_appends(std::slice::from_ref(queued_append))
    }

    /// `queued_appends` must not be empty.
    pub(super) fn from_appends(queued_appends: &'a [QueuedAppend]) -> Self {
        let summary_with_bytes = |queued: &'a QueuedAppend| {
            queued.append.summary.as_deref().zip(queued.encoded_summary.as_deref())
        };
        let first = &queued_appends[0].append;
        let rows = pack_event_rows(queued_appends.iter().flat_map(|queued| &queued.append.records));
        let keys = rows.iter().flat_map(|row| unpack_key_hashes(row.first_seq, &row.key_hashes));
        let kinds = queued_appends
            .iter()
            .map(|queued| CommitKind::of_commit(queued.append.summary.as_deref()));
        Self {
            site: &first.site,
            position: AppendPosition {
                conversation: first.conversation,
                epoch: first.epoch,
                head: first.expected_head,
            },
            kind: kinds.fold(CommitKind::PlainMessages, Ord::max),
            append_count: queued_appends.len(),
            keys: keys.collect(),
            rows,
            latest_summary: queued_appends.iter().rev().find_map(summary_with_bytes),
            key_conflict: None,
        }
    }

    pub(super) fn last_seq(&self) -> Seq {
        self.rows.last().map_or(self.position.head, |row| row.last_seq)
    }

    /// The reason for a rejection, given the shard's epoch and the conversation's head in the
    /// database.
    pub(super) fn explain_rejection(&self, epoch: Epoch, head: Seq) -> AppendOutcome {
        match self.key_conflict {
            _ if epoch > self.position.epoch => AppendOutcome::Fenced { epoch },
            _ if head != self.position.head => AppendOutcome::SeqConflict { head },
            Some(KeyConflict::Duplicate(seq)) => AppendOutcome::Duplicate(seq),
            Some(KeyConflict::KeysUnknown) | None => {
                AppendOutcome::Unavailable("cannot check for duplicate messages".into())
            }
        }
    }
}
