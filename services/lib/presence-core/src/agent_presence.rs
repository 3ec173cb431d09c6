//! One agent: connections, status and slots. This module contains all rules about capacity and the
//! grace period. Nothing here depends on other agents, nodes or the Raft log.

use super::agent_queue_limit::AgentQueueLimit;
use super::agent_view::{AgentProfile, AgentStatus, AgentView, Reservation, ReservationState};
use super::command::AgentKey;
use super::limits::{
    DISCONNECT_GRACE, MAX_AGENT_CONNECTIONS, MAX_AGENT_LANGUAGES, MAX_AGENT_QUEUES, MAX_CAPACITY,
    MAX_EXPIRED_RESERVATIONS, MAX_NAME_CHARS, MAX_RESERVATION_TIME, MAX_STATUS_REASON_BYTES,
    MAX_WRAP_UP, MIN_CAPACITY, ON_CALL_GRACE,
};
use super::rejection::PresenceRejection;
use frontdesk_core::ids::{ConnectionId, ConversationId, NodeId};
use frontdesk_core::silence::{Silence, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// A reservation that expired before it was confirmed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct ExpiredReservation {
    conversation: ConversationId,
    weight: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    queue_limit: Option<AgentQueueLimit>,
}

/// An agent who has connected at least once. `view.used_slots` and `view.gateways` are computed
/// from `view.reservations` and `connections`. `update_derived_fields` keeps them consistent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct AgentPresence {
    view: Arc<AgentView>,
    connections: BTreeSet<(NodeId, ConnectionId)>,
    /// Set while there is no connection and the status is not `Offline`.
    grace_until: Option<Timestamp>,
    /// Oldest first, at most `MAX_EXPIRED_RESERVATIONS`.
    expired_reservations: VecDeque<ExpiredReservation>,
}

/// Checks a profile that `desk` has sent.
pub(super) fn check_agent_profile(profile: &AgentProfile) -> Result<(), PresenceRejection> {
    if !(MIN_CAPACITY..=MAX_CAPACITY).contains(&profile.capacity) {
        return Err(PresenceRejection::BadCapacity);
    }
    let name_fits = profile.name.chars().nth(MAX_NAME_CHARS).is_none();
    let lists_fit = profile.queues.len() <= MAX_AGENT_QUEUES
        && profile.queue_limits.len() <= MAX_AGENT_QUEUES
        && profile.languages.len() <= MAX_AGENT_LANGUAGES;
    if name_fits && lists_fit { Ok(()) } else { Err(PresenceRejection::TooLong) }
}

impl AgentPresence {
    /// An agent who has not connected yet.
    pub(super) fn new(key: AgentKey, profile: AgentProfile, now: Timestamp) -> Self {
        Self {
            view: Arc::new(AgentView::new_offline(key.site, key.agent, profile, now)),
            connections: BTreeSet::new(),
            grace_until: None,
            expired_reservations: VecDeque::new(),
        }
    }

    /// Goes offline, and keeps only ids and figures.
    pub(super) fn erase_agent(&mut self, now: Timestamp) {
        let revision = self.view.revision + 1;
        let profile = AgentProfile { capacity: MIN_CAPACITY, ..AgentProfile::default() };
        *self = Self::new(self.agent_key(), profile, now);
        Arc::make_mut(&mut self.view).revision = revision;
    }

    pub(super) fn agent_key(&self) -> AgentKey {
        AgentKey { site: self.view.site.clone(), agent: self.view.id }
    }

    pub(super) fn agent_view(&self) -> &Arc<AgentView> {
        &self.view
    }

