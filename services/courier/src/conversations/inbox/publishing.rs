//! Commits rows of the lists, and sends them to the gateways, whose `live/lists` explains how they
//! notice a lost or late one.
//!
//! Every gateway gets the rows of every site, and drops those that nobody watches there. So no
//! courier needs to know who watches. On a busy node the rows travel with other deliveries.

use crate::CourierContext;
use frontdesk_conversation::commit_log::LogEntry;
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::conversations::inbox::{InboxRow, ListChanges, ListedPhase};
use frontdesk_desk_rpc::desk_api::ListEntry;
use frontdesk_desk_rpc::written_rows::{WrittenEntry, WrittenRows, is_recent_summary};
use frontdesk_desk_store::desk::InboxWrite;
use frontdesk_proto::internal::{Delivery, DeliveryBatch, ListDelivery, delivery::Kind};
use frontdesk_rpc::ApiError;
use prost::Message as _;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Each of the `summaries` may spare the gateways a call.
///
/// After a failure or a crash the caller writes the rows again. Even if that changes nothing, it is
/// published, and so shows the gateways that they have missed the first commit.
pub(super) async fn commit_and_publish_rows(
    context: &CourierContext,
    site: &SiteId,
    rows: &[InboxRow],
    summaries: &[Arc<ConversationSummary>],
) -> Result<(), ApiError> {
    let InboxWrite { changed_after, changes, has_replaced_inbox_row } =
        context.store.write_inbox_rows(site, rows, context.clock.now()).await?;
    let entries = build_entries(context, site, &changes, summaries).await;

    let written = WrittenRows { changed_after, changes, entries };
    let json =
        serde_json::to_vec(&written).map_err(|error| ApiError::Internal(error.to_string()))?;
    let delivery =
        ListDelivery { site: site.to_string(), written_rows: json.into(), ..Default::default() };
    publish_deliveries(context, vec![delivery]);

    let is_in_inbox =
        |row: &InboxRow| matches!(row.phase, ListedPhase::Inbox | ListedPhase::Snoozed);
    if has_replaced_inbox_row || rows.iter().any(is_in_inbox) {
        // The lists must not depend on another courier, whose audit makes up for a lost notice.
        if let Err(error) = context.inbox_notices.notice_inbox_rows(site).await {
            tracing::debug!(%site, %error, "failed to wake the assignment, it reads rows later");
        }
    }
    Ok(())
}

/// Leaves out every entry that is in doubt, because a gateway can load it from the desk.
async fn build_entries(
    context: &CourierContext,
    site: &SiteId,
    changes: &ListChanges,
    summaries: &[Arc<ConversationSummary>],
) -> Vec<WrittenEntry> {
    let now = context.clock.now();
    let rows = BTreeMap::from_iter(changes.rows.iter().map(|(id, row)| (*id, row)));
    let mut shown = Vec::new();
    let mut row_times = Vec::new();
    for summary in summaries.iter().filter(|summary| may_send_content(summary)) {
        // The row has a higher head if plain messages have followed the summary.
        if let Some(row) = rows.get(&summary.id)
            && row.head == summary.head_seq
            && is_recent_summary(summary.last_event_at, now)
        {
            shown.push(ConversationSummary::clone(summary).without_attributes());
            row_times.push(row.changed_at);
        }
    }
    if shown.is_empty() || context.store.apply_customer_names(site, &mut shown, true).await.is_err()
    {
        return Vec::new();
    }

    let entries = shown.iter().zip(row_times).map(|(summary, changed_at)| WrittenEntry {
        changed_at,
        last_event_at: summary.last_event_at,
        entry: ListEntry::of_summary(summary),
    });
    entries.collect()
}

/// Pushed lists have only unresolved rows. The desk alone decides whether they may show the name of
/// a customer whose message is not verified.
fn may_send_content(summary: &ConversationSummary) -> bool {
    let is_resolved = matches!(summary.phase, ConversationPhase::Resolved { .. });
    !(summary.erased || is_resolved || summary.reader_history.lacks_verified_message)
}

/// Plain messages write no row, but they change the preview that a list shows.
pub(super) fn publish_chat_heads(context: &CourierContext, entries: &[LogEntry]) {
    let mut chats_by_site = BTreeMap::<&SiteId, (Vec<u8>, Vec<u32>)>::new();
    for entry in entries {
        let (ids, heads) = chats_by_site.entry(&entry.site).or_default();
        ids.extend_from_slice(entry.conversation.as_bytes());
        heads.push(entry.head.get());
    }

    let deliveries = chats_by_site.into_iter().map(|(site, (ids, chat_heads))| ListDelivery {
        site: site.to_string(),
        chat_ids: ids.into(),
        chat_heads,
        ..Default::default()
    });
    publish_deliveries(context, deliveries.collect());
}

fn publish_deliveries(context: &CourierContext, lists: Vec<ListDelivery>) {
    if lists.is_empty() {
        return;
    }
    let deliveries = lists.into_iter().map(|list| Delivery { kind: Some(Kind::List(list)) });
    let batch = DeliveryBatch { deliveries: deliveries.collect(), published_at_ms: 0 };
    (context.publish_to_gateways)(batch.encode_to_vec().into());
}
