//! The open conversations that routing knows, and when to check each of them.

use crate::agent_notices::{self, RoutingNotice};
use crate::waiting_lines::WaitingLines;
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, Seq, SiteId};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentView;
use std::collections::{BTreeSet, HashMap};
use uuid::Uuid;

/// If only agents who have declined are left, they get the offer again, but only after this pause.
const ASK_AGAIN_PAUSE: Millis = Millis::from_secs(5);

/// Capacity that an agent probably holds for a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct HeldCapacity {
    pub(crate) agent: AgentId,
    /// Number of slots; 0 if unknown. The agent's reservations in presence then show it.
    pub(crate) slots: u32,
}

#[derive(Debug)]
pub(crate) struct RoutedConversation {
    head_seq: Seq,
    pub(crate) site: SiteId,
    pub(crate) queue: QueueId,
    pub(crate) phase: ConversationPhase,
    /// The agent who probably holds capacity for this conversation.
    pub(crate) held_capacity: Option<HeldCapacity>,
    /// Agents who take part in addition to the assigned one.
    pub(crate) guests: Vec<AgentId>,
    /// Agents invited by a colleague to join or look.
    pub(crate) invited_agents: Vec<AgentId>,
    excluded_agents: Vec<AgentId>,
    /// Agents who have declined get no new offer before this time.
    pub(crate) ask_again_at: Option<Timestamp>,
    /// The conversation is not matched before this time.
    pub(crate) paused_until: Option<Timestamp>,
    next_check_at: Option<Timestamp>,
    /// The value of `head_seq` when a list of the journal last showed an earlier phase.
    differed_from_journal_at: Option<Seq>,
    /// The recorded trace in which the conversation began to wait. Its offers continue that trace.
    pub(crate) waiting_trace: Option<Box<TraceContext>>,
}

impl RoutedConversation {
    /// All agents involved: the one who has the conversation or is offered it, the one who holds
    /// capacity, and the guests.
    fn involved_agents(&self) -> impl Iterator<Item = AgentId> {
        let held = self.held_capacity.map(|held| held.agent);
        self.assigned_or_offered_agent().into_iter().chain(held).chain(self.guests.iter().copied())
    }

    /// The agent who has the conversation or is offered it.
    pub(crate) fn assigned_or_offered_agent(&self) -> Option<AgentId> {
        self.phase.assigned_or_offered_agent().and_then(Participant::agent_id)
    }

    fn from_summary(summary: &ConversationSummary) -> Self {
        Self {
            head_seq: summary.head_seq,
            site: summary.site.clone(),
            queue: summary.queue.clone(),
            phase: summary.phase.clone(),
            held_capacity: None,
            guests: guest_agents(summary),
            invited_agents: invited_agents(summary),
            excluded_agents: summary.excluded_agents.clone(),
            ask_again_at: None,
            paused_until: None,
            next_check_at: None,
            differed_from_journal_at: None,
            waiting_trace: None,
        }
    }

    /// Whether the reserved capacity and the conversation contradict each other.
    fn has_capacity_of_other_agent(&self) -> bool {
        self.held_capacity.is_some_and(|held| Some(held.agent) != self.assigned_or_offered_agent())
    }
}

fn is_waiting_or_offered(phase: &ConversationPhase) -> bool {
    matches!(phase, ConversationPhase::Waiting | ConversationPhase::Offered(_))
}

fn guest_agents(summary: &ConversationSummary) -> Vec<AgentId> {
    summary.guests.iter().filter_map(Participant::agent_id).collect()
}

fn invited_agents(summary: &ConversationSummary) -> Vec<AgentId> {
    summary.attention_requests.iter().map(|request| request.agent).collect()
}

