//! One watched list of one connection. A round first plans its push, then loads the content that all
//! plans need, and then sends. A plan that is not sent changes nothing, so the next round repeats it.

use super::encoded_rows::{LoadedRows, append_list_frame};
use super::reader_access::ReaderAccess;
use super::sent_rows::SentRows;
use crate::live::frames::outbox::{FrameDurability, Outbox};
use frontdesk_core::ids::AgentId;
use frontdesk_desk_core::conversations::inbox::{
    DEFAULT_LIST_SIZE, ListIndex, OpenList, RankedRow,
};
use frontdesk_desk_rpc::list_requests::format_list_token;
use frontdesk_proto::v1;
use std::time::Duration;
use tokio::time::Instant;

/// About 100 KB of JSON, far below the hard limit of an outbox.
const MAX_ROWS_PER_PUSH: usize = 100;
const MAX_REREAD_ROUND_PAUSE: Duration = Duration::from_secs(4);

/// The time of a round, and pauses that grow with the team, so that the work in a second does not.
#[derive(Clone, Copy)]
pub(super) struct RoundPace {
    pub(super) now: Instant,
    /// Between pushes that only others have caused, and that have no rows.
    pub(super) counts_pause: Duration,
    /// Replaces `counts_pause` when the alerts have changed.
    pub(super) alerts_pause: Duration,
    /// Between reads of unchanged rows, which find new read marks and names.
    reread_pause: Duration,
    may_reread: bool,
    /// Between two pushes with `reload_resolved`.
    reload_pause: Duration,
}

impl RoundPace {
    pub(super) fn new(watchers: u32, lists_with_resolved: u32) -> Self {
        let at_rate = |count: u32, per_second: u32| Duration::from_secs(1) * count / per_second;
        Self {
            now: Instant::now(),
            counts_pause: at_rate(watchers, 200).min(Duration::from_millis(4_700)),
            alerts_pause: at_rate(watchers, 1_000).min(Duration::from_millis(1_900)),
            reread_pause: at_rate(watchers, 2).max(Duration::from_secs(4)),
            may_reread: true,
            reload_pause: at_rate(lists_with_resolved, 10).max(Duration::from_secs(1)),
        }
    }

    /// A round with a reread calls the desk, so a large team gathers its rereads in few rounds. In
    /// a small team that pause is shorter than a round.
    pub(super) fn gathering_rereads(self, next_reread_round: &mut Instant) -> Self {
        let may_reread = self.now >= *next_reread_round;
        if may_reread {
            *next_reread_round = self.now + (self.reread_pause / 16).min(MAX_REREAD_ROUND_PAUSE);
        }
        Self { may_reread, ..self }
    }

    /// Agents who have reconnected together must not read their rows again together.
    pub(super) fn staggered_for(self, agent: AgentId) -> Self {
        let random_byte = u32::from(agent.as_uuid().as_bytes()[15]);
        Self { reread_pause: self.reread_pause * (256 + random_byte) / 512, ..self }
    }
}

#[derive(Default)]
pub(super) struct ListPushPlan {
    push: v1::ListPush,
    /// The new total is reason enough for a push.
    is_total_due: bool,
    first_rows: Vec<RankedRow>,
    /// Their content must be loaded.
    pub(super) outdated_rows: Vec<RankedRow>,
    rows_version: u64,
    resolved_version: u64,
}

pub(super) struct PushedList {
    id: u32,
    query: v1::ListConversationsRequest,
    size: usize,
    /// `None` until it is opened. The error is for the client.
    list: Option<Result<OpenList, String>>,
    pub(super) includes_resolved: bool,
    sent_rows: SentRows,
    /// Without its rows. `None` before the snapshot.
    last_push: Option<v1::ListPush>,
    /// `None` until the client has all rows.
    sent_version: Option<u64>,
    resolved_version: u64,
    reloaded_at: Instant,
    reread_at: Instant,
}

