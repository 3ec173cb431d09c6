//! The unresolved rows of one site in memory. A change costs one test for each distinct view, and
//! must never cost work for each agent.
//!
//! A reader's list is the union of shared parts, which name no reader, and of the few rows in which
//! the reader takes part.

use super::row_conditions::{IndexedRow, ListSorting, RankedRow, RowConditions};
use super::shared_part::{SharedPart, keep_highest};
use super::{AgentHash, AlertReader, InboxFilter, ListFact, ListTerm, ListedPhase};
use crate::team::work_alerts::AlertKind;
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::principal::ReadableQueues;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::Arc;
use uuid::Uuid;

type RowsById = BTreeMap<ConversationId, Arc<IndexedRow>>;

/// Says which stored rows an index needs next.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ListCursor {
    /// In microseconds. `None` begins at the site's last change.
    pub changed_after: Option<i64>,
    /// Also asks for a `RowSlice` after this id.
    pub slice_after: Option<ConversationId>,
    /// The index lacks rows, which the desk reports to Health.
    pub has_overflowed: bool,
}

/// Answers a `ListCursor`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ListChanges {
    /// They include resolved and erased ones.
    pub rows: Vec<(ConversationId, IndexedRow)>,
    pub changed_until: i64,
    pub has_more: bool,
    /// It was read after `rows`.
    pub slice: Option<RowSlice>,
}

/// All unresolved rows in a range of ids. Slices first load an index. Later they repair it, such as
/// after a failover that has lost changes.
#[derive(Debug, Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct RowSlice {
    pub rows: Vec<(ConversationId, IndexedRow)>,
    /// The end of the range, inclusive. `None` in the last slice.
    pub until: Option<ConversationId>,
}

/// One reader's list. It is valid only for the index that has opened it.
#[derive(Debug)]
pub struct OpenList {
    /// With their numbers. No row is in two of them.
    parts: Vec<(u64, Arc<RowConditions>)>,
    agent_hash: AgentHash,
    own_test: RowConditions,
    /// The count of own rows outside the parts, and the version at which they were counted.
    own_count: usize,
    own_version: u64,
}

#[derive(Debug, Default)]
struct AgentRows {
    rows: RowsById,
    version: u64,
    resolved_version: u64,
}

#[derive(Debug, Default)]
pub struct ListIndex {
    rows: RowsById,
    max_rows: usize,
    /// The passes of slices that must still end before the index has the rows that it has left out.
    passes_until_complete: u8,
    agents: BTreeMap<AgentHash, AgentRows>,
    parts: BTreeMap<u64, SharedPart>,
    part_numbers: BTreeMap<RowConditions, u64>,
    /// Counts changes and new parts.
    version: u64,
    resolved_version: u64,
    erased_version: u64,
    changed_until: Option<i64>,
    sliced_until: Option<ConversationId>,
    is_loaded: bool,
    scanned_rows: usize,
}

impl ListIndex {
    /// A row takes about 200 bytes. The index leaves out those beyond `max_rows`.
    pub fn new(max_rows: usize) -> Self {
        Self { max_rows, ..Self::default() }
    }

    pub fn is_loaded(&self) -> bool {
        self.is_loaded
    }

    pub fn has_overflowed(&self) -> bool {
        self.passes_until_complete > 0
    }

    /// The rows that lists have scanned since the last call.
    pub fn take_scanned_rows(&mut self) -> usize {
        std::mem::take(&mut self.scanned_rows)
    }

    pub fn next_cursor(&self, wants_repair: bool) -> ListCursor {
        let slice_after = (wants_repair || !self.is_loaded).then(|| self.slice_start());
        ListCursor {
            changed_after: self.changed_until,
            slice_after,
            has_overflowed: self.has_overflowed(),
        }
    }

    fn slice_start(&self) -> ConversationId {
        self.sliced_until.unwrap_or(ConversationId::from_uuid(Uuid::nil()))
    }

    /// The index has all changes up to this time. `None` before its first answer.
    pub fn changed_until(&self) -> Option<i64> {
        self.changed_until
    }

    /// Takes the answer to the latest cursor, or other changes that begin at `changed_until`.
    pub fn apply_changes(&mut self, changes: ListChanges) {
        self.changed_until = Some(changes.changed_until);
        for (id, row) in changes.rows {
            let is_over =
                row.has_phase(ListedPhase::Resolved) || row.has_phase(ListedPhase::Erased);
            // An unknown conversation may have been resolved until now.
            if is_over || !self.rows.contains_key(&id) {
                self.note_resolved_change(&row);
            }
            self.replace_row(id, (!is_over).then_some(row));
        }
        if let Some(slice) = changes.slice {
            self.apply_slice(slice);
        }
    }

