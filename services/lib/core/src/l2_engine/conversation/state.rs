//! The state of a conversation, and how events change it.

use super::assignment::AssignmentState;
use super::automation::alarm_tracker::AlarmTracker;
use super::automation::rule_reaction::is_rule_message_id;
use super::automation::rule_state::RuleState;
use super::begin::EntryPoint;
use super::channels::ChannelState;
use super::correspondents::Correspondents;
use super::event::{Consent, Event, EventBody, QueuedReason};
use super::guests::InvolvedStaff;
use super::inbox::LatestMessages;
use super::labels::ConversationLabels;
use super::readers::ReaderHistory;
use super::recent_messages::RecentMessageIds;
use super::request::Request;
use super::snooze::Snooze;
use super::ticket::TicketState;
use super::unserved::{ContactStatus, QueueArrival};
use crate::ids::{ConversationId, OfferId, QueueId, Seq, SiteId, VisitorId};
use crate::principal::{Audience, Participant};
use crate::protocol_limits::MAX_PREVIEW_BYTES;
use crate::tickets::ConversationReference;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    pub id: OfferId,
    pub agent: Participant,
    pub expires_at: Timestamp,
}

/// The current phase of a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConversationPhase {
    /// In its queue, without an open offer.
    Waiting,
    /// An agent has an open offer.
    Offered(Offer),
    /// An agent has had it since this time.
    Assigned {
        agent: Participant,
        since: Timestamp,
    },
    /// Open, but the customer is not waiting in the widget. It takes no capacity and never rings.
    Inbox,
    /// Open, but put aside. Lists of open conversations leave it out.
    Snoozed(Box<Snooze>),
    Resolved {
        at: Timestamp,
    },
}

impl ConversationPhase {
    /// Whether a plain message may be stored without a summary. The courier checks the heads of
    /// live conversations regularly, and finds all other events by their summaries.
    pub fn is_live(&self) -> bool {
        matches!(self, Self::Waiting | Self::Offered(_) | Self::Assigned { .. })
    }

    /// Routing and queueing keep nothing about such a conversation, but its timers run.
    pub fn is_open_and_not_live(&self) -> bool {
        matches!(self, Self::Inbox | Self::Snoozed(_))
    }

    /// The agent who has the conversation or an open offer for it.
    pub fn assigned_or_offered_agent(&self) -> Option<&Participant> {
        match self {
            Self::Offered(offer) => Some(&offer.agent),
            Self::Assigned { agent, .. } => Some(agent),
            Self::Waiting | Self::Inbox | Self::Snoozed(_) | Self::Resolved { .. } => None,
        }
    }
}

/// The state of a conversation. It is computed from the events, except for the read cursors.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conversation {
    pub(super) id: ConversationId,
    pub(super) reference: ConversationReference,
    pub(super) site: SiteId,
    pub(super) visitor: Participant,
    pub(super) correspondents: Box<Correspondents>,
    #[serde(default, skip_serializing_if = "ReaderHistory::is_empty")]
    pub(super) reader_history: ReaderHistory,
    pub(super) attributes: BTreeMap<Arc<str>, Arc<str>>,
    pub(super) entry_point: Box<EntryPoint>,
    pub(super) language: Arc<str>,
    pub(super) channel: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) consent: Option<Box<Consent>>,
    pub(super) phase: ConversationPhase,
    pub(super) request: Box<Request>,
    pub(super) queue: QueueId,
    pub(super) waiting_since: Timestamp,
    pub(super) arrival: QueueArrival,
    pub(super) contact_status: ContactStatus,
    pub(super) alarm_tracker: Box<AlarmTracker>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) channel_state: Option<Box<ChannelState>>,
    pub(super) assignment: Box<AssignmentState>,
    /// `None`: nobody besides the assigned agent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) involved_staff: Option<Box<InvolvedStaff>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) rule_state: Option<Box<RuleState>>,
    pub(super) ticket: Box<TicketState>,
    pub(super) latest_messages: Box<LatestMessages>,
    pub(super) labels: ConversationLabels,
    pub(super) preview: Arc<str>,
    pub(super) started_at: Timestamp,
    pub(super) last_event_at: Timestamp,
    pub(super) head_seq: Seq,
    pub(super) public_head_seq: Seq,
    pub(super) visitor_read_seq: Seq,
    pub(super) agent_read_seq: Seq,
    pub(super) recent_messages: RecentMessageIds,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_activities: bool,
    /// An erased conversation accepts no more events.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) erased: bool,
}

