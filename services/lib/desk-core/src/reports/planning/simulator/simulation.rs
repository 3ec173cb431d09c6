//! The simulation itself. It handles the events in order of time.

use super::centre::{
    AssignmentStrategy, SimulatedAgent, SimulatedArrival, SimulatedCentre, SimulatedTransfer,
};
use super::results::{ArrivalOutcome, ServedArrival, SimulationResult};
use frontdesk_conversation::agent_matching::{AgentCandidate, MatchRequest};
use frontdesk_conversation::queue::{OfferState, WaitingConversation};
use frontdesk_conversation::{
    ContactStatus, QueueArrival, QueuedReason, UnservedAction, UnservedReason,
};
use frontdesk_core::ids::{AgentId, ConversationId, NodeId, QueueId, Seq, SiteId};
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::skills::Skills;
use frontdesk_presence_core::{AgentStatus, AgentView};
use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SimulationEvent {
    /// An agent finishes a chat. Ignored if `revision` has changed since.
    ChatEnds { agent: usize, revision: u64 },
    /// Slots of an agent become free.
    SlotsFreed { agent: usize, slots: u32 },
    /// A shift of an agent begins or ends.
    ShiftChanges { agent: usize, begins: bool },
    /// The arrival with this index begins.
    ConversationArrives(usize),
    /// The visitor gives up, if still waiting for the first agent.
    VisitorGivesUp(usize),
    /// A decision may change although nothing else happens.
    RecheckDue,
}

/// The chats of an agent.
#[derive(Default)]
struct AgentChats {
    chats: Vec<OngoingChat>,
    /// The time at which the values of `remaining_millis` were correct.
    updated_at: Timestamp,
    /// Rises with each change of the agent's chats.
    revision: u64,
}

struct OngoingChat {
    arrival_index: usize,
    /// Remaining work, in milliseconds of an agent who has no other chat.
    remaining_millis: f64,
    since: Timestamp,
    queue: QueueId,
    slots: u32,
}

/// The progress of an arrival.
#[derive(Default, Clone)]
struct ArrivalProgress {
    /// How many of its parts are over.
    finished_parts: usize,
    /// The agent who transferred it because of a missing skill.
    transferred_by: Option<usize>,
    /// Whether the current agent will transfer it.
    will_transfer: bool,
}

pub(super) struct Simulation<'c> {
    centre: &'c SimulatedCentre,
    arrivals: &'c [SimulatedArrival],
    strategy: &'c mut dyn AssignmentStrategy,
    events: BinaryHeap<Reverse<(Timestamp, SimulationEvent)>>,
    candidates: Vec<AgentCandidate>,
    agent_chats: Vec<AgentChats>,
    progress: Vec<ArrivalProgress>,
    waiting: Vec<MatchRequest>,
    /// Queues that may have conversations to reject.
    unchecked_queues: BTreeSet<QueueId>,
    next_recheck: Option<Timestamp>,
    result: SimulationResult,
}

impl<'c> Simulation<'c> {
    pub(super) fn new(
        centre: &'c SimulatedCentre,
        arrivals: &'c [SimulatedArrival],
        strategy: &'c mut dyn AssignmentStrategy,
    ) -> Self {
        let mut events = BinaryHeap::new();
        for (n, arrival) in arrivals.iter().enumerate() {
            events.push(Reverse((arrival.at, SimulationEvent::ConversationArrives(n))));
        }

        for (agent, simulated_agent) in centre.agents.iter().enumerate() {
            for (from, to) in &simulated_agent.shifts {
                events
                    .push(Reverse((*from, SimulationEvent::ShiftChanges { agent, begins: true })));
                events.push(Reverse((*to, SimulationEvent::ShiftChanges { agent, begins: false })));
            }
        }

        Self {
            centre,
            arrivals,
            strategy,
            events,
            candidates: centre.agents.iter().enumerate().map(new_candidate).collect(),
            agent_chats: centre.agents.iter().map(|_| AgentChats::default()).collect(),
            progress: vec![ArrivalProgress::default(); arrivals.len()],
            waiting: Vec::new(),
            unchecked_queues: BTreeSet::new(),
            next_recheck: None,
            result: SimulationResult::empty(arrivals.len(), centre.agents.len()),
        }
    }

    pub(super) fn run_to_end(mut self) -> SimulationResult {
        while let Some(Reverse((now, event))) = self.events.pop() {
            self.handle_event(now, event);
            // Everything that happens at one moment is decided together.
            if self.events.peek().is_none_or(|Reverse((next, _))| *next > now) {
                self.turn_away_unserved(now);
                self.assign_waiting_conversations(now);
            }
        }
        self.result
    }

