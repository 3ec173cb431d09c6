//! Records when each agent got each chat, and compares this with the events of the conversations.

use parking_lot::{Mutex, MutexGuard};
use std::collections::{HashMap, HashSet, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// The maximum number of reported violations.
const MAX_REPORTED_VIOLATIONS: usize = 20;

/// Summary of a conversation's events at the end.
#[derive(Debug, Clone)]
pub(super) struct ConversationEventCounts {
    pub(super) conversation_id: String,
    pub(super) assigned_count: usize,
    pub(super) resolved_count: usize,
    /// `seq` had no gaps.
    pub(super) has_no_gaps: bool,
}

#[derive(Default)]
struct ShiftRecordState {
    waiting_conversations: HashSet<String>,
    /// The agents who had each conversation, by their number.
    agents_by_conversation: HashMap<String, HashSet<usize>>,
    /// Time of each conversation's assignment.
    assignment_times: Vec<Instant>,
    max_chats_by_agent: HashMap<usize, usize>,
    resolved_conversations: HashSet<String>,
    /// Since when each agent has had free slots.
    free_slots_since: HashMap<usize, VecDeque<Instant>>,
    /// How long each freed slot stayed free.
    slot_refill_times: Vec<Duration>,
    event_counts: Vec<ConversationEventCounts>,
    errors: Vec<String>,
}

/// Shared by all participants of a shift.
#[derive(Default)]
pub(super) struct ShiftRecord(Mutex<ShiftRecordState>);

impl ShiftRecord {
    fn lock_state(&self) -> MutexGuard<'_, ShiftRecordState> {
        self.0.lock()
    }

    pub(super) fn add_waiting_conversations(&self, conversations: &[String]) {
        self.lock_state().waiting_conversations.extend(conversations.iter().cloned());
    }

    /// An agent got a conversation and now has `chat_count` of them.
    pub(super) fn record_assignment(&self, agent: usize, conversation: &str, chat_count: usize) {
        let mut state = self.lock_state();
        let agents = state.agents_by_conversation.entry(conversation.to_owned()).or_default();
        let is_first = agents.is_empty();
        agents.insert(agent);
        if is_first {
            state.assignment_times.push(Instant::now());
        }
        if let Some(since) = state.free_slots_since.get_mut(&agent).and_then(VecDeque::pop_front) {
            state.slot_refill_times.push(since.elapsed());
        }
        let max_chats = state.max_chats_by_agent.entry(agent).or_default();
        *max_chats = chat_count.max(*max_chats);
    }

    /// An agent has resolved a conversation, which frees a slot.
    pub(super) fn record_resolved(&self, agent: usize, conversation: &str) {
        let mut state = self.lock_state();
        state.resolved_conversations.insert(conversation.to_owned());
        state.free_slots_since.entry(agent).or_default().push_back(Instant::now());
    }

    /// Records an unexpected refusal.
    pub(super) fn record_error(&self, error: String) {
        self.lock_state().errors.push(error);
    }

    /// Number of conversations that no agent has had yet.
    pub(super) fn count_unserved_conversations(&self) -> usize {
        let state = self.lock_state();
        state.waiting_conversations.len()
            - state.resolved_conversations.intersection(&state.waiting_conversations).count()
    }

    pub(super) fn add_event_counts(&self, event_counts: Vec<ConversationEventCounts>) {
        self.lock_state().event_counts.extend(event_counts);
    }

    /// The violations found, up to a limit.
    pub(super) fn find_violations(&self, capacity: u32) -> Vec<String> {
        let state = self.lock_state();
        let mut violations = state.errors.clone();
        for (conversation, agents) in
            state.agents_by_conversation.iter().filter(|(_, agents)| agents.len() > 1)
        {
            violations.push(format!("{conversation} was assigned to {} agents", agents.len()));
        }
        for (agent, max_chats) in &state.max_chats_by_agent {
            if u32::try_from(*max_chats).is_ok_and(|max_chats| max_chats > capacity) {
                violations.push(format!("agent {agent} had {max_chats} chats at the same time"));
            }
        }
        let read_conversations: HashSet<&str> =
            state.event_counts.iter().map(|counts| &*counts.conversation_id).collect();
        let unread =
            state.waiting_conversations.iter().filter(|c| !read_conversations.contains(c.as_str()));
        violations.extend(unread.map(|c| format!("the events of {c} could not be read")));
        for counts in &state.event_counts {
            if counts.assigned_count != 1 || counts.resolved_count != 1 || !counts.has_no_gaps {
                violations.push(format!("{counts:?}"));
            }
        }
        violations.truncate(MAX_REPORTED_VIOLATIONS);
        violations
    }

    /// How long freed slots stayed free: median and 99th percentile.
    pub(super) fn slot_refill_percentiles(&self) -> (Duration, Duration) {
        let mut refill_times = self.lock_state().slot_refill_times.clone();
        refill_times.sort_unstable();
        let percentile = |percent: usize| {
            refill_times.get(refill_times.len() * percent / 100).copied().unwrap_or_default()
        };
        (percentile(50), percentile(99))
    }

    /// The longest time between two assignments, the second of which came after `since`.
    pub(super) fn longest_assignment_pause(&self, since: Instant) -> Duration {
        let mut times = self.lock_state().assignment_times.clone();
        times.sort();
        let pairs = times.windows(2).filter(|pair| pair[1] >= since);
        pairs.map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
    }

    pub(super) fn max_assignments_per_second(&self, since: Instant) -> usize {
        let mut assignments_by_second: HashMap<u64, usize> = HashMap::new();
        for assigned_at in &self.lock_state().assignment_times {
            *assignments_by_second
                .entry(assigned_at.duration_since(since).as_secs())
                .or_default() += 1;
        }
        assignments_by_second.into_values().max().unwrap_or_default()
    }
}