#[derive(Default)]
pub(crate) struct RoutedConversations {
    conversations: HashMap<ConversationId, RoutedConversation>,
    pub(crate) waiting: WaitingLines,
    /// Conversations with guests or with agents who were asked to join or look. These are few.
    with_extra_agents: BTreeSet<ConversationId>,
    /// The reverse index of `RoutedConversation::involved_agents`.
    by_agent: BTreeSet<(AgentId, ConversationId)>,
    /// The revision of each agent whose view was found to have all held capacity.
    fully_reserved_at: HashMap<AgentId, u64>,
    /// The `head_seq` of each conversation that routing has finished with since the latest comparison
    /// began. Older summaries can still arrive, in that comparison's list or in a push that has waited
    /// for its batch, and they must not make routing offer a resolved chat again. Each comparison
    /// empties this map, because a chat is open again if a failover has lost its last events.
    pub(crate) done_since_reconcile_start: HashMap<ConversationId, Seq>,
    check_times: BTreeSet<(Timestamp, ConversationId)>,
}

impl RoutedConversations {
    /// Stores a conversation, unless a newer state is known. An agent named by a new conversation
    /// is assumed to hold capacity for it. Returns notices for the agents involved.
    pub(crate) fn apply_summary(
        &mut self,
        summary: &ConversationSummary,
        now: Timestamp,
    ) -> Vec<RoutingNotice> {
        self.remove_from_agent_index(summary.id);
        let notices = self.store_summary(summary, now);
        self.add_to_agent_index(summary.id);
        notices
    }

    /// The first trace stays, so the offer after a declined one is in the same trace.
    pub(crate) fn keep_trace_while_waiting(
        &mut self,
        conversation: ConversationId,
        trace: Option<TraceContext>,
    ) {
        if let Some(trace) = trace
            && self.waiting.is_waiting(conversation)
            && let Some(routed) = self.conversations.get_mut(&conversation)
            && routed.waiting_trace.is_none()
        {
            routed.waiting_trace = Some(Box::new(trace));
        }
    }

    /// Whether the summary is newer than all that routing has seen of its conversation.
    ///
    /// If routing has finished with the conversation, a repeat of its last summary counts too. For
    /// example, a failed takeover of a resolved chat may leave a slot reserved, and routing must know
    /// the chat again in order to release that slot.
    pub(crate) fn is_news(&self, summary: &ConversationSummary) -> bool {
        if let Some(routed) = self.conversations.get(&summary.id) {
            return routed.head_seq < summary.head_seq;
        }
        let last_head = self.done_since_reconcile_start.get(&summary.id);
        last_head.is_none_or(|last_head| *last_head <= summary.head_seq)
    }

    pub(crate) fn is_recently_done(&self, conversation: ConversationId) -> bool {
        self.done_since_reconcile_start.contains_key(&conversation)
    }

    fn remove_from_agent_index(&mut self, conversation: ConversationId) {
        if let Some(routed) = self.conversations.get(&conversation) {
            for agent in routed.involved_agents() {
                self.by_agent.remove(&(agent, conversation));
            }
        }
    }

    fn add_to_agent_index(&mut self, conversation: ConversationId) {
        if let Some(routed) = self.conversations.get(&conversation) {
            self.by_agent.extend(routed.involved_agents().map(|agent| (agent, conversation)));
        }
    }

    fn store_summary(
        &mut self,
        summary: &ConversationSummary,
        now: Timestamp,
    ) -> Vec<RoutingNotice> {
        let notices = match self.conversations.get_mut(&summary.id) {
            Some(routed) if routed.head_seq >= summary.head_seq => return vec![],
            Some(routed) => {
                let notices = agent_notices::notices_for_change(Some(&routed.phase), summary, now);
                routed.head_seq = summary.head_seq;
                routed.queue.clone_from(&summary.queue);
                routed.phase = summary.phase.clone();
                if !is_waiting_or_offered(&routed.phase) {
                    routed.waiting_trace = None;
                }
                routed.guests = guest_agents(summary);
                routed.invited_agents = invited_agents(summary);
                if routed.excluded_agents != summary.excluded_agents {
                    routed.excluded_agents.clone_from(&summary.excluded_agents);
                    routed.ask_again_at = Some(now + ASK_AGAIN_PAUSE);
                }
                notices
            }
            None => {
                self.conversations.insert(summary.id, RoutedConversation::from_summary(summary));
                agent_notices::notices_for_change(None, summary, now)
            }
        };

        self.waiting.apply_summary(summary);
        if summary.guests.is_empty() && summary.attention_requests.is_empty() {
            self.with_extra_agents.remove(&summary.id);
        } else {
            self.with_extra_agents.insert(summary.id);
        }

        let holder = summary.assigned_or_offered_agent();
        if let Some(routed) = self.conversations.get_mut(&summary.id)
            && routed.held_capacity.is_none()
        {
            routed.held_capacity = holder.map(|agent| HeldCapacity { agent, slots: 0 });
        }
        let check_time = agent_notices::find_offer_in_phase(&summary.phase).map(|o| o.expires_at);
        self.set_check_time(summary.id, check_time);
        notices
    }

