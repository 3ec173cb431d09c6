//! The alerts of one connection.

use super::reader_access::ReaderAccess;
use super::sent_rows::SentRows;
use frontdesk_desk_core::conversations::inbox::{
    ListIndex, MAX_COUNTED_ALERTS, MAX_LISTED_ALERTS, OpenList,
};
use frontdesk_desk_rpc::list_requests::alert_to_proto;
use frontdesk_proto::v1;

#[derive(Default)]
pub(super) struct PushedAlerts {
    list: Option<OpenList>,
    sent_rows: SentRows,
    sent_version: Option<u64>,
    /// `None` before the snapshot.
    sent_total: Option<u32>,
}

impl PushedAlerts {
    pub(super) fn forget_access(&mut self) {
        self.list = None;
        self.sent_version = None;
    }

    pub(super) fn are_outdated(&self, index: &ListIndex) -> bool {
        self.list.as_ref().is_none_or(|list| self.sent_version != Some(index.rows_version(list)))
    }

    /// The caller must send the result.
    pub(super) fn take_push(
        &mut self,
        index: &mut ListIndex,
        access: &ReaderAccess,
    ) -> Option<v1::AlertsPush> {
        let list = self.list.get_or_insert_with(|| access.open_alerts(index));
        let total_size = index.count_rows(list).min(MAX_COUNTED_ALERTS);
        let old_total = self.sent_total.replace(total_size);
        let mut push =
            v1::AlertsPush { is_snapshot: old_total.is_none(), total_size, ..Default::default() };

        let version = index.rows_version(list);
        if self.sent_version.replace(version) != Some(version) {
            let rows = index.first_rows(list, MAX_LISTED_ALERTS as usize);
            push.removed_ids = self.sent_rows.keep_only(&rows);
            for row in rows {
                if !self.sent_rows.is_current(&row)
                    && let Some(kind) = index.find_alert(row.conversation)
                    && self.sent_rows.record_row(&row, Some(kind as u64))
                {
                    push.alerts.push(alert_to_proto(row.conversation, kind, row.sort_value));
                }
            }
        }

        let has_changed_rows = !push.alerts.is_empty() || !push.removed_ids.is_empty();
        (has_changed_rows || old_total != Some(total_size)).then_some(push)
    }
}