impl Conversation {
    /// The state after the first event. `None` if that is not `Started`.
    pub fn from_started_event(event: &Event) -> Option<Self> {
        let EventBody::Started {
            site,
            reference,
            attributes,
            page,
            named_queue,
            language,
            channel,
            consent,
            ..
        } = &event.body
        else {
            return None;
        };
        Some(Self {
            id: event.conversation,
            reference: *reference,
            site: site.clone(),
            visitor: event.by.clone(),
            correspondents: Box::default(),
            reader_history: ReaderHistory::default(),
            attributes: attributes.clone(),
            entry_point: Box::new(EntryPoint {
                page: page.clone(),
                named_queue: named_queue.clone(),
            }),
            language: language.clone(),
            channel: (!channel.is_empty()).then(|| channel.clone()),
            consent: consent.clone(),
            phase: ConversationPhase::Waiting,
            // The `Queued` event that always follows in the same append replaces this.
            queue: super::command_rules::placeholder_queue(),
            waiting_since: event.at,
            arrival: QueueArrival { at: event.at, reason: QueuedReason::Started },
            contact_status: ContactStatus::default(),
            alarm_tracker: AlarmTracker {
                last_visitor_action_at: event.at,
                ..AlarmTracker::default()
            }
            .into(),
            request: Box::new(Request::begin_at(event)),
            ticket: Box::new(TicketState::from_attributes(attributes)),
            channel_state: None,
            assignment: Box::default(),
            involved_staff: None,
            rule_state: None,
            latest_messages: Box::default(),
            labels: ConversationLabels::default(),
            preview: Arc::from(""),
            started_at: event.at,
            last_event_at: event.at,
            head_seq: event.seq,
            public_head_seq: event.seq,
            visitor_read_seq: Seq::ZERO,
            agent_read_seq: Seq::ZERO,
            recent_messages: RecentMessageIds::default(),
            has_activities: false,
            erased: false,
        })
    }

    /// Applies the event that directly follows the last one. It may come from the journal or from a
    /// command.
    pub fn apply_event(&mut self, event: &Event) {
        debug_assert_eq!(event.seq, self.head_seq.next(), "events are applied in order");
        if event.at < self.last_event_at {
            self.set_time_back(event.at);
        }
        self.update_import_mark(event);
        self.head_seq = event.seq;
        self.last_event_at = event.at;
        if event.body.audience() == Audience::Public {
            self.public_head_seq = event.seq;
        }

        // Rules and activities must not push out the ids of clients, which repeat messages often.
        if let Some(id) = event.body.client_msg_id()
            && !matches!(event.body, EventBody::Activity(_))
            && (event.by.id == self.visitor.id || !is_rule_message_id(id, event.seq))
        {
            self.recent_messages.remember_message_id(event.by.id, id, event.seq, event.at);
        }

        self.latest_messages.remember_if_message(event);
        self.update_readers(event);
        self.update_contact_status(event);
        self.update_channel_state(event);
        self.update_unsent_replies(event);
        self.update_involved_staff(event);
        self.update_link_history(event);
        self.update_alarm_tracker(event);
        self.update_rule_state(event);
        self.update_held_resolve_rules(event);
        self.update_ticket_state(event);
        self.update_pending_action(event);
        self.request.apply_event(event);
        self.assignment.apply_event(event);
        self.labels.apply_event(event);
        self.update_message_removals(event);
        self.apply_event_body(event);
    }

