//! One list on a simulated screen. It keeps only the facts that lag and audit need.

use frontdesk_client::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{self, ConversationPhase};
use std::cmp::Reverse;
use uuid::Uuid;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct ShownRow {
    id: Uuid,
    phase: ConversationPhase,
    assignee: Option<Uuid>,
}

impl ShownRow {
    fn from_state(state: &v1::ConversationState) -> Self {
        Self {
            id: parse_id(&state.conversation_id),
            phase: state.phase(),
            assignee: state.assignee.as_ref().map(|assignee| parse_id(&assignee.id)),
        }
    }
}

/// A damaged id becomes the nil id, which the audit reports as a wrong row.
fn parse_id(id: &str) -> Uuid {
    id.parse().unwrap_or_default()
}

#[derive(Default)]
pub(super) struct ShownList {
    /// Its page size is the number of watched rows.
    pub(super) query: v1::ListConversationsRequest,
    /// The list has arrived on the present connection.
    pub(super) is_current: bool,
    /// In order, with their sort values.
    rows: Vec<(i64, ShownRow)>,
    total_size: u32,
}

impl ShownList {
    pub(super) fn new(query: v1::ListConversationsRequest, page_size: u32) -> Self {
        Self { query: v1::ListConversationsRequest { page_size, ..query }, ..Self::default() }
    }

    pub(super) fn has_all_rows(&self) -> bool {
        self.rows.len() >= self.total_size as usize
    }

    pub(super) fn has_conversation(&self, id: &str) -> bool {
        let id = parse_id(id);
        self.rows.iter().any(|(_, row)| row.id == id)
    }

    /// Returns the times of the changes that the list now shows.
    pub(super) fn apply_push(&mut self, push: &v1::ListPush) -> Vec<ProtoTimestamp> {
        if push.is_snapshot {
            self.rows.clear();
            self.is_current = false;
        }

        let last_value = self.rows.last().map_or(i64::MAX, |(value, _)| *value);
        let mut replaced: Vec<Uuid> = push.removed_ids.iter().map(|id| parse_id(id)).collect();
        let mut added = Vec::new();
        let mut change_times = Vec::new();
        for pushed in &push.rows {
            let Some(state) = &pushed.conversation else { continue };
            let row = ShownRow::from_state(state);
            let value = pushed.sort_value as i64;
            if self.is_timed_change(row, value > last_value) {
                change_times.extend(state.last_event_at);
            }
            replaced.push(row.id);
            added.push((value, row));
        }

        self.rows.retain(|(_, row)| !replaced.contains(&row.id));
        self.rows.extend(added);
        self.rows.sort_by_key(|(value, row)| Reverse((*value, row.id)));
        self.total_size = push.total_size;
        self.is_current |= !push.is_partial;
        change_times
    }

    /// Like [`Self::apply_push`], for a list that is loaded again.
    pub(super) fn replace_rows(
        &mut self,
        page: &v1::ListConversationsResponse,
    ) -> Vec<ProtoTimestamp> {
        let states = &page.conversations;
        let last_known = states.iter().rposition(|one| self.has_conversation(&one.conversation_id));
        let changes = states.iter().enumerate().filter(|(index, state)| {
            self.is_timed_change(ShownRow::from_state(state), Some(*index) < last_known)
        });
        let change_times = changes.filter_map(|(_, state)| state.last_event_at).collect();

        self.rows = states.iter().map(|state| (0, ShownRow::from_state(state))).collect();
        self.total_size = page.total_size;
        self.is_current = true;
        change_times
    }

    /// Whether the row's last event has caused this change. A row also appears when others leave,
    /// when a due time passes, and up to a minute after a plain message in a live chat.
    fn is_timed_change(&self, row: ShownRow, is_above_last_row: bool) -> bool {
        if !self.is_current || self.query.needs_attention {
            return false;
        }
        match self.rows.iter().find(|(_, known)| known.id == row.id) {
            Some((_, known)) => *known != row,
            None => {
                let had_room = self.rows.len() < self.query.page_size as usize;
                row.phase != ConversationPhase::Assigned && (is_above_last_row || had_room)
            }
        }
    }

    /// Describes how the list differs from the first page that the server returns now.
    pub(super) fn find_differences(&self, page: &v1::ListConversationsResponse) -> Vec<String> {
        let shown: Vec<_> = self.rows.iter().map(|(_, row)| *row).collect();
        let stored: Vec<_> = page.conversations.iter().map(ShownRow::from_state).collect();

        let missing = stored.iter().filter(|row| !shown.contains(row));
        let extra = shown.iter().filter(|row| !stored.contains(row));
        let mut differences: Vec<_> = missing.map(|row| format!("lacks {row:?}")).collect();
        differences.extend(extra.map(|row| format!("should not have {row:?}")));
        if differences.is_empty() && shown != stored {
            differences.push("has the wrong order".to_owned());
        }
        if self.total_size != page.total_size && !page.total_size_capped {
            differences.push(format!("counts {} of {}", self.total_size, page.total_size));
        }
        differences
    }
}