    fn handle_event(&mut self, now: Timestamp, event: SimulationEvent) {
        match event {
            SimulationEvent::ConversationArrives(n) => self.handle_arrival(n),
            SimulationEvent::VisitorGivesUp(n) => self.handle_give_up(now, n),
            SimulationEvent::ChatEnds { agent, revision } => {
                if self.agent_chats[agent].revision == revision {
                    self.end_finished_chats(now, agent);
                }
            }
            SimulationEvent::SlotsFreed { agent, slots } => {
                Arc::make_mut(&mut self.candidates[agent].agent).used_slots -= slots;
            }
            SimulationEvent::ShiftChanges { agent, begins } => {
                let view = Arc::make_mut(&mut self.candidates[agent].agent);
                view.status = if begins { AgentStatus::Online } else { AgentStatus::Away };
                view.status_since = now;
            }
            SimulationEvent::RecheckDue => {
                self.next_recheck = None;
                let limited = self.waiting.iter().map(|r| &r.queue);
                self.unchecked_queues.extend(limited.cloned());
            }
        }
    }

    fn handle_arrival(&mut self, arrival_index: usize) {
        let arrival = &self.arrivals[arrival_index];
        if !self.centre.queues.contains_key(&arrival.queue) {
            return;
        }
        let started = QueueArrival { at: arrival.at, reason: QueuedReason::Started };
        self.add_waiting_request(arrival_index, arrival.queue.clone(), started);
        if let Some(patience) = arrival.patience {
            self.schedule_event(
                arrival.at + patience,
                SimulationEvent::VisitorGivesUp(arrival_index),
            );
        }
    }

    fn handle_give_up(&mut self, now: Timestamp, arrival_index: usize) {
        // The patience applies only to the wait for the first agent.
        if self.result.outcomes[arrival_index].served_arrival().is_some() {
            return;
        }

        // A visitor who was asked for contact details has left already and keeps the place in the
        // queue.
        let is_giving_up = |r: &MatchRequest| {
            r.entry.conversation == conversation_id_from_index(arrival_index)
                && r.entry.contact_status == ContactStatus::NotRequested
        };
        if let Some(position) = self.waiting.iter().position(is_giving_up) {
            self.waiting.swap_remove(position);
            self.result.outcomes[arrival_index] =
                ArrivalOutcome::GaveUp { after: now.since(self.arrivals[arrival_index].at) };
        }
    }

    fn add_waiting_request(
        &mut self,
        arrival_index: usize,
        queue_id: QueueId,
        arrival: QueueArrival,
    ) {
        let Some(queue) = self.centre.queues.get(&queue_id) else { return };
        let excluded = self.progress[arrival_index].transferred_by.map(agent_id_from_index);
        if queue.may_reject_conversations() {
            self.unchecked_queues.insert(queue_id.clone());
        }

        self.waiting.push(MatchRequest {
            queue: queue_id,
            entry: WaitingConversation {
                conversation: conversation_id_from_index(arrival_index),
                version: Seq::ZERO,
                waiting_since: self.arrivals[arrival_index].at,
                arrival,
                contact_status: ContactStatus::NotRequested,
                priority_minutes: queue.priority_minutes,
                weight: queue.weight,
                excluded_agents: excluded.into_iter().collect(),
                reserved_for: None,
                previous_agent: None,
                transfer_skills: Skills::default(),
                extra_priority_minutes: 0,
                language: None,
            },
            ask_again_at: None,
            rules: queue.rules.clone(),
        });
    }

    /// Rejects the conversations that their queue does not serve. A conversation may pass through
    /// several queues.
    fn turn_away_unserved(&mut self, now: Timestamp) {
        let mut moves = self.centre.queues.len();
        while let Some(queue_id) = self.unchecked_queues.pop_first() {
            let queue =
                self.centre.queues.get(&queue_id).filter(|queue| queue.may_reject_conversations());
            let Some(queue) = queue else { continue };

            let waiting_here = self.waiting.iter().filter(|r| r.queue == queue_id);
            let waiting_here: Vec<_> =
                waiting_here.map(|r| (&r.entry, OfferState::NotOffered)).collect();
            let hours = queue.hours.as_deref();
            let turned_away =
                queue.limits.select_unserved(&waiting_here, hours, Reachability::ALWAYS, now);
            self.schedule_recheck(turned_away.next_check_at);
            for (conversation, reason, action) in turned_away.entries {
                self.apply_unserved_action(now, conversation, reason, action);
            }

            moves = moves.saturating_sub(1);
            if moves == 0 {
                // The queues refer to each other in a circle. Frontdesk accepts no such
                // configuration.
                self.unchecked_queues.clear();
            }
        }
    }