    fn apply_event_body(&mut self, event: &Event) {
        match &event.body {
            EventBody::Started { .. }
            | EventBody::Note { .. }
            | EventBody::AssigneeChanged { .. }
            | EventBody::TransferReturned { .. }
            | EventBody::FieldsChanged { .. }
            | EventBody::TagsChanged { .. }
            | EventBody::PriorityChanged { .. }
            | EventBody::Rated { .. }
            | EventBody::DeliveryReported(_)
            | EventBody::DueTimesChanged { .. }
            | EventBody::TargetMissed { .. }
            | EventBody::Whisper { .. }
            | EventBody::AgentInvited { .. }
            | EventBody::GuestJoined { .. }
            | EventBody::GuestLeft { .. }
            | EventBody::ContactRequested { .. }
            | EventBody::ContactProvided(_)
            | EventBody::MessageRemoved { .. }
            | EventBody::AlarmScheduled { .. }
            | EventBody::ReplyScheduled(_)
            | EventBody::ReplyStopped { .. }
            | EventBody::AlarmRaised(_) => {}
            EventBody::Activity(activity) => self.count_activity(activity),
            // An activity will report the fate of a reply to a removed address.
            EventBody::RecipientsChanged(_) => self.has_activities = true,
            // An activity will report the fate of the rule's email.
            EventBody::RuleFired(fired) => {
                self.has_activities |= fired.email_template.is_some() || fired.sends_transcript();
            }
            EventBody::Message { text, .. } => {
                if self.preview.is_empty() && event.by.id == self.visitor.id {
                    self.preview = truncate_preview(text);
                }
            }
            EventBody::Queued { queue, reason } => {
                self.enter_queue(queue, QueueArrival { at: event.at, reason: *reason });
                self.phase = ConversationPhase::Waiting;
            }
            EventBody::MovedToInbox { queue, reason } => {
                self.enter_queue(queue, QueueArrival { at: event.at, reason: *reason });
                self.phase = ConversationPhase::Inbox;
            }
            EventBody::QueueChanged { queue } | EventBody::Transferred { to_queue: queue, .. } => {
                self.queue = queue.clone()
            }
            EventBody::Offered { offer, agent, expires_at } => {
                let id = *offer;
                let agent = agent.clone();
                let expires_at = *expires_at;
                self.phase = ConversationPhase::Offered(Offer { id, agent, expires_at });
            }
            EventBody::OfferEnded { .. } | EventBody::Released { .. } => {
                self.phase = ConversationPhase::Waiting
            }
            EventBody::Assigned { agent } => {
                self.phase = ConversationPhase::Assigned { agent: agent.clone(), since: event.at };
            }
            EventBody::Resolved { .. } => {
                self.phase = ConversationPhase::Resolved { at: event.at };
            }
            EventBody::Snoozed { until, wakes_on, .. } => {
                let snooze = Snooze { since: event.at, until: *until, wakes_on: *wakes_on };
                self.phase = ConversationPhase::Snoozed(Box::new(snooze));
            }
            EventBody::Reopened { continues } => {
                self.phase = ConversationPhase::Waiting;
                if !continues || event.by.id == self.visitor.id {
                    self.waiting_since = event.at;
                }
            }
            EventBody::CustomerIdentified(customer) => self.apply_customer(&event.by, customer),
            EventBody::Erased { .. } => self.erase_content(),
        }
    }

    fn enter_queue(&mut self, queue: &QueueId, arrival: QueueArrival) {
        (self.queue, self.arrival) = (queue.clone(), arrival);
        if arrival.reason.restarts_wait() {
            self.waiting_since = arrival.at;
        }
    }

    pub(super) fn advance_read_cursor(&mut self, by: &Participant, seq: Seq) {
        let cursor = if by.id == self.visitor.id {
            &mut self.visitor_read_seq
        } else {
            &mut self.agent_read_seq
        };
        *cursor = seq.max(*cursor);
    }

    /// Restores the read cursors, which are stored separately from the events.
    pub fn restore_read_cursors(&mut self, visitor: Seq, agent: Seq) {
        self.visitor_read_seq = visitor.max(self.visitor_read_seq);
        self.agent_read_seq = agent.max(self.agent_read_seq);
    }

    pub fn id(&self) -> ConversationId {
        self.id
    }

    pub fn site(&self) -> &SiteId {
        &self.site
    }

    pub fn visitor_id(&self) -> VisitorId {
        VisitorId::from_uuid(self.visitor.id)
    }

    pub fn phase(&self) -> &ConversationPhase {
        &self.phase
    }

    /// `seq` of the last event.
    pub fn head_seq(&self) -> Seq {
        self.head_seq
    }

    pub fn last_event_at(&self) -> Timestamp {
        self.last_event_at
    }

    pub fn has_preview(&self) -> bool {
        !self.preview.is_empty()
    }

    /// The `seq` up to which the visitor and the staff have read.
    pub fn read_cursors(&self) -> (Seq, Seq) {
        (self.visitor_read_seq, self.agent_read_seq)
    }

    /// `seq` of the last event that a reader of `audience` may see.
    pub fn visible_head_seq(&self, audience: Audience) -> Seq {
        match audience {
            Audience::Public => self.public_head_seq,
            Audience::Internal => self.head_seq,
        }
    }
}

/// A short text is shared, so that a chat message costs no allocation here.
pub(super) fn truncate_preview(text: &Arc<str>) -> Arc<str> {
    match text.len() <= MAX_PREVIEW_BYTES {
        true => text.clone(),
        false => Arc::from(crate::text::cut_to_bytes(text, MAX_PREVIEW_BYTES)),
    }
}