impl PushedList {
    /// Continues the list of `earlier` that has the same id and query.
    pub(super) fn for_request(wanted: &v1::WatchedList, earlier: &mut Vec<Self>) -> Self {
        let query = wanted.query.clone().unwrap_or_default();
        let size = if wanted.size == 0 { DEFAULT_LIST_SIZE } else { wanted.size };
        let size = size as usize;
        match earlier.iter().position(|list| list.id == wanted.list_id && list.query == query) {
            Some(same) => Self { size, sent_version: None, ..earlier.swap_remove(same) },
            None => Self {
                id: wanted.list_id,
                query,
                size,
                list: None,
                includes_resolved: false,
                sent_rows: SentRows::default(),
                last_push: None,
                sent_version: None,
                resolved_version: 0,
                reloaded_at: Instant::now(),
                reread_at: Instant::now(),
            },
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        self.sent_version.is_some()
    }

    pub(super) fn forget_access(&mut self) {
        self.list = None;
        // No index reaches this version, so the client also reloads its resolved rows.
        self.resolved_version = u64::MAX;
        self.reread_rows();
    }

    fn reread_rows(&mut self) {
        self.sent_rows.outdate_all();
        self.sent_version = None;
        self.reread_at = Instant::now();
    }

    /// `None` if there is nothing to send.
    pub(super) fn plan_push(
        &mut self,
        index: &mut ListIndex,
        access: &ReaderAccess,
        pace: RoundPace,
        are_counts_due: bool,
    ) -> Option<ListPushPlan> {
        if pace.may_reread && self.is_complete() && pace.now >= self.reread_at + pace.reread_pause {
            self.reread_rows();
        }

        let mut plan = ListPushPlan::default();
        let opened = self.list.get_or_insert_with(|| {
            let (list, filter) = access.open_list(index, &self.query).map_err(|e| e.to_string())?;
            self.includes_resolved = filter.includes_resolved();
            Ok(list)
        });
        let list = match opened {
            Ok(list) => list,
            Err(error) => {
                plan.push.error = error.clone();
                return self.sent_version.is_none().then_some(plan);
            }
        };

        plan.rows_version = index.rows_version(list);
        plan.resolved_version = index.resolved_version(list);
        plan.push.total_size = index.count_rows(list);
        plan.push.reload_resolved = self.includes_resolved
            && plan.resolved_version != self.resolved_version
            && pace.now >= self.reloaded_at + pace.reload_pause;
        let sent_total = self.last_push.as_ref().map(|push| push.total_size);
        plan.is_total_due = are_counts_due && sent_total != Some(plan.push.total_size);
        if self.sent_version == Some(plan.rows_version)
            && !plan.is_total_due
            && !plan.push.reload_resolved
        {
            return None;
        }

        plan.first_rows = index.first_rows(list, self.size);
        let mut outdated = plan.first_rows.iter().filter(|row| !self.sent_rows.is_current(row));
        plan.outdated_rows = outdated.by_ref().take(MAX_ROWS_PER_PUSH).copied().collect();
        plan.push.is_partial = outdated.next().is_some();
        Some(plan)
    }

    /// The index may be behind, so the audience of the content decides who gets a row.
    pub(super) fn send_planned_push(
        &mut self,
        plan: ListPushPlan,
        loaded: &mut LoadedRows,
        access: &ReaderAccess,
        outbox: &Outbox,
    ) {
        let format = outbox.format();
        let is_snapshot = self.last_push.is_none();
        let removed_ids = self.sent_rows.keep_only(&plan.first_rows);
        let mut push = v1::ListPush { list_id: self.id, is_snapshot, removed_ids, ..plan.push };
        let mut rows = Vec::new();
        for row in &plan.outdated_rows {
            let content = loaded.get_mut(&row.conversation);
            let content = content.filter(|content| access.may_list(&content.entry.audience));
            if self.sent_rows.record_row(row, content.as_ref().map(|c| c.content_hash)) {
                match content {
                    Some(content) => rows.push(content.get_or_encode_row(format, row.sort_value)),
                    None => push.removed_ids.push(row.conversation.to_string()),
                }
            }
        }

        self.sent_version = (!push.is_partial).then_some(plan.rows_version);
        if is_snapshot || push.reload_resolved {
            self.resolved_version = plan.resolved_version;
            self.reloaded_at = Instant::now();
        }
        let has_changed_rows = !rows.is_empty() || !push.removed_ids.is_empty();
        let has_new_status = self
            .last_push
            .as_ref()
            .is_none_or(|last| last.error != push.error || (last.is_partial && !push.is_partial));
        if !(has_changed_rows || has_new_status || plan.is_total_due || push.reload_resolved) {
            return;
        }

        if let Some(last) = plan.first_rows.last().filter(|_| push.total_size as usize > self.size)
        {
            push.next_page_token = format_list_token(&self.query, last.position());
        }
        let write = |out: &mut Vec<u8>| append_list_frame(format, &push, &rows, out);
        outbox.push_frame_with(FrameDurability::Durable, write);
        self.last_push = Some(v1::ListPush { removed_ids: Vec::new(), ..push });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rounds of a minute that may read rows again.
    fn count_reread_rounds(watchers: u32) -> usize {
        let pace = RoundPace::new(watchers, 0);
        let mut next_reread_round = pace.now;
        let times = (0..150).map(|round| pace.now + Duration::from_millis(400 * round));
        let paces = times.map(|now| RoundPace { now, ..pace });
        paces.filter(|pace| pace.gathering_rereads(&mut next_reread_round).may_reread).count()
    }

    #[test]
    fn only_a_large_team_gathers_its_rereads() {
        assert_eq!(count_reread_rounds(10), 150);
        assert_eq!(count_reread_rounds(300), 15);
    }
}