    fn apply_unserved_action(
        &mut self,
        now: Timestamp,
        conversation: ConversationId,
        unserved_reason: UnservedReason,
        action: UnservedAction,
    ) {
        let found = self.waiting.iter().position(|r| r.entry.conversation == conversation);
        let Some(position) = found else { return };
        let arrival_index = index_from_id(conversation.as_uuid());
        match action {
            UnservedAction::OfferCallback => {
                self.waiting[position].entry.contact_status = ContactStatus::Requested
            }
            UnservedAction::MoveToInbox => {
                self.waiting.swap_remove(position);
                // A conversation that an agent has had counts as served.
                if !matches!(self.result.outcomes[arrival_index], ArrivalOutcome::Served(_)) {
                    let after = now.since(self.arrivals[arrival_index].at);
                    self.result.outcomes[arrival_index] =
                        ArrivalOutcome::TurnedAway { reason: unserved_reason, after };
                }
            }
            UnservedAction::MoveToQueue(queue_id) => {
                self.waiting.swap_remove(position);
                let reason = QueuedReason::Unserved(unserved_reason);
                self.add_waiting_request(arrival_index, queue_id, QueueArrival { at: now, reason });
            }
        }
    }

    fn schedule_event(&mut self, at: Timestamp, event: SimulationEvent) {
        self.events.push(Reverse((at, event)));
    }

    fn schedule_recheck(&mut self, due: Option<Timestamp>) {
        if let Some(recheck_at) = due
            && self.next_recheck.is_none_or(|next| recheck_at < next)
        {
            self.next_recheck = Some(recheck_at);
            self.schedule_event(recheck_at, SimulationEvent::RecheckDue);
        }
    }

    fn assign_waiting_conversations(&mut self, now: Timestamp) {
        if self.waiting.is_empty() {
            return;
        }
        let (pairs, recheck_at) = self.strategy.assign_agents(&self.waiting, &self.candidates, now);
        for (conversation, agent) in pairs {
            let waiting = self.waiting.iter().position(|r| r.entry.conversation == conversation);
            let Some(position) = waiting else { continue };
            let request = self.waiting.swap_remove(position);
            self.begin_chat(now, &request, index_from_id(agent.as_uuid()));
        }
        if !self.waiting.is_empty() {
            self.schedule_recheck(recheck_at.filter(|due| *due > now));
        }
    }

    fn begin_chat(&mut self, now: Timestamp, request: &MatchRequest, agent: usize) {
        let arrival_index = index_from_id(request.entry.conversation.as_uuid());
        let arrival = &self.arrivals[arrival_index];
        let queue = &self.centre.queues[&request.queue];
        let view = Arc::make_mut(&mut self.candidates[agent].agent);
        let ideal_skills = queue.rules.skill_requirements.initially_required_skills();
        let is_skilled = ideal_skills.is_none_or(|skills| view.profile.skills.satisfy(skills));
        let slots = request.entry.weight;
        view.used_slots += slots;
        view.idle_since = now;

        let outcome = &mut self.result.outcomes[arrival_index];
        if outcome.served_arrival().is_none() {
            let wait = now.since(arrival.at);
            *outcome = ArrivalOutcome::Served(ServedArrival { wait, agent, is_skilled });
        }

        let progress = &mut self.progress[arrival_index];
        let transfer =
            progress.finished_parts.checked_sub(1).map(|transfer| &arrival.transfers[transfer]);
        let handling = transfer.map_or(arrival.handling_time, |transfer| transfer.handling_time);
        let transfer_after = self.centre.unskilled_transfer_after;
        let transfer_after =
            transfer_after.filter(|_| !is_skilled && progress.transferred_by.is_none());
        progress.will_transfer = transfer_after.is_some();

        let percent = if is_skilled { 100 } else { u64::from(self.centre.unskilled_time_percent) };
        let work = transfer_after.unwrap_or(Millis::new(handling.get() * percent / 100));
        let remaining_millis = work.get().max(1) as f64;
        let queue = request.queue.clone();
        self.update_remaining_work(now, agent);
        self.agent_chats[agent].chats.push(OngoingChat {
            arrival_index,
            remaining_millis,
            since: now,
            queue,
            slots,
        });
        self.schedule_next_chat_end(now, agent);
    }

