//! The rows of one list as its client has them. It keeps hashes, and never their content.

use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::conversations::inbox::RankedRow;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct SentRows(BTreeMap<ConversationId, SentRow>);

struct SentRow {
    /// The `changed_at` at which the content was read. `None` asks for another read.
    read_at: Option<i64>,
    /// The sort value and a hash of the content. `None` if the row was withheld.
    shown: Option<(i64, u64)>,
}

impl SentRows {
    pub(super) fn is_current(&self, row: &RankedRow) -> bool {
        self.0.get(&row.conversation).is_some_and(|sent| sent.read_at == Some(row.changed_at))
    }

    pub(super) fn outdate_all(&mut self) {
        self.0.values_mut().for_each(|sent| sent.read_at = None);
    }

    /// Returns the ids that the client must remove.
    pub(super) fn keep_only(&mut self, rows: &[RankedRow]) -> Vec<String> {
        let mut kept: Vec<_> = rows.iter().map(|row| row.conversation).collect();
        kept.sort_unstable();

        let mut removed = Vec::new();
        self.0.retain(|id, sent| {
            let is_kept = kept.binary_search(id).is_ok();
            removed.extend((!is_kept && sent.shown.is_some()).then(|| id.to_string()));
            is_kept
        });
        removed
    }

    /// `None` withholds the row. Returns whether the client must be told.
    pub(super) fn record_row(&mut self, row: &RankedRow, content_hash: Option<u64>) -> bool {
        let shown = content_hash.map(|hash| (row.sort_value, hash));
        let old = self.0.insert(row.conversation, SentRow { read_at: Some(row.changed_at), shown });
        old.and_then(|sent| sent.shown) != shown
    }
}