    /// Updates which agent probably holds capacity for a conversation.
    pub(crate) fn set_held_capacity(
        &mut self,
        conversation: ConversationId,
        held: Option<HeldCapacity>,
    ) {
        if let Some(held) = held {
            self.fully_reserved_at.remove(&held.agent);
        }
        self.remove_from_agent_index(conversation);
        if let Some(routed) = self.conversations.get_mut(&conversation) {
            let previous = routed.held_capacity.filter(|previous| previous.slots > 0);
            routed.held_capacity = held.map(|current| match previous {
                Some(previous) if previous.agent == current.agent && current.slots == 0 => previous,
                _ => current,
            });
        }
        self.add_to_agent_index(conversation);
    }

    /// Capacity that an agent holds and that its view does not show. It must stay cheap for an
    /// unchanged agent, because each round asks about all agents.
    pub(crate) fn list_unreserved_capacity(
        &mut self,
        view: &AgentView,
    ) -> Vec<(ConversationId, HeldCapacity, &QueueId)> {
        if self.fully_reserved_at.get(&view.id) == Some(&view.revision) {
            return Vec::new();
        }

        let is_reserved = |c| view.reservations.iter().any(|r| r.conversation == c);
        let with_capacity = |conversation| {
            let routed = self.conversations.get(&conversation)?;
            let held = routed.held_capacity.filter(|h| h.agent == view.id && h.slots > 0)?;
            Some((conversation, held, &routed.queue))
        };
        let unreserved = self.conversation_ids_of_agent(view.id).filter(|c| !is_reserved(*c));
        let unreserved: Vec<_> = unreserved.filter_map(with_capacity).collect();
        if unreserved.is_empty() {
            self.fully_reserved_at.insert(view.id, view.revision);
        }
        unreserved
    }

    /// Stops a conversation from being matched until this time.
    pub(crate) fn pause_matching(&mut self, conversation: ConversationId, until: Timestamp) {
        if let Some(routed) = self.conversations.get_mut(&conversation) {
            routed.paused_until = Some(until);
        }
    }

    /// Schedules a check at `at`, unless an earlier one is scheduled.
    pub(crate) fn schedule_check(&mut self, conversation: ConversationId, at: Timestamp) {
        let Some(routed) = self.conversations.get(&conversation) else {
            return;
        };
        let check_time = routed.next_check_at.map_or(at, |check_time| check_time.min(at));
        self.set_check_time(conversation, Some(check_time));
    }

    fn set_check_time(&mut self, conversation: ConversationId, check_time: Option<Timestamp>) {
        let Some(routed) = self.conversations.get_mut(&conversation) else {
            return;
        };
        if let Some(previous) = routed.next_check_at.take() {
            self.check_times.remove(&(previous, conversation));
        }
        routed.next_check_at = check_time;
        self.check_times.extend(check_time.map(|at| (at, conversation)));
    }

