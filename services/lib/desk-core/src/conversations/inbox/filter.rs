//! The conditions of a list, and their form for SQL.

use super::{
    AgentHash, FIRST_RATING_BIT, HAS_DUE_TIME, HAS_PRIORITY, IS_COVERED, ListFact, ListTerm,
    ListedPhase, flags_of_terms,
};
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{AgentId, CompanyId, QueueId, VisitorId};
use frontdesk_core::principal::{Principal, ReadableQueues};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The facts of a conversation that decide which agents see it in a list.
#[derive(Debug, Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ListAudience {
    queue: QueueId,
    is_private: bool,
    involved: Vec<AgentId>,
    current: Vec<AgentId>,
}

impl ListAudience {
    /// A colleague's live chat is private. A waiting one is listed, so that an agent can pick it.
    pub fn of_summary(summary: &ConversationSummary) -> Self {
        Self {
            queue: summary.queue.clone(),
            is_private: matches!(summary.phase, ConversationPhase::Assigned { .. }),
            involved: summary.involved_agents().collect(),
            current: summary.current_agents().collect(),
        }
    }
}

#[derive(Debug)]
pub struct AlertReader<'a> {
    pub agent: AgentId,
    pub queues: &'a ReadableQueues,
    pub is_supervisor: bool,
}

/// An agent who does not see all conversations of the site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InboxReader {
    pub agent: AgentId,
    pub queues: ReadableQueues,
}

impl InboxReader {
    /// `None` if the caller sees all conversations of the site.
    pub fn of_caller(caller: &Principal) -> Option<Self> {
        let agent = AgentId::from_uuid(caller.id);
        (!caller.role.may_supervise()).then(|| Self { agent, queues: caller.queues.clone() })
    }

    /// A restricted agent loses a conversation with its assignment, so each of their rows needs this.
    pub fn required_term(&self) -> Option<ListTerm> {
        (self.queues == ReadableQueues::NONE).then(|| ListTerm::of_current_agent(self.agent))
    }

    pub fn takes_part(&self, summary: &ConversationSummary) -> bool {
        summary.counts_as_own(self.agent, &self.queues)
    }

    pub fn may_list(&self, audience: &ListAudience) -> bool {
        if self.queues == ReadableQueues::NONE {
            return audience.current.contains(&self.agent);
        }
        let is_in_queues = self.queues.include(&audience.queue);
        audience.involved.contains(&self.agent) || (is_in_queues && !audience.is_private)
    }

    /// For `LIKE`: any term whose value is this agent.
    pub fn own_terms_pattern(&self) -> String {
        format!("%{:010}%", AgentHash::of_agent(self.agent).0)
    }

    /// `None` stands for all queues.
    pub fn queue_terms(&self) -> Option<Vec<ListTerm>> {
        let queues = self.queues.as_list()?;
        Some(queues.iter().map(|queue| ListFact::Queue.with_value(queue)).collect())
    }
}

/// It has no default, so that no other crate can make one without deciding who reads it.
#[derive(Debug, Clone)]
pub struct InboxFilter {
    /// From `InboxReader::of_caller`. Its `required_term` must be among `terms`.
    pub reader: Option<InboxReader>,
    pub excluded_phases: Vec<ListedPhase>,
    /// All are required.
    pub terms: Vec<ListTerm>,
    /// One is required, unless it is empty.
    pub ratings: Vec<u32>,
    pub has_no_priority: bool,
    pub has_due_time: bool,
    /// A group of linked conversations has only one row.
    pub folds_groups: bool,
    /// For an index. The SQL needs its `visitors` instead.
    pub company: Option<CompanyId>,
    /// Those of one customer or company.
    pub visitors: Option<Vec<VisitorId>>,
    pub started_from: Timestamp,
    pub started_before: Option<Timestamp>,
}

impl InboxFilter {
    /// Matches every row, so the index must add the conditions of its reader.
    pub(super) fn without_conditions() -> Self {
        Self {
            reader: None,
            excluded_phases: Vec::new(),
            terms: Vec::new(),
            ratings: Vec::new(),
            has_no_priority: false,
            has_due_time: false,
            folds_groups: false,
            company: None,
            visitors: None,
            started_from: Timestamp::ZERO,
            started_before: None,
        }
    }

    pub fn includes_resolved(&self) -> bool {
        !self.has_due_time && !self.excluded_phases.contains(&ListedPhase::Resolved)
    }

    pub fn required_flags(&self) -> u64 {
        flags_of_terms(&self.terms) | if self.has_due_time { HAS_DUE_TIME } else { 0 }
    }

    pub fn excluded_flags(&self) -> u64 {
        let phases = self.excluded_phases.iter().map(|phase| phase.flag());
        let ratings = (0..=5).filter(|rating| !self.allows_rating(*rating));
        let ratings = ratings.map(|rating| 1 << (FIRST_RATING_BIT + rating));
        let flags = phases.chain(ratings).chain(self.has_no_priority.then_some(HAS_PRIORITY));
        let flags = flags.chain(self.folds_groups.then_some(IS_COVERED));
        flags.fold(ListedPhase::Erased.flag(), |all, flag| all | flag)
    }

    fn allows_rating(&self, rating: u8) -> bool {
        self.ratings.is_empty() || self.ratings.contains(&u32::from(rating))
    }

    /// For `LIKE`: the sorted terms of a row contain all of `terms`.
    pub fn terms_pattern(&self) -> String {
        let mut terms = self.terms.clone();
        terms.sort_unstable();
        terms.dedup();
        terms.iter().fold("%".to_owned(), |pattern, term| format!("{pattern}{}%", term.0))
    }

    /// Groups of terms, at least one. Every match has a term of each group, so it is enough to read
    /// the conversations of one group.
    pub fn term_groups(&self) -> Vec<Vec<ListTerm>> {
        let mut groups: Vec<_> = self.terms.iter().map(|term| vec![*term]).collect();
        if let Some(reader) = &self.reader
            && let Some(mut terms) = reader.queue_terms()
        {
            let own = [ListFact::Assignee, ListFact::Mentioned, ListFact::Involved];
            terms.extend(own.map(|fact| fact.with_value(reader.agent)));
            groups.push(terms);
        }
        if groups.is_empty() || !self.ratings.is_empty() {
            let ratings = (0..=5).filter(|rating| self.allows_rating(*rating));
            groups.push(ratings.map(|rating| ListFact::Rating.with_value(rating)).collect());
        }
        groups
    }
}
