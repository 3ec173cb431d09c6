//! Applies the deliveries of the couriers to an index. Rows must never be applied out of order,
//! because an index forgets a resolved conversation, so an older row would bring it back.

use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_desk_core::conversations::inbox::ListIndex;
use frontdesk_desk_rpc::written_rows::{WrittenEntry, WrittenRows};
use frontdesk_proto::internal::ListDelivery;
use std::collections::BTreeMap;
use uuid::Uuid;

pub(super) type DeliveredEntries = BTreeMap<ConversationId, WrittenEntry>;

/// The result of the deliveries of one round.
#[derive(Default)]
pub(super) struct AppliedDeliveries {
    /// The end of the newest write, also if the index could not take it.
    pub(super) changed_until: Option<i64>,
    pub(super) has_unreadable_rows: bool,
    pub(super) entries: DeliveredEntries,
}

pub(super) fn apply_deliveries(
    index: &mut ListIndex,
    deliveries: &[ListDelivery],
) -> AppliedDeliveries {
    let mut applied = AppliedDeliveries::default();
    let mut writes = Vec::new();
    for delivery in deliveries.iter().filter(|delivery| !delivery.written_rows.is_empty()) {
        match serde_json::from_slice::<WrittenRows>(&delivery.written_rows) {
            Ok(write) => writes.push(write),
            Err(_) => applied.has_unreadable_rows = true,
        }
    }

    // The deliveries of different couriers overtake each other.
    writes.sort_by_key(|write| write.changes.changed_until);
    for WrittenRows { changed_after, changes, entries } in writes {
        applied.changed_until = Some(changes.changed_until);
        if index.changed_until() != Some(changed_after) {
            continue;
        }

        for written in entries {
            // The lists may already show a plain message that this content lacks.
            let id = written.entry.id;
            if index.find_head(id) <= Some(Seq::new(written.entry.state.head_seq)) {
                applied.entries.insert(id, written);
            }
        }
        index.apply_changes(changes);
    }

    raise_heads_of_shown_chats(index, deliveries);
    applied
}

fn raise_heads_of_shown_chats(index: &mut ListIndex, deliveries: &[ListDelivery]) {
    if deliveries.iter().all(|delivery| delivery.chat_heads.is_empty()) {
        return;
    }

    let shown = index.list_shown_live_chats();
    for delivery in deliveries {
        let (ids, _) = delivery.chat_ids.as_chunks::<16>();
        for (id, head) in ids.iter().zip(&delivery.chat_heads) {
            let id = ConversationId::from_uuid(Uuid::from_bytes(*id));
            if shown.contains(&id) {
                index.raise_head(id, Seq::new(*head));
            }
        }
    }
}