    /// When the state changes next although nothing else happens.
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        let deadlines = self.view.reservations.iter().filter_map(|r| match r.state {
            ReservationState::Reserved(at) | ReservationState::WrapUp(at) => Some(at),
            ReservationState::Active => None,
        });
        deadlines.chain(self.grace_until).min()
    }

    fn grace_length(&self) -> Millis {
        if self.view.on_call { ON_CALL_GRACE } else { DISCONNECT_GRACE }
    }

    /// The running grace period, and its stored end.
    pub(super) fn grace_period(&self) -> Option<(Silence, Timestamp)> {
        let end = self.grace_until?;
        Some((SilenceTimer::AgentConnection.ending_at(end, self.grace_length()), end))
    }

    pub(super) fn gateway_of_connection(&self, connection: ConnectionId) -> Option<&NodeId> {
        self.connections.iter().find(|(_, id)| *id == connection).map(|(gateway, _)| gateway)
    }

    /// Adds a connection. The status `Offline` becomes `Away`; any other stays.
    pub(super) fn add_connection(
        &mut self,
        profile: AgentProfile,
        gateway: NodeId,
        connection: ConnectionId,
        now: Timestamp,
    ) -> Result<(), PresenceRejection> {
        let link = (gateway, connection);
        if self.connections.len() >= MAX_AGENT_CONNECTIONS && !self.connections.contains(&link) {
            return Err(PresenceRejection::LimitReached);
        }

        self.connections.insert(link);
        self.grace_until = None;
        if self.view.status == AgentStatus::Offline {
            self.change_status(AgentStatus::Away, Arc::from(""), now);
        }

        let old_profile = &self.view.profile;
        if *old_profile != profile {
            Arc::make_mut(&mut self.view).profile = profile;
        }
        self.update_derived_fields();
        Ok(())
    }

    pub(super) fn remove_matching_connections(
        &mut self,
        now: Timestamp,
        is_removed: impl Fn(&(NodeId, ConnectionId)) -> bool,
    ) {
        let before = self.connections.len();
        self.connections.retain(|link| !is_removed(link));
        if self.connections.len() == before {
            return;
        }
        if self.connections.is_empty() && self.view.status != AgentStatus::Offline {
            self.grace_until = Some(now + self.grace_length());
        }
        self.update_derived_fields();
    }

    pub(super) fn set_status(
        &mut self,
        status: AgentStatus,
        reason: Arc<str>,
        now: Timestamp,
    ) -> Result<(), PresenceRejection> {
        if reason.len() > MAX_STATUS_REASON_BYTES {
            return Err(PresenceRejection::TooLong);
        }
        if self.connections.is_empty() {
            return Err(PresenceRejection::NotConnected);
        }
        Arc::make_mut(&mut self.view).missed_offers = 0;
        self.change_status(status, reason, now);
        self.update_derived_fields();
        Ok(())
    }

    pub(super) fn set_on_call(
        &mut self,
        on_call: bool,
        now: Timestamp,
    ) -> Result<(), PresenceRejection> {
        if on_call && self.connections.is_empty() {
            return Err(PresenceRejection::NotConnected);
        }
        self.grace_until = self.grace_until.map(|end| end.min(now + DISCONNECT_GRACE));
        Arc::make_mut(&mut self.view).on_call = on_call;
        self.update_derived_fields();
        Ok(())
    }

    fn change_status(&mut self, status: AgentStatus, reason: Arc<str>, now: Timestamp) {
        let view = Arc::make_mut(&mut self.view);
        view.status_reason = reason;
        if view.status == status {
            return;
        }
        view.status = status;
        view.status_since = now;
        view.on_call &= status != AgentStatus::Offline;
        match status {
            AgentStatus::Online => view.idle_since = now,
            // An offline agent cannot answer offers.
            AgentStatus::Offline => self.expire_reservations(|_| true),
            AgentStatus::Busy | AgentStatus::Away => {}
        }
    }

    /// Reserves slots for an offer. An existing reservation of the conversation is renewed, unless
    /// it belongs to an active chat.
    pub(super) fn reserve_slots(
        &mut self,
        conversation: ConversationId,
        weight: u32,
        queue_limit: Option<AgentQueueLimit>,
        expires_at: Timestamp,
        now: Timestamp,
    ) -> Result<(), PresenceRejection> {
        if !(1..=MAX_CAPACITY).contains(&weight) {
            return Err(PresenceRejection::BadWeight);
        }
        let current =
            self.reservation_index(conversation).map(|i| self.view.reservations[i].clone());
        if current.as_ref().is_some_and(|r| r.state == ReservationState::Active) {
            return Ok(());
        }
        if expires_at <= now {
            return Err(PresenceRejection::Expired);
        }

        self.check_free_slots(weight, current.map_or(0, |r| r.weight))?;
        self.check_queue_limit(conversation, queue_limit.as_ref())?;
        let until = expires_at.min(now + MAX_RESERVATION_TIME);
        self.put_reservation(Reservation {
            conversation,
            weight,
            state: ReservationState::Reserved(until),
            queue_limit,
        });
        self.update_derived_fields();
        Ok(())
    }

    /// Makes a reservation permanent. An expired reservation is restored if there are enough free
    /// slots.
    pub(super) fn confirm_reservation(
        &mut self,
        conversation: ConversationId,
        now: Timestamp,
    ) -> Result<(), PresenceRejection> {
        let (weight, queue_limit) = match self
            .reservation_index(conversation)
            .map(|i| &self.view.reservations[i])
        {
            Some(Reservation { state: ReservationState::Active, .. }) => return Ok(()),
            Some(Reservation {
                state: ReservationState::Reserved(_), weight, queue_limit, ..
            }) => (*weight, queue_limit.clone()),
            Some(Reservation { state: ReservationState::WrapUp(_), .. }) => {
                return Err(PresenceRejection::NoReservation);
            }
            None => {
                let expired =
                    self.expired_reservations.iter().find(|l| l.conversation == conversation);
                let ExpiredReservation { weight, queue_limit, .. } =
                    expired.ok_or(PresenceRejection::NoReservation)?.clone();
                self.check_free_slots(weight, 0)?;
                self.check_queue_limit(conversation, queue_limit.as_ref())?;
                (weight, queue_limit)
            }
        };

        self.put_reservation(Reservation {
            conversation,
            weight,
            state: ReservationState::Active,
            queue_limit,
        });
        let view = Arc::make_mut(&mut self.view);
        (view.idle_since, view.last_assigned_at, view.missed_offers) = (now, now, 0);
        self.update_derived_fields();
        Ok(())
    }

    /// Counts an offer that was not answered, once for each reservation. The caller must release
    /// the reservation afterwards.
    pub(super) fn count_missed_offer(
        &mut self,
        conversation: ConversationId,
        away_after_missed: u32,
        now: Timestamp,
    ) {
        let is_reserved =
            |i: usize| matches!(self.view.reservations[i].state, ReservationState::Reserved(_));
        let has_expired =
            || self.expired_reservations.iter().any(|l| l.conversation == conversation);
        if !self.reservation_index(conversation).map_or_else(has_expired, is_reserved) {
            return;
        }

        let view = Arc::make_mut(&mut self.view);
        view.missed_offers = view.missed_offers.saturating_add(1);
        if view.missed_offers >= away_after_missed && view.status == AgentStatus::Online {
            let reason = match view.missed_offers {
                1 => "missed an offer".to_owned(),
                missed => format!("missed {missed} offers in a row"),
            };
            self.change_status(AgentStatus::Away, reason.into(), now);
        }
        self.update_derived_fields();
    }

    /// Frees the slots of a conversation; after a chat, only when the wrap-up is over. A release
    /// without a wrap-up ends a running wrap-up.
    pub(super) fn release_slots(
        &mut self,
        conversation: ConversationId,
        wrap_up: Millis,
        now: Timestamp,
    ) {
        self.expired_reservations.retain(|l| l.conversation != conversation);
        let Some(index) = self.reservation_index(conversation) else {
            return;
        };

        let view = Arc::make_mut(&mut self.view);
        match view.reservations[index].state {
            ReservationState::WrapUp(_) if wrap_up > Millis::ZERO => return,
            ReservationState::Active if wrap_up > Millis::ZERO => {
                view.reservations[index].state =
                    ReservationState::WrapUp(now + wrap_up.min(MAX_WRAP_UP));
            }
            state => {
                view.reservations.remove(index);
                if !matches!(state, ReservationState::Reserved(_)) {
                    view.idle_since = now;
                }
            }
        }
        self.update_derived_fields();
    }

    /// Applies everything that is due.
    pub(super) fn apply_deadlines(&mut self, now: Timestamp) {
        if self.next_deadline().is_none_or(|at| at > now) {
            return;
        }

        if let Some(grace_end) = self.grace_until.filter(|at| *at <= now) {
            self.grace_until = None;
            self.change_status(AgentStatus::Offline, Arc::from(""), grace_end);
        }
        self.expire_reservations(|until| until <= now);

        let view = Arc::make_mut(&mut self.view);
        let mut idle_since = view.idle_since;
        view.reservations.retain(|r| match r.state {
            ReservationState::WrapUp(until) if until <= now => {
                idle_since = idle_since.max(until);
                false
            }
            _ => true,
        });
        view.idle_since = idle_since;
        self.update_derived_fields();
    }

    /// Moves the deadlines back by `step`, and past times to `now` at the latest.
    pub(super) fn set_time_back(&mut self, step: Millis, now: Timestamp) {
        let AgentView { status_since, idle_since, last_assigned_at, .. } = *self.view;
        let latest = status_since.max(idle_since).max(last_assigned_at);
        if latest <= now && self.next_deadline().is_none() {
            return;
        }

        self.grace_until = self.grace_until.map(|until| until - step);
        let view = Arc::make_mut(&mut self.view);
        for reservation in &mut view.reservations {
            if let ReservationState::Reserved(until) | ReservationState::WrapUp(until) =
                &mut reservation.state
            {
                *until = *until - step;
            }
        }

        for past in [&mut view.status_since, &mut view.idle_since, &mut view.last_assigned_at] {
            *past = now.min(*past);
        }
        self.update_derived_fields();
    }

    /// Removes unconfirmed reservations if `is_expired` returns true for their expiry time.
    fn expire_reservations(&mut self, is_expired: impl Fn(Timestamp) -> bool) {
        let expired = &mut self.expired_reservations;
        Arc::make_mut(&mut self.view).reservations.retain(|r| match r.state {
            ReservationState::Reserved(until) if is_expired(until) => {
                if expired.len() == MAX_EXPIRED_RESERVATIONS {
                    expired.pop_front();
                }
                let Reservation { conversation, weight, ref queue_limit, .. } = *r;
                expired.push_back(ExpiredReservation {
                    conversation,
                    weight,
                    queue_limit: queue_limit.clone(),
                });
                false
            }
            _ => true,
        });
    }

    /// Checks whether the agent has `weight` free slots. `reusable_slots` are taken, but become
    /// free.
    fn check_free_slots(&self, weight: u32, reusable_slots: u32) -> Result<(), PresenceRejection> {
        if !self.view.is_reachable() {
            return Err(PresenceRejection::NotConnected);
        }
        if self.view.status != AgentStatus::Online {
            return Err(PresenceRejection::NotOnline);
        }
        if self.view.used_slots - reusable_slots + weight > self.view.profile.capacity {
            return Err(PresenceRejection::NoRoom);
        }
        Ok(())
    }

    /// Checks whether the agent may have this conversation in addition to the others of its queue.
    fn check_queue_limit(
        &self,
        conversation: ConversationId,
        queue_limit: Option<&AgentQueueLimit>,
    ) -> Result<(), PresenceRejection> {
        let Some(AgentQueueLimit { queue, max_per_agent: max }) = queue_limit else {
            return Ok(());
        };
        let others = self
            .view
            .reservations_counted_for_limit(queue)
            .filter(|r| r.conversation != conversation)
            .count();
        match self.view.queue_limit(queue, *max) {
            Some(limit) if others as u64 >= u64::from(limit) => {
                Err(PresenceRejection::QueueLimitReached)
            }
            _ => Ok(()),
        }
    }

    fn reservation_index(&self, conversation: ConversationId) -> Option<usize> {
        self.view.reservations.iter().position(|r| r.conversation == conversation)
    }

    fn put_reservation(&mut self, reservation: Reservation) {
        self.expired_reservations.retain(|l| l.conversation != reservation.conversation);
        let index = self.reservation_index(reservation.conversation);
        let reservations = &mut Arc::make_mut(&mut self.view).reservations;
        match index {
            Some(index) => reservations[index] = reservation,
            None => reservations.push(reservation),
        }
    }

    /// Recomputes the dependent fields, and raises the revision if something changed.
    fn update_derived_fields(&mut self) {
        let mut gateways: BTreeMap<&NodeId, u32> = BTreeMap::new();
        for (gateway, _) in &self.connections {
            *gateways.entry(gateway).or_default() += 1;
        }
        let view = Arc::make_mut(&mut self.view);
        view.gateways = gateways.into_iter().map(|(g, n)| (g.clone(), n)).collect();
        view.used_slots = view.reservations.iter().map(|r| r.weight).sum();
        view.revision += 1;
    }
}
