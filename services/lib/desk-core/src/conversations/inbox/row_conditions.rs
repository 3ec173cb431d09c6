//! A row of the lists in memory, and the conditions that select it. They must agree with the SQL.

use super::{AgentHash, InboxFilter, ListFact, ListTerm, ListedPhase, TERM_HASHES};
use crate::team::work_alerts::AlertKind;
use frontdesk_conversation::NO_TIMER;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The sort value of a row that lacks the time. A JSON number holds it exactly.
pub const LAST_SORT_VALUE: i64 = -9_000_000_000_000_000;

/// The value by which a list is sorted, and the conversation. The highest comes first.
pub type ListPosition = (i64, ConversationId);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ListSorting {
    Start,
    Activity,
    Waiting,
    Due,
    Waking,
    /// Leaves out rows without an alert.
    Alert,
}

/// The part of a stored `InboxRow` that selects and sorts it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct IndexedRow {
    pub flags: u64,
    pub terms: Box<[ListTerm]>,
    /// One for each `ListSorting`.
    pub sort_values: [i64; 6],
    pub alert: Option<AlertKind>,
    pub head: Seq,
    /// In microseconds. An index gives a negative number to a row that it has touched.
    pub changed_at: i64,
}

impl IndexedRow {
    pub(super) fn has_phase(&self, phase: ListedPhase) -> bool {
        self.flags & phase.flag() != 0
    }

    pub(super) fn is_live(&self) -> bool {
        use ListedPhase::{Assigned, Offered, Waiting};
        [Waiting, Offered, Assigned].into_iter().any(|phase| self.has_phase(phase))
    }

    /// The hashes of the agents who take part.
    pub(super) fn agent_hashes(&self) -> impl Iterator<Item = AgentHash> {
        self.terms.iter().filter_map(|term| term.agent_hash())
    }
}

impl ListTerm {
    /// `None` if the term names no agent.
    pub(super) fn agent_hash(self) -> Option<AgentHash> {
        let facts = ListFact::Assignee as u64..=ListFact::Involved as u64;
        let names_agent = facts.contains(&(self.0 / TERM_HASHES)) && self != Self::unassigned();
        names_agent.then_some(AgentHash(self.0 % TERM_HASHES))
    }

    pub fn unassigned() -> Self {
        ListFact::Assignee.with_value("")
    }
}

/// A row at its place in one list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct RankedRow {
    pub sort_value: i64,
    pub conversation: ConversationId,
    pub changed_at: i64,
}

impl RankedRow {
    pub fn position(&self) -> ListPosition {
        (self.sort_value, self.conversation)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RowConditions {
    pub(super) required_flags: u64,
    pub(super) excluded_flags: u64,
    pub(super) terms: Vec<ListTerm>,
    pub(super) started_from: Timestamp,
    pub(super) started_before: Timestamp,
    pub(super) sorting: ListSorting,
    /// Selects only alerts that all supervisors get, or only the others.
    pub(super) is_escalated: Option<bool>,
    /// Selects only alerts that the whole queue gets despite an assignee, or only the others.
    pub(super) is_for_whole_queue: Option<bool>,
}

impl RowConditions {
    /// Ignores the filter's reader and visitors.
    pub(super) fn of_filter(filter: &InboxFilter, sorting: ListSorting) -> Self {
        Self {
            required_flags: filter.required_flags(),
            excluded_flags: filter.excluded_flags(),
            terms: filter
                .terms
                .iter()
                .copied()
                .chain(filter.company.map(ListTerm::of_company))
                .collect(),
            started_from: filter.started_from,
            started_before: filter.started_before.unwrap_or(NO_TIMER),
            sorting,
            is_escalated: None,
            is_for_whole_queue: None,
        }
    }

    pub(super) fn with_term(&self, term: ListTerm) -> Self {
        let mut narrower = self.clone();
        narrower.terms.push(term);
        narrower
    }

    /// `None` if the row fails the test.
    pub(super) fn rank_row(
        &self,
        conversation: ConversationId,
        row: &IndexedRow,
    ) -> Option<RankedRow> {
        let started_at = row.sort_values[ListSorting::Start as usize].cast_unsigned();
        let passes = row.flags & (self.required_flags | self.excluded_flags) == self.required_flags
            && (self.started_from..self.started_before)
                .contains(&Timestamp::from_millis(started_at))
            && (self.sorting != ListSorting::Alert || self.allows_alert(row.alert))
            && self.terms.iter().all(|term| row.terms.contains(term));

        let sort_value = row.sort_values[self.sorting as usize];
        passes.then_some(RankedRow { sort_value, conversation, changed_at: row.changed_at })
    }

    fn allows_alert(&self, alert: Option<AlertKind>) -> bool {
        let is_escalated = !matches!(alert, Some(AlertKind::Unassigned | AlertKind::Woken));
        let is_for_whole_queue = alert.is_some_and(AlertKind::is_for_whole_queue);
        alert.is_some()
            && self.is_escalated.is_none_or(|wanted| wanted == is_escalated)
            && self.is_for_whole_queue.is_none_or(|wanted| wanted == is_for_whole_queue)
    }
}