    fn apply_slice(&mut self, slice: RowSlice) {
        let range = (Excluded(self.slice_start()), slice.until.map_or(Unbounded, Included));
        let mut missing: BTreeSet<_> = self.rows.range(range).map(|(id, _)| *id).collect();
        for (id, row) in slice.rows {
            missing.remove(&id);
            self.replace_row(id, Some(row));
        }
        for id in missing {
            self.replace_row(id, None);
        }

        self.sliced_until = slice.until;
        if slice.until.is_none() {
            self.is_loaded = true;
            self.passes_until_complete = self.passes_until_complete.saturating_sub(1);
        }
    }

    fn note_resolved_change(&mut self, row: &IndexedRow) {
        self.version += 1;
        self.resolved_version = self.version;
        if row.has_phase(ListedPhase::Erased) {
            self.erased_version = self.version;
        }
        for hash in row.agent_hashes() {
            self.agents.entry(hash).or_default().resolved_version = self.version;
        }
    }

    /// Makes a row count as changed. Read marks and customers' names change no stored row.
    pub fn touch_row(&mut self, id: ConversationId) {
        let Some(row) = self.rows.get(&id) else { return };
        self.replace_with_touched(id, IndexedRow::clone(row));
    }

    /// Touches the row if the head is new. Plain messages of a live chat reach its stored row late.
    pub fn raise_head(&mut self, id: ConversationId, head: Seq) {
        let Some(row) = self.rows.get(&id).filter(|row| row.head < head) else { return };
        self.replace_with_touched(id, IndexedRow { head, ..IndexedRow::clone(row) });
    }

    fn replace_with_touched(&mut self, id: ConversationId, row: IndexedRow) {
        // A repair undoes a touch, so the next one must not repeat its value.
        let changed_at = -self.version.cast_signed();
        self.replace_row(id, Some(IndexedRow { changed_at, ..row }));
    }

    /// The live chats that shared lists show. An agent gets the events of their own chats anyway.
    pub fn list_shown_live_chats(&self) -> BTreeSet<ConversationId> {
        let lists = self.parts.values().filter(|part| part.test.sorting != ListSorting::Alert);
        let shown = lists.flat_map(|part| part.shown_rows()).map(|row| row.conversation);
        shown.filter(|id| self.rows.get(id).is_some_and(|row| row.is_live())).collect()
    }

    fn replace_row(&mut self, id: ConversationId, new: Option<IndexedRow>) {
        if self.rows.get(&id).map(|row| &**row) == new.as_ref() {
            return;
        }
        self.version += 1;
        self.remove_row(id);
        match new {
            // The current pass may be beyond this row already.
            Some(_) if self.rows.len() >= self.max_rows => self.passes_until_complete = 2,
            Some(row) => self.insert_row(id, Arc::new(row)),
            None => {}
        }
    }

    fn remove_row(&mut self, id: ConversationId) {
        let Some(row) = self.rows.remove(&id) else { return };
        for part in self.parts.values_mut() {
            if let Some(ranked) = part.test.rank_row(id, &row) {
                part.remove_row(ranked, self.version);
            }
        }
        for hash in row.agent_hashes() {
            let own = self.agents.entry(hash).or_default();
            own.rows.remove(&id);
            own.version = self.version;
        }
    }

    fn insert_row(&mut self, id: ConversationId, row: Arc<IndexedRow>) {
        for part in self.parts.values_mut() {
            if let Some(ranked) = part.test.rank_row(id, &row) {
                part.insert_row(ranked, self.version);
            }
        }
        for hash in row.agent_hashes() {
            let own = self.agents.entry(hash).or_default();
            own.rows.insert(id, row.clone());
            own.version = self.version;
        }
        self.rows.insert(id, row);
    }

    /// Ignores the filter's visitors.
    pub fn open_list(
        &mut self,
        caller: AgentId,
        filter: &InboxFilter,
        sorting: ListSorting,
    ) -> OpenList {
        let test = RowConditions::of_filter(filter, sorting);
        let caller_hash = Some(AgentHash::of_agent(caller));
        let shared = match &filter.reader {
            _ if filter.terms.iter().any(|term| term.agent_hash() == caller_hash) => Vec::new(),
            None => vec![test.clone()],
            Some(reader) => {
                let excluded_flags = test.excluded_flags | ListedPhase::Assigned.flag();
                split_by_queue(RowConditions { excluded_flags, ..test.clone() }, &reader.queues)
            }
        };
        self.open_union(shared, caller, test)
    }

    pub fn open_alerts(&mut self, reader: &AlertReader<'_>) -> OpenList {
        let any = RowConditions::of_filter(&InboxFilter::without_conditions(), ListSorting::Alert);
        let own = any.with_term(ListFact::Assignee.with_value(reader.agent));

        // The parts must not overlap, because their counts are added up.
        let unassigned = RowConditions {
            is_escalated: reader.is_supervisor.then_some(false),
            is_for_whole_queue: Some(false),
            ..any.with_term(ListTerm::unassigned())
        };
        let mut shared = split_by_queue(unassigned, reader.queues);
        if reader.is_supervisor {
            shared.push(RowConditions { is_escalated: Some(true), ..any });
        } else {
            // An agent cannot open a colleague's live chat.
            let excluded_flags = any.excluded_flags | ListedPhase::Assigned.flag();
            let late = RowConditions { excluded_flags, is_for_whole_queue: Some(true), ..any };
            shared.extend(split_by_queue(late, reader.queues));
        }
        self.open_union(shared, reader.agent, own)
    }