    /// Ends all pauses and makes all checks due. Their times come from a clock that was ahead.
    pub(crate) fn end_all_waits(&mut self, now: Timestamp) {
        for routed in self.conversations.values_mut() {
            (routed.ask_again_at, routed.paused_until) = (None, None);
        }
        self.waiting.restart_waits_from_the_future(now);
        for (_, conversation) in std::mem::take(&mut self.check_times) {
            self.set_check_time(conversation, Some(now));
        }
    }

    /// Compares a conversation from a list of the journal with what is known, and forgets it if the
    /// journal has lost the known phase.
    ///
    /// One list may be older than a notification. If the next list differs too, it is not outdated.
    pub(crate) fn forget_if_lost_by_journal(&mut self, listed: &ConversationSummary) {
        let Some(routed) = self.conversations.get_mut(&listed.id) else { return };
        let differs = routed.head_seq >= listed.head_seq && routed.phase != listed.phase;
        let version = differs.then_some(routed.head_seq);
        if std::mem::replace(&mut routed.differed_from_journal_at, version) == version && differs {
            self.forget_conversation(listed.id);
        }
    }

    pub(crate) fn next_check_time(&self) -> Option<Timestamp> {
        self.check_times.first().map(|(at, _)| *at)
    }

    /// Removes and returns the conversations that are due for a check.
    pub(crate) fn take_due_checks(&mut self, now: Timestamp) -> Vec<ConversationId> {
        let mut due = Vec::new();
        while let Some((at, conversation)) =
            self.check_times.first().copied().filter(|(at, _)| *at <= now)
        {
            self.check_times.remove(&(at, conversation));
            if let Some(routed) = self.conversations.get_mut(&conversation) {
                routed.next_check_at = None;
            }
            due.push(conversation);
        }
        due
    }

    /// Forgets a resolved or snoozed conversation for which no agent holds capacity. Otherwise
    /// returns whether its state is contradictory.
    pub(crate) fn remove_if_done_else_needs_repair(
        &mut self,
        conversation: ConversationId,
    ) -> bool {
        let Some(routed) = self.conversations.get(&conversation) else {
            return false;
        };
        if !routed.phase.is_live() && routed.held_capacity.is_none() {
            self.done_since_reconcile_start.insert(conversation, routed.head_seq);
            self.forget_conversation(conversation);
            return false;
        }
        routed.has_capacity_of_other_agent()
    }

    /// Forgets a conversation that does not exist any more.
    pub(crate) fn forget_conversation(&mut self, conversation: ConversationId) {
        self.set_check_time(conversation, None);
        self.remove_from_agent_index(conversation);
        self.with_extra_agents.remove(&conversation);
        self.waiting.remove_conversation(conversation);
        self.conversations.remove(&conversation);
    }

    /// Looks only at conversations with guests or invited agents.
    pub(crate) fn filter_with_extra_agents(
        &self,
        site: &SiteId,
        matches: impl Fn(&RoutedConversation) -> bool,
    ) -> Vec<ConversationId> {
        let is_match = |conversation: &&ConversationId| {
            let routed = self.conversations.get(conversation);
            routed.is_some_and(|routed| routed.site == *site && matches(routed))
        };
        self.with_extra_agents.iter().filter(is_match).copied().collect()
    }

    pub(crate) fn find_conversation(
        &self,
        conversation: ConversationId,
    ) -> Option<&RoutedConversation> {
        self.conversations.get(&conversation)
    }

    /// Conversations that an agent has, is offered, holds capacity for or is a guest in.
    pub(crate) fn conversation_ids_of_agent(
        &self,
        agent: AgentId,
    ) -> impl Iterator<Item = ConversationId> {
        let range_start = (agent, ConversationId::from_uuid(Uuid::nil()));
        let index_entries =
            self.by_agent.range(range_start..).take_while(move |(other, _)| *other == agent);
        index_entries.map(|(_, conversation)| *conversation)
    }

    pub(crate) fn all_conversations(
        &self,
    ) -> impl Iterator<Item = (ConversationId, &RoutedConversation)> {
        self.conversations.iter().map(|(conversation, routed)| (*conversation, routed))
    }
}