    /// Subtracts the work that an agent has done since the last update.
    fn update_remaining_work(&mut self, now: Timestamp, agent: usize) {
        let chats = &mut self.agent_chats[agent];
        let speed = self.centre.slowdown.work_speed(chats.chats.len());
        let done = now.since(std::mem::replace(&mut chats.updated_at, now)).get() as f64 * speed;
        chats.chats.iter_mut().for_each(|chat| chat.remaining_millis -= done);
    }

    /// Schedules the end of the agent's next chat.
    fn schedule_next_chat_end(&mut self, now: Timestamp, agent: usize) {
        let agent_chats = &mut self.agent_chats[agent];
        agent_chats.revision += 1;
        let speed = self.centre.slowdown.work_speed(agent_chats.chats.len());
        let least_remaining =
            agent_chats.chats.iter().map(|chat| chat.remaining_millis).min_by(f64::total_cmp);
        if let Some(least_remaining) = least_remaining {
            let after = Millis::new((least_remaining / speed).ceil().max(1.0) as u64);
            let revision = agent_chats.revision;
            self.schedule_event(now + after, SimulationEvent::ChatEnds { agent, revision });
        }
    }

    fn end_finished_chats(&mut self, now: Timestamp, agent: usize) {
        /// Smaller values are rounding errors.
        const ROUNDING_ERROR: f64 = 1e-6;
        self.update_remaining_work(now, agent);
        let chats = std::mem::take(&mut self.agent_chats[agent].chats);
        let (ended_chats, ongoing_chats) =
            chats.into_iter().partition(|chat| chat.remaining_millis <= ROUNDING_ERROR);
        self.agent_chats[agent].chats = ongoing_chats;
        self.schedule_next_chat_end(now, agent);
        let ended_chats: Vec<OngoingChat> = ended_chats;
        for chat in ended_chats {
            self.end_chat(now, agent, chat);
        }
    }

    fn end_chat(&mut self, now: Timestamp, agent: usize, chat: OngoingChat) {
        let wrap_up = self.centre.queues[&chat.queue].wrap_up;
        let handling_time = now.since(chat.since);
        let slots = chat.slots;
        self.result.add_busy_slot_time(agent, &chat.queue, handling_time, slots);
        self.strategy.on_chat_ended(&chat.queue, now, handling_time);
        if wrap_up == Millis::ZERO {
            Arc::make_mut(&mut self.candidates[agent].agent).used_slots -= slots;
        } else {
            self.schedule_event(now + wrap_up, SimulationEvent::SlotsFreed { agent, slots });
        }

        let progress = &mut self.progress[chat.arrival_index];
        let next_queue = if std::mem::take(&mut progress.will_transfer) {
            progress.transferred_by = Some(agent);
            Some(&chat.queue)
        } else {
            let next: Option<&SimulatedTransfer> =
                self.arrivals[chat.arrival_index].transfers.get(progress.finished_parts);
            progress.finished_parts += 1;
            next.map(|transfer| &transfer.queue)
        };

        if let Some(queue) = next_queue.cloned() {
            self.result.transfers += 1;
            let arrival = QueueArrival { at: now, reason: QueuedReason::Transferred };
            self.add_waiting_request(chat.arrival_index, queue, arrival);
        }
    }
}

fn conversation_id_from_index(n: usize) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(n as u128 + 1))
}

fn agent_id_from_index(n: usize) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(n as u128 + 1))
}

fn index_from_id(id: Uuid) -> usize {
    usize::try_from(id.as_u128() - 1).expect("made from a usize")
}

fn new_candidate((n, simulated): (usize, &SimulatedAgent)) -> AgentCandidate {
    let site: SiteId = "model".parse().expect("a slug");
    let gateway: NodeId = "model".parse().expect("a slug");
    let id = agent_id_from_index(n);
    let profile = simulated.profile.clone();
    let offline = AgentView::new_offline(site, id, profile, Timestamp::ZERO);
    let agent = AgentView { status: AgentStatus::Away, gateways: vec![(gateway, 1)], ..offline };
    AgentCandidate::new(Arc::new(agent))
}

impl SimulatedCentre {
    /// Simulates the arrivals until the last one was served or gave up. Arrivals of an unknown
    /// queue are not served.
    pub fn simulate(
        &self,
        arrivals: &[SimulatedArrival],
        strategy: &mut dyn AssignmentStrategy,
    ) -> SimulationResult {
        Simulation::new(self, arrivals, strategy).run_to_end()
    }
}