    fn open_union(
        &mut self,
        shared: Vec<RowConditions>,
        agent: AgentId,
        own_test: RowConditions,
    ) -> OpenList {
        let parts = shared.into_iter().map(|test| self.open_part(test)).collect();
        OpenList {
            parts,
            agent_hash: AgentHash::of_agent(agent),
            own_test,
            own_count: 0,
            own_version: 0,
        }
    }

    fn open_part(&mut self, test: RowConditions) -> (u64, Arc<RowConditions>) {
        self.version += 1;
        let number = *self.part_numbers.entry(test.clone()).or_insert(self.version);
        let part = self.parts.entry(number).or_insert_with(|| {
            self.scanned_rows += self.rows.len();
            let total = select_rows(&self.rows, &test).count();
            SharedPart::new(test, total)
        });
        (number, part.test.clone())
    }

    /// Stops evaluating the parts that no `OpenList` uses.
    pub fn forget_unused_parts(&mut self) {
        self.parts.retain(|_, part| Arc::strong_count(&part.test) > 1);
        self.part_numbers.retain(|_, number| self.parts.contains_key(number));
    }

    /// Changes with the rows in which the agent takes part.
    pub fn own_version(&self, agent: AgentHash) -> u64 {
        self.agents.get(&agent).map_or(0, |own| own.version)
    }

    /// Changes whenever the last answer of `first_rows` may be outdated.
    pub fn rows_version(&self, list: &OpenList) -> u64 {
        self.parts_of(list)
            .map(|part| part.version)
            .fold(self.own_version(list.agent_hash), u64::max)
    }

    /// Changes with the resolved conversations that the list may have.
    pub fn resolved_version(&self, list: &OpenList) -> u64 {
        if !list.parts.is_empty() {
            return self.resolved_version;
        }
        let own = self.agents.get(&list.agent_hash).map_or(0, |own| own.resolved_version);
        own.max(self.erased_version)
    }

    pub fn count_rows(&self, list: &mut OpenList) -> u32 {
        let own_version = self.own_version(list.agent_hash);
        if list.own_version != own_version {
            list.own_version = own_version;
            list.own_count = self.find_own_rows(list).len();
        }
        (list.own_count + self.parts_of(list).map(|part| part.total).sum::<usize>()) as u32
    }

    pub fn first_rows(&mut self, list: &OpenList, size: usize) -> Vec<RankedRow> {
        let mut rows = self.find_own_rows(list);
        for (number, test) in &list.parts {
            let Some(part) = self.parts.get_mut(number) else { continue };
            if !part.reserve_rows(size) {
                self.scanned_rows += self.rows.len();
                part.refill(select_rows(&self.rows, test).collect());
            }
            rows.extend(part.first_rows().take(size));
        }
        keep_highest(&mut rows, size);
        rows
    }

    pub fn find_head(&self, id: ConversationId) -> Option<Seq> {
        Some(self.rows.get(&id)?.head)
    }

    pub fn find_alert(&self, id: ConversationId) -> Option<AlertKind> {
        self.rows.get(&id)?.alert
    }

    fn parts_of<'a>(&'a self, list: &'a OpenList) -> impl Iterator<Item = &'a SharedPart> {
        list.parts.iter().filter_map(|(number, _)| self.parts.get(number))
    }

    /// Leaves out those that a shared part has.
    fn find_own_rows(&self, list: &OpenList) -> Vec<RankedRow> {
        let Some(own) = self.agents.get(&list.agent_hash) else { return Vec::new() };
        let unshared = own.rows.iter().filter(|(id, row)| {
            list.parts.iter().all(|(_, test)| test.rank_row(**id, row).is_none())
        });
        unshared.filter_map(|(id, row)| list.own_test.rank_row(*id, row)).collect()
    }
}

fn select_rows(rows: &RowsById, test: &RowConditions) -> impl Iterator<Item = RankedRow> {
    rows.iter().filter_map(move |(id, row)| test.rank_row(*id, row))
}

/// A team has few queues, but many combinations of them.
fn split_by_queue(test: RowConditions, queues: &ReadableQueues) -> Vec<RowConditions> {
    let Some(queues) = queues.as_list() else { return vec![test] };
    let terms: BTreeSet<_> = queues.iter().map(|queue| ListFact::Queue.with_value(queue)).collect();
    terms.into_iter().map(|term| test.with_term(term)).collect()
}
